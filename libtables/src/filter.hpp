// A condition (tables/condition.hpp) on the rows of one table: its words are resolved to columns and typed values.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <unordered_map>
#include <vector>

#include "comparison.hpp"
#include "tables/condition.hpp"
#include "tables/table.hpp"

namespace tables {

class Filter {
 public:
  /// Keeps all rows.
  Filter() = default;
  /// Adds the columns that it needs to `columns`, those of a batch. InputError on all ranks. Collective.
  Filter(const core::Communicator& comm, const Table& table, const Scan& scan, const Condition& condition,
         std::vector<std::size_t>& columns);

  [[nodiscard]] bool empty() const noexcept { return comparisons_.empty(); } ///< Local, as all below.
  /// The size of `noticed`, which has a count for each comparison.
  [[nodiscard]] std::size_t counters() const noexcept { return comparisons_.size(); }
  /// Throws a Fault for a cell that cannot be compared.
  [[nodiscard]] bool keeps(const Batch& batch, std::size_t row, std::span<std::uint64_t> noticed) const {
    return evaluate(root_, batch, row, noticed) == Truth::yes;
  }
  /// How the condition was understood.
  [[nodiscard]] Plan plan() const;
  /// Why it has two meanings, given the counts of all rows that were read; empty if it has one.
  [[nodiscard]] std::string ambiguity(std::span<const std::uint64_t> noticed) const;

 private:
  class Binder;

  /// Terms of a node that compare a column with values, and read it alike: a list after `in`.
  struct ValueSet {
    std::size_t comparison;                                    ///< of the first
    std::unordered_multimap<std::size_t, std::size_t> terms{}; ///< the others, by the keys of their values
  };
  struct Node {
    Condition::Kind kind = Condition::Kind::all;
    std::vector<Node> terms{};
    std::size_t comparison = 0;
    bool is_unknown = false; ///< a comparison with the value null
    std::vector<ValueSet> sets{};
    std::vector<std::size_t> other_terms{}; ///< if there are sets; with the first of each
  };
  /// How a comparison was understood, and the refusals if another reading matters.
  struct Reading {
    Choice choice;
    std::string if_noticed{}, unless_noticed{};
  };

  [[nodiscard]] Truth evaluate(const Node& node, const Batch& batch, std::size_t row,
                               std::span<std::uint64_t> noticed) const;

  /// For `all` and `any` of many terms.
  void make_sets(Node& node) const;
  /// Those that can decide the row or be noticed, ascending, for a node with sets.
  [[nodiscard]] std::vector<std::size_t> terms_for(const Node& node, const Batch& batch, std::size_t row) const;

  Node root_;
  std::vector<Comparison> comparisons_;
  std::vector<Reading> readings_; // of these
};

} // namespace tables
