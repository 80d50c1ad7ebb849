// All-reduce: every rank brings a vector of the same length and gets the element-wise sum (or another operation) of all
// of them. Also reduce-scatter, all-gather, broadcast and all-to-all. The algorithms are behind one class, and none calls a collective of MPI.
//
//   collectives::AllReducer reducer(world);                  // once, on all ranks
//   reducer.all_reduce(std::span(gradients));                // in place, any number of times
//   auto handle = reducer.start_all_reduce(std::span(more)); // or in the background
//
// What can be relied on:
// - All ranks end with the same bits, and so does every repetition.
// - `reproducible` folds each element in the order of ranks 0 .. m-1 (of workers 0 .. W-1), whatever the algorithm.
//   shared_memory, all_to_all and naive_ring always do; the others then take all_to_all's way.
// - `exact` sums floating-point numbers without any rounding but the last, so that the bits do not depend on how the
//   addends are spread over ranks, nor on their order. shared_memory and all_to_all can; the others take the latter's
//   way.
// - Counts are std::size_t; what passes an int is cut.
// - Ranks that do not agree on what they call (count, type, operation) get an error that names ranks and values, and no
//   memory is overwritten. In shared memory this happens at once. With messages it happens after a second of waiting,
//   or at once with `check`, which costs one exchange of a few bytes a call. Without `check`, a broadcast by messages
//   ends unaware on a rank that only sends.
// - A rank that does not come is named after `timeout_seconds`.
// - After an error every call of the reducer throws. MPI cannot take back a message that a late rank has not
//   fetched yet: the buffers of the failed call have to stay until the process ends or that rank has ended.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "collectives/detail/algorithm.hpp"
#include "collectives/detail/element.hpp"
#include "collectives/detail/operation.hpp"
#include "core/detail/mpi/datatype.hpp"
#include "core/error.hpp"
#include "core/mpi/communicator.hpp"

namespace collectives {

/// True in debug builds of the library.
[[nodiscard]] bool check_by_default() noexcept;

/// The same on all ranks; the constructor of AllReducer verifies that. Zero stands for a measured default.
struct AllReduceOptions {
  Algorithm algorithm = kAutomatic;            ///< `automatic`: by node layout and size
  Operation operation = Operation::sum;        ///< for calls that name none
  bool reproducible = false;                   ///< fold each element in rank order
  bool exact = false;                          ///< round floating-point sums only once
  bool check = check_by_default();             ///< compare the ranks' arguments before each call
  double timeout_seconds = 600;                ///< of silence until a rank is given up; 0: wait for ever
  std::size_t segment_bytes = 0;               ///< of a message, in algorithms that cut vectors into segments
  int channels = 0;                            ///< messages per neighbour at a time (chunked_ring.cpp), at most 16
  std::size_t block_bytes = 0;                 ///< what a rank puts into shared memory at a time
  std::size_t small_bytes = 0;                 ///< vectors up to this size are folded by every rank of a node
  int simulated_node_size = 0;                 ///< take this many consecutive ranks as a node (for tests); 0: ask MPI
  bool use_shared_memory = true;               ///< false: as if each rank had a node of its own
  std::shared_ptr<const TuningTable> tuning{}; ///< null: the built-in rules
  bool announce_waits = true;                  ///< false: no message says what a waiting rank has called
  /// For use behind a program's own MPI calls, as in the drop-in: the reducer's buffers are outside /dev/shm and are
  /// released without waiting for other ranks, and a rank that has waited for 5 ms polls MPI instead of sleeping.
  bool embedded = false;
  /// Called often while a blocking call waits for other ranks. What it throws ends the call, and the reducer's use.
  std::function<void()> while_waiting{};
};

/// One or more ranks did not take part in a call within the time-out.
class SilentRankError : public core::Error {
 public:
  /// `ranks`: those that did not take part, ascending.
  SilentRankError(const std::string& message, std::vector<int> ranks) : Error(message), ranks_(std::move(ranks)) {}
  /// The ranks that did not take part, ascending.
  [[nodiscard]] const std::vector<int>& ranks() const noexcept { return ranks_; }

 private:
  std::vector<int> ranks_;
};

/// One rank's part of a vector, in elements.
struct Chunk {
  std::size_t first; ///< index of its first element
  std::size_t count; ///< may be 0
};
/// The chunk of `rank` when `count` elements are cut into one chunk per rank, in rank order. Their lengths differ by at
/// most one. Local.
[[nodiscard]] Chunk chunk_of(std::size_t count, int ranks, int rank) noexcept;

/// The rank of each of W logical workers, whose vectors are the addends of all_reduce_many(). A rank carries any number
/// of them, also none; together they are 0 .. W-1, each once. What is folded in worker order has the same bits however
/// the workers are spread over ranks.
class WorkerLayout {
 public:
  /// `mine` lists this rank's workers in the order in which it will pass their vectors. Throws core::Error on all
  /// ranks when a worker is missing or occurs twice. Collective.
  WorkerLayout(const core::Communicator& comm, std::span<const std::size_t> mine);

  /// Where a worker's vector comes from.
  struct Place {
    int rank;             ///< that carries the worker
    std::size_t position; ///< among the vectors that this rank passes, from 0
  };
  /// Indexed by worker, 0 .. W-1. Local, as all functions below.
  [[nodiscard]] std::span<const Place> places() const noexcept { return places_; }
  /// W, the workers of all ranks together.
  [[nodiscard]] std::size_t workers() const noexcept { return places_.size(); }
  /// Number of workers that `rank` carries.
  [[nodiscard]] std::size_t workers_of(int rank) const noexcept { return counts_[static_cast<std::size_t>(rank)]; }
  /// The largest number of workers on one rank.
  [[nodiscard]] std::size_t most_workers() const noexcept { return most_; }

 private:
  std::vector<Place> places_;
  std::vector<std::size_t> counts_;
  std::size_t most_ = 0;
};

namespace detail {
class Reducer;
struct Call;
} // namespace detail

/// A started all-reduce. Its buffers must stay in place, untouched, until it is complete. Not thread-safe, like its
/// reducer, which must outlive it. Move-only.
class AllReduceHandle {
 public:
  AllReduceHandle() = default;
  /// Takes over the operation of `other`, which is empty afterwards.
  AllReduceHandle(AllReduceHandle&& other) noexcept;
  /// Exchanges the operations of the two handles.
  AllReduceHandle& operator=(AllReduceHandle&& other) noexcept;
  /// Completes the operation; abandons it if the destructor runs because of an exception. A failure is printed,
  /// and makes run_driver() end with exit code 1; wait() throws it instead.
  ~AllReduceHandle();

  /// True when complete (and for an empty handle). Advances all operations of the reducer. Throws the operation's
  /// error.
  [[nodiscard]] bool test();
  /// Returns when complete; at once for an empty handle. Throws the operation's error.
  void wait();

 private:
  friend class AllReducer;
  AllReduceHandle(detail::Reducer& reducer, detail::Call& call);

  detail::Reducer* reducer_ = nullptr;
  detail::Call* call_ = nullptr;
  int exceptions_ = 0;
};

/// All-reduce, its two halves (reduce-scatter and all-gather), broadcast and all-to-all on one communicator. All functions are collective
/// unless marked Local: all ranks call the same ones in the same order, with equal counts, types and operations. Not
/// thread-safe.
class AllReducer {
 public:
  /// Duplicates `comm` and finds out which ranks share memory. Throws on all ranks when options differ, or when the
  /// algorithm cannot run here (shared_memory across nodes; no room in /dev/shm, where `automatic` uses messages).
  explicit AllReducer(const core::Communicator& comm, AllReduceOptions options = {});
  ~AllReducer();
  AllReducer(const AllReducer&) = delete;
  AllReducer& operator=(const AllReducer&) = delete;

  // `operation` is that of the options if it is left out.

  /// Reduces `data` in place.
  template <Element T>
  void all_reduce(std::span<T> data, std::optional<Operation> operation = {}) {
    all_reduce_erased(data.data(), data.data(), data.size(), element_type_of<T>(), operation);
  }
  /// `input` and `output` have equal lengths and are the same memory or do not overlap.
  template <Element T>
  void all_reduce(std::span<const T> input, std::span<T> output, std::optional<Operation> operation = {}) {
    require_equal_lengths(input.size(), output.size());
    all_reduce_erased(input.data(), output.data(), input.size(), element_type_of<T>(), operation);
  }
  /// In place by a function of the user, on any trivially copyable type.
  template <core::Transferable T>
  void all_reduce(std::span<T> data, const UserFunction& function) {
    all_reduce_erased(data.data(), data.data(), data.size(), sizeof(T), function);
  }
  /// From `input` to `output` by a function of the user.
  template <core::Transferable T>
  void all_reduce(std::span<const T> input, std::span<T> output, const UserFunction& function) {
    require_equal_lengths(input.size(), output.size());
    all_reduce_erased(input.data(), output.data(), input.size(), sizeof(T), function);
  }

  /// Starts an all-reduce in place. Communication advances in test() and wait() of any handle of this reducer, and in
  /// its blocking calls.
  template <Element T>
  [[nodiscard]] AllReduceHandle start_all_reduce(std::span<T> data, std::optional<Operation> operation = {}) {
    return start_all_reduce_erased(data.data(), data.data(), data.size(), element_type_of<T>(), operation);
  }
  /// Starts an all-reduce from `input` to `output`.
  template <Element T>
  [[nodiscard]] AllReduceHandle start_all_reduce(std::span<const T> input, std::span<T> output,
                                                 std::optional<Operation> operation = {}) {
    require_equal_lengths(input.size(), output.size());
    return start_all_reduce_erased(input.data(), output.data(), input.size(), element_type_of<T>(), operation);
  }
  /// Starts an all-reduce in place by a function of the user.
  template <core::Transferable T>
  [[nodiscard]] AllReduceHandle start_all_reduce(std::span<T> data, const UserFunction& function) {
    return start_all_reduce_erased(data.data(), data.data(), data.size(), sizeof(T), function);
  }

  /// Each rank gets its chunk_of() the result; `input` stays as it is.
  template <Element T>
  void reduce_scatter(std::span<const T> input, std::span<T> chunk, std::optional<Operation> operation = {}) {
    require_equal_lengths(chunk_of(input.size(), size(), rank()).count, chunk.size());
    reduce_scatter_erased(input.data(), chunk.data(), input.size(), element_type_of<T>(), operation);
  }
  /// Every rank gets all chunks: rank r brings chunk_of(all.size(), size(), r).
  template <core::Transferable T>
  void all_gather(std::span<const T> chunk, std::span<T> all) {
    require_equal_lengths(chunk_of(all.size(), size(), rank()).count, chunk.size());
    all_gather_erased(chunk.data(), all.data(), all.size(), sizeof(T));
  }

  /// Every rank's `data` becomes that of `root`. Throws core::Error where there is no such rank.
  template <core::Transferable T>
  void broadcast(std::span<T> data, int root) {
    broadcast_erased(data.data(), data.size(), sizeof(T), root);
  }
  /// Chunk q of the `input` of rank r becomes chunk r of the `output` of rank q. Throws core::Error unless both have
  /// the same length, a multiple of size(), and do not overlap.
  template <core::Transferable T>
  void all_to_all(std::span<const T> input, std::span<T> output) {
    require_equal_lengths(input.size(), output.size());
    all_to_all_erased(input.data(), output.data(), input.size(), sizeof(T));
  }

  /// The reduction of the vectors of all workers of `layout`, folded in the order of workers, or exactly; `addends` are
  /// those of this rank's workers. An average divides by the number of workers. The vectors must not overlap `result`.
  template <Element T>
  void all_reduce_many(const WorkerLayout& layout, std::span<const std::span<const T>> addends, std::span<T> result,
                       std::optional<Operation> operation = {}) {
    std::vector<const void*> vectors;
    for (const std::span<const T> addend : addends) {
      require_equal_lengths(addend.size(), result.size());
      vectors.push_back(addend.data());
    }
    all_reduce_many_erased(layout, vectors, result.data(), result.size(), element_type_of<T>(), operation);
  }

  /// all_reduce() for an element type known at run time. `count` is in elements, here and below.
  void all_reduce_erased(const void* input, void* output, std::size_t count, ElementType type,
                         std::optional<Operation> operation);
  /// all_reduce() by a function of the user, for elements of `element_bytes` bytes.
  void all_reduce_erased(const void* input, void* output, std::size_t count, std::size_t element_bytes,
                         const UserFunction& function);
  /// start_all_reduce() for an element type known at run time.
  [[nodiscard]] AllReduceHandle start_all_reduce_erased(const void* input, void* output, std::size_t count,
                                                        ElementType type, std::optional<Operation> operation);
  /// start_all_reduce() by a function of the user, for elements of `element_bytes` bytes.
  [[nodiscard]] AllReduceHandle start_all_reduce_erased(const void* input, void* output, std::size_t count,
                                                        std::size_t element_bytes, const UserFunction& function);
  /// reduce_scatter() for an element type known at run time; `count` is the length of `input`.
  void reduce_scatter_erased(const void* input, void* chunk, std::size_t count, ElementType type,
                             std::optional<Operation> operation);
  /// A reduce-scatter by a function of the user, for elements of `element_bytes` bytes.
  void reduce_scatter_erased(const void* input, void* chunk, std::size_t count, std::size_t element_bytes,
                             const UserFunction& function);
  /// all_gather() for elements of `element_bytes` bytes; `count` is the length of `all`.
  void all_gather_erased(const void* chunk, void* all, std::size_t count, std::size_t element_bytes);
  /// broadcast() for elements of `element_bytes` bytes.
  void broadcast_erased(void* data, std::size_t count, std::size_t element_bytes, int root);
  /// all_to_all() for elements of `element_bytes` bytes; `count` is the length of `input`.
  void all_to_all_erased(const void* input, void* output, std::size_t count, std::size_t element_bytes);
  /// all_reduce_many() for an element type known at run time; `count` is the length of each vector.
  void all_reduce_many_erased(const WorkerLayout& layout, std::span<const void* const> addends, void* result,
                              std::size_t count, ElementType type, std::optional<Operation> operation);

  /// Memory for `count` elements, zero at first, that lives as long as the reducer. Where all ranks share a node it
  /// lies in shared memory. An in-place all_reduce() of it (or of the same part of it on all ranks) is then the
  /// fastest, because the other ranks read it without a copy. Elsewhere, and where `automatic` finds no room in
  /// /dev/shm, it is ordinary memory. Collective.
  template <core::Transferable T>
  [[nodiscard]] std::span<T> allocate(std::size_t count) {
    return {static_cast<T*>(allocate_erased(count * sizeof(T))), count};
  }

  [[nodiscard]] int rank() const noexcept;                        ///< Local, as all functions below.
  [[nodiscard]] int size() const noexcept;                        ///< Ranks of the communicator.
  [[nodiscard]] const AllReduceOptions& options() const noexcept; ///< Those given to the constructor.
  [[nodiscard]] const NodeLayout& node_layout() const noexcept;   ///< As the constructor found it.
  /// The algorithm that a call with `count` elements in the whole vector will use.
  [[nodiscard]] Algorithm algorithm_for(std::size_t count, ElementType type,
                                        Collective collective = Collective::all_reduce) const;
  /// Bytes that this rank has sent, or put into shared memory for others, in all completed calls.
  [[nodiscard]] std::size_t bytes_sent() const noexcept;
  /// Steps of all completed calls in which this rank waited for others. A chunked ring takes 2(m-1), however many
  /// segments a step has.
  [[nodiscard]] std::size_t steps() const noexcept;

 private:
  static void require_equal_lengths(std::size_t a, std::size_t b);
  [[nodiscard]] void* allocate_erased(std::size_t bytes);

  std::unique_ptr<detail::Reducer> reducer_;
};

} // namespace collectives
