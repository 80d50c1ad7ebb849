// Aggregators and the master of a run without barriers. A phase lasts until all is quiet; only then are aggregators
// reduced, and the master may begin another phase by waking all vertices.
#pragma once

#include <cstdint>
#include <vector>

#include <nlohmann/json_fwd.hpp>

#include "pregel/detail/engine/async/async_part.hpp"

namespace pregel {

class Phases {
 public:
  /// `part` must outlive it. Local.
  explicit Phases(AsyncPart& part);

  /// The first computation of all vertices, unless a snapshot had it behind it. Local; may throw.
  void start();
  /// All ranks together have sent so many more messages. Local.
  void count(std::uint64_t messages) noexcept { messages_ += messages; }
  /// All is quiet: puts the aggregates into `report` and asks the master. Whether the run goes on. Collective.
  [[nodiscard]] bool next(RunReport& report);

  /// Remembers what this rank's aggregators have been fed so far. Local.
  void record();
  /// That of all ranks, and the phase. Collective.
  [[nodiscard]] nlohmann::json recorded() const;
  /// The reverse. Local; may throw.
  void load(const nlohmann::json& saved);

 private:
  struct Words {
    std::vector<std::int64_t> sums, maxima, highs;
  };
  [[nodiscard]] Words nothing() const;
  [[nodiscard]] Words of_all_ranks(Words words) const;
  void enter(std::uint64_t phase);

  AsyncPart& part_;
  Words fed_, reduced_; // by this rank in this phase, until the last record(); by all in the phase before
  std::uint64_t messages_ = 0;
};

} // namespace pregel
