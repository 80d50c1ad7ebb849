#include "candidate.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "command_line.hpp"
#include "core/error.hpp"

namespace ringbench {
namespace {

using collectives::Algorithm;
using collectives::AllReduceOptions;
using collectives::kAutomatic;
using collectives::MemoryNeed;

/// How a candidate differs from the others.
struct Variant {
  std::string name;
  Algorithm algorithm;
  std::size_t segment_bytes = 0;
  int channels = 0;
};

AllReduceOptions reducer_options(const Options& options, const Variant& variant) {
  AllReduceOptions reducer;
  reducer.algorithm = variant.algorithm;
  reducer.operation = options.operation;
  reducer.reproducible = options.reproducible;
  reducer.exact = options.exact;
  reducer.timeout_seconds = options.timeout_seconds;
  reducer.segment_bytes = variant.segment_bytes > 0 ? variant.segment_bytes : options.segment_bytes;
  reducer.channels = variant.channels > 0 ? variant.channels : options.channels;
  reducer.simulated_node_size = options.node_size;
  reducer.use_shared_memory = !options.messages_only;
  if (options.tuning && variant.algorithm == kAutomatic)
    reducer.tuning =
        std::make_shared<const collectives::TuningTable>(collectives::TuningTable::from_file(*options.tuning));
  return reducer;
}

class OurCandidate : public Candidate {
 public:
  OurCandidate(const core::Communicator& world, const Options& options, const Variant& variant)
      : options_(options), variant_(variant), reducer_(world, reducer_options(options, variant)) {
    if (options.in_window) memory_ = reducer_.allocate<std::byte>(options.max_bytes).data();
  }

  void run(const Job& job) override {
    switch (options_.collective) {
      case Collective::all_reduce:
        reducer_.all_reduce_erased(job.input, job.output, job.count, options_.type, {});
        break;
      case Collective::reduce_scatter:
        reducer_.reduce_scatter_erased(job.input, job.output, job.count, options_.type, {});
        break;
      case Collective::all_gather:
        reducer_.all_gather_erased(job.input, job.output, job.count, collectives::element_bytes(options_.type));
        break;
      case Collective::broadcast:
        reducer_.broadcast_erased(job.output, job.count, collectives::element_bytes(options_.type), options_.root);
        break;
      case Collective::all_to_all:
        reducer_.all_to_all_erased(job.input, job.output, job.count, collectives::element_bytes(options_.type));
        break;
    }
  }
  [[nodiscard]] const std::string& name() const override { return variant_.name; }
  [[nodiscard]] std::string runs_as(std::size_t count) const override {
    return std::string(name_of(reducer_.algorithm_for(count, options_.type, options_.collective)));
  }
  [[nodiscard]] std::optional<SentVolume> traffic() const override {
    return SentVolume{reducer_.bytes_sent(), reducer_.steps()};
  }
  [[nodiscard]] std::byte* memory() const override { return memory_; }
  [[nodiscard]] bool can_take(std::size_t) const override { return true; }

 private:
  const Options& options_;
  Variant variant_;
  collectives::AllReducer reducer_;
  std::byte* memory_ = nullptr;
};

std::vector<std::string_view> names_with_own_way(Collective collective) {
  std::vector<std::string_view> names{name_of(kAutomatic)};
  for (const Algorithm algorithm : collectives::all_algorithms()) {
    if (offers(algorithm, collective)) names.push_back(name_of(algorithm));
  }
  return names;
}

Algorithm algorithm_from(const std::string& word, const Options& options) {
  std::vector<std::string> known =
      drivers::names_in(collectives::all_algorithms(), [](Algorithm a) { return collectives::name_of(a); });
  known.insert(known.end(), {"automatic", "auto", "ring", "tree", "naive", kMpi});
  drivers::suggest_known("all-reduce algorithm", word, known);
  const Algorithm algorithm = collectives::algorithm_named(word);
  if (!offers(algorithm, options.collective))
    throw core::InputError(fmt::format("--algorithms {}: {} has {} and mpi", word, name_of(options.collective),
                                       fmt::join(names_with_own_way(options.collective), ", ")));
  return algorithm;
}

/// Would it be the same as another one here?
bool differs_here(Algorithm algorithm, const collectives::NodeLayout& node_layout) {
  const MemoryNeed need = traits_of(algorithm).memory;
  if (need == MemoryNeed::none) return true;
  return node_layout.shared_memory && (need == MemoryNeed::one_node) == (node_layout.nodes == 1);
}

std::vector<Variant> default_variants(const Options& options, const collectives::NodeLayout& node_layout) {
  std::vector<Variant> variants;
  if (!options.tune) variants.push_back({"automatic", kAutomatic});
  for (const Algorithm algorithm : collectives::all_algorithms()) {
    if (!offers(algorithm, options.collective) || !differs_here(algorithm, node_layout)) continue;
    variants.push_back({std::string(name_of(algorithm)), algorithm});
  }
  if (!options.tune || node_layout.shared_memory || options.segment_bytes > 0 || options.channels > 0) return variants;
  // On a network the ring's speed hangs on its segments and on how many messages are on their way at a time.
  const Algorithm ring = collectives::algorithm_named("chunked_ring");
  for (const std::size_t segment : {std::size_t{32} << 10, std::size_t{128} << 10, std::size_t{512} << 10}) {
    for (const int channels : {1, 4})
      variants.push_back({fmt::format("{}/{}K/{}", name_of(ring), segment >> 10, channels), ring, segment, channels});
  }
  return variants;
}

} // namespace

std::vector<std::unique_ptr<Candidate>> candidates_of(const core::Communicator& world, const Options& options,
                                                      std::vector<std::string>& remarks) {
  std::vector<std::unique_ptr<Candidate>> candidates;
  const bool with_mpi = mpi_has(options.collective, options.type, options.operation);
  if (options.algorithms.empty()) {
    for (const Variant& variant : default_variants(options, node_layout_of(world, options)))
      candidates.push_back(std::make_unique<OurCandidate>(world, options, variant));
    if (with_mpi)
      candidates.push_back(make_mpi_candidate(world, options));
    else
      remarks.push_back("MPI has no such collective: no comparison");
  }
  for (const std::string& word : options.algorithms) {
    const bool twice = std::ranges::any_of(candidates, [&](const auto& one) { return one->name() == word; });
    if (twice) throw core::InputError(fmt::format("--algorithms: {} is given twice", word));
    if (word != kMpi)
      candidates.push_back(
          std::make_unique<OurCandidate>(world, options, Variant{word, algorithm_from(word, options)}));
    else if (with_mpi)
      candidates.push_back(make_mpi_candidate(world, options));
    else
      throw core::InputError(fmt::format("--algorithms mpi: MPI has no {} of {} for {}", name_of(options.collective),
                                         collectives::name_of(options.operation), name_of(options.type)));
  }
  if (options.compare_mpi) {
    if (!with_mpi) throw core::InputError("--compare-mpi: MPI does not have this operation or type");
    for (auto& forced : make_forced_mpi_candidates(world, options)) candidates.push_back(std::move(forced));
  }
  return candidates;
}

collectives::NodeLayout node_layout_of(const core::Communicator& world, const Options& options) {
  const collectives::AllReducer reducer(world, reducer_options(options, {"automatic", kAutomatic}));
  return reducer.node_layout();
}

} // namespace ringbench
