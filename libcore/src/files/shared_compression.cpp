#include <algorithm>
#include <cerrno>

#include <fcntl.h>
#include <sys/stat.h>

#include "block_writer.hpp"
#include "core/files/compression.hpp"
#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"
#include "file_calls.hpp"
#include "retries.hpp"

namespace core {
namespace {

/// The text, open for reading.
class PlainText {
 public:
  PlainText() = default;
  PlainText(const std::string& name, const std::string& path) : file_(retry_open(name, O_RDONLY)) {
    struct stat status {};
    if (file_.get() < 0 || retry_fstat(file_.get(), status) != 0) throw_system("write", path, errno);
    size_ = static_cast<std::size_t>(status.st_size);
  }
  /// Takes the greatest size that a rank sees, so that a stale view gives an error and not a shorter text. Collective.
  void agree_on_size(const Communicator& comm) { size_ = all_reduce_value(comm, size_, Reduce::max); }
  /// One at least, so that a file without text is one of its format.
  [[nodiscard]] std::size_t blocks() const noexcept {
    return std::max<std::size_t>(1, (size_ + kCompressedBlock - 1) / kCompressedBlock);
  }
  [[nodiscard]] std::string block(std::size_t index, const std::string& path) const {
    std::string text(std::min(kCompressedBlock, size_ - index * kCompressedBlock), '\0');
    for (std::size_t done = 0; done < text.size();) {
      const auto rest = std::as_writable_bytes(std::span(text)).subspan(done);
      const ssize_t got = retry_pread(file_.get(), rest, index * kCompressedBlock + done);
      if (got <= 0) throw_system("write", path, got == 0 ? EIO : errno);
      done += static_cast<std::size_t>(got);
    }
    return text;
  }

 private:
  Descriptor file_;
  std::size_t size_ = 0;
};

} // namespace

void compress_together(const Communicator& comm, const std::string& name, const std::string& path) {
  const std::size_t readers = ranks_sharing(comm, name, O_RDONLY);
  const auto rank = static_cast<std::size_t>(comm.rank());
  PlainText plain = agree(comm, [&] { return rank < readers ? PlainText(name, path) : PlainText(); });
  plain.agree_on_size(comm);

  BlockWriter packed(comm, path);
  std::size_t written = 0;
  for (std::size_t first = 0; first < plain.blocks(); first += readers) {
    const std::string bytes = agree(comm, [&] {
      const bool has_block = rank < readers && first + rank < plain.blocks();
      return has_block ? compressed(compression_of(path), plain.block(first + rank, path)) : std::string();
    });
    const std::size_t place = written + exclusive_scan_sum(comm, bytes.size());
    agree(comm, [&] { packed.write_at(std::as_bytes(std::span(bytes)), place); });
    packed.flush();
    written += all_reduce_value(comm, bytes.size(), Reduce::sum);
  }
  plain = PlainText(); // NFS keeps an open file that is replaced, under another name
  packed.close(true);
  agree(comm, [&] {
    if (comm.rank() == 0 && retry_rename(packed.temporary_path(), name) != 0) throw_system("write", path, errno);
  });
}

} // namespace core
