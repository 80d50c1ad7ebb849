// A header of 0.3.
#pragma once

#include <cstddef>
#include <span>
#include <utility>
#include <vector>

#include "core/detail/deprecated_header.hpp"
#include "core/mpi/collectives.hpp"

SUPERSTEP_DEPRECATED_HEADER("pregel/graph/item_exchange.hpp")

namespace pregel {

/// Brings an item for each of `count` things to rank(i), and perhaps an answer back. Members are collective.
class Errand {
 public:
  /// Local.
  template <class RankOf>
  Errand(const core::Communicator& comm, std::size_t count, const RankOf& rank) : comm_(comm), places_(count) {
    std::vector<std::size_t> next(static_cast<std::size_t>(comm.size()));
    for (std::size_t i = 0; i < count; ++i) ++next[places_[i] = static_cast<std::size_t>(rank(i))];
    counts_.set_blocks(next);
    next = counts_.send_offsets;
    for (std::size_t& place : places_) place = next[place]++;
  }

  /// Sends item_at(i) for each i, and returns the items for this rank, by sender.
  template <class ItemAt>
  [[nodiscard]] auto send(const ItemAt& item_at) {
    std::vector<decltype(item_at(0))> items(places_.size()), arrived;
    for (std::size_t i = 0; i < places_.size(); ++i) items[places_[i]] = item_at(i);
    counts_.update(comm_, std::vector(counts_.send_counts));
    if (comm_.size() == 1) return items;
    arrived.resize(counts_.receive_total);
    core::all_to_all_varying(comm_, items.data(), arrived.data(), counts_);
    return arrived;
  }
  /// After send(): how many of those items each rank has sent. Local.
  [[nodiscard]] std::span<const std::size_t> arrivals() const noexcept { return counts_.receive_counts; }
  /// After send(): whether any rank has sent anything. Local.
  [[nodiscard]] bool any() const noexcept { return counts_.grand_total != 0; }

  /// Sends an answer for each of those items, and calls take(i, answer) for this rank's things.
  template <class Answer, class Take>
  void answer(const std::vector<Answer>& answers, const Take& take) {
    core::ExchangeCounts back = counts_;
    back.send_counts.swap(back.receive_counts);
    back.send_offsets.swap(back.receive_offsets);
    std::swap(back.send_total, back.receive_total);
    std::vector<Answer> returned(places_.size());
    core::all_to_all_varying(comm_, answers.data(), returned.data(), back);
    for (std::size_t i = 0; i < places_.size(); ++i) take(i, returned[places_[i]]);
  }

 private:
  const core::Communicator& comm_;
  std::vector<std::size_t> places_;
  core::ExchangeCounts counts_;
};

} // namespace pregel
