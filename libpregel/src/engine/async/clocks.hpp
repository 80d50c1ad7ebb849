// How far a rank may run ahead. A rank's clock counts its rounds, and it may begin the next one while its lead over the
// slowest rank is at most the staleness bound (Ho et al., "More effective distributed ML via a stale synchronous
// parallel parameter server", NIPS 2013). The slowest rank never waits, and a rank without work follows the fastest
// clock, so there is no deadlock.
//
// In the adaptive mode each rank chooses its own bound after each round, from the rate at which messages arrive (after
// Fan et al., "Adaptive asynchronous parallelization of graph algorithms", SIGMOD 2018). A rank that is s rounds ahead
// lacks s times what arrives during a round of the slowest rank. When that is more than an eighth of what a round of its
// own delivers, much of what it computes will be computed again, by the slowest rank too: from there on waiting pays.
// (Shortest paths on a small world beside a slow rank: 2.0 million computations under a bound of 0 to 2, and 2.5 million
// where it came from the arrivals alone and rounds had all scheduled vertices.)
//
// Where arrivals take next to none of a rank's time, because they are few or vertices compute long, there is no bound:
// a rank that runs ahead then puts no load on the slowest, and gives it better values. (PageRank of 60 vertices that
// take a millisecond each, on 4 ranks: half the time.)
#pragma once

#include <algorithm>
#include <cstdint>
#include <limits>
#include <vector>

#include "pregel/detail/engine/async/async_options.hpp"

namespace pregel {

/// One rank's view of all clocks. All members are local.
class Clocks {
 public:
  static constexpr std::uint64_t kUnbounded = std::numeric_limits<std::uint64_t>::max();

  /// `crossing`: this rank's arcs from other ranks, for each of those inside.
  Clocks(const AsyncOptions& options, int rank, int ranks, double crossing)
      : known_(static_cast<std::size_t>(ranks)),
        rank_(static_cast<std::size_t>(rank)),
        adapts_(options.mode == Mode::adaptive && !options.staleness),
        crossing_(crossing),
        bound_(adapts_                       ? bound_for(0)
               : options.mode == Mode::block ? 0
                                             : options.staleness.value_or(kUnbounded)) {}

  [[nodiscard]] std::uint64_t own() const noexcept { return known_[rank_]; }
  [[nodiscard]] std::uint64_t lead() const { return own() - slowest(); }
  [[nodiscard]] std::uint64_t bound() const noexcept { return bound_; }

  /// The clock of `rank` is at least `clock`.
  void heard(int rank, std::uint64_t clock) {
    std::uint64_t& known = known_[static_cast<std::size_t>(rank)];
    known = std::max(known, clock);
    fastest_ = std::max(fastest_, clock);
  }
  /// No clock is below `slowest`, and one has reached `fastest`.
  void heard_of_all(std::uint64_t slowest, std::uint64_t fastest) {
    for (std::uint64_t& known : known_) known = std::max(known, slowest);
    fastest_ = std::max(fastest_, fastest);
  }
  /// This rank has no work.
  void catch_up() { known_[rank_] = std::max(own(), fastest_); }

  /// Messages of other ranks were delivered along so many arcs, in so many seconds.
  void arrived(std::uint64_t arcs, double seconds) noexcept {
    arrivals_ += static_cast<double>(arcs);
    arrival_seconds_ += seconds;
  }
  /// A round has ended that delivered messages along so many arcs inside the rank, and computed for so many seconds.
  void round_done(std::uint64_t arcs, double seconds) {
    ++known_[rank_];
    round_seconds_ += seconds;
    if (adapts_) choose_bound(static_cast<double>(arcs));
  }

 private:
  [[nodiscard]] std::uint64_t slowest() const { return *std::ranges::min_element(known_); }

  /// `arrivals`: for each delivery inside. A slow rank may have sent little so far: the arcs tell what to expect.
  [[nodiscard]] std::uint64_t bound_for(double arrivals) const noexcept {
    constexpr double kStaleShare = 0.125;
    const double lacking = std::max(arrivals, crossing_);
    return lacking < 1e-12 ? kUnbounded : static_cast<std::uint64_t>(kStaleShare / lacking);
  }
  void choose_bound(double delivered) {
    constexpr double kMemory = 0.75; // the weight of a round, against the one after it
    constexpr double kNegligible = 1.0 / 64;
    const std::uint64_t slowest_now = slowest();
    deliveries_ += delivered;
    rounds_ += 1;
    slowest_rounds_ += static_cast<double>(slowest_now - slowest_before_);
    slowest_before_ = slowest_now;
    const double own_rate = deliveries_ / rounds_, arrival_rate = arrivals_ / std::max(slowest_rounds_, 1.0);
    bound_ = bound_for(arrival_rate / std::max(own_rate, 1.0));
    const double expected_arrivals = std::max(arrivals_, crossing_ * deliveries_);
    if (arrivals_ >= 1 && expected_arrivals * arrival_seconds_ / arrivals_ < kNegligible * round_seconds_)
      bound_ = kUnbounded;
    for (double* sum : {&deliveries_, &rounds_, &arrivals_, &slowest_rounds_, &arrival_seconds_, &round_seconds_})
      *sum *= kMemory;
  }

  std::vector<std::uint64_t> known_;
  std::size_t rank_;
  bool adapts_;
  double crossing_;
  std::uint64_t bound_, fastest_ = 0, slowest_before_ = 0;
  double deliveries_ = 0, rounds_ = 0, arrivals_ = 0, slowest_rounds_ = 0; // sums that forget
  double arrival_seconds_ = 0, round_seconds_ = 0;                         // likewise
};

} // namespace pregel
