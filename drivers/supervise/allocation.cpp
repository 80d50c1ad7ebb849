#include "allocation.hpp"

#include <algorithm>
#include <chrono>
#include <sstream>
#include <thread>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace supervise {
namespace {

constexpr std::string_view kProbeMark = "superstep-probe:";
/// Each probe is a launcher's process here, and under Slurm a request to the controller.
constexpr std::size_t kProbesAtOnce = 32;

/// Prints the name that a rank would report.
Words probe_program() {
  constexpr std::string_view kSlurmName = "${SLURMD_NODENAME:+${MPIR_CVAR_CH3_INTERFACE_HOSTNAME:-$SLURMD_NODENAME}}";
  return {"sh", "-c", fmt::format("node={}; echo {}${{node:-$(uname -n)}}", kSlurmName, kProbeMark)};
}

/// One for each process of a probe that has run.
Words names_in(const Reply& reply) {
  Words names;
  std::istringstream words(reply.output);
  for (std::string word; words >> word;) {
    const std::size_t mark = word.find(kProbeMark);
    if (mark != std::string::npos && word.find('$') == std::string::npos) // else the launcher shows its command
      names.push_back(word.substr(mark + kProbeMark.size()));
  }
  return names;
}

Invocation trial_of(const Placement& placement, int ranks) {
  // Its output must come to us, and must not replace the job's logs.
  const LaunchCommand command = with_launcher_options(placement.command, kRedirectingOptions, {});
  Invocation trial{words_on_ranks(command, ranks), placement.variables};
  trial.words.resize(command.program);
  for (const std::string& word : probe_program()) trial.words.push_back(word);
  return trial;
}

} // namespace

Allocation::Allocation(const LaunchCommand& command, double probe_seconds, std::string drilled_node)
    : command_(command),
      probe_seconds_(probe_seconds),
      drilled_node_(std::move(drilled_node)),
      listed_(command),
      nodes_(slurm::first_nodes()) {}

void Allocation::add_launch(const std::map<int, std::string>& hosts_of_ranks) {
  std::map<std::string, int> counts;
  for (const auto& [rank, host] : hosts_of_ranks) ++counts[host];
  for (const auto& [host, count] : counts) ranks_run_[host] = std::max(ranks_run_[host], count);
}

/// Those of the command, or else of Slurm, or else those on which mpirun has started ranks, as under PBS or LSF.
std::vector<Host> Allocation::all_hosts() const {
  std::vector<Host> hosts = listed_.hosts();
  if (!hosts.empty()) return hosts;
  for (const slurm::Node& node : nodes_) hosts.push_back({node.name, node.tasks});
  if (!hosts.empty() || command_.kind != LauncherKind::mpirun) return hosts;
  for (const auto& [name, ranks] : ranks_run_) hosts.push_back({name, ranks});
  return hosts;
}

bool Allocation::needs_trials(bool lacked_slots) const {
  if (probe_seconds_ == 0 || !command_.has_program) return false;
  if (command_.kind == LauncherKind::srun && slurm::job_id().empty()) return false; // each launch gets new nodes
  return lacked_slots || command_.kind == LauncherKind::other || all_hosts().size() > 1;
}

HostNames Allocation::taken_by_slurm() const {
  if (nodes_.size() < 2) return {};
  const Words left = slurm::expand_names(slurm::job_field("NodeList").value_or(""));
  HostNames taken;
  for (const slurm::Node& node : nodes_) taken.insert(node.name);
  for (const std::string& name : left) taken.erase(name);
  return taken.size() == nodes_.size() ? HostNames() : taken; // no answer
}

/// A host has room for its slots, and for as many ranks as it has run. Nothing if neither is known of some host.
std::optional<int> Allocation::slots_without(const HostNames& lost) const {
  int sum = 0;
  for (const Host& host : all_hosts()) {
    if (has_host(lost, host.name)) continue;
    const auto own_name = own_names_.find(host.name);
    const auto run = ranks_run_.find(own_name == own_names_.end() ? host.name : own_name->second);
    const int slots = std::max(host.slots, run == ranks_run_.end() ? 0 : run->second);
    if (slots == 0) return std::nullopt;
    sum += slots;
  }
  return sum;
}

Placement Allocation::place(const HostNames& lost, int least, int most) {
  if (lost.empty()) return {.command = command_, .ranks = most};
  Placement placement{
      .command = {}, .ranks = std::clamp(slots_without(lost).value_or(most), least, most), .lost = lost};
  placement.command = listed_.without(lost, placement.variables);
  if (!nodes_.empty()) {
    leave_out_slurm_nodes(placement);
  } else if (listed_.hosts().empty()) {
    placement.warning = "only the hosts that had ranks are known, by their own names; --hostfile would name all";
    Words kept;
    for (const Host& host : all_hosts()) {
      if (!lost.contains(host.name)) kept.push_back(fmt::format("{}:{}", host.name, host.slots));
    }
    placement.command = with_launcher_options(command_, "H host", {"--host", fmt::to_string(fmt::join(kept, ","))});
  }
  return placement;
}

/// Slurm needs minutes to notice a dead node, and until then srun would use it.
void Allocation::leave_out_slurm_nodes(Placement& placement) const {
  std::vector<slurm::Node> kept;
  Words excluded;
  for (const slurm::Node& node : nodes_) {
    if (has_host(placement.lost, node.name))
      excluded.push_back(node.name);
    else
      kept.push_back(node);
  }
  if (excluded.empty() || kept.empty()) return;
  placement.variables.merge(slurm::variables_of(kept));
  placement.variables["SLURM_OVERLAP"] = "1"; // the failed step keeps its processors until all its nodes have answered
  if (command_.kind != LauncherKind::srun) {  // it starts its daemons with srun
    for (const char* const name : {"OMPI_MCA_plm_slurm_args", "PRTE_MCA_plm_slurm_args"})
      placement.variables[name] = fmt::format("{} --exclude={}", slurm::variable(name), fmt::join(excluded, ","));
    return;
  }
  auto nodes =
      std::ranges::count_if(all_hosts(), [&](const Host& host) { return !has_host(placement.lost, host.name); });
  bool is_arbitrary = placement.variables.contains("SLURM_HOSTFILE"); // that distribution takes no --nodes
  for (const LauncherOption& option : launcher_options(command_)) {
    is_arbitrary = is_arbitrary || option.value.starts_with("arbitrary");
    if (is_listed(option.name, "N nodes")) nodes = std::min<std::ptrdiff_t>(nodes, leading_number(option.value));
    if (!is_listed(option.name, "x exclude")) continue;
    for (const std::string& name : slurm::expand_names(option.value)) excluded.push_back(name);
  }
  const auto is_usable = [&](const slurm::Node& node) { return std::ranges::count(excluded, node.name) == 0; };
  nodes = std::min({nodes, std::ranges::count_if(kept, is_usable), std::ptrdiff_t{placement.ranks}});
  placement.command = with_launcher_options(placement.command, "N nodes x exclude",
                                            {fmt::format("--nodes={}", std::max<std::ptrdiff_t>(nodes, 1)),
                                             fmt::format("--exclude={}", fmt::join(excluded, ","))});
  if (is_arbitrary) placement.command = with_launcher_options(placement.command, "nodes", {});
}

bool Allocation::has_started(const Reply& reply, int ranks) const {
  const Words names = names_in(reply);
  if (!reply.succeeded || std::ranges::count(names, drilled_node_) != 0) return false;
  // The options of an unknown launcher may send the output elsewhere.
  return std::ssize(names) >= ranks || (names.empty() && command_.kind == LauncherKind::other);
}

bool Allocation::starts(const Placement& placement, int ranks) const {
  return has_started(run_together({trial_of(placement, ranks)}, probe_seconds_).front(), ranks);
}

/// By bisection, for where the launcher knows more of the slots than we do.
std::optional<int> Allocation::most_that_start(const Placement& placement, int least) const {
  if (starts(placement, placement.ranks)) return placement.ranks;
  if (!starts(placement, least)) return std::nullopt;
  int fit = least;
  for (int too_many = placement.ranks; too_many - fit > 1;) {
    const int middle = fit + (too_many - fit) / 2;
    if (starts(placement, middle))
      fit = middle;
    else
      too_many = middle;
  }
  return starts(placement, placement.ranks) ? placement.ranks : fit; // the launcher's fault may have passed
}

Invocation Allocation::probe_of(const std::string& host) {
  if (std::ranges::count(nodes_, host, &slurm::Node::name) != 0) {
    Invocation probe{{"srun", "--nodes=1", "--ntasks=1", "--nodelist=" + host, "--mpi=none"}, {{"SLURM_OVERLAP", "1"}}};
    for (const std::string& word : probe_program()) probe.words.push_back(word);
    return probe;
  }
  HostNames others;
  for (const Host& other : all_hosts()) {
    if (!is_same_host(other.name, host)) others.insert(other.name);
  }
  return trial_of(place(others, 1, 1), 1);
}

/// Adds to `lost` the hosts that do not answer in time. Returns those whose probe has failed sooner.
Words Allocation::probe_each(const Words& hosts, HostNames& lost) {
  Words failed;
  for (std::size_t first = 0; first < hosts.size(); first += kProbesAtOnce) {
    std::vector<Invocation> probes;
    for (std::size_t i = first; i < std::min(first + kProbesAtOnce, hosts.size()); ++i)
      probes.push_back(probe_of(hosts[i]));
    const std::vector<Reply> replies = run_together(probes, probe_seconds_);
    for (std::size_t i = 0; i < replies.size(); ++i) {
      const std::string& host = hosts[first + i];
      const Words names = names_in(replies[i]);
      if (!names.empty()) own_names_[host] = names.front();
      if (names.empty() && !replies[i].timed_out)
        failed.push_back(host);
      else if (names.empty() || names.front() == drilled_node_)
        lost.insert(host);
    }
  }
  return failed;
}

HostNames Allocation::find_lost_hosts(HostNames lost) {
  Words hosts;
  for (const Host& host : all_hosts()) {
    if (!has_host(lost, host.name)) hosts.push_back(host.name);
  }
  if (hosts.size() < 2) return lost;
  HostNames found = lost;
  const Words failed = probe_each(hosts, found);
  if (!failed.empty()) std::this_thread::sleep_for(std::chrono::seconds(1));
  for (const std::string& host : probe_each(failed, found)) found.insert(host);
  return found.size() == lost.size() + hosts.size() ? lost : found;
}

Placement Allocation::remaining(int least, int most, bool lacked_slots) {
  const HostNames taken = taken_by_slurm();
  Placement untried = place(taken, least, most);
  if (!needs_trials(lacked_slots) || starts(untried, untried.ranks)) return untried;
  Placement tried = place(find_lost_hosts(taken), least, most);
  const std::optional<int> ranks = most_that_start(tried, least);
  if (!ranks) return untried;
  if (*ranks < tried.ranks && slots_without(tried.lost) > *ranks)
    tried.warning = fmt::format("the hosts have room for {} ranks, but with its options the launcher starts only {}",
                                tried.ranks, *ranks);
  tried.ranks = *ranks;
  return tried;
}

} // namespace supervise
