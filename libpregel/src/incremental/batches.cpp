#include "pregel/incremental/batches.hpp"

#include <algorithm>
#include <cmath>
#include <limits>
#include <utility>

#include <fmt/format.h>

#include "change_lines.hpp"
#include "core/mpi/collectives.hpp"
#include "core/run/option_name.hpp"
#include "pregel/error.hpp"

namespace pregel {
namespace {

/// The changes of all ranks, in the order of their file. Collective.
std::vector<EdgeChange> gather_changes(const core::Communicator& comm, const std::vector<EdgeChange>& mine) {
  std::vector<EdgeChange> all = core::all_gather_varying<EdgeChange>(comm, mine);
  std::ranges::sort(all, {}, &EdgeChange::position);
  return all;
}

class ListedBatches final : public BatchSource {
 public:
  explicit ListedBatches(std::vector<Batch> batches) : batches_(std::move(batches)) {}
  [[nodiscard]] std::optional<std::uint64_t> count() const override { return batches_.size(); }
  [[nodiscard]] std::optional<Batch> take(std::uint64_t number, const std::function<bool()>& /*stop*/) override {
    return batches_.at(number - 1);
  }

 private:
  std::vector<Batch> batches_;
};

class SlidingWindows final : public BatchSource {
 public:
  SlidingWindows(const core::Communicator& comm, WindowOptions options) : comm_(comm), options_(std::move(options)) {
    const char* const form = options_.weighted ? "u v time weight" : "u v time";
    read_change_lines(comm, options_.file, form, [&](ChangeLine line, std::uint64_t position) {
      events_.push_back({line.edge(), line.real("time"), options_.weighted ? line.real("weight") : 1, position});
    });
    std::ranges::sort(events_, {}, &Event::time);
    first_ = core::all_reduce_value(comm, events_.empty() ? kNever : events_.front().time, core::Reduce::min);
    const double last =
        core::all_reduce_value(comm, events_.empty() ? -kNever : events_.back().time, core::Reduce::max);
    if (first_ == kNever) return;
    constexpr std::uint64_t kMostWindows = 10'000'000;
    for (count_ = 1; !(end(count_) > last); ++count_) {
      if (count_ < kMostWindows) continue;
      refuse_on_all_ranks(fmt::format("{} {}: the times from {} to {} would be more than {} windows",
                                      core::option_name("slide"), options_.slide, first_, last, kMostWindows));
    }
  }

  [[nodiscard]] std::optional<std::uint64_t> count() const override { return count_; }
  [[nodiscard]] bool begins_without_edges() const override { return true; }
  [[nodiscard]] std::optional<Batch> take(std::uint64_t window, const std::function<bool()>& /*stop*/) override {
    std::vector<EdgeChange> mine;
    const auto list = [&](double from, double to, bool inserts) {
      for (auto e = std::ranges::lower_bound(events_, from, {}, &Event::time); e != events_.end() && e->time < to; ++e)
        mine.push_back({e->edge, inserts, e->weight, e->position});
    };
    list(start(window - 1), std::min(end(window - 1), start(window)), false);
    list(std::max(end(window - 1), start(window)), end(window), true);
    return Batch{gather_changes(comm_, mine), fmt::format("{} to {}", start(window), end(window)), options_.file};
  }

 private:
  static constexpr double kNever = std::numeric_limits<double>::infinity();
  struct Event {
    Edge edge;
    double time, weight;
    std::uint64_t position;
  };

  [[nodiscard]] double start(std::uint64_t window) const {
    return window == 0 ? -kNever : first_ + static_cast<double>(window - 1) * options_.slide;
  }
  [[nodiscard]] double end(std::uint64_t window) const {
    const double slides = options_.length / options_.slide; // if whole: to the bit the start of a later window
    if (window == 0 || slides != std::floor(slides)) return start(window) + options_.length;
    return first_ + (static_cast<double>(window - 1) + slides) * options_.slide;
  }

  const core::Communicator& comm_;
  WindowOptions options_;
  std::vector<Event> events_; // this rank's, by time
  double first_ = 0;
  std::uint64_t count_ = 0;
};

} // namespace

Batch read_batch(const core::Communicator& comm, const std::string& path, bool weighted) {
  std::vector<EdgeChange> mine;
  const char* const form = weighted ? "+ u v weight or - u v [weight]" : "+ u v or - u v";
  read_change_lines(comm, path, form, [&](ChangeLine line, std::uint64_t position) {
    const bool inserts = line.sign();
    mine.push_back({line.edge(), inserts, std::nullopt, position});
    if (weighted && (inserts || line.has_more())) mine.back().weight = line.real("weight");
  });
  return {gather_changes(comm, mine), path, path};
}

std::unique_ptr<BatchSource> listed_batches(std::vector<Batch> batches) {
  return std::make_unique<ListedBatches>(std::move(batches));
}

std::unique_ptr<BatchSource> sliding_windows(const core::Communicator& comm, WindowOptions options) {
  return std::make_unique<SlidingWindows>(comm, std::move(options));
}

} // namespace pregel
