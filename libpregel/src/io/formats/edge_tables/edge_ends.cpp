// find_ends(). The evidence is, in this order: the usual names, such as source and target; names that form a pair, such as
// id_l and id_r; and that only two columns can hold ids at all. Otherwise the first two are a guess.
#include <algorithm>
#include <iterator>

#include "edge_columns.hpp"

namespace pregel {
namespace {

using tables::Basis, tables::ColumnPair, tables::Content, tables::Meaning, tables::PairOrder, tables::PairStrength;

class EndFinder {
 public:
  EndFinder(const tables::Layout& layout, const std::vector<std::size_t>& candidates)
      : layout_(layout), candidates_(candidates), in_order_(candidates) {
    const auto is_index = [&](std::size_t i) { return column(i).is_index; };
    const auto is_in_all_files = [&](std::size_t i) { return !column(i).from_folders && column(i).lacking.empty(); };
    // pandas stores its index last, and writes it first in CSV. A single level beside two columns more likely numbers them.
    const auto levels = static_cast<std::size_t>(std::ranges::count_if(in_order_, is_index));
    if (levels >= 2 || in_order_.size() - levels < 2) std::ranges::stable_partition(in_order_, is_index);
    const auto others = std::ranges::stable_partition(in_order_, is_in_all_files);
    const auto stored = static_cast<std::size_t>(others.begin() - in_order_.begin());
    has_folders_ = std::ranges::any_of(others, [&](std::size_t i) { return column(i).from_folders; });
    in_order_.resize(std::max<std::size_t>(stored, 2));
  }

  [[nodiscard]] Ends find() const {
    if (const std::optional<Ends> named = by_usual_names()) return *named;
    if (const std::optional<Ends> paired = by_pairs()) return *paired;
    if (const std::optional<Ends> renamed = with_renamed_end()) return *renamed;
    return by_order();
  }

 private:
  [[nodiscard]] const tables::Column& column(std::size_t i) const { return layout_.columns[i]; }
  [[nodiscard]] bool is_among_first_two(std::size_t i) const { return i == in_order_[0] || i == in_order_[1]; }
  [[nodiscard]] Ends first_two(Basis basis, std::string evidence = {}) const {
    return {in_order_[0], in_order_[1], basis, std::move(evidence)};
  }

  /// Reals do where pandas has made them of integers, which only a name can show.
  [[nodiscard]] bool has_type_of_ids(std::size_t i, bool may_be_real) const {
    const Content content = column(i).likely_content();
    return content == Content::unknown || content == Content::text || content == Content::integer ||
           (content == Content::real && may_be_real);
  }
  [[nodiscard]] bool may_be_end(std::size_t i) const {
    return has_type_of_ids(i, false) && has_name_of_end(column(i).name);
  }
  [[nodiscard]] bool first_two_are_likely() const { return may_be_end(in_order_[0]) && may_be_end(in_order_[1]); }

  [[nodiscard]] std::optional<Ends> by_usual_names() const {
    std::vector<std::size_t> typed = candidates_;
    std::erase_if(typed, [&](std::size_t i) { return column(i).likely_content() == Content::time; });
    const std::vector<std::size_t> sources = columns_called(layout_, typed, Meaning::source);
    const std::vector<std::size_t> targets = columns_called(layout_, typed, Meaning::target);
    if (sources.size() != 1 || targets.size() != 1) return std::nullopt;
    Ends ends{sources.front(), targets.front(), Basis::only_sensible, "the usual name"};
    const std::string target = tables::lower_case(column(ends.target).name);
    // Graph theory leads an arc from its tail to its head, a knowledge graph from the head to the tail.
    if (target == "head" && ends.target < ends.source) {
      if (columns_called(layout_, candidates_, Meaning::relation).empty())
        ends.basis = Basis::guess;
      else
        std::swap(ends.source, ends.target);
    }
    const bool may_be_times = target == "end" && !is_among_first_two(ends.source) && !is_among_first_two(ends.target);
    for (const ColumnPair& pair : pairs_of_columns(layout_.columns, typed)) {
      if (pair.strength == PairStrength::ids && may_be_times && is_among_first_two(pair.source) &&
          is_among_first_two(pair.target) && first_two_are_likely())
        return ends_of(pair, true);
    }
    if (may_be_times && first_two_are_likely()) ends.basis = Basis::guess;
    return ends;
  }

  [[nodiscard]] std::optional<Ends> by_pairs() const {
    std::vector<ColumnPair> pairs = pairs_of_columns(layout_.columns, candidates_);
    const auto is_first_two = [&](const ColumnPair& pair) {
      return is_among_first_two(pair.source) && is_among_first_two(pair.target);
    };
    std::erase_if(pairs, [&](const ColumnPair& pair) {
      const bool is_strong = pair.strength == PairStrength::ids;
      return !has_type_of_ids(pair.source, is_strong) || !has_type_of_ids(pair.target, is_strong) ||
             tables::names_quantity(column(pair.source).name) || names_data_set(column(pair.source).name) ||
             (pair.strength == PairStrength::letters && !is_first_two(pair));
    });
    if (pairs.empty()) return std::nullopt;
    std::ranges::stable_partition(pairs, is_first_two);
    const ColumnPair& best = *std::ranges::max_element(pairs, {}, &ColumnPair::strength);
    const bool is_unique = std::ranges::count(pairs, best.strength, &ColumnPair::strength) == 1;
    const bool are_numbered = column(best.source).name == "0" && in_order_.size() > 2; // as in a matrix
    if (is_first_two(best)) return ends_of(best, is_unique && !are_numbered);
    if (is_first_two(pairs.front())) return ends_of(pairs.front(), false);
    const bool overlaps = is_among_first_two(best.source) || is_among_first_two(best.target);
    const bool are_alike = column(in_order_[0]).likely_content() == column(in_order_[1]).likely_content();
    if (best.strength == PairStrength::ids)
      return ends_of(best, is_unique && (overlaps || !first_two_are_likely() || !are_alike));
    if (!overlaps && first_two_are_likely()) return first_two(Basis::guess);
    return ends_of(best, is_unique && best.order == PairOrder::directed && !first_two_are_likely());
  }

  [[nodiscard]] static Ends ends_of(const ColumnPair& pair, bool is_certain) {
    Ends ends{pair.source, pair.target, is_certain ? Basis::only_sensible : Basis::guess, "the names form a pair"};
    if (pair.source < pair.target || pair.order == PairOrder::directed) return ends;
    if (pair.order == PairOrder::usual) ends.basis = Basis::guess;
    std::swap(ends.source, ends.target);
    return ends;
  }

  /// Where parts give an end different names, no part has both, and a later column must not move up in silence.
  [[nodiscard]] std::optional<Ends> with_renamed_end() const {
    std::vector<std::size_t> partial;
    std::ranges::copy_if(candidates_, std::back_inserter(partial), [&](std::size_t i) {
      return !column(i).lacking.empty() && !column(i).from_folders && may_be_end(i);
    });
    // A choice of one of these is refused, with the part that lacks it.
    for (const Meaning meaning : {Meaning::source, Meaning::target}) {
      const std::vector<std::size_t> named = columns_called(layout_, partial, meaning);
      if (named.size() > 1) return Ends{in_order_[0], named.front(), Basis::only_sensible, ""};
    }
    if (partial.size() < 2 || partial.front() > in_order_[1] || is_among_first_two(partial.front()))
      return std::nullopt;
    return first_two_are_likely() ? first_two(Basis::guess)
                                  : Ends{in_order_[0], partial.front(), Basis::only_sensible, ""};
  }

  [[nodiscard]] Ends by_order() const {
    const auto is_elsewhere = [&](Meaning meaning, std::size_t taken) {
      const std::vector<std::size_t> named = columns_called(layout_, in_order_, meaning);
      return !named.empty() && std::ranges::count(named, taken) == 0;
    };
    if (is_elsewhere(Meaning::source, in_order_[0]) || is_elsewhere(Meaning::target, in_order_[1]))
      return first_two(Basis::guess);
    if (in_order_.size() == 2) {
      const bool may_be_in_folders = has_folders_ && !first_two_are_likely();
      const bool has_weight = means(column(in_order_[1]).name, Meaning::weight);
      return first_two(may_be_in_folders || has_weight ? Basis::guess : Basis::only_sensible, "there are two columns");
    }
    std::vector<std::size_t> likely;
    std::ranges::copy_if(in_order_, std::back_inserter(likely), [&](std::size_t i) { return may_be_end(i); });
    const bool begins_with_key = means(column(in_order_[0]).name, Meaning::row); // or with an end, as in id,friend
    if (likely.size() < 2 || begins_with_key || means(column(in_order_[1]).name, Meaning::row))
      return first_two(Basis::guess);
    const auto hides_ids = [&](std::size_t i) {
      return i < likely[1] && column(i).likely_content() == Content::real && !tables::names_quantity(column(i).name);
    };
    if (std::ranges::any_of(in_order_, hides_ids)) return first_two(Basis::guess);
    const bool has_rival = likely.size() > 2;
    if (column(likely[1]).is_index && !column(likely[0]).is_index) std::swap(likely[0], likely[1]);
    return {likely[0], likely[1], has_rival ? Basis::guess : Basis::only_sensible, "no other column looks like ids"};
  }

  const tables::Layout& layout_;
  const std::vector<std::size_t>& candidates_;
  std::vector<std::size_t> in_order_; // those that can be taken for their position
  bool has_folders_ = false;
};

} // namespace

bool has_name_of_end(const std::string& name) {
  return !tables::names_quantity(name) && !names_data_set(name) && !means(name, Meaning::time) &&
         !means(name, Meaning::weight) && !means(name, Meaning::relation) && !means(name, Meaning::row);
}

Ends find_ends(const tables::Layout& layout, const std::vector<std::size_t>& candidates) {
  return EndFinder(layout, candidates).find();
}

} // namespace pregel
