// check_ends(). The names of the columns have suggested two ends. Their values can show that these are none: they hold the
// beginning and the end of a time, or one is the key of the row and has nothing in common with the other. Another pair then
// takes their place, if its values suit ids better.
#include <algorithm>
#include <map>

#include "edge_columns.hpp"
#include "sampled_column.hpp"

namespace pregel {
namespace {

using tables::Basis, tables::Content, tables::Meaning;

/// Of their different values, two columns have at most so many in common by chance, and at least so many by design.
constexpr double kChanceOverlap = 0.1, kClearOverlap = 0.4;

struct Pair {
  std::size_t source, target;
  bool is_named = false;    ///< their names form a pair
  bool is_directed = false; ///< which also gives the direction
  bool names_ids = false;   ///< and not properties, such as ports
};

class EndChecker {
 public:
  EndChecker(const tables::Table& table, const std::vector<std::size_t>& candidates, const Ends& ends)
      : columns_(table.layout().columns), ends_(ends), chosen_{ends.source, ends.target} {
    constexpr std::size_t kMostColumns = 24;
    std::vector<std::size_t> suited;
    for (const std::size_t i : candidates)
      if (is_chosen(i) || (suited.size() < kMostColumns && may_hold_ids(i))) suited.push_back(i);
    list_rivals(suited);
    if (rivals_.empty() || !is_readable(ends.source) || !is_readable(ends.target) || !may_be_wrong()) return;
    const std::vector<std::vector<std::string>> values = table.first_values_of(suited);
    for (std::size_t i = 0; i < suited.size(); ++i) samples_.emplace(suited[i], values[i]);
  }

  [[nodiscard]] Ends check() const {
    if (!samples_.empty()) {
      if (const std::optional<Ends> other = instead_of_times()) return *other;
      if (const std::optional<Ends> other = instead_of_a_key()) return *other;
    }
    Ends kept = ends_;
    if (kept.basis != Basis::guess || rivals_.empty()) return kept;
    const auto holds_no_ids = [&](const Pair& rival) { return !rival.is_named || holds_times(rival); };
    if (!samples_.empty() && chosen_.is_directed && rivals_.front().is_named &&
        std::ranges::all_of(rivals_, holds_no_ids))
      kept.basis = Basis::only_sensible;
    kept.rival = {rivals_.front().source, rivals_.front().target};
    return kept;
  }

 private:
  [[nodiscard]] bool is_chosen(std::size_t i) const { return i == ends_.source || i == ends_.target; }
  [[nodiscard]] bool is_readable(std::size_t i) const {
    const tables::Column& column = columns_[i];
    return column.content != Content::unsupported && column.conflict.empty() && !column.from_folders &&
           !column.is_range;
  }
  [[nodiscard]] bool may_hold_ids(std::size_t i) const {
    const Content content = columns_[i].likely_content();
    return is_readable(i) && (content == Content::integer || content == Content::text) &&
           has_name_of_end(columns_[i].name);
  }
  [[nodiscard]] const SampledColumn& sample(std::size_t i) const { return samples_.at(i); }
  [[nodiscard]] double overlap(const Pair& pair) const { return sample(pair.source).overlap(sample(pair.target)); }
  [[nodiscard]] bool are_alike(const Pair& pair) const { return sample(pair.source).is_like(sample(pair.target)); }
  [[nodiscard]] bool has_many_rows() const { return sample(ends_.source).rows() >= kRowsThatShowAPattern; }
  [[nodiscard]] bool is_called(const Pair& pair, std::string_view word) const {
    return tables::lower_case(columns_[pair.source].name) == word;
  }
  [[nodiscard]] bool may_name_times(const Pair& pair) const {
    return is_called(pair, "start") || is_called(pair, "from");
  }
  [[nodiscard]] bool may_be_wrong() const { return ends_.basis == Basis::guess || may_name_times(chosen_); }

  /// Pairs of names, those of ids first, and then neighbours.
  void list_rivals(const std::vector<std::size_t>& suited) {
    for (const tables::ColumnPair& pair : pairs_of_columns(columns_, suited)) {
      Pair found{pair.source, pair.target, true, pair.order == tables::PairOrder::directed,
                 pair.strength == tables::PairStrength::ids};
      if (!found.is_directed && found.source > found.target) std::swap(found.source, found.target);
      if (is_chosen(found.source) && is_chosen(found.target))
        chosen_ = {ends_.source, ends_.target, true, found.is_directed, found.names_ids};
      else
        rivals_.push_back(found);
    }
    std::ranges::stable_partition(rivals_, &Pair::names_ids);
    for (std::size_t i = 0; i + 1 < suited.size(); ++i)
      if (!is_chosen(suited[i]) || !is_chosen(suited[i + 1])) rivals_.push_back({suited[i], suited[i + 1]});
  }

  /// Ids of roads may be as large as seconds since 1970, but then they recur in the other column.
  [[nodiscard]] bool holds_times(const Pair& pair) const {
    const SampledColumn &first = sample(pair.source), &second = sample(pair.target);
    return may_name_times(pair) && first.never_exceeds(second) && first.has_epoch_times() && second.has_epoch_times() &&
           overlap(pair) < kClearOverlap;
  }

  [[nodiscard]] Ends take(const Pair& pair, bool is_certain, std::string evidence) const {
    return {pair.source, pair.target, is_certain ? Basis::only_sensible : Basis::guess, std::move(evidence),
            std::array{ends_.source, ends_.target}};
  }

  [[nodiscard]] std::optional<Ends> instead_of_times() const {
    const bool is_certain = holds_times(chosen_);
    const bool may_be_spans = is_called(chosen_, "start") && sample(ends_.source).ascends() &&
                              sample(ends_.source).never_exceeds(sample(ends_.target)) && overlap(chosen_) == 0;
    if (!is_certain && !may_be_spans) return std::nullopt;
    for (const Pair& rival : rivals_) {
      if (is_chosen(rival.source) || is_chosen(rival.target) || !are_alike(rival) || holds_times(rival)) continue;
      const bool are_spans_too = sample(rival.source).never_exceeds(sample(rival.target)) && overlap(rival) == 0;
      const bool is_related = overlap(rival) > kChanceOverlap && is_called(chosen_, "start");
      if (is_certain ? rival.names_ids || is_related : rival.names_ids && !are_spans_too && ends_.basis == Basis::guess)
        return take(rival, is_certain && rival.is_directed, "the other pair holds times");
    }
    if (!is_certain || !is_called(chosen_, "start") || overlap(chosen_) > kChanceOverlap) return std::nullopt;
    return Ends{ends_.source, ends_.target, Basis::guess, "",
                std::array{rivals_.front().source, rivals_.front().target}};
  }

  [[nodiscard]] std::optional<Ends> instead_of_a_key() const {
    if (chosen_.is_named || means(columns_[ends_.source].name, Meaning::source) || overlap(chosen_) > kChanceOverlap ||
        !(sample(ends_.source).is_key() || (has_many_rows() && sample(ends_.target).is_key() && !are_alike(chosen_))))
      return std::nullopt;
    for (const Pair& rival : rivals_) {
      if (rival.source == ends_.source || rival.target == ends_.source || !are_alike(rival)) continue;
      const bool is_related = overlap(rival) >= kClearOverlap && sample(rival.source).distinct() > 1;
      const bool suits = rival.is_named ? is_related || (has_many_rows() && rival.is_directed && !are_alike(chosen_))
                                        : is_related && has_many_rows();
      if (suits)
        return take(rival, rival.is_directed && !are_alike(chosen_), "the first columns have nothing in common");
    }
    return std::nullopt;
  }

  const std::vector<tables::Column>& columns_;
  const Ends& ends_;
  Pair chosen_;
  std::vector<Pair> rivals_;
  std::map<std::size_t, SampledColumn> samples_; // by column; empty if the names leave no doubt
};

} // namespace

Ends check_ends(const tables::Table& table, const std::vector<std::size_t>& candidates, const Ends& ends) {
  return EndChecker(table, candidates, ends).check();
}

std::string doubt_about_first_column(const tables::Table& table) {
  constexpr std::size_t kFewestValues = 3;
  if (table.layout().columns.size() < 3 || table.layout().sample.size() < kRowsThatShowAPattern) return "";
  const std::vector<std::vector<std::string>> values = table.first_values_of({0, 1, 2});
  const SampledColumn first(values[0]), second(values[1]), third(values[2]);
  if (first.distinct() < kFewestValues || first.share_in(second) > kChanceOverlap ||
      second.overlap(third) < kClearOverlap)
    return "";
  const bool has_loops = !std::ranges::equal(values[1], values[2], std::not_equal_to());
  if (first.ascends() && !has_loops) return "the first may hold times";
  return first.is_key() && !first.is_like(second) ? "the first may hold keys of the rows" : "";
}

} // namespace pregel
