// The rows of one shard of a sparse table, and the rules that update them.
//
// A row is its key, a stamp, its values and the states of the rule. Rows lie in chunks in the order in which they came,
// and never move. The index is a table with linear probing whose words hold a row's number and some bits of its hash.
//
// A penalty changes every weight at every update. That is done lazily: the stamp is then the update in which the row was
// last touched, and a read applies the proximal steps since then in closed form (Duchi, Hazan, Singer, JMLR 2011). FTRL
// needs no stamp, because its weights are a function of its sums and the number of updates (McMahan et al., KDD 2013).
// Without a penalty the stamp counts the row's updates, which Adam needs.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <type_traits>
#include <vector>

#include "core/detail/checkpoint/table.hpp"
#include "core/detail/threads/huge_vector.hpp"
#include "ps/table/sparse_table.hpp"
#include "ps/update/update_rule.hpp"

namespace ps::detail {

/// All functions are local.
template <class T>
class SparseRows {
 public:
  /// InputError for an impossible rule or penalty. With `can_undo`, no key may occur twice in one update.
  SparseRows(const SparseTableOptions& options, bool can_undo);

  [[nodiscard]] std::size_t size() const noexcept { return size_; }
  [[nodiscard]] std::uint64_t bytes() const noexcept { return size_ * stride_ + index_.size() * sizeof(std::uint64_t); }
  /// Calls of apply(), and those that set_updates() has stated.
  [[nodiscard]] std::uint64_t updates() const noexcept { return updates_; }
  void set_updates(std::uint64_t updates) noexcept {
    updates_ = updates;
    has_undo_ = false;
  }

  /// A key without a row gives zeros, or with `starts` its start values.
  void read(std::span<const std::uint64_t> keys, T* values, bool starts) const;
  /// Zeros for a key without a row.
  void read_first_state(std::span<const std::uint64_t> keys, T* values) const;
  /// One update, with a gradient for each key.
  void apply(std::span<const std::uint64_t> keys, const T* gradients);
  void for_each_row(const std::function<void(std::uint64_t, std::span<const T>)>& visit) const;

  /// Ascending by key.
  [[nodiscard]] SparseContent<T> content() const;
  /// Takes over the rows for which `is_mine(key)`.
  void restore(const SparseContent<T>& content, const std::function<bool(std::uint64_t)>& is_mine);
  /// The table `keys` of a checkpoint (training/state_tables.hpp); if `undone`, as it was before the last update.
  [[nodiscard]] core::checkpoint::Table save(bool undone) const;
  [[nodiscard]] bool has_undo() const noexcept { return has_undo_; }

 private:
  using Stamp = std::conditional_t<sizeof(T) == 4, std::uint32_t, std::uint64_t>;
  enum class Rule { sgd, adagrad, ftrl, other };
  static constexpr std::size_t kNone = ~std::size_t{0};

  [[nodiscard]] std::byte* row(std::size_t number) const noexcept {
    return chunks_[number >> chunk_bits_].data() + (number & ((std::size_t{1} << chunk_bits_) - 1)) * stride_;
  }
  [[nodiscard]] static std::uint64_t& key_of(std::byte* row) noexcept { return *reinterpret_cast<std::uint64_t*>(row); }
  [[nodiscard]] static Stamp& stamp_of(std::byte* row) noexcept { return *reinterpret_cast<Stamp*>(row + 8); }
  /// The states follow them.
  [[nodiscard]] static T* values_of(std::byte* row) noexcept { return reinterpret_cast<T*>(row + 8 + sizeof(Stamp)); }

  template <class Visit>
  void for_each_key(std::span<const std::uint64_t> keys, const Visit& visit) const;
  [[nodiscard]] std::size_t find(std::uint64_t key, std::uint64_t hash) const noexcept;
  std::size_t add(std::uint64_t key, std::uint64_t hash);
  void enter(std::size_t number, std::uint64_t hash) noexcept;
  void start_values(std::uint64_t key, T* values) const noexcept;

  [[nodiscard]] bool is_penalised(std::byte* row) const noexcept;
  /// With the penalties up to now; `values` may be the row's own.
  void current_values(std::byte* row, T* values) const noexcept;
  void step(std::byte* row, const T* gradient, std::size_t width);

  SparseTableOptions options_;
  std::size_t width_;
  Rule rule_;
  T rate_, epsilon_;
  std::unique_ptr<UpdateRule<T>> other_; // one object for all rows, whose states are copied in and out
  std::vector<typename UpdateRule<T>::State> states_;
  std::size_t stride_; // bytes of a row
  unsigned chunk_bits_;

  std::vector<core::HugeArray<std::byte>> chunks_;
  core::HugeVector<std::uint64_t> index_;
  std::size_t size_ = 0;
  std::uint64_t updates_ = 0;

  bool can_undo_, has_undo_ = false;
  std::size_t size_before_ = 0;
  std::vector<std::size_t> changed_;   // rows that the last update has found and changed
  std::vector<std::byte> rows_before_; // their bytes
};

extern template class SparseRows<float>;
extern template class SparseRows<double>;

} // namespace ps::detail
