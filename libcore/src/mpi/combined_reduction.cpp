// MPI has no operation that treats the elements of a vector differently. So all words form one element, which MPI cannot
// split, and its first word tells the operation how many of each kind follow.
#include "core/mpi/combined_reduction.hpp"

#include <algorithm>
#include <bit>
#include <cstring>
#include <utility>
#include <vector>

#include "core/error.hpp"
#include "core/mpi/collectives.hpp"
#include "core/mpi/traffic.hpp"
#include "core/mpi/wait_marks.hpp"
#include "mpi/message_window.hpp"
#include "mpi/node_slots.hpp"

namespace core::detail {
namespace {

struct WordCounts {
  std::uint16_t sums, maxima;
  std::uint32_t unions;
};

std::int64_t word_at(const void* words, std::size_t i) {
  std::int64_t word = 0;
  std::memcpy(&word, static_cast<const std::byte*>(words) + i * sizeof(word), sizeof(word));
  return word;
}

void combine_words(const void* other, void* total) {
  const auto counts = std::bit_cast<WordCounts>(word_at(other, 0));
  const std::size_t last_maximum = std::size_t{counts.sums} + counts.maxima;
  for (std::size_t i = 1; i <= last_maximum + counts.unions; ++i) {
    const std::int64_t a = word_at(other, i);
    const std::int64_t b = word_at(total, i);
    std::int64_t result = a | b;
    if (i <= counts.sums)
      result = static_cast<std::int64_t>(static_cast<std::uint64_t>(a) + static_cast<std::uint64_t>(b));
    else if (i <= last_maximum)
      result = std::max(a, b);
    std::memcpy(static_cast<std::byte*>(total) + i * sizeof(result), &result, sizeof(result));
  }
}

// NOLINTNEXTLINE(readability-non-const-parameter): MPI_User_function
extern "C" void superstep_combine_words(void* other, void* total, int* count, MPI_Datatype* /*type*/) {
  if (*count != 0) combine_words(other, total);
}

void combine_in_slots(NodeSlots& slots, const Communicator& comm, std::span<std::int64_t> words) {
  std::memcpy(slots.mine(), words.data(), words.size_bytes());
  slots.meet();
  for (int rank = 0; rank < comm.size(); ++rank)
    if (rank != comm.rank()) combine_words(slots.of(rank), words.data());
}

void combine_by_mpi(const Communicator& comm, std::span<std::int64_t> words) {
  MPI_Datatype type = bytes_datatype(words.size_bytes());
  MPI_Op operation = MPI_OP_NULL;
  check_mpi(MPI_Op_create(superstep_combine_words, 1, &operation), "MPI_Op_create");
  const int code = MPI_Allreduce(MPI_IN_PLACE, words.data(), 1, type, operation, comm.native());
  MPI_Op_free(&operation);
  check_mpi(code, "MPI_Allreduce");
}

} // namespace

void reduce_together(const Communicator& comm, std::span<std::int64_t> sums, std::span<std::int64_t> maxima,
                     std::span<std::int64_t> unions) {
  constexpr std::size_t kMostWords = 4096; // of more, the bandwidth counts, and MPI should be free to split them
  if (comm.size() == 1 || (maxima.empty() && unions.empty())) return all_reduce(comm, sums, Reduce::sum);
  if (sums.size() > kMostWords) all_reduce(comm, std::exchange(sums, {}), Reduce::sum);
  if (maxima.size() > kMostWords) all_reduce(comm, std::exchange(maxima, {}), Reduce::max);
  std::vector<std::int64_t> buffer(1 + sums.size() + maxima.size() + unions.size());
  const std::span<std::int64_t> words(buffer);
  words.front() = std::bit_cast<std::int64_t>(WordCounts{static_cast<std::uint16_t>(sums.size()),
                                                         static_cast<std::uint16_t>(maxima.size()),
                                                         static_cast<std::uint32_t>(unions.size())});
  auto next = words.begin() + 1;
  for (const std::span<std::int64_t> part : {sums, maxima, unions}) next = std::ranges::copy(part, next).out;

  const ObservedCall call(words.size_bytes());
  const MpiWait waiting;
  serve_windows_until_all_arrive(comm);
  NodeSlots* const slots = comm.node_slots();
  if (slots != nullptr && words.size_bytes() <= slots->bytes())
    combine_in_slots(*slots, comm, words);
  else
    combine_by_mpi(comm, words);
  next = words.begin() + 1;
  for (const std::span<std::int64_t> part : {sums, maxima, unions})
    next = std::ranges::copy_n(next, std::ssize(part), part.begin()).in;
}

} // namespace core::detail
