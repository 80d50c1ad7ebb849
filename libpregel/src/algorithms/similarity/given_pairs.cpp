// The similarity of given pairs (u, v). The owner of u sends its neighbours once to each rank that has one of its partners v.
// That rank marks them and walks the neighbours of v, or, if v has far more, looks them up there.
#include <algorithm>
#include <bit>
#include <numeric>

#include "pregel/detail/graph/thresholds.hpp"
#include "similarity.hpp"

namespace pregel {
namespace {

class GivenPairs final : public SimilarityProgram {
 public:
  GivenPairs(const DistributedGraph& graph, const Comparison& question, const std::vector<Edge>& pairs)
      : SimilarityProgram(graph, question), given_(pairs), words_of_arc_(question.is_weighted ? 2 : 1) {}

 private:
  /// A request is the number of words for the neighbours of u, the number of partners, the size of u, the neighbours with
  /// their weights if there are any, and the partners.
  using Words = std::vector<std::uint64_t>;
  static constexpr std::size_t kHead = 3;
  /// A neighbour of u that has a slot here.
  struct Known {
    std::uint32_t slot;
    double weight;
  };
  /// The neighbours of u by slot, for one thread.
  struct Marks {
    std::vector<std::uint8_t> is_marked;
    std::vector<double> weights;
  };

  void prepare(GraphPart& part) override {
    part.deliver(given_, &Edge::source,
                 [&](std::span<const Edge> arrived) { pairs_.insert(pairs_.end(), arrived.begin(), arrived.end()); });
    sort_pairs(part);
    pairs_.erase(std::unique(pairs_.begin(), pairs_.end()), pairs_.end());
    marks_.assign(static_cast<std::size_t>(part.team().size()),
                  {std::vector<std::uint8_t>(graph_.slot_count()),
                   std::vector<double>(question_.is_weighted ? graph_.slot_count() : 0)});
  }

  /// Splits at medians until each thread has a piece.
  void sort_pairs(GraphPart& part) {
    const auto less = [](const Edge& a, const Edge& b) {
      return std::pair(a.source, a.target) < std::pair(b.source, b.target);
    };
    if (std::ranges::is_sorted(pairs_, less)) return;
    const std::size_t pieces = std::bit_ceil(static_cast<std::size_t>(part.team().size()));
    const auto at = [&](std::size_t piece) { return pairs_.data() + pairs_.size() * piece / pieces; };
    for (std::size_t width = pieces; width != 0; width /= 2) {
      part.team().for_blocks(pieces, width, [&](int, std::size_t begin, std::size_t end) {
        width == 1 ? std::sort(at(begin), at(end), less)
                   : std::nth_element(at(begin), at(begin + width / 2), at(end), less);
      });
    }
  }

  GlobalId add_batch(GraphPart& part, GlobalId first) override {
    const std::span<const Edge> left(std::ranges::lower_bound(pairs_, first, {}, &Edge::source), pairs_.end());
    std::size_t size = 0;
    for (std::uint64_t items = 0; size < left.size(); ++size, ++items) {
      if (size != 0 && left[size].source == left[size - 1].source) continue;
      if (detail::reaches(detail::Threshold::similarity_batches, items, kItemsOfBatch)) break;
      items += degrees_[LocalLookup(graph_, left[size].source).result(graph_)];
    }
    const GlobalId end{part.reduce(number(size == left.size() ? kNoVertex : left[size].source), core::Reduce::min)};
    const std::span<const Edge> batch(left.begin(), std::ranges::lower_bound(left, end, {}, &Edge::source));

    Words sent, received;
    std::vector<std::size_t> counts;
    for (const Words& words : requests_of(batch)) {
      sent.insert(sent.end(), words.begin(), words.end());
      counts.push_back(words.size());
    }
    counts = part.exchange(sent, counts, received);
    std::vector<double> scores;
    const std::vector<double> answers = answer(part, received, counts);
    counts = part.exchange(answers, counts, scores);
    std::exclusive_scan(counts.begin(), counts.end(), counts.begin(), std::size_t{0});
    for (const Edge& pair : batch) matches.push_back({pair.source, pair.target, scores[counts[owner_of(pair)]++], 0});
    part.count(0, sent.size());
    return end;
  }

  [[nodiscard]] std::size_t owner_of(const Edge& pair) const {
    return static_cast<std::size_t>(graph_.owner(pair.target));
  }

  [[nodiscard]] std::vector<Words> requests_of(std::span<const Edge> batch) const {
    std::vector<Words> requests(static_cast<std::size_t>(graph_.comm->size()));
    std::vector<std::pair<GlobalId, std::size_t>> open(requests.size(), {kNoVertex, 0}); // u, and its count of partners
    for (const Edge& pair : batch) {
      const std::size_t rank = owner_of(pair);
      Words& words = requests[rank];
      if (open[rank].first != pair.source) {
        const std::uint32_t u = LocalLookup(graph_, pair.source).result(graph_);
        open[rank] = {pair.source, words.size() + 1};
        words.insert(words.end(), {words_of_arc_ * in_.length(u), 0, std::bit_cast<std::uint64_t>(size_of(u))});
        for (std::uint64_t a = in_.start(u); a < in_.start(u + std::size_t{1}); ++a) {
          words.push_back(number(graph_.slot_ids[index(in_.entries[a])]));
          if (question_.is_weighted) words.push_back(std::bit_cast<std::uint64_t>(in_.weights[a]));
        }
      }
      ++words[open[rank].second];
      words.push_back(number(pair.target));
    }
    return requests;
  }

  /// `counts` are those of the ranks' words, and become those of their answers.
  std::vector<double> answer(GraphPart& part, const Words& words, std::vector<std::size_t>& counts) {
    std::vector<std::pair<std::size_t, std::size_t>> starts; // of each request, and of its answers
    std::size_t word = 0, total = 0;
    for (std::size_t& count : counts) {
      for (const std::size_t end = word + std::exchange(count, 0); word < end;
           word += kHead + words[word] + words[word + 1]) {
        starts.emplace_back(word, total + count);
        count += words[word + 1];
      }
      total += count;
    }
    std::vector<double> scores(total);
    part.for_blocks(starts.size(), 64, [&](int thread, std::size_t begin, std::size_t end) {
      Marks& marks = marks_[static_cast<std::size_t>(thread)];
      std::vector<Known> known; // in the order of in_
      for (auto [at, next] : std::span(starts).subspan(begin, end - begin)) {
        const std::size_t partners = at + kHead + words[at];
        known.clear();
        for (std::size_t i = at + kHead; i < partners; i += words_of_arc_) {
          const auto ordinal = graph_.index.find(words[i]);
          if (!ordinal) continue;
          const std::uint32_t slot = graph_.slot_of_ordinal[*ordinal];
          known.push_back({slot, question_.is_weighted ? std::bit_cast<double>(words[i + 1]) : 1});
          marks.is_marked[slot] = 1;
          if (question_.is_weighted) marks.weights[slot] = known.back().weight;
        }
        for (const std::uint64_t id : std::span(words).subspan(partners, words[at + 1])) {
          const std::uint32_t v = LocalLookup(graph_, GlobalId{id}).result(graph_);
          scores[next++] = score(common(v, known, marks), std::bit_cast<double>(words[at + 2]), size_of(v));
        }
        for (const Known& neighbour : known) marks.is_marked[neighbour.slot] = 0;
      }
    });
    return scores;
  }

  [[nodiscard]] double common(std::uint32_t v, std::span<const Known> known, const Marks& marks) const {
    const std::span<const std::uint8_t> is_marked = marks.is_marked;
    constexpr std::size_t kLookup = 64; // costs about as much as so many arcs
    double sum = 0;
    std::uint64_t count = 0;
    if (degrees_[v] > kLookup * known.size()) {
      for (const auto& [slot, weight] : known) sum += term_at(v, slot, weight);
    } else if (question_.is_weighted) {
      for (std::uint64_t a = in_.start(v); a < in_.start(v + std::size_t{1}); ++a) {
        const std::uint32_t slot = index(in_.entries[a]);
        if (is_marked[slot] != 0) sum += weighted_term(marks.weights[slot], in_.weights[a]);
      }
    } else if (question_.measure == Measure::adamic_adar) {
      for (const Slot slot : in_.row(v))
        if (is_marked[index(slot)] != 0) sum += term(index(slot));
    } else {
      for (const Slot slot : in_.row(v)) count += is_marked[index(slot)];
    }
    return sum + static_cast<double>(count);
  }

  const std::vector<Edge>& given_;
  std::vector<Edge> pairs_;  // whose first vertex is local, ascending
  std::vector<Marks> marks_; // by thread
  std::size_t words_of_arc_;
};

} // namespace

std::unique_ptr<SimilarityProgram> given_pairs(const DistributedGraph& graph, const Comparison& question,
                                               const std::vector<Edge>& pairs) {
  return std::make_unique<GivenPairs>(graph, question, pairs);
}

} // namespace pregel
