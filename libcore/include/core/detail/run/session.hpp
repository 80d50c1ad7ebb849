// The ranks of a running job, which may become fewer: where MPI survives failures, work is attempted again and again on
// those that are left. Spare ranks wait outside the world, and take the places of the dead.
#pragma once

#include <deque>
#include <functional>
#include <string>
#include <vector>

#include "core/mpi/communicator.hpp"

namespace core {

/// The ranks that died between two attempts.
struct RankFailure {
  std::vector<int> ranks;          ///< of the world before, ascending; without those that a spare has replaced
  std::vector<int> launcher_ranks; ///< all of them, by the numbers the launcher gave them
  int ranks_before = 0;            ///< size of the world before
  int launched = 0;                ///< ranks that the job began with, spares included
  std::vector<int> spares_used{};  ///< the launcher's numbers of the spares that have joined the world
  std::vector<int> members{};      ///< the launcher's numbers of the ranks of the new world
};

/// For the line that reports a recovery: "with the spare rank 4, "; empty without any.
[[nodiscard]] std::string words_of_spares(const std::vector<int>& spares);

/// The living ranks of a job, and the repeated attempts at its work when some die.
class Session {
 public:
  /// Of all ranks of MPI_COMM_WORLD. Where MPI survives failures, the first attempt reports those that have died.
  /// Collective.
  Session();

  /// The living ranks that work; on a spare, the spares. The reference, and those to earlier worlds, stay valid as long
  /// as the session. Local.
  [[nodiscard]] const Communicator& world() const noexcept { return worlds_.back(); }
  /// For the end of the program only: a communicator of the living that the work does not use. Local.
  [[nodiscard]] const Communicator& closing() const noexcept { return closings_.back(); }
  /// This rank's number when the job began: the launcher's. Local.
  [[nodiscard]] int first_rank() const noexcept { return worlds_.front().rank(); }

  /// Collectives of few bytes on world() go through memory that the ranks share, where that can be
  /// (Communicator::use_node_memory). Collective; before the first attempt.
  void use_node_memory() { worlds_.back().use_node_memory(); }

  /// For what ranks do together before their first attempt, such as reading options: repeats `step` on the living until
  /// it has completed. world() keeps its size, so that defaults do not depend on an early death, which the first attempt
  /// reports. The communicator is valid during the step. Collective; before keep_spares().
  void start_up(const std::function<void(const Communicator&)>& step);

  /// Leaves the first `working` ranks in world(), and makes spares of the others: until_completed() gives them no
  /// attempt before one has taken the place of a dead rank. `lost` is called as there. Needs an MPI that survives
  /// failures, unless there are no others. Collective; once, outside of attempts.
  void keep_spares(int working, const std::function<void(const RankFailure&)>& lost);
  /// True while this rank waits outside the world. Local.
  [[nodiscard]] bool is_spare() const noexcept { return is_spare_; }
  /// If spares have joined the world since the last call, they get take(text) with the text of tell() on a rank that
  /// was there before, if one is left. Collective, within an attempt.
  void brief_newcomers(const std::function<std::string()>& tell, const std::function<void(const std::string&)>& take);

  /// Runs `attempt` on every rank until it has completed on all that live. When a rank dies on the way, the others are
  /// interrupted, world() gets a spare or shrinks, and each survivor calls `lost`, which must not communicate.
  /// An error that ranks have agreed on ends the attempts on all of them. Where MPI does not survive failures this is
  /// one plain call of `attempt`. Collective.
  void until_completed(const std::function<void()>& attempt, const std::function<void(const RankFailure&)>& lost);

  /// True when all living ranks have completed their work; a later death does no harm. Local.
  [[nodiscard]] bool completed() const noexcept { return completed_; }
  /// True when a rank has died and the others went on. Local.
  [[nodiscard]] bool has_lost_ranks() const noexcept { return has_lost_ranks_; }

 private:
  Session(Communicator world, Communicator closing);
  /// The living ranks, spares included, in the launcher's order.
  [[nodiscard]] const Communicator& everyone() const noexcept {
    return everyones_.empty() ? world() : everyones_.back();
  }
  void shrink_everyone(std::deque<Communicator>& into);
  [[nodiscard]] RankFailure renew_world();
  void wait_as_spare() const;

  std::deque<Communicator> worlds_, closings_; // kept, because graphs and windows refer to them
  std::deque<Communicator> everyones_;         // empty without spares
  std::vector<int> living_;                    // the launcher's numbers of the ranks of everyone()
  std::vector<int> members_;                   // those of the ranks that work, by their rank in the world
  bool completed_ = false, has_lost_ranks_ = false, is_spare_ = false;
  bool is_newcomer_ = false; // has been a spare, and was not briefed yet
};

} // namespace core
