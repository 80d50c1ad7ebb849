#include "core/threads/binding.hpp"

#include <algorithm>
#include <array>
#include <map>
#include <memory>
#include <set>

#include <fmt/format.h>
#include <hwloc.h>
#include <hwloc/linux.h>
#include <nlohmann/json.hpp>
#include <unistd.h>

#include "core/error.hpp"
#include "core/mpi/collectives.hpp"

namespace core {
namespace {

using Bitmap = std::unique_ptr<hwloc_bitmap_s, decltype(&hwloc_bitmap_free)>;

Bitmap empty_bitmap() {
  return {hwloc_bitmap_alloc(), hwloc_bitmap_free};
}

std::vector<int> numbers_in(const Bitmap& bitmap) {
  std::vector<int> numbers;
  const int last = hwloc_bitmap_last(bitmap.get()); // -1 for an empty or infinite one
  for (int number = 0; number <= last; ++number)
    if (hwloc_bitmap_isset(bitmap.get(), static_cast<unsigned>(number)) != 0) numbers.push_back(number);
  return numbers;
}

/// Cores and NUMA nodes, also those outside our control group, so that all ranks of a machine name them alike.
hwloc_topology_t load_topology() {
  hwloc_topology_t topology = nullptr;
  if (hwloc_topology_init(&topology) != 0) throw std::bad_alloc();
  hwloc_topology_set_flags(topology, HWLOC_TOPOLOGY_FLAG_INCLUDE_DISALLOWED | HWLOC_TOPOLOGY_FLAG_IS_THISSYSTEM |
                                         HWLOC_TOPOLOGY_FLAG_DONT_CHANGE_BINDING);
  hwloc_topology_set_cache_types_filter(topology, HWLOC_TYPE_FILTER_KEEP_NONE);
  if (hwloc_topology_load(topology) != 0) throw Error("hwloc cannot find the processors of " + host_name());
  return topology;
}

std::string plural(std::size_t count, const char* noun) {
  return fmt::format("{} {}{}", count, noun, count == 1 ? "" : "s");
}

const std::vector<int>& counted_cores(const Binding& binding) {
  return binding.physical_cores.empty() ? binding.cores : binding.physical_cores;
}

} // namespace

std::string host_name() {
  std::array<char, 256> name{};
  return gethostname(name.data(), name.size() - 1) == 0 ? name.data() : "unknown";
}

Binding binding_of(int process) {
  static hwloc_topology* const topology = load_topology();
  const Bitmap threads = empty_bitmap(), nodes = empty_bitmap(), cores = empty_bitmap();
  if (hwloc_linux_get_tid_cpubind(topology, process, threads.get()) != 0) return {host_name(), {}, {}};
  hwloc_cpuset_to_nodeset(topology, threads.get(), nodes.get());
  const int depth = hwloc_get_type_or_below_depth(topology, HWLOC_OBJ_CORE);
  for (hwloc_obj_t core = hwloc_get_obj_by_depth(topology, depth, 0); core != nullptr; core = core->next_cousin) {
    if (hwloc_bitmap_intersects(core->cpuset, threads.get()) != 0)
      hwloc_bitmap_set(cores.get(), static_cast<unsigned>(hwloc_bitmap_first(core->cpuset)));
  }
  return {host_name(), numbers_in(threads), numbers_in(nodes), numbers_in(cores)};
}

Binding this_binding() {
  return binding_of(0);
}

std::vector<Binding> all_bindings(const Communicator& comm) {
  const Binding mine = this_binding();
  const std::string text = mine.host + '\n' + ranges(mine.cores) + '\n' + ranges(mine.numa_nodes) + '\n' +
                           ranges(mine.physical_cores) + '\n';
  const std::vector<char> all = all_gather_varying(comm, std::span<const char>(text.data(), text.size()));
  std::vector<std::string> lines;
  for (auto begin = all.begin(); begin != all.end();) {
    const auto end = std::find(begin, all.end(), '\n');
    lines.emplace_back(begin, end);
    begin = end + 1;
  }
  std::vector<Binding> bindings;
  for (std::size_t i = 0; i + 3 < lines.size(); i += 4)
    bindings.push_back({lines[i], parse_ranges(lines[i + 1]), parse_ranges(lines[i + 2]), parse_ranges(lines[i + 3])});
  return bindings;
}

std::string ranges(std::span<const int> ascending) {
  std::string text;
  for (std::size_t i = 0; i < ascending.size();) {
    std::size_t end = i + 1;
    while (end < ascending.size() && ascending[end] == ascending[end - 1] + 1) ++end;
    text += fmt::format("{}{}", text.empty() ? "" : ",", ascending[i]);
    if (end > i + 1) text += fmt::format("-{}", ascending[end - 1]);
    i = end;
  }
  return text;
}

std::vector<int> parse_ranges(const std::string& text) {
  const Bitmap bitmap = empty_bitmap();
  hwloc_bitmap_list_sscanf(bitmap.get(), text.c_str()); // leaves it empty on failure
  return numbers_in(bitmap);
}

std::string describe(std::span<const Binding> bindings, int threads) {
  struct Host {
    std::size_t ranks = 0, cores_of_ranks = 0;
    std::set<int> cores, nodes;
  };
  std::map<std::string, Host> hosts;
  std::size_t fewest = ~std::size_t{0}, most = 0;
  for (const Binding& binding : bindings) {
    Host& host = hosts[binding.host];
    ++host.ranks;
    const std::vector<int>& cores = counted_cores(binding);
    host.cores_of_ranks += cores.size();
    host.cores.insert(cores.begin(), cores.end());
    host.nodes.insert(binding.numa_nodes.begin(), binding.numa_nodes.end());
    fewest = std::min(fewest, cores.size());
    most = std::max(most, cores.size());
  }
  if (most == 0) return fmt::format("{} on {}", plural(bindings.size(), "rank"), plural(hosts.size(), "host"));
  bool shared = false, crowded = false;
  std::size_t nodes = 0;
  for (const auto& [name, host] : hosts) {
    shared = shared || host.cores_of_ranks > host.cores.size();
    crowded = crowded || host.ranks * static_cast<std::size_t>(threads) > host.cores.size();
    nodes = std::max(nodes, host.nodes.size());
  }
  std::string line = fmt::format("{} on {}, ", plural(bindings.size(), "rank"), plural(hosts.size(), "host"));
  line += fewest == most ? plural(most, "core") : fmt::format("{} to {} cores", fewest, most);
  line += shared && bindings.size() > 1 ? " each, shared" : bindings.size() > 1 ? " each, bound" : "";
  if (nodes > 0) line += fmt::format(", {}", plural(nodes, "NUMA node")) + (hosts.size() > 1 ? " a host" : "");
  if (crowded)
    line += fmt::format("; more than one thread per core");
  else if (fewest < static_cast<std::size_t>(threads))
    line += fmt::format("; a rank has fewer cores than its {} threads", threads);
  return line;
}

nlohmann::json to_json(std::span<const Binding> bindings) {
  nlohmann::json list = nlohmann::json::array();
  for (std::size_t rank = 0; rank < bindings.size(); ++rank)
    list.push_back({{"rank", rank},
                    {"host", bindings[rank].host},
                    {"cores", ranges(bindings[rank].cores)},
                    {"physical_cores", ranges(counted_cores(bindings[rank]))},
                    {"numa_nodes", ranges(bindings[rank].numa_nodes)}});
  return list;
}

} // namespace core
