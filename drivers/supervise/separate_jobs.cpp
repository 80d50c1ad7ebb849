#include "separate_jobs.hpp"

namespace supervise {

void SeparateJobs::take(const Event& event) {
  if (event.at("kind") != "ready" || event.value("ranks", 0) != 1) return;
  const Task task{event.value("host", ""), event.value("task", 0)};
  const Task& first = first_tasks_.emplace(event.value("command_hash", ""), task).first->second;
  are_duplicates_ = are_duplicates_ || first != task;
}

} // namespace supervise
