// Training state as tables of a checkpoint (core/detail/checkpoint/table.hpp):
//
//   parameters   a row a parameter: index, value, and a column for each state of the update rule
//   keys         of a sparse table: a row a key: key, its steps, `values` and the rule's states (lists, if wide)
//   workers      a row a worker that has a copy of its own: worker, and lists `parameters` and the rule's states
//   senders      a row a worker that compresses: worker, and the list `state` of its compressors
//
// Rows find their way to the ranks that own them now, so a state of P ranks and S servers restores on any others.
#pragma once

#include <cstddef>
#include <functional>
#include <span>
#include <vector>

#include "core/detail/checkpoint/table.hpp"
#include "core/mpi/communicator.hpp"
#include "ps/detail/strategies/training/roles.hpp"
#include "ps/table/sparse_table.hpp"
#include "ps/update/update_rule.hpp"

namespace ps {

/// Parameters first .. first + values.size() - 1 with what `rule` (may be null) remembers of them, which begins at
/// entry `in_rule` of its states. Local.
template <class T>
[[nodiscard]] core::checkpoint::Table parameter_table(std::size_t first, std::span<const T> values, UpdateRule<T>* rule,
                                                      std::size_t in_rule = 0);

/// The same for parameters that do not follow one another: of each `index`, entry `from` of `values`, and entry
/// `from` - `rule_begin` of the rule's states. Local.
template <class T>
[[nodiscard]] core::checkpoint::Table scattered_parameter_table(std::span<const std::uint64_t> index,
                                                                std::span<const std::size_t> from,
                                                                std::span<const T> values, UpdateRule<T>& rule,
                                                                std::size_t rule_begin);

/// Fills this rank's parameters, consecutive ones, and the states of its rule from the tables that all ranks have
/// read; `owner` names the rank of a parameter. PsError on all ranks when they are not those of this model.
/// Collective.
template <class T>
void take_parameters(const core::Communicator& comm, std::span<const core::checkpoint::Part> parts,
                     const std::function<int(std::size_t index)>& owner, std::span<T> values, UpdateRule<T>* rule);

/// What a server of a sparse table holds, `width` values a key. Local.
template <class T>
[[nodiscard]] core::checkpoint::Table key_table(const SparseContent<T>& content, std::size_t width);

/// The keys of which `owner` names this rank, from the tables that all ranks have read. Collective.
template <class T>
[[nodiscard]] SparseContent<T> take_keys(const core::Communicator& comm, std::span<const core::checkpoint::Part> parts,
                                         const std::function<int(std::uint64_t key)>& owner);

/// A worker's own copy of the parameters.
template <class T>
struct CopyOfWorker {
  std::size_t worker = 0;        ///< its number in the whole run
  std::span<T> parameters;       ///< all parameters of the model
  UpdateRule<T>* rule = nullptr; ///< never null
};

/// At least one copy. Local.
template <class T>
[[nodiscard]] core::checkpoint::Table worker_table(std::span<const CopyOfWorker<T>> copies);

/// Fills the copies of this rank's workers, which are listed in ascending order. Errors as above. Collective.
template <class T>
void take_workers(const core::Communicator& comm, std::span<const core::checkpoint::Part> parts, const Roles& roles,
                  std::span<const CopyOfWorker<T>> copies);

/// True if any rank has a table of copies. Collective.
[[nodiscard]] bool has_worker_copies(const core::Communicator& comm, std::span<const core::checkpoint::Part> parts);

/// Leaves in the tables of all ranks one copy for each of `workers`: a worker without one gets that of another, and
/// those of further workers are removed. False if there is no copy at all. Collective.
[[nodiscard]] bool fit_worker_copies(const core::Communicator& comm, std::vector<core::checkpoint::Part>& parts,
                                     std::size_t workers);

/// The states of the compressors of consecutive workers. Local.
template <class T>
[[nodiscard]] core::checkpoint::Table sender_table(std::size_t first_worker, std::span<const std::vector<T>> states);

/// Fills the `states` of those of this rank's workers that have a row. Errors as above. Collective.
template <class T>
void take_senders(const core::Communicator& comm, std::span<const core::checkpoint::Part> parts, const Roles& roles,
                  std::span<std::vector<T>> states);

/// Removes the states of compressors. Local.
void drop_senders(std::vector<core::checkpoint::Part>& parts);

} // namespace ps
