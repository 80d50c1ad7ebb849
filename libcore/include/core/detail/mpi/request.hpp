// Non-blocking messages that cannot be forgotten: the handle of a started operation belongs to an object.
#pragma once

#include <cstddef>
#include <optional>
#include <span>

#include <mpi.h>

#include "core/detail/mpi/datatype.hpp"
#include "core/mpi/communicator.hpp"
#include "datatype.hpp"

namespace core {

/// Owns an MPI request. Move-only. The buffer must stay in place until wait() has returned or test() has returned true.
///
/// The destructor of an object that is still active (an exception is passing) completes it: a receive is cancelled,
/// which MPI promises to do without the sender; anything else gets a grace time, because a peer that has failed will
/// never answer, and is then abandoned. All functions are local.
class Request {
 public:
  Request() = default;
  /// Starts to send `count` elements; at most INT_MAX.
  [[nodiscard]] static Request send(const Communicator& comm, const void* data, std::size_t count, MPI_Datatype type,
                                    int destination, int tag);
  /// Starts to receive at most `count` elements; at most INT_MAX.
  [[nodiscard]] static Request receive(const Communicator& comm, void* data, std::size_t count, MPI_Datatype type,
                                       int source, int tag);
  /// Takes over a request from another MPI call.
  [[nodiscard]] static Request adopt(MPI_Request handle);

  /// `other` is empty afterwards.
  Request(Request&& other) noexcept;
  /// Completes this object's own operation first, as the destructor does.
  Request& operator=(Request&& other) noexcept;
  Request(const Request&) = delete;
  Request& operator=(const Request&) = delete;
  ~Request();

  /// Returns when the operation is complete; at once for an empty object.
  void wait();
  /// True when the operation is complete (and for an empty object); gives MPI an opportunity to progress.
  [[nodiscard]] bool test();
  /// True while an operation is held that is not known to be complete.
  [[nodiscard]] bool active() const noexcept { return handle_ != MPI_REQUEST_NULL; }

 private:
  Request(MPI_Request handle, bool is_receive) : handle_(handle), is_receive_(is_receive) {}
  void complete_or_abandon() noexcept;

  MPI_Request handle_ = MPI_REQUEST_NULL;
  bool is_receive_ = false;
};

/// Starts to send `data`. Local.
template <Transferable T>
[[nodiscard]] Request start_send(const Communicator& comm, std::span<const T> data, int destination, int tag) {
  return Request::send(comm, data.data(), data.size(), datatype_of<T>(), destination, tag);
}
/// Starts to receive at most data.size() elements. Local.
template <Transferable T>
[[nodiscard]] Request start_receive(const Communicator& comm, std::span<T> data, int source, int tag) {
  return Request::receive(comm, data.data(), data.size(), datatype_of<T>(), source, tag);
}

/// Waits for all requests. Local.
void wait_all(std::span<Request> requests);

// What a rank does for others that did not ask it first: let MPI move, and look for messages of unknown senders.

/// Gives MPI an opportunity to progress. Few MPIs have a thread of their own for that: where one-sided operations are
/// carried out by the target's processor, they wait until the target calls MPI. Costs well below a microsecond when
/// there is nothing to do. Local.
void progress();

/// A message that has arrived and can be received without waiting.
struct Arrival {
  int source;        ///< rank that sent it
  std::size_t count; ///< in elements of the type asked for
};
namespace detail {
[[nodiscard]] std::optional<Arrival> probe(const Communicator& comm, int tag, MPI_Datatype type);
}
/// The next message with this tag, from any rank, if there is one; receive it from its source before probing again.
/// Local.
template <Transferable T>
[[nodiscard]] std::optional<Arrival> probe(const Communicator& comm, int tag) {
  return detail::probe(comm, tag, datatype_of<T>());
}

// A barrier for ranks that may wait long and should not burn a processor that others need.

/// Waits until every rank has entered, sleeping more than polling. Collective.
void quiet_barrier(const Communicator& comm);

} // namespace core
