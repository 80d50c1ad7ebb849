// A request is a sequence of operations, each followed by its data and padded to whole words, and then a trailer.
#include "mpi/message_window.hpp"

#include <algorithm>
#include <cstring>
#include <list>
#include <map>
#include <utility>

#include "core/error.hpp"
#include "core/mpi/agreement.hpp"
#include "core/mpi/fault_tolerance.hpp"
#include "core/mpi/waiting.hpp"
#include "core/mpi/window_transport.hpp"

namespace core::detail {
namespace {

constexpr int kRequestTag = 1, kReplyTag = 2, kUnusedTag = 3;
/// A request leaves before a flush when it, or its reply, has grown to this size.
constexpr std::size_t kFullRequestBytes = std::size_t{16} << 20;
/// Of a rank that others may be waiting for.
constexpr std::chrono::microseconds kLongestServingPause{100};

struct RequestTrailer {
  std::uint32_t window, wants_reply;
};

// Of the process: a rank that waits for anything serves all its windows.
std::vector<WindowServer*> window_servers;
std::uint64_t requests_served = 0;

std::size_t whole_words(std::size_t bytes) noexcept {
  return (bytes + 7) / 8 * 8;
}

void append_padded(std::vector<std::byte>& request, const void* data, std::size_t bytes) {
  const std::size_t end = request.size();
  if (bytes > request.capacity()) request.reserve(end + whole_words(bytes) + sizeof(RequestTrailer));
  request.resize(end + whole_words(bytes));
  std::memcpy(request.data() + end, data, bytes);
}

} // namespace

/// Receives the requests for all windows of a communicator, so that one probe finds them.
class WindowServer : public std::enable_shared_from_this<WindowServer> {
 public:
  explicit WindowServer(const Communicator& parent) : parent_(parent.native()), comm_(parent.duplicate()) {
    if (survives_failures())
      failure_watch_ = start_receive<std::byte>(comm_, {}, (comm_.rank() + 1) % comm_.size(), kUnusedTag);
    window_servers.push_back(this);
  }
  ~WindowServer() { std::erase(window_servers, this); }
  WindowServer(const WindowServer&) = delete;
  WindowServer& operator=(const WindowServer&) = delete;

  /// Null if the communicator has no windows.
  [[nodiscard]] static WindowServer* of(const Communicator& comm) noexcept {
    const auto found = std::ranges::find(window_servers, comm.native(), &WindowServer::parent_);
    return found == window_servers.end() ? nullptr : *found;
  }
  [[nodiscard]] const Communicator& comm() const noexcept { return comm_; }

  [[nodiscard]] std::uint32_t add(MessageWindow& window) {
    windows_[added_] = &window;
    return added_++;
  }
  void remove(std::uint32_t number) { windows_.erase(number); }
  [[nodiscard]] bool is_sending() const noexcept { return !outgoing_.empty(); }

  void send(std::vector<std::byte> bytes, int peer, int tag) {
    Message& message = outgoing_.emplace_back(Message{peer, std::move(bytes), {}});
    message.request = start_send<std::byte>(comm_, message.bytes, peer, tag);
  }

  /// Never waits: an origin that is stopped in the middle of a long message must not hold up the others.
  void serve() {
    (void)failure_watch_.test();
    while (const std::optional<Arrival> arrival = core::probe<std::byte>(comm_, kRequestTag)) {
      Message& message = incoming_.emplace_back(Message{arrival->source, std::vector<std::byte>(arrival->count), {}});
      message.request = start_receive<std::byte>(comm_, message.bytes, message.peer, kRequestTag);
    }
    for (auto message = incoming_.begin(); message != incoming_.end();) {
      const bool is_next = std::ranges::find(incoming_, message->peer, &Message::peer) == message;
      if (is_next && message->request.test()) {
        answer(*message);
        message = incoming_.erase(message);
      } else {
        ++message;
      }
    }
    outgoing_.remove_if([](Message& message) { return message.request.test(); });
  }

 private:
  struct Message {
    int peer;
    std::vector<std::byte> bytes;
    Request request;
  };

  void answer(const Message& message) {
    RequestTrailer trailer{};
    const auto operations = std::span(message.bytes).first(message.bytes.size() - sizeof trailer);
    std::memcpy(&trailer, operations.data() + operations.size(), sizeof trailer);
    std::vector<std::byte> read = windows_.at(trailer.window)->execute(operations);
    if (trailer.wants_reply != 0) send(std::move(read), message.peer, kReplyTag);
    ++requests_served;
  }

  MPI_Comm parent_;
  Communicator comm_;
  std::map<std::uint32_t, MessageWindow*> windows_;
  std::uint32_t added_ = 0;
  std::list<Message> incoming_, outgoing_;
  // A probe reports no death, and ranks that poll a living target would wait for ever. So each rank keeps a receive
  // from the next one pending, which nothing completes but an error.
  Request failure_watch_;
};

struct MessageWindow::Operation {
  std::uint64_t offset; // in bytes
  std::uint32_t bytes, reads;
  RmaOperation kind;
  MPI_Fint type; // predefined types have the same Fortran handle in all processes
};

MessageWindow::MessageWindow(const Communicator& comm, std::size_t bytes, std::size_t element_bytes)
    : server_(WindowServer::of(comm) != nullptr ? WindowServer::of(comm)->shared_from_this()
                                                : std::make_shared<WindowServer>(comm)),
      element_bytes_(element_bytes),
      memory_(agree(comm, [&] { return std::vector<std::byte>(bytes); })),
      targets_(static_cast<std::size_t>(comm.size())),
      number_(server_->add(*this)) {}

MessageWindow::~MessageWindow() {
  server_->remove(number_);
}

void MessageWindow::close() {
  flush_all(true);
  quiet_barrier(server_->comm());
}

void MessageWindow::start(const void* data, void* previous, std::size_t count, MPI_Datatype type, int target,
                          std::size_t offset, RmaOperation operation) {
  Target& to = targets_.at(static_cast<std::size_t>(target));
  const std::size_t bytes = count * element_bytes_;
  for (std::size_t done = 0; done < bytes; done += kFullRequestBytes) {
    const auto* const from = operation == RmaOperation::keep ? nullptr : static_cast<const std::byte*>(data) + done;
    auto* const into = previous == nullptr ? nullptr : static_cast<std::byte*>(previous) + done;
    const Operation piece{offset * element_bytes_ + done,
                          static_cast<std::uint32_t>(std::min(kFullRequestBytes, bytes - done)),
                          into != nullptr ? 1U : 0U, operation, MPI_Type_c2f(type)};
    if (target == server_->comm().rank()) {
      execute(piece, from, into);
      continue;
    }
    append_padded(to.request, &piece, sizeof piece);
    if (from != nullptr) append_padded(to.request, from, piece.bytes);
    if (into != nullptr) {
      to.destinations.emplace_back(into, piece.bytes);
      to.read_bytes += piece.bytes;
    }
    if (std::max(to.request.size(), to.read_bytes) >= kFullRequestBytes) send(target, false);
  }
}

/// Replies need no numbers: their receives are posted in the order of the requests.
void MessageWindow::send(int target, bool confirm) {
  Target& to = targets_[static_cast<std::size_t>(target)];
  if (to.request.empty() && !(confirm && to.unconfirmed)) return;
  to.unconfirmed = !confirm && to.destinations.empty();
  if (!to.unconfirmed) {
    Reply& reply = to.replies.emplace_back(
        Reply{std::exchange(to.destinations, {}), std::vector<std::byte>(std::exchange(to.read_bytes, 0)), {}});
    reply.received = start_receive<std::byte>(server_->comm(), reply.bytes, target, kReplyTag);
  }
  const RequestTrailer trailer{number_, to.unconfirmed ? 0U : 1U};
  append_padded(to.request, &trailer, sizeof trailer);
  server_->send(std::exchange(to.request, {}), target, kRequestTag);
}

void MessageWindow::dispatch() {
  for (int target = 0; target < std::ssize(targets_); ++target) send(target, false);
}

void MessageWindow::flush(int first, int end, bool remotely) {
  bool must_wait = false;
  for (int target = first; target < end; ++target) {
    std::deque<Reply>& replies = targets_[static_cast<std::size_t>(target)].replies;
    const std::size_t asked_before = replies.size();
    send(target, remotely);
    must_wait = must_wait || replies.size() > asked_before || (asked_before != 0 && !replies.back().received.test());
  }
  if (must_wait) ++window_waits().round_trips;
  server_->serve(); // also for a rank that polls its own memory
  for (int target = first; target < end; ++target) {
    for (auto& replies = targets_[static_cast<std::size_t>(target)].replies; !replies.empty(); replies.pop_front()) {
      wait_serving_windows([&] { return replies.front().received.test(); });
      const std::byte* next = replies.front().bytes.data();
      for (const std::span<std::byte> destination : replies.front().destinations) {
        std::memcpy(destination.data(), next, destination.size());
        next += destination.size();
      }
    }
  }
}

std::vector<std::byte> MessageWindow::execute(std::span<const std::byte> operations) {
  std::vector<std::byte> read;
  while (!operations.empty()) {
    Operation operation{};
    std::memcpy(&operation, operations.data(), sizeof operation);
    operations = operations.subspan(whole_words(sizeof operation));
    const std::size_t end = read.size();
    if (operation.reads != 0) read.resize(end + operation.bytes);
    execute(operation, operations.data(), operation.reads != 0 ? read.data() + end : nullptr);
    if (operation.kind != RmaOperation::keep) operations = operations.subspan(whole_words(operation.bytes));
  }
  return read;
}

void MessageWindow::execute(const Operation& operation, const std::byte* data, std::byte* previous) {
  if (operation.offset > memory_.size() || operation.bytes > memory_.size() - operation.offset)
    throw Error("a one-sided operation reaches beyond the window of its target");
  std::byte* const place = memory_.data() + operation.offset;
  if (previous != nullptr) std::memcpy(previous, place, operation.bytes);
  if (operation.kind == RmaOperation::replace) {
    std::copy_n(data, operation.bytes, place);
  } else if (operation.kind != RmaOperation::keep) {
    check_mpi(MPI_Reduce_local(data, place, static_cast<int>(operation.bytes / element_bytes_),
                               MPI_Type_f2c(operation.type), native_operation(operation.kind)),
              "MPI_Reduce_local");
  }
}

bool serve_windows() {
  for (WindowServer* const server : window_servers) server->serve();
  return !window_servers.empty();
}

bool windows_are_sending() noexcept {
  return std::ranges::any_of(window_servers, &WindowServer::is_sending);
}

void wait_serving_windows(const std::function<bool()>& done) {
  Backoff backoff = window_servers.empty() ? Backoff() : Backoff(kLongestServingPause);
  while (!done()) {
    const std::uint64_t before = requests_served;
    serve_windows();
    if (requests_served == before)
      backoff.pause();
    else
      backoff.reset();
  }
}

void serve_windows_until_all_arrive(const Communicator& comm) {
  if (WindowServer::of(comm) != nullptr) quiet_barrier(comm);
}

} // namespace core::detail

std::uint64_t core::window_requests_served() noexcept {
  return detail::requests_served;
}
