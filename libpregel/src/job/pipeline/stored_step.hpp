// The result of a finished step, beside the checkpoints of its run: DIRECTORY/finished-000000000000/.
#pragma once

#include <optional>
#include <string>

#include "core/detail/checkpoint/store.hpp"
#include "pregel/detail/graph/partition/partitioner.hpp"
#include "pregel/results/results.hpp"

namespace pregel::detail {

struct FinishedStep {
  ResultTable rows;
  std::string notes; ///< UTF-8, the same on all ranks
};

/// Members are collective.
class StoredStep {
 public:
  /// `key` stands for all that the result depends on. `comm` must outlive this. Local.
  StoredStep(const core::Communicator& comm, std::string directory, std::string key);

  /// Whether a result with this key is there. Its rows may still turn out to be damaged.
  [[nodiscard]] bool exists() const;
  /// With each row on the owner of its vertex. Nothing if no result has this key, or, with a warning, if it is damaged.
  [[nodiscard]] std::optional<FinishedStep> load(const Partitioner& owners) const;
  /// Replaces another result. Returns false after a warning if it cannot be written and is not `required`.
  bool save(const ResultTable& rows, const std::string& notes, bool required) const; // NOLINT(*-use-nodiscard)
  /// Those of the run, which a stored result makes useless.
  void remove_checkpoints() const;

 private:
  const core::Communicator& comm_;
  std::string directory_, key_;
  core::checkpoint::Store store_;
};

} // namespace pregel::detail
