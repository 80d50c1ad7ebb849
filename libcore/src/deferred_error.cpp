#include "core/deferred_error.hpp"

#include <atomic>
#include <cstdio>

#include "core/error.hpp"

namespace core {
namespace {

std::atomic<bool> is_error_deferred{false};

void print_and_defer(const char* context, const char* reason) noexcept {
  (void)std::fprintf(stderr, "superstep: error: %s: %s\n", context, reason);
  is_error_deferred = true;
}

} // namespace

void defer_current_exception(const char* context) noexcept {
  try {
    throw;
  } catch (const MpiError& error) {
    if (!error.is_process_failure()) print_and_defer(context, error.what());
  } catch (const std::exception& error) {
    print_and_defer(context, error.what());
  } catch (...) {
    print_and_defer(context, "unknown exception");
  }
}

bool has_deferred_error() noexcept {
  return is_error_deferred;
}

} // namespace core
