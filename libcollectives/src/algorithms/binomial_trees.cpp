// Binomial trees: every chunk travels along a binomial tree of its own, whose root is the rank that owns it. The m trees
// are one tree turned round the ring of ranks, so in a step all chunks that a rank sends go to the same rank, and
// ceil(log2 m) steps are enough for any m.
//
// Reduce-scatter: a rank holds partial sums of the s chunks from its own on; it sends the further half to the rank that
// owns the first of them, and adds what it receives to the nearer half. All-gather runs the same steps backwards
// (Traeff, "Optimal, non-pipelined reduce-scatter and allreduce algorithms", 2024). Cost of each for n bytes:
// ceil(log2 m) alpha + (m-1)/m n beta, and (m-1)/m n gamma for the first. Scratch: n/2 bytes, and n more for a
// reduce-scatter alone.
//
// Broadcast: one tree, from the root. Cost: ceil(log2 m) (alpha + n beta).
//
// All-to-all: a chunk for the rank d places further takes a step of 2^k places for every bit k of d (Bruck, Ho, Kipnis,
// Upfal, Weathersby, "Efficient algorithms for all-to-all communications in multiport message-passing systems", 1997,
// section 3). Cost: ceil(log2 m) (alpha + n/2 beta). Scratch: n bytes.
#include <bit>

#include "parts.hpp"
#include "table.hpp"

namespace collectives::detail {
namespace {

/// One step of the trees, in which `held` chunks become `distance` chunks, or the other way round.
struct TreeStep {
  int distance; ///< to the ranks that this one talks to
  int chunks;   ///< that travel
  /// Step 0 is that of the longest distance.
  TreeStep(int ranks, int step) {
    const int held = ((ranks - 1) >> step) + 1;
    distance = (held + 1) / 2;
    chunks = held - distance;
  }
};

int tree_steps(int ranks) noexcept {
  return static_cast<int>(std::bit_width(static_cast<unsigned>(ranks - 1)));
}

/// Calls f(elements) for the chunks of `chunks` ranks from `first` on: twice where they go round the vector's end.
template <class F>
void for_each_run(std::size_t count, int ranks, int first, int chunks, F&& f) {
  for (first = wrapped(first, ranks); chunks > 0; first = 0) {
    const int run = std::min(chunks, ranks - first);
    const Chunk head = chunk_of(count, ranks, first), tail = chunk_of(count, ranks, first + run - 1);
    f(Chunk{head.first, tail.first + tail.count - head.first});
    chunks -= run;
  }
}

Task reduce_up_the_trees(Call& call, const Group& group, Vector vector) {
  const std::size_t half = call.bytes(chunk_of(vector.count, group.size, 0).count) * (group.size / 2U);
  std::byte* const received = call.scratch.reserve(half + (vector.gathers ? 0 : call.bytes(vector.count)));
  std::byte* const sums = vector.gathers ? vector.output : received + half;
  std::byte* const result =
      vector.output + (vector.gathers ? call.bytes(chunk_of(vector.count, group.size, group.rank).first) : 0);
  const std::byte* mine = vector.input;
  Requests requests;
  for (int number = 0; number < tree_steps(group.size); ++number, ++call.steps, mine = sums) {
    const TreeStep step(group.size, number);
    const int from = wrapped(group.rank - step.distance, group.size), to = (group.rank + step.distance) % group.size;
    std::byte* place = received;
    for_each_run(vector.count, group.size, group.rank, step.chunks, [&](Chunk run) {
      requests.receive(call, group, place, call.bytes(run.count), from, 0);
      place += call.bytes(run.count);
    });
    for_each_run(vector.count, group.size, to, step.chunks, [&](Chunk run) {
      requests.send(call, group, mine + call.bytes(run.first), call.bytes(run.count), to, 0);
    });
    // Of an odd number of chunks the middle one waits for the next step.
    for_each_run(vector.count, group.size, group.rank + step.chunks, step.distance - step.chunks, [&](Chunk run) {
      copy_bytes(sums + call.bytes(run.first), mine + call.bytes(run.first), call.bytes(run.count));
    });
    co_await until(call, requests);
    place = received;
    for_each_run(vector.count, group.size, group.rank, step.chunks, [&](Chunk run) {
      const std::size_t at = call.bytes(run.first);
      call.reduction.combine(step.distance == 1 ? result : sums + at, mine + at, place, run.count);
      place += call.bytes(run.count);
    });
  }
  call.reduction.finish(result, chunk_of(vector.count, group.size, group.rank).count);
}

/// The output has this rank's chunk in its place.
Task gather_down_the_trees(Call& call, const Group& group, Vector vector) {
  Requests requests;
  for (int number = tree_steps(group.size) - 1; number >= 0; --number, ++call.steps) {
    const TreeStep step(group.size, number);
    const int to = wrapped(group.rank - step.distance, group.size), from = (group.rank + step.distance) % group.size;
    for_each_run(vector.count, group.size, from, step.chunks, [&](Chunk run) {
      requests.receive(call, group, vector.output + call.bytes(run.first), call.bytes(run.count), from, 1);
    });
    for_each_run(vector.count, group.size, group.rank, step.chunks, [&](Chunk run) {
      requests.send(call, group, vector.output + call.bytes(run.first), call.bytes(run.count), to, 1);
    });
    co_await until(call, requests);
  }
}

Task broadcast_down_a_tree(Call& call, const Group& group, Vector vector) {
  const std::size_t bytes = call.bytes(vector.count);
  const int place = wrapped(group.rank - vector.root, group.size);
  int bit = place == 0 ? 1 << tree_steps(group.size) : place & -place;
  Requests requests;
  if (place != 0) requests.receive(call, group, vector.output, bytes, wrapped(group.rank - bit, group.size), 0);
  co_await until(call, requests);
  // One child after the other, the largest subtree first: it can begin while the others still wait for the link.
  for (bit /= 2; bit > 0; bit /= 2) {
    if (place + bit < group.size) requests.send(call, group, vector.output, bytes, (group.rank + bit) % group.size, 0);
    co_await until(call, requests);
  }
  call.steps += static_cast<std::size_t>(tree_steps(group.size));
}

Task all_to_all_down_the_trees(Call& call, const Group& group, Vector vector) {
  const std::size_t bytes = call.bytes(vector.count) / static_cast<std::size_t>(group.size);
  const std::size_t half = bytes * (group.size / 2U);
  std::byte* const packed = call.scratch.reserve(2 * half);
  std::byte* const received = packed + half;
  const auto at = [&](int rank) { return bytes * static_cast<std::size_t>(wrapped(rank, group.size)); };
  copy_bytes(vector.output + at(group.rank), vector.input + at(group.rank), bytes);
  Requests requests;
  // Between its steps a chunk that travels d places lies where the one from d places before this rank will end.
  for (int bit = 1; bit < group.size; bit *= 2, ++call.steps) {
    std::size_t length = 0;
    for (int d = bit; d < group.size; d = (d + 1) | bit, length += bytes) {
      const bool has_moved = d % bit != 0;
      copy_bytes(packed + length, has_moved ? vector.output + at(group.rank - d) : vector.input + at(group.rank + d),
                 bytes);
    }
    requests.receive(call, group, received, length, wrapped(group.rank - bit, group.size), 0);
    requests.send(call, group, packed, length, (group.rank + bit) % group.size, 0);
    co_await until(call, requests);
    length = 0;
    for (int d = bit; d < group.size; d = (d + 1) | bit, length += bytes)
      copy_bytes(vector.output + at(group.rank - d), received + length, bytes);
  }
}

} // namespace

Task binomial_trees(Call& call, const Group& group, Vector vector) {
  const Chunk own = chunk_of(vector.count, group.size, group.rank);
  if (vector.reduces)
    co_await reduce_up_the_trees(call, group, vector);
  else
    copy_bytes(vector.output + call.bytes(own.first), vector.input, call.bytes(own.count));
  if (vector.gathers) co_await gather_down_the_trees(call, group, vector);
}

AlgorithmRow binomial_trees_algorithm() {
  return {.name = "binomial_trees",
          .start = binomial_trees,
          .traits = {.has_halves = true},
          .broadcast = broadcast_down_a_tree,
          .all_to_all = all_to_all_down_the_trees};
}

} // namespace collectives::detail
