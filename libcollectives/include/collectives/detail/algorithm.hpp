// The algorithms by name, and what `automatic` chooses among them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "collectives/detail/collective.hpp"

namespace collectives {

/// One of the algorithms, all of which can do an all-reduce. Each is a file in src/algorithms, which describes it with its cost, and a line of
/// the table there. As cheap to copy and to compare as a number. Default-constructed it is `automatic`: the library
/// chooses by node layout and size.
class Algorithm {
 public:
  constexpr Algorithm() noexcept = default;
  /// The algorithm with that number().
  constexpr explicit Algorithm(std::size_t number) noexcept : number_(static_cast<std::uint8_t>(number)) {}
  /// 0 is `automatic`; the others count from 1, in the order of all_algorithms().
  [[nodiscard]] constexpr std::size_t number() const noexcept { return number_; }

  friend constexpr bool operator==(const Algorithm&, const Algorithm&) = default; ///< the same algorithm

 private:
  std::uint8_t number_ = 0;
};

/// Lets the library choose.
inline constexpr Algorithm kAutomatic{};

/// What an algorithm needs of the memory that the ranks of a node share.
enum class MemoryNeed : std::uint8_t {
  none,         ///< nothing: it works by messages
  one_node,     ///< all ranks on one node; it sends no messages
  several_nodes ///< memory inside the nodes, messages between them
};

/// What an algorithm can do by itself. A reducer does calls that are beyond its algorithm by another one
/// (AllReducer::algorithm_for).
struct AlgorithmTraits {
  bool has_halves = false;          ///< it can also do a reduce-scatter or an all-gather alone
  bool folds_in_rank_order = false; ///< without being asked to
  bool sees_all_addends = false;    ///< folds all at once, any number from a rank: for `exact` and all_reduce_many()
  MemoryNeed memory = MemoryNeed::none; ///< where it can run
};

/// The name as options and tuning tables write it: "chunked_ring". Local.
[[nodiscard]] std::string_view name_of(Algorithm algorithm);
/// The algorithm of that name; throws core::InputError that lists the names. Local.
[[nodiscard]] Algorithm algorithm_named(std::string_view name);
/// What the algorithm can do. Local.
[[nodiscard]] const AlgorithmTraits& traits_of(Algorithm algorithm);
/// True where the algorithm has a way of its own to do the collective; else a reducer takes another one. Local.
[[nodiscard]] bool offers(Algorithm algorithm, Collective collective);
/// All but `automatic`. Local.
[[nodiscard]] std::span<const Algorithm> all_algorithms();

/// The ranks of a communicator and how they are spread over nodes.
struct NodeLayout {
  int ranks = 1;              ///< in the communicator
  int nodes = 1;              ///< on which these ranks run
  bool shared_memory = false; ///< the ranks of a node have memory in common

  friend bool operator==(const NodeLayout&, const NodeLayout&) = default; ///< all three members are equal
};

/// Upper limit of AllReduceOptions::channels.
inline constexpr int kMostChannels = 16;

/// One line of a tuning table: up to `bytes` (inclusive) use this.
struct TuningRow {
  std::size_t bytes;             ///< largest vector for which the row is used
  Algorithm algorithm;           ///< `automatic`: the built-in rules choose
  std::size_t segment_bytes = 0; ///< 0: the default
  int channels = 0;              ///< 0: the default
};

/// Measured choices for `automatic`. A table from one machine (ringbench --tune) has rows for a few node layouts. Other
/// node layouts take the rows of the nearest one with the same kind of nodes, or the built-in rules if there is none.
class TuningTable {
 public:
  /// Rows in ascending order of bytes; the last one is for everything larger, whatever its bytes. Replaces the rows
  /// of the same node layout and collective. Local.
  void set(const NodeLayout& node_layout, std::vector<TuningRow> rows, Collective collective = Collective::all_reduce);
  /// The row for a vector of `bytes` bytes. A reduce-scatter or an all-gather without rows of its own takes those of the
  /// all-reduce. Local.
  [[nodiscard]] TuningRow choose(const NodeLayout& node_layout, std::size_t bytes,
                                 Collective collective = Collective::all_reduce) const;

  /// Reads a JSON file. Throws core::InputError with the file's name. Local.
  [[nodiscard]] static TuningTable from_file(const std::string& path);
  /// Reads JSON text; `name` is the file's name for messages. Throws core::InputError. Local.
  [[nodiscard]] static TuningTable from_json(const std::string& text, const std::string& name);
  /// The table as from_json() reads it. Local.
  [[nodiscard]] std::string to_json() const;

 private:
  struct Entry {
    NodeLayout node_layout;
    std::vector<TuningRow> rows;
    Collective collective;
  };
  std::vector<Entry> entries_;
};

} // namespace collectives
