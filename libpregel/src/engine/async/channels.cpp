#include "channels.hpp"

#include <algorithm>
#include <cstring>
#include <utility>

#include "core/mpi/failure_watch.hpp"
#include "core/mpi/fault_tolerance.hpp"
#include "core/mpi/waiting.hpp"

namespace pregel {
namespace {

constexpr int kChannelTag = 31'002; // beside those of libcore

} // namespace

Channels::Channels(const core::Communicator& comm, const AsyncOptions& options, Outbox& outbox, AsyncReport& report)
    : comm_(comm),
      options_(options),
      outbox_(outbox),
      report_(report),
      peers_(static_cast<std::size_t>(comm.size())),
      delays_(static_cast<std::uint64_t>(time_.started().time_since_epoch().count())) {
  if (!core::survives_failures() || comm.size() == 1) return;
  peer_at(comm.rank()).arriving.emplace_back().request = core::watch_for_failures(comm); // receive() tests it there
}

std::vector<std::byte> Channels::buffer(std::size_t bytes) {
  std::vector<std::byte> made;
  if (!spare_.empty()) {
    made = std::move(spare_.back());
    spare_.pop_back();
  }
  made.resize(bytes);
  return made;
}

void Channels::start_receiving() {
  // Open MPI looks first and moves packets afterwards, so one probe in vain says nothing.
  for (int in_vain = 0; in_vain < 2;) {
    const std::optional<core::Arrival> arrival = core::probe<std::byte>(comm_, kChannelTag);
    in_vain += arrival ? 0 : 1;
    if (!arrival) continue;
    Transfer& transfer = peer_at(arrival->source).arriving.emplace_back();
    transfer.bytes = buffer(arrival->count);
    transfer.request = core::start_receive(comm_, std::span(transfer.bytes), arrival->source, kChannelTag);
    if (options_.delay_seconds > 0) { // mostly short, so that some packets are much slower than others
      const double share = delays_.uniform();
      transfer.due = time_.seconds() + options_.delay_seconds * share * share * share;
    }
  }
}

bool Channels::receive(const std::function<bool(const Packet&)>& take) {
  if (comm_.size() == 1) return false;
  start_receiving();
  bool any = false, wants_more = true;
  for (int served = 0; served < comm_.size() && wants_more; ++served) {
    turn_ = (turn_ + 1) % comm_.size();
    std::deque<Transfer>& arriving = peer_at(turn_).arriving;
    for (; wants_more && !arriving.empty(); arriving.pop_front()) {
      Transfer& next = arriving.front();
      if (!next.request.test() || (next.due > 0 && next.due > time_.seconds())) break;
      wants_more = take(open(turn_, next.bytes));
      spare_.push_back(std::move(next.bytes));
      any = true;
    }
  }
  return any;
}

Packet Channels::open(int source, std::span<const std::byte> bytes) {
  Header header{};
  std::memcpy(&header, bytes.data(), sizeof(Header));
  Peer& peer = peer_at(source);
  peer.acknowledged = header.taken;
  if (header.kind == PacketKind::close) peer.closed = true;
  if (header.kind == PacketKind::messages) {
    ++peer.taken;
    ++received_;
    report_.version_staleness.add(peer.sent - header.taken);
  }
  const std::span<const std::byte> body = bytes.subspan(sizeof(Header));
  return {header.kind,
          source,
          header.clock,
          body,
          {source, body.first(header.mirror_bytes), body.subspan(header.mirror_bytes)}};
}

void Channels::flush(std::uint64_t clock, bool all) {
  if (comm_.size() == 1) return;
  const double now = time_.seconds();
  for (int peer = 0; peer < comm_.size(); ++peer) {
    if (peer != comm_.rank()) flush_to(peer, clock, all, now);
  }
}

void Channels::flush_to(int peer, std::uint64_t clock, bool all, double now) {
  Peer& to = peer_at(peer);
  const bool awaits_clocks = options_.mode != Mode::async;
  if (outbox_.waiting(peer) != 0 && !to.waiting_since) to.waiting_since = now;
  const bool due = all || (awaits_clocks && to.clock < clock) ||
                   (to.waiting_since && now - *to.waiting_since >= options_.flush_seconds);
  while (outbox_.waiting(peer) >= (due ? 1 : options_.flush_messages) && to.sent - to.acknowledged < kWindow)
    send_messages(peer, clock);
  if (outbox_.waiting(peer) == 0) {
    to.waiting_since.reset();
    to.clock = clock;
  }
  if ((awaits_clocks && to.told_clock < to.clock) || to.taken - to.told_taken >= kWindow / 2)
    send(peer, PacketKind::header);
}

void Channels::send_messages(int peer, std::uint64_t clock) {
  Peer& to = peer_at(peer);
  std::vector<std::byte> bytes = buffer(sizeof(Header));
  const Outbox::Taken taken = outbox_.take(peer, options_.flush_messages, bytes);
  if (outbox_.waiting(peer) == 0) to.clock = std::max(to.clock, clock);
  values_ += taken.messages;
  ++report_.packets;
  report_.most_in_flight = std::max(report_.most_in_flight, ++to.sent - to.acknowledged);
  post(peer, PacketKind::messages, taken.mirror_bytes, std::move(bytes));
}

void Channels::send(int peer, PacketKind kind, std::span<const std::byte> body) {
  std::vector<std::byte> bytes = buffer(sizeof(Header) + body.size());
  std::ranges::copy(body, bytes.begin() + sizeof(Header));
  post(peer, kind, 0, std::move(bytes));
}

void Channels::post(int peer, PacketKind kind, std::size_t mirror_bytes, std::vector<std::byte> bytes) {
  Peer& to = peer_at(peer);
  to.told_clock = to.clock;
  to.told_taken = to.taken;
  const Header header{kind, 0, mirror_bytes, to.clock, to.taken};
  std::memcpy(bytes.data(), &header, sizeof(Header));
  bytes_ += bytes.size();
  Transfer& transfer = to.leaving.emplace_back();
  transfer.bytes = std::move(bytes);
  transfer.request = core::start_send(comm_, std::span<const std::byte>(transfer.bytes), peer, kChannelTag);
  if (to.leaving.size() > kWindow) release_sent(to);
}

void Channels::release_sent(Peer& peer) {
  for (; !peer.leaving.empty() && peer.leaving.front().request.test(); peer.leaving.pop_front())
    spare_.push_back(std::move(peer.leaving.front().bytes));
}

void Channels::send_markers() {
  for (int peer = 0; peer < comm_.size(); ++peer) {
    if (peer == comm_.rank()) continue;
    while (outbox_.waiting(peer) != 0) send_messages(peer, 0);
    send(peer, PacketKind::marker);
  }
}

void Channels::close() {
  peer_at(comm_.rank()).closed = true;
  for (int peer = 0; peer < comm_.size(); ++peer) {
    if (peer != comm_.rank()) send(peer, PacketKind::close);
  }
  for (core::Backoff backoff;; backoff.pause()) {
    (void)receive([](const Packet&) { return true; });
    for (Peer& peer : peers_) release_sent(peer);
    if (std::ranges::all_of(peers_, [](const Peer& peer) { return peer.closed && peer.leaving.empty(); })) return;
  }
}

void Channels::count_traffic(std::uint64_t& values, std::uint64_t& bytes) noexcept {
  values += std::exchange(values_, 0);
  bytes += std::exchange(bytes_, 0);
}

} // namespace pregel
