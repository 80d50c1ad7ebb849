// How a graph's arcs are kept: compressed sparse rows, with a weight an arc.
//
// Where every weight on this rank is exactly a float (small integers, halves, quarters), floats are kept: the fold
// reads 8 bytes an arc instead of 12, and gets the same doubles.
#pragma once

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <span>

#include "core/detail/threads/huge_vector.hpp"
#include "core/detail/threads/memory_budget.hpp"

namespace pregel {

/// What the weight of an arc indicates where a graph was built with GraphNeeds::directions: how the edge behind the arc
/// runs, seen from the vertex that reads along it. The marks are bits.
struct ArcDirection {
  static constexpr double kIn = 1;   ///< from the other end to this vertex
  static constexpr double kOut = 2;  ///< from this vertex to the other end
  static constexpr double kBoth = 3; ///< a loop

  /// Whether a message may come in along the edge behind an arc of this mark.
  [[nodiscard]] static constexpr bool in(double mark) noexcept { return mark != kOut; }
  /// Whether a message may go out along it.
  [[nodiscard]] static constexpr bool out(double mark) noexcept { return mark != kIn; }
};

/// What the weight of an arc is where a graph was built with both weights and directions: the edge's weight for an arc
/// along the edge, and for a loop; minus the weight for the arc against it. Weights must not be negative: the arcs of
/// one that is have infinity, which no weight is.
struct SignedWeight {
  /// The weight of an arc in the direction of its edge.
  [[nodiscard]] static double along(double weight) noexcept {
    return weight >= 0 ? weight : std::numeric_limits<double>::infinity();
  }
  /// The weight of an arc against the direction of its edge.
  [[nodiscard]] static double against(double weight) noexcept { return -along(weight); }
  /// Whether an arc of this weight runs against its edge.
  [[nodiscard]] static bool is_against(double arc) noexcept { return std::signbit(arc); }
};

/// Stands for weights that are all 1.
struct UnitWeights {
  /// 1 for every arc.
  [[nodiscard]] constexpr double operator[](std::uint64_t) const noexcept { return 1.0; }
};

/// One weight an arc, as floats where that loses nothing, else as doubles. All members are local.
class ArcWeights {
 public:
  /// Whether the weight is the same number as a float.
  [[nodiscard]] static bool fits_float(double weight) noexcept {
    return static_cast<double>(static_cast<float>(weight)) == weight;
  }

  /// Chooses the representation; call once, before resize. `narrow`: every weight satisfies fits_float.
  void choose(bool narrow) noexcept { narrow_kind_ = narrow; }
  /// Whether floats are kept.
  [[nodiscard]] bool narrow() const noexcept { return narrow_kind_; }

  /// Number of arcs; 0 for a graph without weights.
  [[nodiscard]] std::size_t size() const noexcept { return narrow_kind_ ? narrow_.size() : wide_.size(); }
  /// True for a graph without weights.
  [[nodiscard]] bool empty() const noexcept { return size() == 0; }
  /// Memory reserved for the weights.
  [[nodiscard]] std::uint64_t bytes() const noexcept {
    return narrow_.capacity() * sizeof(float) + wide_.capacity() * sizeof(double);
  }
  /// Writes nothing: the weights must be set.
  void resize(std::size_t count) {
    if (narrow_kind_)
      narrow_.resize(count);
    else
      wide_.resize(count);
  }
  /// 1 if there are no weights. Loops over many arcs use visit().
  [[nodiscard]] double operator[](std::uint64_t a) const noexcept {
    if (empty()) return 1.0;
    return narrow_kind_ ? static_cast<double>(narrow_[a]) : wide_[a];
  }
  /// Sets the weight of arc `a`, rounded to a float if narrow().
  void set(std::uint64_t a, double weight) noexcept {
    if (narrow_kind_)
      narrow_[a] = static_cast<float>(weight);
    else
      wide_[a] = weight;
  }

  /// Sets `count` weights from `a` on to those of `other` from `first` on; `other` keeps them alike, or has none.
  void copy(std::uint64_t a, const ArcWeights& other, std::uint64_t first, std::size_t count) noexcept {
    if (!other.narrow_.empty()) std::copy_n(other.narrow_.data() + first, count, narrow_.data() + a);
    if (!other.wide_.empty()) std::copy_n(other.wide_.data() + first, count, wide_.data() + a);
  }
  /// The weights, to be set. `Real` is float if narrow(), else double.
  template <class Real>
  [[nodiscard]] Real* data() noexcept {
    if constexpr (sizeof(Real) == sizeof(float))
      return narrow_.data();
    else
      return wide_.data();
  }

  /// For the library: the first `count` weights are not set any more, and may move to disk.
  void finish(std::size_t count) const {
    core::detail::allow_on_disk(narrow_, std::min(count, narrow_.size()));
    core::detail::allow_on_disk(wide_, std::min(count, wide_.size()));
  }

  /// Calls body(w) with something that w[a] reads fastest: floats, doubles, or ones if there are no weights.
  template <class Body>
  decltype(auto) visit(Body&& body) const {
    if (empty()) return body(UnitWeights{});
    if (narrow_kind_) return body(narrow_.data());
    return body(wide_.data());
  }

 private:
  core::UntouchedVector<float> narrow_;
  core::UntouchedVector<double> wide_;
  bool narrow_kind_ = false;
};

/// Row r owns entries start(r) .. start(r+1)-1.
template <class Entry>
struct Rows {
  core::UntouchedVector<std::uint64_t> offsets;         ///< rows + 1, or empty when not built or compact
  core::UntouchedVector<Entry> entries;                 ///< of all rows, one after the other
  ArcWeights weights;                                   ///< one an entry, or empty
  core::UntouchedVector<std::uint32_t> short_offsets{}; ///< in place of `offsets` after compact()

  /// False for a table that the graph was built without.
  [[nodiscard]] bool built() const noexcept { return !offsets.empty() || !short_offsets.empty(); }
  /// Number of rows of a table that is built.
  [[nodiscard]] std::size_t row_count() const noexcept { return offsets.size() + short_offsets.size() - 1; }
  /// The first entry of a row; of row_count(), the number of entries.
  [[nodiscard]] std::uint64_t start(std::size_t row) const noexcept {
    return short_offsets.data() != nullptr ? short_offsets[row] : offsets[row];
  }
  /// Asks for the memory that start() reads.
  [[gnu::always_inline]] void prefetch_start(std::size_t row) const noexcept {
    const bool is_short = short_offsets.data() != nullptr;
    __builtin_prefetch(is_short ? static_cast<const void*>(&short_offsets[row]) : &offsets[row]);
  }
  /// Number of entries of a row.
  [[nodiscard]] std::uint64_t length(std::size_t row) const noexcept { return start(row + 1) - start(row); }
  /// The entries of a row; valid while the table lives.
  [[nodiscard]] std::span<const Entry> row(std::size_t r) const noexcept {
    return {entries.data() + start(r), static_cast<std::size_t>(length(r))};
  }
  /// Keeps the offsets in 32 bits if they fit. `offsets` is empty then.
  void compact() {
    if (offsets.empty() || offsets.back() > std::numeric_limits<std::uint32_t>::max()) return;
    short_offsets.resize(offsets.size());
    for (std::size_t r = 0; r < offsets.size(); ++r) short_offsets[r] = static_cast<std::uint32_t>(offsets[r]);
    offsets = core::UntouchedVector<std::uint64_t>();
  }
  /// Makes room for the entries that `offsets` count, and for weights if `like` has some, kept as there. Writes none.
  void make_room(const ArcWeights& like) {
    entries.resize(offsets.back());
    weights.choose(like.narrow());
    if (!like.empty()) weights.resize(offsets.back());
  }
  /// For the library: the first `count` entries and their weights are not written any more, and may move to disk.
  void finish_entries(std::size_t count) const {
    core::detail::allow_on_disk(entries, count);
    weights.finish(count);
  }
  /// For the library: the same for the whole table.
  void finish() const {
    finish_entries(entries.size());
    core::detail::allow_on_disk(offsets);
    core::detail::allow_on_disk(short_offsets);
  }
  /// Memory reserved for the rows.
  [[nodiscard]] std::uint64_t bytes() const noexcept {
    return offsets.capacity() * sizeof(std::uint64_t) + short_offsets.capacity() * sizeof(std::uint32_t) +
           entries.capacity() * sizeof(Entry) + weights.bytes();
  }
};

} // namespace pregel
