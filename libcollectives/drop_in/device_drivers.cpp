#include "device_drivers.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <string>

#include <dlfcn.h>
#include <link.h>

namespace collectives::drop_in {
namespace {

/// By cuPointerGetAttributes of cuda.h. It fails before cuInit, when there is no device memory.
bool cuda_owns(void* function, const void* buffer) {
  constexpr int kMemoryType = 2; // CU_POINTER_ATTRIBUTE_MEMORY_TYPE
  constexpr unsigned kHost = 1;  // CU_MEMORYTYPE_HOST; memory that CUDA does not know has 0
  int attribute = kMemoryType;
  unsigned type = 0;
  void* result = &type;
  const auto query = reinterpret_cast<int (*)(unsigned, int*, void**, std::uintptr_t)>(function);
  return query(1, &attribute, &result, reinterpret_cast<std::uintptr_t>(buffer)) == 0 && type > kHost;
}

/// By hsa_amd_pointer_info of hsa_ext_amd.h, which fills as much of its structure as `size` says.
bool rocm_owns(void* function, const void* buffer) {
  constexpr std::uint32_t kUnknown = 0, kLockedHost = 2; // HSA_EXT_POINTER_TYPE_*
  struct Info {
    std::uint32_t size, type;
    void *agent_base, *host_base;
    std::size_t bytes;
  } info{};
  info.size = sizeof info;
  const auto query = reinterpret_cast<int (*)(const void*, Info*, void*, void*, void*)>(function);
  return query(buffer, &info, nullptr, nullptr, nullptr) == 0 && info.type != kUnknown && info.type != kLockedHost;
}

struct Driver {
  const char *library, *function;
  bool (*ask)(void* function, const void* buffer);
};
constexpr std::array<Driver, 3> kDrivers{{
    {"/libcuda.so", "cuPointerGetAttributes", cuda_owns},
    {"/libhsa-runtime64", "hsa_amd_pointer_info", rocm_owns},
    {"/libze_intel_gpu.so", nullptr, nullptr}, // Level Zero answers only within a context
}};

struct LoadedDriver {
  const Driver* driver;
  std::string path;
};

std::vector<LoadedDriver> loaded_drivers() {
  std::vector<LoadedDriver> loaded;
  dl_iterate_phdr(
      [](dl_phdr_info* library, std::size_t, void* list) {
        for (const Driver& driver : kDrivers) {
          if (std::strstr(library->dlpi_name, driver.library) != nullptr)
            static_cast<std::vector<LoadedDriver>*>(list)->push_back({&driver, library->dlpi_name});
        }
        return 0;
      },
      &loaded);
  return loaded;
}

} // namespace

DeviceDrivers::DeviceDrivers() {
  for (const auto& [driver, path] : loaded_drivers()) {
    // Never closed, so that the function stays.
    void* const library = driver->function != nullptr ? dlopen(path.c_str(), RTLD_LAZY | RTLD_NOLOAD) : nullptr;
    queries_.push_back({driver->ask, library != nullptr ? dlsym(library, driver->function) : nullptr});
  }
}

bool DeviceDrivers::may_own(const void* buffer) const {
  return std::ranges::any_of(queries_, [buffer](const Query& query) {
    return query.function == nullptr || query.ask(query.function, buffer);
  });
}

} // namespace collectives::drop_in
