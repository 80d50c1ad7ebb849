// Linked into every executable of the asan build, and into nothing else.
//
// The sanitizer records the stack of each allocation by frame pointers. The C library has none, so the stack of a string
// from its asprintf() ends before the caller, and the suppressions do not recognise Open MPI's leaks of such strings.
// These definitions come before the C library's. They have the names that a fortified build of Open MPI calls.
#include <cstdarg>
#include <cstdio>
#include <cstdlib>

// NOLINTBEGIN(bugprone-reserved-identifier, readability-identifier-naming)
extern "C" {

[[gnu::visibility("default"), gnu::format(printf, 3, 0)]] int __vasprintf_chk(char** text, int /*level*/,
                                                                              const char* format,
                                                                              va_list arguments) noexcept {
  va_list counted;
  va_copy(counted, arguments);
  const int length = std::vsnprintf(nullptr, 0, format, counted);
  va_end(counted);
  if (length < 0) return -1;
  const std::size_t bytes = static_cast<std::size_t>(length) + 1;
  *text = static_cast<char*>(std::malloc(bytes));
  return *text == nullptr ? -1 : std::vsnprintf(*text, bytes, format, arguments);
}

[[gnu::visibility("default"), gnu::format(printf, 3, 4)]] int __asprintf_chk(char** text, int level, const char* format,
                                                                             ...) noexcept {
  va_list arguments;
  va_start(arguments, format);
  const int length = __vasprintf_chk(text, level, format, arguments);
  va_end(arguments);
  return length;
}

} // extern "C"
// NOLINTEND(bugprone-reserved-identifier, readability-identifier-naming)
