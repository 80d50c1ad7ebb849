// The different texts of one column. Functions are local unless marked.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/key_numbering.hpp"
#include "core/mpi/communicator.hpp"

namespace ps {

class Vocabulary {
 public:
  /// It gives up beyond `most` texts.
  explicit Vocabulary(std::size_t most) : most_(most) {}

  /// `key` is the hash of `text`.
  void add(std::uint64_t key, std::string_view text) {
    if (texts_.size() <= most_ && numbers_.add(key) == texts_.size()) texts_.emplace_back(text);
  }

  /// For each column the texts of all ranks, in bytewise order; none where they are too many. Collective.
  [[nodiscard]] static std::vector<std::vector<std::string>> unite(const core::Communicator& comm,
                                                                   std::span<const Vocabulary> columns);

 private:
  std::size_t most_;
  core::detail::KeyNumbering numbers_;
  std::vector<std::string> texts_;
};

/// The bytes of texts, each behind its length.
[[nodiscard]] std::vector<std::uint8_t> pack_texts(std::span<const std::string> texts);
/// The reverse, also of several packs in a row. InputError for other bytes.
[[nodiscard]] std::vector<std::string> unpack_texts(std::span<const std::uint8_t> bytes);

} // namespace ps
