#include "pregel/engine/aggregators.hpp"

#include <algorithm>
#include <cmath>
#include <limits>

#include <fmt/format.h>

#include "pregel/error.hpp"

namespace pregel {
namespace {

/// A high word is a sum divided by 2^40 and rounded down. That suffices for 2^23 roundings and for sums up to 2^103.
constexpr int kLowBits = 40;

/// An infinite sum is right where infinity was fed; else it is larger than the largest double, and must not be taken
/// for a result. `words` are those of an exact sum, with the counts of special values at their end. All
/// ranks see the same.
void require_infinite_addends(const std::string& name, std::span<const std::int64_t> words) {
  const auto specials = words.subspan(core::ExactSum::kLimbs, core::ExactSum::kSpecials);
  if (std::ranges::any_of(specials, [](std::int64_t count) { return count != 0; })) return;
  throw_on_all_ranks(GraphError("the sum of the aggregator `" + name + "` is larger than the largest double"));
}

} // namespace

bool AggregatorBoard::is_summed(const AggregatorRegistry::Declaration& d) noexcept {
  return d.kind == AggregateKind::sum || d.kind == AggregateKind::count;
}

bool AggregatorBoard::is_exact(const AggregatorRegistry::Declaration& d) noexcept {
  return d.kind == AggregateKind::sum && d.type == AggregatorRegistry::Type::real;
}

std::uint32_t AggregatorRegistry::add(std::string_view name, AggregateKind kind, Type type) {
  declarations_.push_back({std::string(name), kind, type});
  return static_cast<std::uint32_t>(declarations_.size() - 1);
}

AggregatorBoard::AggregatorBoard(std::vector<AggregatorRegistry::Declaration> declarations, int threads)
    : declarations_(std::move(declarations)),
      threads_(static_cast<std::size_t>(threads), std::vector<Accumulator>(declarations_.size())),
      reduced_(declarations_.size()) {
  for (const auto& d : declarations_) {
    ++sum_words_; // how often it was fed
    const auto index = static_cast<std::size_t>(&d - declarations_.data());
    if (d.custom) custom_.push_back(index);
    if (is_summed(d) && d.type == AggregatorRegistry::Type::signed_integer) signed_sums_.push_back({index, sum_words_});
    if (is_exact(d))
      sum_words_ += core::ExactSum::kWords;
    else
      ++(is_summed(d) ? sum_words_ : max_words_);
  }
}

void AggregatorBoard::pack(std::span<std::int64_t> sums, std::span<std::int64_t> maxima,
                           std::span<std::int64_t> highs) {
  std::size_t s = 0, m = 0, h = 0;
  for (std::size_t i = 0; i < declarations_.size(); ++i) {
    Accumulator total;
    total.integer_ = is_summed(declarations_[i]) ? 0 : std::numeric_limits<std::int64_t>::min();
    for (auto& accumulators : threads_) {
      Accumulator& mine = accumulators[i];
      if (mine.fed_ == 0) continue;
      total.fed_ += mine.fed_;
      if (is_exact(declarations_[i])) {
        total.exact_.merge(mine.exact_);
        mine.exact_.clear();
      } else if (is_summed(declarations_[i])) {
        total.add(mine.integer_);
        total.carries_ += std::exchange(mine.carries_, 0);
      } else {
        total.integer_ = std::max(total.integer_, mine.integer_);
      }
      mine.fed_ = 0;
      mine.integer_ = 0;
    }
    sums[s++] = static_cast<std::int64_t>(total.fed_);
    if (is_exact(declarations_[i])) {
      total.exact_.store(std::span<std::int64_t, core::ExactSum::kWords>(sums.subspan(s, core::ExactSum::kWords)));
      s += core::ExactSum::kWords;
    } else if (is_summed(declarations_[i])) {
      sums[s++] = total.integer_;
      if (declarations_[i].type == AggregatorRegistry::Type::signed_integer)
        highs[h++] = (total.carries_ << (64 - kLowBits)) + (total.integer_ >> kLowBits);
    } else {
      maxima[m++] = total.integer_;
    }
  }
}

void AggregatorBoard::require_fitting_sums(std::span<const std::int64_t> sums,
                                           std::span<const std::int64_t> highs) const {
  for (std::size_t h = 0; h < signed_sums_.size(); ++h) {
    // Each rounding has lost less than 1, and each wrap makes a difference of 2^24.
    const std::int64_t difference = (sums[signed_sums_[h].word] >> kLowBits) - highs[h];
    if (difference >= 0 && difference < std::int64_t{1} << (63 - kLowBits)) continue;
    throw_on_all_ranks(GraphError("the sum of the aggregator `" + declarations_[signed_sums_[h].aggregator].name +
                                  "` does not fit a 64-bit integer: sum floating-point numbers instead"));
  }
}

std::vector<std::int64_t> AggregatorBoard::highs_of(std::span<const std::int64_t> sums) const {
  std::vector<std::int64_t> highs;
  for (const SignedSum& sum : signed_sums_) highs.push_back(sums[sum.word] >> kLowBits);
  return highs;
}

void AggregatorBoard::unpack(std::span<const std::int64_t> sums, std::span<const std::int64_t> maxima) {
  std::size_t s = 0, m = 0;
  for (std::size_t i = 0; i < declarations_.size(); ++i) {
    Accumulator& value = reduced_[i];
    value.fed_ = static_cast<std::uint64_t>(sums[s++]);
    if (is_exact(declarations_[i])) {
      value.exact_.load(std::span<const std::int64_t, core::ExactSum::kWords>(sums.subspan(s, core::ExactSum::kWords)));
      value.rounded_ = value.exact_.value();
      if (std::isinf(value.rounded_)) require_infinite_addends(declarations_[i].name, sums.subspan(s));
      s += core::ExactSum::kWords;
    } else if (is_summed(declarations_[i])) {
      value.integer_ = sums[s++];
    } else {
      value.integer_ = maxima[m++];
    }
  }
}

std::optional<double> AggregatorBoard::as_number(std::size_t aggregator) const {
  using Type = AggregatorRegistry::Type;
  const Accumulator& a = reduced_[aggregator];
  const AggregatorRegistry::Declaration& d = declarations_[aggregator];
  if (a.fed_ == 0) return std::nullopt;
  if (is_exact(d)) return a.rounded_;
  if (is_summed(d)) {
    return d.type == Type::unsigned_integer ? static_cast<double>(static_cast<std::uint64_t>(a.integer_))
                                            : static_cast<double>(a.integer_);
  }
  const bool complemented = d.kind == AggregateKind::min || d.kind == AggregateKind::logical_and;
  const std::int64_t ordered = complemented ? ~a.integer_ : a.integer_;
  if (d.type == Type::real) return from_ordered<double>(ordered);
  if (d.type == Type::unsigned_integer) return static_cast<double>(from_ordered<std::uint64_t>(ordered));
  return static_cast<double>(ordered);
}

std::vector<std::pair<std::string, double>> AggregatorBoard::named_values() const {
  std::vector<std::pair<std::string, double>> values;
  for (std::size_t i = 0; i < declarations_.size(); ++i) {
    if (declarations_[i].name.empty()) continue;
    if (const std::optional<double> x = as_number(i)) values.emplace_back(declarations_[i].name, *x);
  }
  return values;
}

std::vector<std::string> AggregatorBoard::names() const {
  std::vector<std::string> names;
  for (const auto& d : declarations_) {
    if (!d.name.empty()) names.push_back(d.name);
  }
  return names;
}

std::vector<std::string> AggregatorBoard::texts() const {
  std::vector<std::string> texts;
  for (std::size_t i = 0; i < declarations_.size(); ++i) {
    if (declarations_[i].name.empty()) continue;
    const std::optional<double> x = as_number(i);
    texts.push_back(x ? fmt::format("{}", *x) : "");
  }
  return texts;
}

} // namespace pregel
