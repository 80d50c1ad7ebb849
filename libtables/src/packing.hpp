// Numbers and texts as one string, to be sent to other ranks of the same program.
#pragma once

#include <cstdint>
#include <cstring>
#include <string>
#include <string_view>
#include <vector>

#include "core/mpi/collectives.hpp"

namespace tables {

inline void pack(std::string& bytes, std::uint64_t number) {
  bytes.append(reinterpret_cast<const char*>(&number), sizeof number);
}
inline void pack(std::string& bytes, std::string_view text) {
  pack(bytes, text.size());
  bytes += text;
}

/// Takes from the front what pack() has appended. Local.
class Unpacker {
 public:
  explicit Unpacker(std::string_view bytes) : rest_(bytes) {}

  [[nodiscard]] bool empty() const noexcept { return rest_.empty(); }
  [[nodiscard]] std::uint64_t number() noexcept {
    std::uint64_t value = 0;
    std::memcpy(&value, rest_.data(), sizeof value);
    rest_.remove_prefix(sizeof value);
    return value;
  }
  [[nodiscard]] std::string_view text() noexcept {
    const std::uint64_t size = number();
    const std::string_view taken = rest_.substr(0, size);
    rest_.remove_prefix(size);
    return taken;
  }

 private:
  std::string_view rest_;
};

/// The bytes of all ranks, in their order. Collective.
[[nodiscard]] inline std::string all_gather_bytes(const core::Communicator& comm, const std::string& mine) {
  const std::vector<char> all = core::all_gather_varying<char>(comm, mine);
  return {all.begin(), all.end()};
}

} // namespace tables
