// A slot: version, steps of the rule, rounds of each worker, values, each state of the rule, and the version again. It
// is read after a death only, so where windows use messages, which execute the puts of one origin in order: a slot is
// whole when both versions agree.
#include "strategies/replication/shard_replicas.hpp"

#include <algorithm>
#include <cstring>
#include <utility>

#include "core/mpi/copy_placement.hpp"
#include "core/run/log.hpp"
#include "strategies/training/state_tables.hpp"
#include "strategies/training/worker.hpp"

namespace ps {
namespace {

template <class T>
std::vector<std::string> rule_state_names(const UpdateOptions& options) {
  const auto rule = make_update_rule<T>(options, 0);
  std::vector<std::string> names;
  for (const auto& state : rule->state()) names.push_back(state.name);
  return names;
}

} // namespace

template <class T>
typename ShardReplicas<T>::Layout ShardReplicas<T>::layout_of(const TrainingSite<T>& site) {
  const std::vector<int>& servers = site.roles.servers();
  const std::vector<std::vector<int>> replicas =
      core::place_copies(core::nodes_of_ranks(site.comm), servers, std::min(site.options.replicas, servers.size() - 1));
  Layout layout;
  std::vector<std::size_t> held(static_cast<std::size_t>(site.comm.size()));
  bool on_workers = false;
  for (std::size_t shard = 0; shard < servers.size(); ++shard) {
    const auto add = [&](int holder) {
      const std::size_t position = held[static_cast<std::size_t>(holder)]++;
      if (servers[shard] == site.comm.rank()) layout.places.push_back({holder, position});
      if (holder == site.comm.rank()) layout.held.push_back(shard);
      on_workers = on_workers || !site.roles.is_server(holder);
    };
    add(servers[shard]);
    std::ranges::for_each(replicas[shard], add);
  }
  if (on_workers && site.comm.rank() == 0)
    core::log_warning(
        "warning: servers share a node, so workers of other nodes hold replicas, and updates wait for these workers; "
        "mpirun --map-by node or srun --distribution cyclic spreads the servers");
  return layout;
}

template <class T>
ShardReplicas<T>::ShardReplicas(const TrainingSite<T>& site, std::span<const T> values, UpdateRule<T>* rule,
                                bool with_rule)
    : site_(site),
      shards_(site.model.parameter_count(), site.roles.servers().size()),
      layout_(layout_of(site)),
      values_(values),
      rule_(rule),
      states_(rule != nullptr ? rule->state() : decltype(states_)()),
      state_names_(with_rule ? rule_state_names<T>(site.options.update) : std::vector<std::string>()),
      rounds_(site.roles.workers()),
      slot_bytes_((3 + rounds_.size()) * sizeof(std::uint64_t) +
                  (1 + state_names_.size()) * shards_.length(0) * sizeof(T)),
      window_(site.comm, 2 * layout_.held.size() * slot_bytes_, site.windows) {
  commit();
}

template <class T>
void ShardReplicas<T>::begin(std::span<const std::uint64_t> rounds) {
  rounds_.assign(rounds.begin(), rounds.end());
  version_ = 0;
  commit();
}

template <class T>
void ShardReplicas<T>::commit() {
  if (site_.checks.has_finding()) return; // the damage must not outlive the only rank that knows of it
  ++version_;
  const std::uint64_t steps = rule_ != nullptr ? rule_->steps() : 0;
  for (const Place& place : layout_.places) {
    const int holder = place.rank;
    std::size_t offset = (2 * place.position + version_ % 2) * slot_bytes_;
    const auto put = [&](auto elements) {
      window_.put({reinterpret_cast<const std::uint8_t*>(elements.data()), elements.size_bytes()}, holder, offset);
      offset += elements.size_bytes();
      if (holder != site_.comm.rank()) site_.measured.bytes_replicated += elements.size_bytes();
    };
    put(std::span(&version_, 1));
    put(std::span(&steps, 1));
    put(std::span(rounds_));
    put(values_);
    for (const auto& state : states_) put(state.values);
    put(std::span(&version_, 1));
  }
  window_.flush_all();
}

template <class T>
std::vector<SurvivingShard> ShardReplicas<T>::copies() const {
  std::vector<SurvivingShard> whole;
  for (std::size_t slot = 0; slot < 2 * layout_.held.size(); ++slot) {
    const std::uint8_t* next = window_.local().data() + slot * slot_bytes_;
    const auto take = [&](auto elements) {
      if (!elements.empty()) std::memcpy(elements.data(), next, elements.size_bytes());
      next += elements.size_bytes();
    };
    SurvivingShard copy{.index = layout_.held[slot / 2], .rounds = rounds_};
    std::vector<T> column(shards_.length(copy.index));
    take(std::span(&copy.version, 1));
    take(std::span(&copy.rule_steps, 1));
    take(std::span(copy.rounds));
    take(std::span(column));
    copy.table = parameter_table<T>(shards_.begin(copy.index), column, nullptr);
    for (const std::string& name : state_names_) {
      take(std::span(column));
      copy.table.add<T>(name, column);
    }
    std::uint64_t version_at_end = 0;
    take(std::span(&version_at_end, 1));
    if (copy.version > 0 && copy.version == version_at_end) whole.push_back(std::move(copy));
  }
  return whole;
}

template class ShardReplicas<float>;
template class ShardReplicas<double>;

} // namespace ps
