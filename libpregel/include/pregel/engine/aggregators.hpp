// Aggregators: every vertex may feed a value, all read the reduced value one superstep later.
//
// A program declares its aggregators once and keeps typed handles; feeding one is then an inlined addition into an
// accumulator of the calling thread. At the barrier accumulators are merged over threads and ranks by two integer
// reductions: MPI_SUM for sums and counts (floating-point sums as the limbs of an exact accumulator) and MPI_MAX for
// the rest (minima as complements, doubles as integers of the same order). An aggregator that was not fed is absent.
#pragma once

#include <bit>
#include <concepts>
#include <cstdint>
#include <limits>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "core/detail/exact_sum.hpp"
#include "core/mpi/communicator.hpp"
#include "pregel/detail/engine/custom_reduction.hpp"

namespace pregel {

/// How fed values are reduced to one.
enum class AggregateKind { sum, min, max, logical_and, logical_or, count };

/// The types that an aggregator can have.
template <class T>
concept Aggregatable =
    std::same_as<T, double> || std::same_as<T, std::int64_t> || std::same_as<T, std::uint64_t> || std::same_as<T, bool>;

/// Typed name of an aggregator of one program.
template <Aggregatable T, AggregateKind Kind>
struct AggregatorHandle {
  std::uint32_t index = 0; ///< in the order of declaration
};
template <Aggregatable T>
using SumAggregator = AggregatorHandle<T, AggregateKind::sum>; ///< from AggregatorRegistry::sum()
template <Aggregatable T>
using MinAggregator = AggregatorHandle<T, AggregateKind::min>; ///< from AggregatorRegistry::min()
template <Aggregatable T>
using MaxAggregator = AggregatorHandle<T, AggregateKind::max>;            ///< from AggregatorRegistry::max()
using AndAggregator = AggregatorHandle<bool, AggregateKind::logical_and>; ///< from AggregatorRegistry::logical_and()
using OrAggregator = AggregatorHandle<bool, AggregateKind::logical_or>;   ///< from AggregatorRegistry::logical_or()
using CountAggregator = AggregatorHandle<std::uint64_t, AggregateKind::count>; ///< from AggregatorRegistry::count()

/// Aggregators of one kind that belong together, such as the bins of a histogram.
template <Aggregatable T, AggregateKind Kind>
struct VectorAggregator {
  std::uint32_t first = 0; ///< the index of element 0
  std::size_t size = 0;    ///< the number of elements

  /// One element. GraphError beyond the last.
  [[nodiscard]] AggregatorHandle<T, Kind> operator[](std::size_t i) const {
    if (i >= size)
      throw GraphError("an aggregator of " + std::to_string(size) + " elements has no element " + std::to_string(i));
    return {static_cast<std::uint32_t>(first + i)};
  }
};
template <Aggregatable T>
using SumVector = VectorAggregator<T, AggregateKind::sum>; ///< from AggregatorRegistry::sum_vector()
template <Aggregatable T>
using MinVector = VectorAggregator<T, AggregateKind::min>; ///< from AggregatorRegistry::min_vector()
template <Aggregatable T>
using MaxVector = VectorAggregator<T, AggregateKind::max>; ///< from AggregatorRegistry::max_vector()

/// From AggregatorRegistry::custom().
template <class T>
struct CustomAggregator {
  std::uint32_t index = 0; ///< in the order of declaration
};

/// What a program declares its aggregators with.
class AggregatorRegistry {
 public:
  /// The C++ type of an aggregator's values.
  enum class Type { real, signed_integer, unsigned_integer, boolean };
  /// One aggregator of a program.
  struct Declaration {
    std::string name;   ///< for traces, metrics and the live page; empty: for the program alone
    AggregateKind kind; ///< how its values are reduced
    Type type;          ///< of its values
    std::shared_ptr<const detail::CustomReduction> custom{}; ///< if set, it is a count of what is fed to this
  };

  /// Sum of what is fed; exact, and of doubles rounded once. GraphError if it does not fit, unless `T` is unsigned.
  template <Aggregatable T>
  [[nodiscard]] SumAggregator<T> sum(std::string_view name) {
    return declare<T, AggregateKind::sum>(name);
  }
  /// Smallest value fed.
  template <Aggregatable T>
  [[nodiscard]] MinAggregator<T> min(std::string_view name) {
    return declare<T, AggregateKind::min>(name);
  }
  /// Largest value fed.
  template <Aggregatable T>
  [[nodiscard]] MaxAggregator<T> max(std::string_view name) {
    return declare<T, AggregateKind::max>(name);
  }
  /// True if every value fed is.
  [[nodiscard]] AndAggregator logical_and(std::string_view name) {
    return declare<bool, AggregateKind::logical_and>(name);
  }
  /// True if any value fed is.
  [[nodiscard]] OrAggregator logical_or(std::string_view name) {
    return declare<bool, AggregateKind::logical_or>(name);
  }
  /// Sum of the whole numbers fed.
  [[nodiscard]] CountAggregator count(std::string_view name) {
    return declare<std::uint64_t, AggregateKind::count>(name);
  }

  /// So many sum() aggregators, called name[0] and so on.
  template <Aggregatable T>
  [[nodiscard]] SumVector<T> sum_vector(std::string_view name, std::size_t size) {
    return declare_vector<T, AggregateKind::sum>(name, size);
  }
  /// So many min() aggregators, called name[0] and so on.
  template <Aggregatable T>
  [[nodiscard]] MinVector<T> min_vector(std::string_view name, std::size_t size) {
    return declare_vector<T, AggregateKind::min>(name, size);
  }
  /// So many max() aggregators, called name[0] and so on.
  template <Aggregatable T>
  [[nodiscard]] MaxVector<T> max_vector(std::string_view name, std::size_t size) {
    return declare_vector<T, AggregateKind::max>(name, size);
  }
  /// Reduces values of any type that a message could have, by `T combine(T total, const T& value)`. The order and the
  /// grouping of the calls must not change a bit of the result.
  template <class T, std::invocable<T, const T&> Combine>
  [[nodiscard]] CustomAggregator<T> custom(Combine combine) {
    const std::uint32_t index = count("").index;
    declarations_.back().custom = std::make_shared<detail::TypedReduction<T, Combine>>(std::move(combine));
    return {index};
  }

  /// In the order of the handles' indices.
  [[nodiscard]] const std::vector<Declaration>& declarations() const noexcept { return declarations_; }

 private:
  template <Aggregatable T, AggregateKind Kind>
  AggregatorHandle<T, Kind> declare(std::string_view name) {
    constexpr Type kType = std::same_as<T, double>         ? Type::real
                           : std::same_as<T, std::int64_t> ? Type::signed_integer
                           : std::same_as<T, bool>         ? Type::boolean
                                                           : Type::unsigned_integer;
    return {add(name, Kind, kType)};
  }
  template <Aggregatable T, AggregateKind Kind>
  VectorAggregator<T, Kind> declare_vector(std::string_view name, std::size_t size) {
    const auto first = static_cast<std::uint32_t>(declarations_.size());
    for (std::size_t i = 0; i < size; ++i)
      declare<T, Kind>(name.empty() ? "" : std::string(name) + '[' + std::to_string(i) + ']');
    return {first, size};
  }
  /// Returns its index.
  std::uint32_t add(std::string_view name, AggregateKind kind, Type type);

  std::vector<Declaration> declarations_;
};

/// Turns the order of negative numbers round: a double's bits are a sign and a magnitude. Its own inverse.
[[nodiscard]] inline std::int64_t reverse_negative(std::int64_t bits) noexcept {
  return bits < 0 ? bits ^ std::numeric_limits<std::int64_t>::max() : bits;
}
/// A 64-bit integer whose signed order is the order of the values.
[[nodiscard]] inline std::int64_t to_ordered(double x) noexcept {
  return reverse_negative(std::bit_cast<std::int64_t>(x));
}
[[nodiscard]] inline std::int64_t to_ordered(std::int64_t x) noexcept {
  return x;
}
[[nodiscard]] inline std::int64_t to_ordered(std::uint64_t x) noexcept {
  return static_cast<std::int64_t>(x ^ (std::uint64_t{1} << 63));
}
[[nodiscard]] inline std::int64_t to_ordered(bool x) noexcept {
  return x ? 1 : 0;
}
template <Aggregatable T>
[[nodiscard]] T from_ordered(std::int64_t x) noexcept {
  if constexpr (std::same_as<T, double>)
    return std::bit_cast<double>(reverse_negative(x));
  else if constexpr (std::same_as<T, std::uint64_t>)
    return static_cast<std::uint64_t>(x) ^ (std::uint64_t{1} << 63);
  else if constexpr (std::same_as<T, bool>)
    return x != 0;
  else
    return x;
}

/// One aggregator's state on one thread, or its reduced value.
class Accumulator {
 public:
  /// Adds a value that a vertex feeds.
  template <Aggregatable T, AggregateKind Kind>
  void feed(T x) noexcept {
    ++fed_;
    if constexpr (Kind == AggregateKind::sum && std::same_as<T, double>)
      exact_.add(x);
    else if constexpr (Kind == AggregateKind::sum && std::same_as<T, std::int64_t>)
      add(x);
    else if constexpr (Kind == AggregateKind::sum || Kind == AggregateKind::count)
      integer_ = static_cast<std::int64_t>(static_cast<std::uint64_t>(integer_) + static_cast<std::uint64_t>(x));
    else if constexpr (Kind == AggregateKind::max || Kind == AggregateKind::logical_or)
      raise(to_ordered(x));
    else
      raise(~to_ordered(x));
  }
  /// The reduced value; nothing if no vertex fed one.
  template <Aggregatable T, AggregateKind Kind>
  [[nodiscard]] std::optional<T> value() const noexcept {
    if (fed_ == 0) return std::nullopt;
    if constexpr (Kind == AggregateKind::sum && std::same_as<T, double>)
      return rounded_;
    else if constexpr (Kind == AggregateKind::sum || Kind == AggregateKind::count)
      return static_cast<T>(integer_);
    else if constexpr (Kind == AggregateKind::max || Kind == AggregateKind::logical_or)
      return from_ordered<T>(integer_);
    else
      return from_ordered<T>(~integer_);
  }

 private:
  friend class AggregatorBoard;
  void raise(std::int64_t x) noexcept { integer_ = fed_ == 1 || x > integer_ ? x : integer_; }
  void add(std::int64_t x) noexcept {
    if (__builtin_add_overflow(integer_, x, &integer_)) carries_ += x < 0 ? -1 : 1;
  }

  std::uint64_t fed_ = 0;
  std::int64_t integer_ = 0;
  std::int64_t carries_ = 0; // a signed sum is integer_ + 2^64 carries_
  double rounded_ = 0;
  core::ExactSum exact_;
  std::shared_ptr<void> custom_;
};

/// The accumulators of all threads of a rank, how they travel, and last superstep's reduced values.
class AggregatorBoard {
 public:
  AggregatorBoard() = default;
  /// Room for the aggregators of one program on `threads` threads. Local.
  AggregatorBoard(std::vector<AggregatorRegistry::Declaration> declarations, int threads);

  /// The accumulators that `thread` feeds.
  [[nodiscard]] Accumulator* of_thread(int thread) noexcept {
    return threads_[static_cast<std::size_t>(thread)].data();
  }
  /// Last superstep's value of aggregator `index`.
  [[nodiscard]] const Accumulator& reduced(std::uint32_t index) const noexcept { return reduced_[index]; }

  /// Words that pack() adds to the SUM and to the MAX vector.
  [[nodiscard]] std::size_t sum_words() const noexcept { return sum_words_; }
  /// See sum_words().
  [[nodiscard]] std::size_t max_words() const noexcept { return max_words_; }
  /// Further words to be summed, one for each signed sum. They tell whether it has wrapped, and are not stored.
  [[nodiscard]] std::size_t high_words() const noexcept { return signed_sums_.size(); }
  /// Merges the threads' accumulators into words to be reduced over ranks, and empties them.
  void pack(std::span<std::int64_t> sums, std::span<std::int64_t> maxima, std::span<std::int64_t> highs);
  /// Given the reduced words, GraphError on all ranks if a signed sum has wrapped.
  void require_fitting_sums(std::span<const std::int64_t> sums, std::span<const std::int64_t> highs) const;
  /// The high words of sums that fit.
  [[nodiscard]] std::vector<std::int64_t> highs_of(std::span<const std::int64_t> sums) const;
  /// Takes the reduced words: they become the values that all vertices read.
  void unpack(std::span<const std::int64_t> sums, std::span<const std::int64_t> maxima);

  /// Feeds custom aggregator `index` among a thread's `accumulators`.
  void feed_custom(Accumulator* accumulators, std::uint32_t index, const void* value) const;
  /// Last superstep's value; null if it was not fed.
  template <class T>
  [[nodiscard]] const T* reduced(CustomAggregator<T> handle) const noexcept {
    return static_cast<const T*>(reduced_[handle.index].custom_.get());
  }
  /// Last superstep's values, with 0 for those that were not fed.
  template <Aggregatable T>
  [[nodiscard]] std::vector<T> reduced(SumVector<T> handle) const {
    std::vector<T> sums(handle.size);
    for (std::size_t i = 0; i < sums.size(); ++i)
      sums[i] = reduced_[handle.first + i].template value<T, AggregateKind::sum>().value_or(T{});
    return sums;
  }
  /// Whether a custom aggregator is declared.
  [[nodiscard]] bool has_custom() const noexcept { return !custom_.empty(); }
  /// After unpack(): reduces the custom aggregators. Collective.
  void reduce_custom(const core::Communicator& comm);
  /// Their reduced values, for a checkpoint or a log.
  [[nodiscard]] std::vector<std::int64_t> custom_words() const;
  /// Takes their values from the custom_words() of any number of ranks, and forgets what was fed.
  void take_custom_words(std::span<const std::int64_t> words);

  /// In the order of declaration.
  [[nodiscard]] std::vector<std::string> names() const;
  /// The reduced values as text, in the order of names(); absent ones are empty.
  [[nodiscard]] std::vector<std::string> texts() const;
  /// The reduced values as (name, number); absent ones are left out.
  [[nodiscard]] std::vector<std::pair<std::string, double>> named_values() const;

 private:
  struct SignedSum {
    std::size_t aggregator, word;
  };
  [[nodiscard]] static bool is_exact(const AggregatorRegistry::Declaration& d) noexcept;
  [[nodiscard]] static bool is_summed(const AggregatorRegistry::Declaration& d) noexcept;
  [[nodiscard]] std::optional<double> as_number(std::size_t aggregator) const;

  std::vector<AggregatorRegistry::Declaration> declarations_;
  std::vector<std::vector<Accumulator>> threads_;
  std::vector<Accumulator> reduced_;
  std::vector<std::size_t> custom_; // the indices of these aggregators
  std::vector<SignedSum> signed_sums_;
  std::size_t sum_words_ = 0;
  std::size_t max_words_ = 0;
};

} // namespace pregel
