#include "core/ucx_defaults.hpp"

#include <csignal>
#include <cstddef>
#include <cstdio>
#include <cstdlib>
#include <cstring>

#include <dlfcn.h>

namespace core::detail {
namespace {

/// Null if the library is not loaded.
template <class Function>
Function* ucs_function(const char* name) noexcept {
  void* const library = dlopen("libucs.so.0", RTLD_LAZY | RTLD_NOLOAD);
  if (library == nullptr) return nullptr;
  void* const function = dlsym(library, name);
  dlclose(library);
  return reinterpret_cast<Function*>(function);
}

/// Null for what lies in no library, such as SIG_DFL.
template <class Function>
const void* library_base(Function* function) noexcept {
  Dl_info place{};
  return dladdr(reinterpret_cast<const void*>(function), &place) != 0 ? place.dli_fbase : nullptr;
}

/// Whether neither the environment nor a file of UCX's settings names a log file. ucs_global_opts_get_value() cannot
/// tell, as it takes LOG_FILE for the beginning of LOG_FILE_FILTER.
bool ucx_logs_to_stdout() noexcept {
  constexpr int kPrintValues = 1; // UCS_CONFIG_PRINT_CONFIG
  const auto print_options = ucs_function<void(std::FILE*, int)>("ucs_global_opts_print");
  if (print_options == nullptr) return false;
  char* text = nullptr;
  std::size_t length = 0;
  std::FILE* const stream = open_memstream(&text, &length);
  if (stream == nullptr) return false;
  print_options(stream, kPrintValues);
  const bool is_empty = std::fclose(stream) == 0 && std::strstr(text, "UCX_LOG_FILE=\n") != nullptr;
  std::free(text); // NOLINT(cppcoreguidelines-no-malloc): open_memstream has allocated it
  return is_empty;
}

} // namespace

bool is_ucx_loaded() noexcept {
  return ucs_function<void()>("ucs_log_init") != nullptr;
}

void take_sighup_from_ucx() noexcept {
  const auto disable_signal = ucs_function<void(int)>("ucs_debug_disable_signal");
  if (disable_signal == nullptr || std::getenv("UCX_DEBUG_SIGNO") != nullptr) return;
  struct sigaction current {};
  if (sigaction(SIGHUP, nullptr, &current) == 0 && library_base(current.sa_handler) == library_base(disable_signal))
    disable_signal(SIGHUP);
}

void send_ucx_log_to_stderr() noexcept {
  const auto set_option = ucs_function<int(const char*, const char*)>("ucs_global_opts_set_value");
  const auto close_log = ucs_function<void()>("ucs_log_cleanup");
  const auto open_log = ucs_function<void()>("ucs_log_init");
  if (set_option == nullptr || close_log == nullptr || open_log == nullptr || !ucx_logs_to_stdout()) return;
  if ((set_option("LOG_FILE", "stderr") & 0xff) != 0) return; // a ucs_status_t has one byte
  close_log();
  open_log();
}

} // namespace core::detail
