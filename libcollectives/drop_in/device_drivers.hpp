// Whether a buffer is in the memory of a GPU, which MPI may accept and the processor may not be able to read.
//
// An MPI that accepts such buffers must recognise them itself, so it loads the GPU's driver when it starts. Only drivers
// that are loaded are asked; none is linked, loaded or initialised here.
#pragma once

#include <vector>

namespace collectives::drop_in {

/// The GPU drivers in this process at the time of construction. All functions are local.
class DeviceDrivers {
 public:
  DeviceDrivers();

  [[nodiscard]] bool empty() const noexcept { return queries_.empty(); }
  /// True for device memory, and for any buffer where a driver cannot be asked.
  [[nodiscard]] bool may_own(const void* buffer) const;

 private:
  struct Query {
    bool (*ask)(void* function, const void* buffer);
    void* function; ///< of the driver; null where it has none
  };
  std::vector<Query> queries_;
};

} // namespace collectives::drop_in
