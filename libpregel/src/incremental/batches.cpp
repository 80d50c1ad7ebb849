#include "pregel/incremental/batches.hpp"

#include <algorithm>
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
  SlidingWindows(const core::Communicator& comm, WindowOptions options)
      : comm_(comm),
        options_(std::move(options)),
        length_(ticks_of(fmt::to_string(options_.length), options_.length)),
        slide_(ticks_of(fmt::to_string(options_.slide), options_.slide)) {
    if (length_ <= 0 || slide_ <= 0) refuse_on_all_ranks("the length of a window and its slide are at least 1e-9");
    const char* const form = options_.weighted ? "u v time weight" : "u v time";
    read_change_lines(comm, options_.file, form, [&](ChangeLine line, std::uint64_t position) {
      events_.push_back({line.edge(), line.time(), options_.weighted ? line.real("weight") : 1, position});
    });
    std::ranges::sort(events_, {}, &Event::time);
    std::vector<Event> ends;
    if (!events_.empty()) ends = {events_.front(), events_.back()};
    if ((ends = core::all_gather_varying<Event>(comm, ends)).empty()) return;
    first_ = std::ranges::min(ends, {}, &Event::time).time;
    const Ticks last = std::ranges::max(ends, {}, &Event::time).time;
    const Ticks count = last < end(1) ? 1 : (last - end(1)) / slide_ + 2;
    if (constexpr Ticks kMostWindows = 10'000'000; count > kMostWindows) {
      refuse_on_all_ranks(fmt::format("{} {}: the times from {} to {} would be more than {} windows",
                                      core::option_name("slide"), options_.slide, text_of(first_), text_of(last),
                                      kMostWindows));
    }
    count_ = static_cast<std::uint64_t>(count);
  }

  [[nodiscard]] std::optional<std::uint64_t> count() const override { return count_; }
  [[nodiscard]] bool begins_without_edges() const override { return true; }
  [[nodiscard]] std::optional<Batch> take(std::uint64_t window, const std::function<bool()>& /*stop*/) override {
    std::vector<EdgeChange> mine;
    const auto list = [&](Ticks from, Ticks to, bool inserts) {
      for (auto e = std::ranges::lower_bound(events_, from, {}, &Event::time); e != events_.end() && e->time < to; ++e)
        mine.push_back({e->edge, inserts, e->weight, e->position});
    };
    list(start(window - 1), std::min(end(window - 1), start(window)), false);
    list(std::max(end(window - 1), start(window)), end(window), true);
    return Batch{gather_changes(comm_, mine), fmt::format("{} to {}", text_of(start(window)), text_of(end(window))),
                 options_.file};
  }

 private:
  struct Event {
    Edge edge;
    Ticks time;
    double weight;
    std::uint64_t position;
  };

  /// Window 0 is empty.
  [[nodiscard]] Ticks start(std::uint64_t window) const {
    return first_ + (window == 0 ? -length_ : (window - 1) * slide_);
  }
  [[nodiscard]] Ticks end(std::uint64_t window) const { return start(window) + length_; }
  [[nodiscard]] static std::string text_of(Ticks time) {
    if (time < 0) return "-" + text_of(-time);
    const std::string fraction = fmt::format(".{:09}", time % kTicksAUnit);
    return fmt::format("{}{}", time / kTicksAUnit, fraction.substr(0, fraction.find_last_not_of(".0") + 1));
  }

  const core::Communicator& comm_;
  WindowOptions options_;
  std::vector<Event> events_; // this rank's, by time
  Ticks length_, slide_, first_ = 0;
  std::uint64_t count_ = 0;
};

} // namespace

Batch read_batch(const core::Communicator& comm, const std::string& path, bool weighted) {
  std::vector<EdgeChange> mine;
  const char* const form = weighted ? "+ u v weight or - u v [weight]" : "+ u v or - u v";
  read_change_lines(comm, path, form, [&](ChangeLine line, std::uint64_t position) {
    const bool inserts = line.sign();
    mine.push_back({line.edge(), inserts, std::nullopt, position});
    if ((weighted && inserts) || line.has_more()) {
      const double weight = line.real("weight");
      if (weighted) mine.back().weight = weight;
    }
    line.require_end();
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
