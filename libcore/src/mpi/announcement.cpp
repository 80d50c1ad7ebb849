// On up to four ranks, each sends a message to each other one. On more, stage k has one message to the rank that is 2^k
// further on, with the parcels whose remaining distance has bit k (Bruck, Ho, Kipnis, Upfal, Weathersby, "Efficient algorithms
// for all-to-all communications in multiport message-passing systems", IEEE TPDS 8, 1997). That takes as many messages as an
// all-reduce alone.
#include "announcement.hpp"

#include <bit>
#include <cstring>
#include <memory>
#include <vector>

#include "core/error.hpp"
#include "core/mpi/message_group.hpp"
#include "core/mpi/traffic.hpp"
#include "core/mpi/wait_marks.hpp"
#include "mpi/message_window.hpp"

namespace core::detail {

/// Buffers that the announcements of a communicator use in turn.
struct Announcements {
  std::vector<std::byte> sent, arrived;
  std::vector<Parcel> held;
};

namespace {

constexpr int kAnnouncementTag = 31'014;
constexpr std::size_t kFewRanks = 4;

struct MessageHead {
  Announcement window; ///< of the sender and the ranks before it, as many as the distance of the stage
  Announcement rest;   ///< likewise, of the number of ranks modulo that distance
  std::uint64_t parcels = 0;
};

constexpr unsigned kBitsOfBytes = 16;

struct ParcelHead {
  std::uint32_t source, target;
  std::uint64_t items_and_bytes; ///< the latter in the lowest kBitsOfBytes
};

std::size_t stages_for(std::size_t ranks) {
  return static_cast<std::size_t>(std::bit_width(ranks - 1));
}

/// A block takes about half of the stages. On 16 simulated hosts, those of 2 KiB take as long as a message of their own.
std::size_t most_bytes_of_a_parcel(std::size_t ranks) {
  constexpr std::size_t kWithoutStages = std::size_t{32} << 10U;
  return ranks <= kFewRanks ? kWithoutStages : kWithoutStages / (stages_for(ranks) * stages_for(ranks));
}

std::size_t room_of_a_message(std::size_t ranks) {
  const std::size_t parcels = ranks <= kFewRanks ? 1 : ranks / 2;
  return sizeof(MessageHead) + parcels * (sizeof(ParcelHead) + most_bytes_of_a_parcel(ranks));
}

/// A parcel counts for its source, once for each stage that it takes.
std::size_t bytes_caused(std::size_t ranks, std::span<const Parcel> parcels) {
  const bool is_direct = ranks <= kFewRanks;
  std::size_t bytes = (is_direct ? ranks - 1 : stages_for(ranks)) * sizeof(MessageHead);
  for (const Parcel& parcel : parcels) {
    const int hops = is_direct ? 1 : std::popcount((parcel.target + ranks - parcel.source) % ranks);
    bytes += static_cast<std::size_t>(hops) * (sizeof(ParcelHead) + parcel.content.size());
  }
  return bytes;
}

/// Returns the end of the message.
std::byte* write_message(MessageHead head, std::span<const Parcel> parcels, std::byte* out) {
  head.parcels = parcels.size();
  out = std::ranges::copy(std::as_bytes(std::span(&head, 1)), out).out;
  for (const Parcel& parcel : parcels) {
    const ParcelHead front{parcel.source, parcel.target, parcel.items << kBitsOfBytes | parcel.content.size()};
    out = std::ranges::copy(std::as_bytes(std::span(&front, 1)), out).out;
    out = std::ranges::copy(parcel.content, out).out;
  }
  return out;
}

/// Appends to `parcels`, and moves `in` to the end of the message.
MessageHead read_message(std::byte*& in, std::vector<Parcel>& parcels) {
  MessageHead head;
  std::memcpy(&head, in, sizeof(head));
  in += sizeof(head);
  for (std::uint64_t i = 0; i < head.parcels; ++i) {
    ParcelHead front{};
    std::memcpy(&front, in, sizeof(front));
    const std::span<const std::byte> content(in + sizeof(front), front.items_and_bytes % (1U << kBitsOfBytes));
    parcels.push_back({front.source, front.target, front.items_and_bytes >> kBitsOfBytes, content});
    in += sizeof(front) + content.size();
  }
  return head;
}

void announce_to_each(const Communicator& comm, Announcement& announced, std::span<const Parcel> parcels,
                      Announcements& kept) {
  const auto ranks = static_cast<std::size_t>(comm.size()), self = static_cast<std::size_t>(comm.rank());
  const std::size_t room = room_of_a_message(ranks);
  kept.sent.resize(ranks * room);
  kept.arrived.resize(ranks * room);
  MessageGroup messages(comm, kAnnouncementTag);
  for (std::size_t step = 1; step < ranks; ++step)
    messages.receive_whole({&kept.arrived[step * room], room}, (self + step) % ranks);
  std::byte* next = kept.sent.data();
  for (std::size_t step = 1; step < ranks; ++step) {
    const std::size_t peer = (self + step) % ranks;
    const auto parcel = std::ranges::find(parcels, peer, &Parcel::target);
    std::byte* const end = write_message({announced, {}}, {parcel, parcel == parcels.end() ? 0U : 1U}, next);
    messages.send_whole({next, end}, peer);
    next = end;
  }
  messages.wait();
  kept.held.clear();
  for (std::size_t step = 1; step < ranks; ++step) {
    std::byte* message = &kept.arrived[step * room];
    announced.add(read_message(message, kept.held).window);
  }
}

void announce_in_stages(const Communicator& comm, Announcement& announced, std::span<const Parcel> parcels,
                        Announcements& kept) {
  const auto ranks = static_cast<std::size_t>(comm.size()), self = static_cast<std::size_t>(comm.rank());
  const std::size_t room = room_of_a_message(ranks);
  kept.sent.resize(room);
  kept.arrived.resize(stages_for(ranks) * room);
  kept.held.assign(parcels.begin(), parcels.end());
  std::byte* const out = kept.sent.data();
  std::byte* in = kept.arrived.data();
  MessageHead own{announced, {}};
  for (std::size_t distance = 1; distance < ranks; distance *= 2) {
    const auto stays = [&](const Parcel& parcel) {
      return (((parcel.target < self ? ranks : 0) + parcel.target - self) & distance) == 0;
    };
    const auto leaving = std::ranges::partition(kept.held, stays);
    const auto bytes = static_cast<int>(write_message(own, leaving, out) - out);
    kept.held.erase(leaving.begin(), leaving.end());
    const auto receiver = static_cast<int>((self + distance) % ranks);
    const auto sender = static_cast<int>((self + ranks - distance) % ranks);
    check_mpi(MPI_Sendrecv(out, bytes, MPI_BYTE, receiver, kAnnouncementTag, in, static_cast<int>(room), MPI_BYTE,
                           sender, kAnnouncementTag, comm.native(), MPI_STATUS_IGNORE),
              "MPI_Sendrecv");
    const MessageHead before = read_message(in, kept.held);
    if ((ranks & distance) != 0) {
      own.rest = own.window;
      own.rest.add(before.rest);
    }
    own.window.add(before.window);
  }
  announced = std::has_single_bit(ranks) ? own.window : own.rest;
}

} // namespace

bool is_small_block(const Communicator& comm, std::size_t bytes) {
  return bytes <= most_bytes_of_a_parcel(static_cast<std::size_t>(comm.size()));
}

std::span<const Parcel> announce(const Communicator& comm, Announcement& announced, std::span<const Parcel> parcels) {
  if (comm.size() == 1) return {};
  if (!comm.announcements()) comm.announcements() = std::make_shared<Announcements>();
  Announcements& kept = *comm.announcements();
  const ObservedCall call(bytes_caused(static_cast<std::size_t>(comm.size()), parcels));
  const MpiWait waiting;
  serve_windows_until_all_arrive(comm);
  if (static_cast<std::size_t>(comm.size()) <= kFewRanks)
    announce_to_each(comm, announced, parcels, kept);
  else
    announce_in_stages(comm, announced, parcels, kept);
  return kept.held;
}

} // namespace core::detail
