// Run-time dispatch for loops that the compiler vectorises by itself: a portable x86-64 build compiles them a second time
// for AVX2. Other builds need no second copy, since NEON is part of every AArch64 processor. The libraries share this
// header; it is not installed.
//
// Highway is not used here because the drop-in all-reduce must not depend on its shared library. The attribute
// target_clones is not used because Clang refuses it on templates, and tests could not select the baseline copy.
#pragma once

namespace core {

#if defined(__x86_64__) && !defined(__AVX__)
#define SUPERSTEP_DISPATCHES_AVX2

/// Whether dispatch() takes the AVX2 copy. Only tests and benchmarks change it.
inline bool use_avx2 = [] {
  __builtin_cpu_init();
  return __builtin_cpu_supports("avx2") && __builtin_cpu_supports("bmi2");
}();

/// Calls loop(), inlined and compiled for AVX2, without fused multiply-add. Requires `use_avx2`. Local.
template <class Loop>
[[gnu::target("avx2,bmi,bmi2,popcnt"), gnu::flatten]] auto with_avx2(Loop loop) {
  return loop();
}
#endif

/// Calls the copy of loop() that suits the processor. It should capture by value: the compiler must assume that a store
/// changes a variable that is captured by reference. Local.
template <class Loop>
auto dispatch(Loop loop) {
#ifdef SUPERSTEP_DISPATCHES_AVX2
  if (use_avx2) return with_avx2(loop);
#endif
  return loop();
}

} // namespace core
