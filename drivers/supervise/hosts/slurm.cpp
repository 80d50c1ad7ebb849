#include "slurm.hpp"

#include <algorithm>
#include <cstdlib>
#include <fstream>
#include <numeric>
#include <sstream>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "core/slurm_counts.hpp"

namespace supervise::slurm {

namespace {

/// A file of srun has lists between blanks or line ends, with comments, and "n1*2" for "n1,n1".
std::string list_in_file(const std::string& path) {
  Words items;
  std::ifstream file(path);
  for (std::string line; std::getline(file, line);) {
    std::ranges::replace(line, ',', ' '); // those within brackets come back below
    std::istringstream words(line.substr(0, line.find('#')));
    for (std::string word; words >> word;) {
      const std::size_t star = word.find('*');
      const int times = star == std::string::npos ? 1 : std::clamp(leading_number(word.substr(star + 1)), 1, 4096);
      items.insert(items.end(), static_cast<std::size_t>(times), word.substr(0, star));
    }
  }
  return fmt::to_string(fmt::join(items, ","));
}

} // namespace

std::string variable(const char* name) {
  const char* const value = std::getenv(name);
  return value == nullptr ? "" : value;
}

Words expand_names(const std::string& list) {
  if (list.empty()) return {};
  const bool is_file = list.contains('/');
  const Reply reply = scontrol({"show", "hostnames", is_file ? list_in_file(list) : list});
  Words names;
  std::istringstream lines(reply.succeeded ? reply.output : "");
  for (std::string line; std::getline(lines, line);) {
    if (!line.empty() && !line.contains(' ')) names.push_back(line); // others are warnings
  }
  return names;
}

std::string job_id() {
  const std::string array = variable("SLURM_ARRAY_JOB_ID");
  const std::string task = variable("SLURM_ARRAY_TASK_ID");
  // A job that a task of an array has submitted inherits these variables, but no other job can have the array's id.
  const std::string own = variable("SLURM_JOB_ID");
  return !task.empty() && !own.empty() && array == own ? array + '_' + task : own;
}

int tasks() {
  if (const int asked = leading_number(variable("SLURM_NTASKS")); asked > 0) return asked;
  const std::vector<int> counts = core::expand_counts(variable("SLURM_TASKS_PER_NODE"));
  return std::accumulate(counts.begin(), counts.end(), 0);
}

std::vector<Node> first_nodes() {
  const std::vector<int> tasks = core::expand_counts(variable("SLURM_TASKS_PER_NODE"));
  std::vector<int> cpus = core::expand_counts(variable("SLURM_JOB_CPUS_PER_NODE"));
  if (cpus.empty()) cpus = tasks;
  if (job_id().empty() || cpus.empty()) return {};
  const Words names = expand_names(variable("SLURM_JOB_NODELIST"));
  if (names.size() != cpus.size()) return {};
  const int cpus_per_task = std::max(1, leading_number(variable("SLURM_CPUS_PER_TASK")));
  std::vector<Node> nodes;
  for (std::size_t i = 0; i < names.size(); ++i) {
    // In a step, the tasks are those of the step's nodes.
    const int tasks_here = tasks.size() == names.size() ? tasks[i] : std::max(1, cpus[i] / cpus_per_task);
    nodes.push_back({names[i], tasks_here, cpus[i]});
  }
  return nodes;
}

Variables variables_of(const std::vector<Node>& nodes) {
  Words names;
  std::vector<int> tasks;
  std::vector<int> cpus;
  for (const Node& node : nodes) {
    names.push_back(node.name);
    tasks.push_back(node.tasks);
    cpus.push_back(node.cpus);
  }
  Variables variables{{"SLURM_TASKS_PER_NODE", fmt::to_string(fmt::join(tasks, ","))},
                      {"SLURM_JOB_CPUS_PER_NODE", fmt::to_string(fmt::join(cpus, ","))}};
  for (const char* const name : {"SLURM_NODELIST", "SLURM_JOB_NODELIST"})
    variables[name] = fmt::to_string(fmt::join(names, ","));
  for (const char* const name : {"SLURM_NNODES", "SLURM_JOB_NUM_NODES"}) variables[name] = std::to_string(nodes.size());
  for (const char* const name : {"SLURM_NTASKS", "SLURM_NPROCS"})
    variables[name] = std::to_string(std::accumulate(tasks.begin(), tasks.end(), 0));
  return variables;
}

Reply scontrol(Words arguments) {
  constexpr double kSeconds = 30; // three times Slurm's own default MessageTimeout
  arguments.insert(arguments.begin(), "scontrol");
  return run_together({Invocation{arguments}}, kSeconds).front();
}

std::optional<std::string> job_field(std::string_view key) {
  const Reply reply = scontrol({"show", "job", job_id()});
  const std::string beginning = std::string(key) + '=';
  std::istringstream words(reply.succeeded ? reply.output : "");
  for (std::string word; words >> word;) {
    if (word.starts_with(beginning)) return word.substr(beginning.size());
  }
  return std::nullopt;
}

} // namespace supervise::slurm
