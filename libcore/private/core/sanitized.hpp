// Defines SUPERSTEP_SANITIZED under the address or the thread sanitizer, which GCC and Clang announce differently.
#pragma once

#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
#define SUPERSTEP_SANITIZED
#elif defined(__has_feature)
#if __has_feature(address_sanitizer) || __has_feature(thread_sanitizer)
#define SUPERSTEP_SANITIZED
#endif
#endif
