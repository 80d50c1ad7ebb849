// A slot: version, steps of the rule, rounds of each worker, values, each state of the rule, and the version again. It
// is read after a death only, so where windows use messages, which execute the puts of one origin in order: a slot is
// whole when both versions agree.
#include "replication/shard_replicas.hpp"

#include <algorithm>
#include <cstring>
#include <utility>

#include "consistency/state_tables.hpp"

namespace ps {

template <class T>
ShardReplicas<T>::ShardReplicas(const TrainingSite<T>& site, std::size_t index, std::span<const T> values,
                                UpdateRule<T>* rule)
    : site_(site),
      shards_(site.model.parameter_count(), site.roles.servers().size()),
      index_(index),
      holders_(site.is_server() ? std::min(site.options.replicas + 1, shards_.servers()) : 0),
      values_(values),
      rule_(rule),
      states_(rule != nullptr ? rule->state() : decltype(states_)()),
      rounds_(site.roles.workers()),
      slot_bytes_((3 + rounds_.size()) * sizeof(std::uint64_t) + (1 + states_.size()) * shards_.length(0) * sizeof(T)),
      window_(site.comm, 2 * holders_ * slot_bytes_) {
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
  for (std::size_t distance = 0; distance < holders_; ++distance) {
    const int holder = site_.roles.servers()[(index_ + distance) % shards_.servers()];
    std::size_t offset = offset_of(distance, version_);
    const auto put = [&](auto elements) {
      window_.put({reinterpret_cast<const std::uint8_t*>(elements.data()), elements.size_bytes()}, holder, offset);
      offset += elements.size_bytes();
      if (distance > 0) site_.measured.bytes_replicated += elements.size_bytes();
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
  for (std::size_t slot = 0; slot < 2 * holders_; ++slot) {
    const std::uint8_t* next = window_.local().data() + slot * slot_bytes_;
    const auto take = [&](auto elements) {
      if (!elements.empty()) std::memcpy(elements.data(), next, elements.size_bytes());
      next += elements.size_bytes();
    };
    SurvivingShard copy{.index = (index_ + shards_.servers() - slot / 2) % shards_.servers(), .rounds = rounds_};
    std::vector<T> column(shards_.length(copy.index));
    take(std::span(&copy.version, 1));
    take(std::span(&copy.rule_steps, 1));
    take(std::span(copy.rounds));
    take(std::span(column));
    copy.table = parameter_table<T>(shards_.begin(copy.index), column, nullptr);
    for (const auto& state : states_) {
      take(std::span(column));
      copy.table.add<T>(state.name, column);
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
