#include "block_writer.hpp"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

#include <fcntl.h>
#include <unistd.h>

#include "core/files/compression.hpp"
#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"
#include "permissions.hpp"
#include "retries.hpp"

namespace core {
namespace {

/// Also Lustre's default stripe, so ranks seldom contend for one of its locks.
constexpr std::size_t kSmallestBlock = std::size_t{1} << 20;
/// What one exchange carries for each owner, on average.
constexpr std::size_t kExchangeBytes = std::size_t{4} << 20;

/// Precedes a fragment's bytes in a message.
struct FragmentHeader {
  std::size_t offset, length;
};

std::size_t block_size_of(const Communicator& comm) {
  const auto page = static_cast<std::size_t>(sysconf(_SC_PAGESIZE));
  return all_reduce_value(comm, std::max(kSmallestBlock, page), Reduce::max);
}

} // namespace

std::size_t ranks_sharing(const Communicator& comm, const std::string& file, int flags) {
  const bool opens = comm.rank() == 0 || Descriptor(retry_open(file, flags)).get() >= 0;
  return static_cast<std::size_t>(all_reduce_value(comm, opens ? comm.size() : 1, Reduce::min));
}

BlockWriter::BlockWriter(const Communicator& comm, const std::string& path)
    : comm_(comm),
      path_(path),
      temporary_(broadcast_string(comm, temporary_name(path), 0)),
      block_bytes_(block_size_of(comm)) {
  agree(comm_, [&] {
    if (comm_.rank() != 0) return;
    file_ = Descriptor(retry_open(temporary_path(), O_WRONLY | O_CREAT | O_TRUNC));
    if (file_.get() < 0) throw_system("create", path_, errno);
    copy_permissions(path_, temporary_path(), S_IRUSR | S_IWUSR); // other ranks open it
  });
  owners_ = ranks_sharing(comm_, temporary_path(), O_WRONLY);
}

void BlockWriter::write_at(std::span<const std::byte> bytes, std::size_t offset) {
  while (!bytes.empty()) {
    const std::size_t length = std::min(bytes.size(), block_bytes_ - offset % block_bytes_);
    write_in_block(bytes.first(length), offset);
    bytes = bytes.subspan(length);
    offset += length;
  }
}

void BlockWriter::write_in_block(std::span<const std::byte> bytes, std::size_t offset) {
  const std::size_t block = offset / block_bytes_;
  const auto rank = static_cast<std::size_t>(comm_.rank());
  if (block % owners_ == rank || filled_.contains(block)) return write_here(bytes, offset);

  const bool sees_file = rank < owners_;
  if (bytes.size() < block_bytes_ || !sees_file) {
    std::vector<Fragment>& fragments = kept_[block];
    if (fragments.empty() || fragments.back().offset + fragments.back().bytes.size() != offset)
      fragments.push_back({offset, {}});
    std::vector<std::byte>& joined = fragments.back().bytes;
    joined.insert(joined.end(), bytes.begin(), bytes.end());
    if (joined.size() < block_bytes_ || !sees_file) return;
    bytes = joined;
  }
  write_here(bytes, block * block_bytes_);
  filled_.insert(block);
  kept_.erase(block);
}

void BlockWriter::write_here(std::span<const std::byte> bytes, std::size_t offset) {
  // Opened only now: NFS shows a client what others had closed before its open(), such as HDF5's structures.
  if (file_.get() < 0) file_ = Descriptor(retry_open(temporary_path(), O_WRONLY));
  if (file_.get() < 0) throw_system("open", path_, errno);
  const int reason =
      write_all(file_.get(), reinterpret_cast<const char*>(bytes.data()), bytes.size(), static_cast<off_t>(offset));
  if (reason != 0) throw_system("write", path_, reason);
#ifdef SYNC_FILE_RANGE_WRITE
  // The disk works while the next rows are formatted, and fsync finds little left to do.
  if (bytes.size() == block_bytes_ && compression_of(path_) == Compression::none)
    (void)sync_file_range(file_.get(), static_cast<off_t>(offset), static_cast<off_t>(bytes.size()),
                          SYNC_FILE_RANGE_WRITE);
#endif
}

void BlockWriter::flush() {
  const std::size_t budget = owners_ * kExchangeBytes;
  for (;;) {
    std::size_t mine = 0;
    for (const auto& [block, fragments] : kept_)
      for (const Fragment& fragment : fragments) mine += fragment.bytes.size();
    if (all_reduce_value(comm_, mine, Reduce::sum) == 0) return;
    send_to_owners(budget - std::min(budget, exclusive_scan_sum(comm_, mine)));
  }
}

/// Sends the fragments of block after block until `allowance` bytes are reached, and writes what arrives. Collective.
void BlockWriter::send_to_owners(std::size_t allowance) {
  std::vector<std::size_t> chosen;
  for (const auto& [block, fragments] : kept_) {
    if (allowance == 0) break;
    chosen.push_back(block);
    for (const Fragment& fragment : fragments) allowance -= std::min(allowance, fragment.bytes.size());
  }
  std::ranges::sort(chosen, {}, [&](std::size_t block) { return block % owners_; });

  std::vector<std::byte> sent, received;
  std::vector<std::size_t> lengths(static_cast<std::size_t>(comm_.size()));
  for (const std::size_t block : chosen) {
    for (const Fragment& fragment : kept_.at(block)) {
      const FragmentHeader header{fragment.offset, fragment.bytes.size()};
      const std::size_t place = sent.size();
      sent.resize(place + sizeof header + header.length);
      std::memcpy(&sent[place], &header, sizeof header);
      std::memcpy(&sent[place + sizeof header], fragment.bytes.data(), header.length);
      lengths[block % owners_] += sent.size() - place;
    }
    kept_.erase(block);
  }
  ExchangeCounts counts;
  counts.update(comm_, lengths);
  received.resize(counts.receive_total);
  all_to_all_varying(comm_, sent.data(), received.data(), counts);

  agree(comm_, [&] {
    for (std::span<const std::byte> rest = received; !rest.empty();) {
      FragmentHeader header{};
      std::memcpy(&header, rest.data(), sizeof header);
      write_here(rest.subspan(sizeof header, header.length), header.offset);
      rest = rest.subspan(sizeof header + header.length);
    }
  });
}

void BlockWriter::close(bool durable) {
  flush();
  agree(comm_, [&] {
    if (file_.get() < 0) return;
    if (const int reason = durable ? synchronise(file_.get()) : 0) throw_system("write", path_, reason);
    if (::close(file_.release()) != 0) throw_system("write", path_, errno);
  });
}

} // namespace core
