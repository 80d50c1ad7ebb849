// The instruction sets for which Highway compiles our vector code: AVX2, SSE4, NEON and a scalar fallback.
//
// A source file defines HWY_TARGET_INCLUDE as its own path and includes this header last. Highway then includes the file
// again for each target, so this header has no include guard, and the file must stay out of unity builds.
// SUPERSTEP_VECTOR_TARGET is false for the fallback.

// The bit after HWY_NEON is NEON without AES, which has no name in Highway 1.0.3.
#define HWY_DISABLED_TARGETS (~(HWY_AVX2 | HWY_SSE4 | HWY_NEON | HWY_NEON << 1 | HWY_EMU128 | HWY_SCALAR))
#define HWY_COMPILE_ALL_ATTAINABLE // tests compare with the fallback, also where no processor needs it
#define SUPERSTEP_VECTOR_TARGET (HWY_TARGET != HWY_EMU128 && HWY_TARGET != HWY_SCALAR)
#ifdef HWY_TARGET_INCLUDE
#include <hwy/foreach_target.h>
#include <hwy/highway.h>
#endif
#include <hwy/targets.h>
