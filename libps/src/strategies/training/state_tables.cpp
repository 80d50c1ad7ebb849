#include "strategies/training/state_tables.hpp"

#include <algorithm>
#include <limits>
#include <numeric>
#include <string_view>

#include <fmt/format.h>

#include "core/detail/checkpoint/table.hpp"
#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"
#include "ps/error.hpp"

namespace ps {
namespace {

using core::checkpoint::Part;
using core::checkpoint::Table;

constexpr const char* kParameters = "parameters";
constexpr const char* kKeys = "keys";
constexpr const char* kWorkers = "workers";
constexpr const char* kSenders = "senders";
constexpr std::uint64_t kAnyNumber = std::numeric_limits<std::uint64_t>::max();

/// A column with a number for each row.
std::span<const std::uint64_t> numbers_of(const Table& table, const char* key) {
  if (table.find(key).is_list) throw PsError(fmt::format("{} {} are lists in the checkpoint", table.name(), key));
  return table.column<std::uint64_t>(key);
}

/// The rows of this rank after they have moved to their owners by the numbers in column `key`, which are less than
/// `limit`: the file may be of another program, or damaged on purpose.
Table to_owners(const core::Communicator& comm, std::span<const Part> parts, const char* name, const char* key,
                const std::function<int(std::size_t)>& owner, std::uint64_t limit) {
  std::vector<int> owners;
  const Table mine = core::agree(comm, [&] {
    std::vector<Table> tables;
    for (const Part& part : parts) {
      if (const Table* const found = core::checkpoint::find_table(part, name)) tables.push_back(*found);
    }
    Table rows = core::checkpoint::concatenate(std::move(tables));
    if (rows.rows() > 0) {
      for (const std::uint64_t number : numbers_of(rows, key)) {
        if (number >= limit && limit != kAnyNumber)
          throw PsError(fmt::format("the checkpoint has {} {} of {}", key, number, limit));
        owners.push_back(owner(number));
      }
    }
    return rows;
  });
  return core::checkpoint::redistribute(comm, mine, owners);
}

/// Rows in ascending order of a column, whose numbers follow one another without a gap.
std::vector<std::size_t> order_of(const Table& table, const char* key) {
  std::vector<std::size_t> order(table.rows());
  std::iota(order.begin(), order.end(), std::size_t{0});
  if (order.empty()) return order;
  const auto numbers = numbers_of(table, key);
  std::ranges::sort(order, [&](std::size_t a, std::size_t b) { return numbers[a] < numbers[b]; });
  for (std::size_t i = 1; i < order.size(); ++i)
    if (numbers[order[i]] != numbers[order[0]] + i)
      throw PsError(fmt::format("the checkpoint has {} {} twice", key, numbers[order[i]]));
  return order;
}

template <class T>
void take_column(const Table& table, std::span<const std::size_t> order, std::string_view name, std::span<T> into) {
  if (into.empty()) return;
  const std::span<const T> column = table.column<T>(name);
  if (column.size() != order.size()) throw PsError(fmt::format("the checkpoint has lists of {}", name));
  for (std::size_t i = 0; i < into.size(); ++i) into[i] = column[order[i]];
}

/// The list of row `row`, all rows having lists of one length.
template <class T>
void take_list(const Table& table, std::size_t row, std::string_view name, std::span<T> into) {
  const std::span<const T> all = table.column<T>(name);
  if (std::ranges::any_of(table.counts(name), [&](std::uint64_t count) { return count != into.size(); }))
    throw PsError(fmt::format("the checkpoint's lists of {} have not the model's length", name));
  std::ranges::copy(all.subspan(row * into.size(), into.size()), into.begin());
}

/// Removes the tables of this name, and returns their rows.
Table extract(std::vector<Part>& parts, const char* name) {
  std::vector<Table> tables;
  for (Part& part : parts) {
    const auto found = std::ranges::find(part, name, &Table::name);
    if (found == part.end()) continue;
    tables.push_back(std::move(*found));
    part.erase(found);
  }
  return core::checkpoint::concatenate(std::move(tables));
}

/// A table of one copy: that in `row` of `copies`, for another worker.
Table copy_for(std::uint64_t worker, const Table& copies, std::size_t row) {
  Table table(kWorkers, 1);
  table.add<std::uint64_t>("worker", {&worker, 1});
  for (const core::checkpoint::Column& column : copies.columns()) {
    if (!column.is_list) continue;
    const std::uint64_t before = std::accumulate(column.counts.data(), column.counts.data() + row, std::uint64_t{0});
    const std::byte* const first = column.data.data() + before * column.type.bytes;
    const std::uint64_t count = column.counts[row];
    table.add_column({column.name, column.type, true, {first, first + count * column.type.bytes}, {count}});
  }
  return table;
}

} // namespace

bool has_worker_copies(const core::Communicator& comm, std::span<const Part> parts) {
  const bool here = std::ranges::any_of(parts, [](const Part& part) { return find_table(part, kWorkers) != nullptr; });
  return core::all_reduce_value(comm, here ? 1 : 0, core::Reduce::max) != 0;
}

bool fit_worker_copies(const core::Communicator& comm, std::vector<Part>& parts, std::size_t workers) {
  Table copies;
  std::span<const std::uint64_t> mine;
  core::agree(comm, [&] {
    copies = extract(parts, kWorkers);
    if (copies.rows() > 0) mine = numbers_of(copies, "worker");
  });
  std::vector<std::uint64_t> present = core::all_gather_varying(comm, mine);
  if (present.empty()) return false;
  std::ranges::sort(present);
  for (std::size_t worker = 0; worker < workers; ++worker) {
    const auto source = std::ranges::find(
        mine, std::ranges::binary_search(present, worker) ? worker : present[worker % present.size()]);
    if (source != mine.end())
      parts.push_back({copy_for(worker, copies, static_cast<std::size_t>(source - mine.begin()))});
  }
  return true;
}

void drop_senders(std::vector<Part>& parts) {
  for (Part& part : parts) std::erase_if(part, [](const Table& table) { return table.name() == kSenders; });
}

template <class T>
Table sender_table(std::size_t first_worker, std::span<const std::vector<T>> states) {
  Table table(kSenders, states.size());
  std::vector<std::uint64_t> numbers(states.size());
  std::iota(numbers.begin(), numbers.end(), std::uint64_t{first_worker});
  std::vector<T> entries;
  for (const std::vector<T>& state : states) entries.insert(entries.end(), state.begin(), state.end());
  table.add<std::uint64_t>("worker", numbers);
  table.add_list<T>("state", std::vector<std::uint64_t>(states.size(), states.front().size()), entries);
  return table;
}

template <class T>
void take_senders(const core::Communicator& comm, std::span<const Part> parts, const Roles& roles,
                  std::span<std::vector<T>> states) {
  const Table rows = to_owners(
      comm, parts, kSenders, "worker", [&](std::size_t worker) { return roles.rank_of(worker); }, roles.workers());
  core::agree(comm, [&] {
    const std::vector<std::size_t> mine = roles.workers_of(comm.rank());
    for (std::size_t row = 0; row < rows.rows(); ++row)
      take_list<T>(rows, row, "state", states[numbers_of(rows, "worker")[row] - mine.front()]);
  });
}

template <class T>
Table parameter_table(std::size_t first, std::span<const T> values, UpdateRule<T>* rule, std::size_t in_rule) {
  Table table(kParameters, values.size());
  std::vector<std::uint64_t> index(values.size());
  std::iota(index.begin(), index.end(), std::uint64_t{first});
  table.add<std::uint64_t>("index", index);
  table.add<T>("value", values);
  if (rule == nullptr) return table;
  for (const auto& state : rule->state()) table.add<T>(state.name, state.values.subspan(in_rule, values.size()));
  return table;
}

template <class T>
Table scattered_parameter_table(std::span<const std::uint64_t> index, std::span<const std::size_t> from,
                                std::span<const T> values, UpdateRule<T>& rule, std::size_t rule_begin) {
  Table table(kParameters, index.size());
  table.add<std::uint64_t>("index", index);
  std::vector<T> column(from.size());
  const auto add = [&](const std::string& name, std::span<const T> all, std::size_t begin) {
    for (std::size_t i = 0; i < from.size(); ++i) column[i] = all[from[i] - begin];
    table.add<T>(name, column);
  };
  add("value", values, 0);
  for (const auto& state : rule.state()) add(state.name, state.values, rule_begin);
  return table;
}

template <class T>
void take_parameters(const core::Communicator& comm, std::span<const Part> parts,
                     const std::function<int(std::size_t index)>& owner, std::span<T> values, UpdateRule<T>* rule) {
  const std::uint64_t parameters = core::all_reduce_value(comm, std::uint64_t{values.size()}, core::Reduce::sum);
  const Table rows = to_owners(comm, parts, kParameters, "index", owner, parameters);
  core::agree(comm, [&] {
    if (rows.rows() != values.size())
      throw PsError(fmt::format("the checkpoint has {} parameters for a shard of {}", rows.rows(), values.size()));
    const std::vector<std::size_t> order = order_of(rows, "index");
    take_column(rows, order, "value", values);
    if (rule == nullptr) return;
    for (const auto& state : rule->state()) take_column(rows, order, state.name, state.values);
  });
}

template <class T>
Table key_table(const SparseContent<T>& content, std::size_t width) {
  Table table(kKeys, content.keys.size());
  const std::vector<std::uint64_t> counts(content.keys.size(), width);
  table.add<std::uint64_t>("key", content.keys);
  table.add<std::uint64_t>("steps", content.steps);
  table.add_list<T>("values", counts, content.values);
  for (const auto& state : content.states) table.add_list<T>(state.name, counts, state.values);
  return table;
}

template <class T>
SparseContent<T> take_keys(const core::Communicator& comm, std::span<const Part> parts,
                           const std::function<int(std::uint64_t key)>& owner) {
  const Table rows = to_owners(comm, parts, kKeys, "key", owner, kAnyNumber);
  return core::agree(comm, [&] {
    const auto copy = [](auto column) { return std::vector(column.begin(), column.end()); };
    SparseContent<T> content;
    if (rows.rows() == 0) return content;
    for (const core::checkpoint::Column& column : rows.columns()) {
      if (column.name == "key")
        content.keys = copy(rows.column<std::uint64_t>("key"));
      else if (column.name == "steps")
        content.steps = copy(rows.column<std::uint64_t>("steps"));
      else if (column.name == "values")
        content.values = copy(rows.column<T>("values"));
      else
        content.states.push_back({column.name, copy(rows.column<T>(column.name))});
    }
    return content;
  });
}

template <class T>
Table worker_table(std::span<const CopyOfWorker<T>> copies) {
  Table table(kWorkers, copies.size());
  std::vector<std::uint64_t> numbers, counts;
  std::vector<T> entries;
  for (const CopyOfWorker<T>& copy : copies) {
    numbers.push_back(copy.worker);
    counts.push_back(copy.parameters.size());
    entries.insert(entries.end(), copy.parameters.begin(), copy.parameters.end());
  }
  table.add<std::uint64_t>("worker", numbers);
  table.add_list<T>("parameters", counts, entries);
  const auto states = copies.front().rule->state();
  for (std::size_t s = 0; s < states.size(); ++s) {
    entries.clear();
    for (const CopyOfWorker<T>& copy : copies) {
      const std::span<T> values = copy.rule->state()[s].values;
      entries.insert(entries.end(), values.begin(), values.end());
    }
    table.add_list<T>(states[s].name, counts, entries);
  }
  return table;
}

template <class T>
void take_workers(const core::Communicator& comm, std::span<const Part> parts, const Roles& roles,
                  std::span<const CopyOfWorker<T>> copies) {
  const Table rows = to_owners(
      comm, parts, kWorkers, "worker", [&](std::size_t worker) { return roles.rank_of(worker); }, roles.workers());
  core::agree(comm, [&] {
    if (rows.rows() != copies.size())
      throw PsError(fmt::format("the checkpoint has {} of this rank's {} workers", rows.rows(), copies.size()));
    const std::vector<std::size_t> order = order_of(rows, "worker");
    for (std::size_t i = 0; i < copies.size(); ++i) {
      take_list(rows, order[i], "parameters", copies[i].parameters);
      for (const auto& state : copies[i].rule->state()) take_list(rows, order[i], state.name, state.values);
    }
  });
}

#define SUPERSTEP_INSTANTIATE(T)                                                                         \
  template Table parameter_table(std::size_t, std::span<const T>, UpdateRule<T>*, std::size_t);          \
  template Table scattered_parameter_table(std::span<const std::uint64_t>, std::span<const std::size_t>, \
                                           std::span<const T>, UpdateRule<T>&, std::size_t);             \
  template void take_parameters(const core::Communicator&, std::span<const Part>,                        \
                                const std::function<int(std::size_t)>&, std::span<T>, UpdateRule<T>*);   \
  template Table key_table(const SparseContent<T>&, std::size_t);                                        \
  template SparseContent<T> take_keys(const core::Communicator&, std::span<const Part>,                  \
                                      const std::function<int(std::uint64_t)>&);                         \
  template Table sender_table(std::size_t, std::span<const std::vector<T>>);                             \
  template void take_senders(const core::Communicator&, std::span<const Part>, const Roles&,             \
                             std::span<std::vector<T>>);                                                 \
  template Table worker_table(std::span<const CopyOfWorker<T>>);                                         \
  template void take_workers(const core::Communicator&, std::span<const Part>, const Roles&,             \
                             std::span<const CopyOfWorker<T>>)
SUPERSTEP_INSTANTIATE(float);
SUPERSTEP_INSTANTIATE(double);
#undef SUPERSTEP_INSTANTIATE

} // namespace ps
