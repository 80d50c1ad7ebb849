// For each new window Open MPI 5 asks its UCX component whether it applies. On a host without a device for it, the
// component prints "Error: OSC UCX component priority set inside component query failed", and another one is used.
#pragma once

#include <dlfcn.h>

namespace core {

/// While it lives, that component prints nothing, unless the user has made it verbose. The choice of components stays
/// Open MPI's, and a window that cannot be made is still an error. Local.
class QuietUcx {
 public:
  QuietUcx() noexcept {
    using Find = int (*)(const char* name, int* index);
    using GetValue = int (*)(int index, int** storage, void* source, const char** file);
    const auto find = reinterpret_cast<Find>(dlsym(RTLD_DEFAULT, "mca_base_var_find_by_name"));
    const auto get_value = reinterpret_cast<GetValue>(dlsym(RTLD_DEFAULT, "mca_base_var_get_value"));
    int index = 0;
    if (find == nullptr || get_value == nullptr || find("osc_ucx_verbose", &index) != 0) return;
    int* level = nullptr;
    if (get_value(index, &level, nullptr, nullptr) != 0 || level == nullptr || *level != 0) return;
    level_ = level;
    *level_ = -1;
  }
  QuietUcx(const QuietUcx&) = delete;
  QuietUcx& operator=(const QuietUcx&) = delete;
  ~QuietUcx() {
    if (level_ != nullptr) *level_ = 0;
  }

 private:
  int* level_ = nullptr;
};

} // namespace core
