#include "strategies/gradient_slots.hpp"

#include "core/detail/mpi/request.hpp"

namespace ps {

GradientSlots::GradientSlots(const core::Communicator& comm, const Roles& roles, std::size_t slot_bytes,
                             bool first_server_last, core::WindowUse use)
    : roles_(roles),
      rank_(comm.rank()),
      slot_bytes_(slot_bytes),
      first_server_last_(first_server_last && roles.servers().size() > 1),
      slots_(comm, roles.is_server(rank_) ? roles.workers() * slot_bytes : 0, use),
      words_(comm, (roles.is_server(rank_) ? 2 : 1) * roles.workers(), use),
      awaited_(roles.workers()),
      seen_(roles.is_server(rank_) ? roles.workers() : 0) {}

bool GradientSlots::is_free(std::size_t worker) {
  return words_.read_own(worker) == awaited_[worker];
}

void GradientSlots::put(std::size_t worker, std::size_t server, std::size_t offset,
                        std::span<const std::uint8_t> bytes) {
  slots_.put(bytes, roles_.servers()[server], worker * slot_bytes_ + offset);
}

void GradientSlots::announce(std::size_t worker, std::int64_t version_read) {
  if (words_.is_one_sided())
    slots_.flush_all();
  else
    slots_.flush_local_all();
  const std::span<const int> servers = roles_.servers();
  const std::size_t word = roles_.workers() + worker;
  for (const int server : servers.subspan(1))
    words_.signal(version_read + 1, server, word, core::RmaOperation::replace);
  if (first_server_last_) words_.flush();
  words_.signal(version_read + 1, servers.front(), word, core::RmaOperation::replace);
  words_.dispatch();
  awaited_[worker] += std::ssize(servers);
}

std::vector<GradientSlots::Letter> GradientSlots::full() {
  core::progress();
  std::vector<Letter> letters;
  if (seen_.empty()) return letters;
  words_.read_own(seen_, roles_.workers());
  slots_.sync(); // loads see what was put
  for (std::size_t worker = 0; worker < seen_.size(); ++worker) {
    if (seen_[worker] != 0)
      letters.push_back({worker, seen_[worker] - 1, slots_.local().subspan(worker * slot_bytes_, slot_bytes_)});
  }
  return letters;
}

void GradientSlots::release(std::span<const std::size_t> workers) {
  slots_.sync(); // the loads are over
  for (const std::size_t worker : workers) {
    words_.signal(0, rank_, roles_.workers() + worker, core::RmaOperation::replace);
    words_.signal(1, roles_.rank_of(worker), worker, core::RmaOperation::sum);
  }
  words_.dispatch();
}

} // namespace ps
