#include "rank_order.hpp"

#include <algorithm>
#include <cstring>
#include <memory>
#include <vector>

#include "../src/reduction.hpp"

namespace collectives::drop_in {
namespace {

/// Counts are in elements of the kernel.
class RankOrderCall {
 public:
  RankOrderCall(const Reduction& call, const Kernel& kernel)
      : comm_(call.comm),
        input_(static_cast<const std::byte*>(call.input == MPI_IN_PLACE ? call.output : call.input)),
        output_(static_cast<std::byte*>(call.output)),
        count_(static_cast<std::size_t>(call.count) * kernel.elements),
        reduction_(detail::Reduction::of(kernel.type, kernel.operation, 1, false)) {
    constexpr std::size_t kBufferBytes = std::size_t{1} << 20;
    int ranks = 0;
    PMPI_Comm_rank(comm_, &rank_);
    PMPI_Comm_size(comm_, &ranks);
    ranks_ = static_cast<std::size_t>(ranks);
    segment_ = std::clamp<std::size_t>(kBufferBytes / bytes(ranks_), 1, count_);
    addends_ = std::make_unique_for_overwrite<std::byte[]>(bytes(segment_ * ranks_));
  }

  void all_reduce() {
    constexpr std::size_t kShortBytes = std::size_t{16} << 10; // of all ranks: every rank folds everything
    if (bytes(count_ * ranks_) <= kShortBytes) {
      core::check_mpi(PMPI_Allgather(input_, length(count_), MPI_BYTE, addends_.get(), length(count_), MPI_BYTE, comm_),
                      "MPI_Allgather");
      return fold(output_, count_);
    }
    for (std::size_t first = 0; first < count_; first += segment_ * ranks_)
      all_reduce_part(first, std::min(segment_ * ranks_, count_ - first));
  }

  void reduce_scatter() {
    const auto packed = std::make_unique_for_overwrite<std::byte[]>(bytes(segment_ * ranks_));
    for (std::size_t first = 0; first < count_; first += segment_) {
      const std::size_t count = std::min(segment_, count_ - first);
      for (std::size_t peer = 0; peer < ranks_; ++peer)
        std::memcpy(&packed[bytes(peer * count)], input_ + bytes(peer * count_ + first), bytes(count));
      core::check_mpi(
          PMPI_Alltoall(packed.get(), length(count), MPI_BYTE, addends_.get(), length(count), MPI_BYTE, comm_),
          "MPI_Alltoall");
      fold(output_ + bytes(first), count);
    }
  }

 private:
  [[nodiscard]] std::size_t bytes(std::size_t count) const noexcept { return reduction_.bytes(count); }
  [[nodiscard]] int length(std::size_t count) const noexcept { return static_cast<int>(bytes(count)); }

  /// Each rank folds one chunk of these elements.
  void all_reduce_part(std::size_t first, std::size_t count) {
    const Chunk own = chunk_of(count, static_cast<int>(ranks_), rank_);
    std::vector<int> lengths(ranks_), offsets(ranks_), own_lengths(ranks_, length(own.count)), own_offsets(ranks_);
    for (std::size_t peer = 0; peer < ranks_; ++peer) {
      const Chunk chunk = chunk_of(count, static_cast<int>(ranks_), static_cast<int>(peer));
      lengths[peer] = length(chunk.count);
      offsets[peer] = length(chunk.first);
      own_offsets[peer] = length(peer * own.count);
    }
    core::check_mpi(PMPI_Alltoallv(input_ + bytes(first), lengths.data(), offsets.data(), MPI_BYTE, addends_.get(),
                                   own_lengths.data(), own_offsets.data(), MPI_BYTE, comm_),
                    "MPI_Alltoallv");
    fold(output_ + bytes(first + own.first), own.count);
    core::check_mpi(PMPI_Allgatherv(MPI_IN_PLACE, 0, MPI_BYTE, output_ + bytes(first), lengths.data(), offsets.data(),
                                    MPI_BYTE, comm_),
                    "MPI_Allgatherv");
  }

  /// Folds the `count` elements of each rank that have been received.
  void fold(std::byte* into, std::size_t count) const {
    std::vector<const std::byte*> sources(ranks_);
    for (std::size_t peer = 0; peer < ranks_; ++peer) sources[peer] = &addends_[bytes(peer * count)];
    reduction_.fold(into, sources, count);
  }

  MPI_Comm comm_;
  const std::byte* input_;
  std::byte* output_;
  std::size_t count_;
  detail::Reduction reduction_;
  int rank_ = 0;
  std::size_t ranks_ = 0;
  std::size_t segment_ = 0; // what this rank receives from each at a time
  std::unique_ptr<std::byte[]> addends_;
};

} // namespace

void all_reduce_in_rank_order(const Reduction& call, const Kernel& kernel) {
  RankOrderCall(call, kernel).all_reduce();
}

void reduce_scatter_in_rank_order(const Reduction& call, const Kernel& kernel) {
  RankOrderCall(call, kernel).reduce_scatter();
}

} // namespace collectives::drop_in
