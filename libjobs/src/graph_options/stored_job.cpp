#include "stored_job.hpp"

#include <algorithm>
#include <vector>

#include <nlohmann/json.hpp>

#include "core/detail/checkpoint/store.hpp"
#include "core/files/file_list.hpp"
#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"
#include "core/parse_json.hpp"

namespace jobs {
namespace {

nlohmann::json newest_classify_job(const std::string& directory) {
  if (!core::is_folder(directory)) return nlohmann::json::object();
  const core::checkpoint::Store states(directory, "superstep", 0);
  states.require_harmless();
  std::vector<std::uint64_t> numbers = states.committed();
  std::ranges::reverse(numbers);
  for (const std::uint64_t number : numbers) {
    const std::optional<nlohmann::json> meta = core::checkpoint::meta_unless_damaged(states, number);
    if (!meta || !meta->contains("job") || !meta->at("job").is_object()) continue;
    nlohmann::json job = meta->at("job");
    if (meta->value("state_version", nlohmann::json(1)) == 1) job[kAllLabelsAreClasses] = nullptr;
    return job;
  }
  return nlohmann::json::object();
}

} // namespace

nlohmann::json stored_classify_job(const core::Communicator& comm, const std::string& directory) {
  const std::string text =
      core::agree(comm, [&] { return comm.rank() == 0 ? newest_classify_job(directory).dump() : ""; });
  return core::detail::parse_json(core::broadcast_string(comm, text, 0));
}

void keep_classes_of_checkpoint(const core::Communicator& comm, PregelOptions& options) {
  if (!options.resume || options.algorithm != "classify") return;
  if (stored_classify_job(comm, options.checkpoint_dir).contains(kAllLabelsAreClasses))
    options.parameters.traits.all_labels_are_classes = true;
}

} // namespace jobs
