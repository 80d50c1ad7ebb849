// Saving and restoring what a rank has of a run. Values and messages are stored as they are if they are trivially
// copyable, else as archives, one an element, so that they can be dealt out to other ranks. Mirrors are not stored:
// their owners send them again.
//
// The work does not know the types of the program (saved_run.cpp): it is given arrays of elements of some size.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <type_traits>

#include "core/detail/checkpoint/table.hpp"
#include "core/mpi/communicator.hpp"
#include "pregel/detail/engine/rank_run.hpp"
#include "pregel/detail/engine/serialized_boundary.hpp"
#include "pregel/detail/graph/distributed_graph.hpp"
#include "pregel/detail/graph/vertex_set.hpp"

namespace pregel {
/// \cond INTERNAL

/// An array without its type: element i begins `i * stride` bytes behind `first`.
struct ElementArray {
  std::byte* first = nullptr;
  std::size_t stride = 0;
  core::checkpoint::ElementType type; ///< of elements that are stored as they are; no bytes: nothing to store
  std::function<std::string(const void* element)> write;             ///< for all others
  std::function<void(const std::string& bytes, void* element)> read; ///< the reverse

  [[nodiscard]] std::byte* at(std::size_t i) const noexcept { return first + i * stride; }
};

/// The array that begins at `first`, with an element of type T every `stride` bytes.
template <class T>
[[nodiscard]] ElementArray elements_at(T* first, std::size_t stride = sizeof(T)) {
  ElementArray array{reinterpret_cast<std::byte*>(first), stride, {}, {}, {}};
  if constexpr (std::is_empty_v<T>) {
    return array;
  } else if constexpr (core::Transferable<T>) {
    array.type = core::checkpoint::element_type<T>();
  } else {
    require_serialization<T>();
    array.write = [](const void* element) { return Serialized<T>::write(*static_cast<const T*>(element)); };
    array.read = [](const std::string& bytes, void* element) { Serialized<T>::read(bytes, *static_cast<T*>(element)); };
  }
  return array;
}

/// Messages to given ids: as many of each.
struct DirectElements {
  std::size_t count = 0;
  ElementArray targets;  ///< of LocalId where they have arrived, of GlobalId before
  ElementArray senders;  ///< of GlobalId
  ElementArray messages; ///< what was sent
};

/// The parts of a run that a checkpoint keeps, at the start of a superstep.
struct SavedParts {
  const DistributedGraph& graph;
  ElementArray values;                    ///< by LocalId
  VertexSet* active;                      ///< null where all vertices always are
  std::span<std::uint32_t> last_computed; ///< by LocalId; empty where all vertices are always active
  VertexSet& published;                   ///< who has sent to all neighbours
  bool all_published;                     ///< every vertex has, and `published` is empty
  ElementArray messages;                  ///< of these, by slot
  DirectElements direct;
  std::size_t survivors = 0; ///< vertices that a confined recovery restores from logs, and load_run() does not
  detail::WaitingVertices* waiting = nullptr; ///< null where no vertex can wait
};

/// The tables "vertices", "messages" and "direct" of EngineState (checkpointer.hpp). Local.
[[nodiscard]] core::checkpoint::Part save_run(const SavedParts& run);
/// Restores this rank's rows, which may have been saved by others. `make_room` gives room for so many direct messages.
/// In a confined recovery the survivors' rows of "messages" are in a further table, "logged_messages".
/// Throws GraphError for rows that do not belong to the graph. Local.
void load_run(const core::checkpoint::Part& part, const SavedParts& run,
              const std::function<DirectElements(std::size_t)>& make_room);

/// The same tables for a run that keeps a value a vertex and nothing else; `values` are by LocalId. Local.
[[nodiscard]] core::checkpoint::Part save_values(const DistributedGraph& graph, const ElementArray& values);
/// Restores them; throws GraphError if the rows are not those of this rank's vertices. Local.
void load_values(const core::checkpoint::Part& part, const DistributedGraph& graph, const ElementArray& values);

// For the message log; the tables are those of LoggedSupersteps (checkpointer.hpp).

/// The tables "vertices", "messages" and "direct" of sent_parts(), as Checkpointer::log() takes them. Of a `dense`
/// superstep (src/engine/services/replay.hpp), "messages" has no column "sender". Local.
[[nodiscard]] core::checkpoint::Part save_sent(const SavedParts& sent, bool dense);
/// How many of `ids`, from the first on, are those of local vertices 0, 1, 2 and so on. Local.
[[nodiscard]] std::size_t ids_in_local_order(const DistributedGraph& graph, std::span<const GlobalId> ids);
/// The LocalIds of these ids. Throws as load_run(). Local.
[[nodiscard]] std::vector<std::uint32_t> positions_of(const DistributedGraph& graph, std::span<const GlobalId> ids);
/// Adds logged messages of this rank's vertices to those that were sent; the direct ones fill the end of `sent.direct`.
/// Throws as load_run(). Local.
void add_sent(const core::checkpoint::Table& messages, const core::checkpoint::Table& direct, const SavedParts& sent);
/// Copies the "messages" of a dense superstep into the slots `at`, one for each row. Throws as load_run(). Local.
void load_dense(const core::checkpoint::Table& messages, std::span<const std::uint32_t> at, const SavedParts& sent);
/// Restores logged vertices; `at` has the LocalId of each row. Throws as load_run(). Local.
void load_logged(const core::checkpoint::Table& vertices, const std::vector<std::uint32_t>& at, const SavedParts& run);

/// \endcond
} // namespace pregel
