// Builds, binding, memory and windows.
#include <algorithm>
#include <array>
#include <map>
#include <optional>
#include <ranges>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <unistd.h>

#include "core/error.hpp"
#include "core/mpi/collectives.hpp"
#include "core/mpi/window_transport.hpp"
#include "core/mpi/window_trial.hpp"
#include "core/run/served_windows.hpp"
#include "core/run/started_alike.hpp"
#include "core/threads/core_share.hpp"
#include "core/threads/memory.hpp"
#include "probes.hpp"
#include "run/mpi_settings/transport.hpp"

namespace command {
namespace {

/// "ranks 0-1 on a share the processor 0", for each set of processors that more ranks are confined to than it has.
std::vector<std::string> crowded_processors(std::span<const core::Binding> ranks, std::size_t& fewest) {
  std::map<std::string, std::vector<int>> by_host;
  for (int rank = 0; const core::Binding& binding : ranks) by_host[binding.host].push_back(rank++);
  const auto cores_of = [&](int rank) -> const std::vector<int>& {
    return ranks[static_cast<std::size_t>(rank)].cores;
  };
  std::vector<std::string> crowds;
  for (const auto& [host, members] : by_host) {
    std::set<std::vector<int>> masks;
    for (const int rank : members) masks.insert(cores_of(rank));
    for (const std::vector<int>& mask : masks) {
      std::vector<int> confined;
      std::ranges::copy_if(members, std::back_inserter(confined),
                           [&](int rank) { return std::ranges::includes(mask, cores_of(rank)); });
      if (confined.size() <= mask.size()) continue;
      fewest = std::min(fewest, mask.size());
      crowds.push_back(fmt::format("ranks {} on {} share the processor{} {}", core::ranges(confined), host,
                                   mask.size() == 1 ? "" : "s", core::ranges(mask)));
    }
  }
  return crowds;
}

} // namespace

std::vector<std::string> gather_texts(const core::Communicator& comm, const std::string& mine) {
  std::vector<std::size_t> lengths;
  const std::vector<char> all = core::all_gather_varying(comm, std::span<const char>(mine), &lengths);
  std::vector<std::string> texts;
  const char* next = all.data();
  for (const std::size_t length : lengths) {
    texts.emplace_back(next, length);
    next += length;
  }
  return texts;
}

std::string mpi_name() {
  std::array<char, MPI_MAX_LIBRARY_VERSION_STRING> text{};
  int length = 0;
  MPI_Get_library_version(text.data(), &length);
  std::string name(text.data());
  std::ranges::replace(name, '\t', ' ');
  return name.substr(0, name.find_first_of(",\n"));
}

std::string some_of(std::span<const std::string> names) {
  constexpr std::size_t kShown = 4;
  const std::string shown = fmt::format("{}", fmt::join(names.first(std::min(kShown, names.size())), ", "));
  return names.size() > kShown ? fmt::format("{} and {} more", shown, names.size() - kShown) : shown;
}

Finding probe_builds(const core::Communicator& comm, std::span<const core::Binding> ranks) {
  const std::vector<std::string> builds = gather_texts(comm, core::build_identity() + " with " + mpi_name());
  std::map<std::string, std::set<std::string>> hosts;
  for (std::size_t rank = 0; rank < builds.size(); ++rank) hosts[builds[rank]].insert(ranks[rank].host);
  Finding finding{"build", Verdict::ok, builds.front() + " on all ranks"};
  finding.details = {{"ranks", comm.size()}, {"hosts_by_build", hosts}};
  if (hosts.size() == 1) return finding;
  std::vector<std::string> kinds;
  kinds.reserve(hosts.size());
  for (const auto& [build, names] : hosts)
    kinds.push_back(build + " on " + some_of(std::vector(names.begin(), names.end())));
  finding.verdict = Verdict::failed;
  finding.text = fmt::format("the ranks run different builds: {}", fmt::join(kinds, "; "));
  finding.remedy = "install Superstep and MPI once, where all nodes see them, and load the same modules on all";
  return finding;
}

Finding probe_binding(const core::Communicator& comm, std::span<const core::Binding> ranks) {
  const core::CoreShare share = core::find_core_share(comm);
  const int idle = core::all_reduce_value(comm, share.available - share.used, core::Reduce::max);
  const std::string description = core::describe(ranks, 1);
  Finding finding{"binding", Verdict::ok, description.substr(0, description.find("; warning"))};
  finding.details = {{"ranks", core::to_json(ranks)}, {"most_idle_cores", idle}, {"threads", share.threads}};
  auto fewest =
      static_cast<std::size_t>(core::all_reduce_value(comm, sysconf(_SC_NPROCESSORS_ONLN), core::Reduce::min));
  const std::size_t online = fewest;
  if (const std::vector<std::string> crowds = crowded_processors(ranks, fewest); !crowds.empty()) {
    const bool is_by_binding = fewest < online;
    finding.verdict = is_by_binding ? Verdict::failed : Verdict::warning;
    finding.text = some_of(crowds);
    finding.remedy = is_by_binding ? "give each rank a core: mpirun --map-by slot:PE=THREADS --bind-to core, or srun "
                                     "--cpu-bind=cores, in an allocation with a processor for each"
                                   : "start no more ranks on a node than it has cores, if times are to mean anything";
  } else if (idle > 0) {
    finding.verdict = Verdict::warning;
    finding.text += fmt::format("; up to {} cores of a node stay idle", idle);
    finding.remedy = "start more ranks, or give each more cores: mpirun --map-by slot:PE=THREADS, or --bind-to none";
  }
  return finding;
}

Finding probe_memory(const core::Communicator& comm, std::span<const core::Binding> ranks) {
  const std::vector<std::uint64_t> available = core::all_gather(comm, core::available_bytes());
  std::map<std::string, std::uint64_t> by_host;
  for (std::size_t rank = 0; rank < available.size(); ++rank) by_host.emplace(ranks[rank].host, available[rank]);
  const auto [least, most] = std::ranges::minmax(by_host | std::views::values);
  const auto smallest = std::ranges::find(by_host, least, [](const auto& host) { return host.second; });
  Finding finding{"memory", Verdict::ok,
                  fmt::format("a job may take {} on {}", core::bytes_text(least), smallest->first)};
  if (by_host.size() > 1) finding.text += fmt::format(", and up to {} on the other nodes", core::bytes_text(most));
  finding.details = {{"bytes_by_host", by_host}};
  return finding;
}

Finding probe_windows(const core::Communicator& comm) {
  using core::detail::WindowTransport;
  std::optional<std::string> failure;
  WindowTransport transport = WindowTransport::one_sided;
  core::detail::make_served_windows(comm, [&](core::WindowUse use) {
    failure = core::detail::try_window_calls(comm, use);
    transport = core::detail::choose_window_transport(comm, use);
  });
  if (failure) throw core::Error(*failure);
  if (transport == WindowTransport::messages_after_failure) {
    return {"windows", Verdict::warning, "training will use messages, because " + core::detail::reason_for_fallback(),
            "training works as it is, and SUPERSTEP_WINDOWS=messages silences its warning; one-sided calls need room "
            "in /dev/shm, and an MPI that has them on this network (Open MPI: the component ucx or rdma of osc, and "
            "not pml=cm)"};
  }
  const std::string name = transport == WindowTransport::one_sided
                               ? core::broadcast_string(comm, core::describe_windows(), 0)
                               : text_of(transport);
  return {"windows", Verdict::ok, name + ": all calls of the parameter server give right results"};
}

} // namespace command
