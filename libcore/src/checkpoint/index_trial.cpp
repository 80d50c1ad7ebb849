// Store::require_harmless(). It is compiled alone, because a linker keeps every global object of a file that it uses:
// beside other code, the trial would make the drop-in all-reduce depend on HDF5.
#include <fmt/format.h>

#include "core/detail/checkpoint/store.hpp"
#include "core/error.hpp"
#include "core/run/limited_trial.hpp"
#include "index_file.hpp"

namespace core::checkpoint {
namespace {

void try_indexes(const ReadingTrial::Arguments& directories) {
  for (const std::string& directory : directories) {
    try {
      std::ignore = read_index(directory);
    } catch (const Error&) { // the rank's own reading reports it
      continue;
    }
  }
}

[[gnu::init_priority(kTrialPriority)]] const ReadingTrial kIndexTrial("indexes", try_indexes);

} // namespace

void Store::require_harmless() const {
  std::vector<std::string> directories;
  for (const std::uint64_t number : committed()) {
    require_known_index(path_of(number));
    directories.push_back(path_of(number));
  }
  if (directories.size() > 1 && kIndexTrial.survives(directories)) return; // one process instead of one for each
  for (const std::string& directory : directories) {
    if (!kIndexTrial.survives({directory}))
      throw InputError(
          fmt::format("{}/{}: damaged: reading it crashes or hangs the HDF5 library", directory, kIndexName));
  }
}

} // namespace core::checkpoint
