#include "order.hpp"

#include <functional>
#include <utility>

#include <fmt/format.h>

#include "algorithms/automatic.hpp"
#include "algorithms/table.hpp"
#include "call_signature.hpp"
#include "core/error.hpp"

namespace collectives::detail {
namespace {

bool overlap(const void* a, std::size_t a_bytes, const void* b, std::size_t b_bytes) noexcept {
  const auto* const first = static_cast<const std::byte*>(a);
  const auto* const second = static_cast<const std::byte*>(b);
  return std::less<>()(first, second + b_bytes) && std::less<>()(second, first + a_bytes);
}

void require_apart(const std::byte* a, std::size_t a_bytes, const std::byte* b, std::size_t b_bytes) {
  if (overlap(a, a_bytes, b, b_bytes))
    throw core::Error("all-reduce: input and output overlap without being the same memory");
}

/// Input and output may be the same memory, or a chunk its place in the whole; else they have nothing in common.
void require_buffers_apart(const Call& call, const Chunk& own) {
  const std::size_t whole = call.bytes(call.count), part = call.bytes(own.count);
  if (whole == 0) return;
  switch (call.kind) {
    case Kind::all_reduce:
      if (call.input() != call.output) require_apart(call.input(), whole, call.output, whole);
      break;
    case Kind::reduce_scatter:
      if (call.input() + call.bytes(own.first) != call.output) require_apart(call.input(), whole, call.output, part);
      break;
    case Kind::all_gather:
      if (call.output + call.bytes(own.first) != call.input()) require_apart(call.input(), part, call.output, whole);
      break;
    case Kind::broadcast: break;
    case Kind::all_to_all:
      if (overlap(call.input(), whole, call.output, whole)) throw core::Error("all-to-all: input and output overlap");
      break;
    case Kind::all_reduce_many:
      for (const std::byte* const addend : call.addends) require_apart(addend, whole, call.output, whole);
  }
}

/// An average of 16-bit types scales what is added; in place where that is possible.
void scale_addends(Call& call) {
  if (!call.reduction.scales_addends()) return;
  if (call.kind == Kind::all_reduce) {
    call.reduction.scale(call.output, call.input(), call.count);
    call.addends.front() = call.output;
    return;
  }
  const std::size_t bytes = call.bytes(call.count);
  std::byte* to = call.scaled.reserve(bytes * call.addends.size());
  for (const std::byte*& addend : call.addends) {
    call.reduction.scale(to, addend, call.count);
    addend = std::exchange(to, to + bytes);
  }
}

/// What the call does to elements, and on which buffers.
void take_arguments(Call& call, const Order& order, Operation operation, std::size_t workers, bool exact) {
  if (order.function != nullptr) {
    call.function = *order.function;
    call.reduction = Reduction::of_user(order.element_bytes, call.function);
  } else if (!reduces(order.kind)) {
    call.reduction = Reduction::none(order.element_bytes);
  } else {
    call.reduction = Reduction::of(order.type, operation, workers, exact);
  }
  call.kind = order.kind;
  call.count = order.count;
  call.layout = order.layout;
  call.root = order.root;
  call.output = static_cast<std::byte*>(order.output);
  call.addends.clear();
  for (const void* const addend : order.addends) call.addends.push_back(static_cast<const std::byte*>(addend));
}

} // namespace

void prepare(Call& call, const Order& order, const AllReduceOptions& options, const Nodes& nodes) {
  const Group& all_ranks = nodes.all_ranks();
  const Operation operation = order.function != nullptr ? Operation::user : order.operation.value_or(options.operation);
  const std::size_t workers =
      order.layout != nullptr ? order.layout->workers() : static_cast<std::size_t>(all_ranks.size);
  take_arguments(call, order, operation, workers, options.exact);
  if (order.layout != nullptr && order.layout->workers_of(all_ranks.rank) != call.addends.size())
    throw core::Error(fmt::format("all_reduce_many: {} vectors for {} workers of rank {}", call.addends.size(),
                                  order.layout->workers_of(all_ranks.rank), all_ranks.rank));
  if (order.root < 0 || order.root >= all_ranks.size)
    throw core::Error(fmt::format("broadcast: root {}, but the ranks are 0 to {}", order.root, all_ranks.size - 1));
  if (order.kind == Kind::all_to_all && order.count % workers != 0)
    throw core::Error(fmt::format("all-to-all: {} elements are not {} chunks of equal length", order.count, workers));
  require_buffers_apart(call, chunk_of(call.count, all_ranks.size, all_ranks.rank));

  TuningRow choice = choose(options, nodes, order.kind, order.type, operation, call.bytes(call.count));
  call.algorithm = &row_of(choice.algorithm);
  if (call.algorithm->traits.memory != MemoryNeed::none && !nodes.have_room(call)) {
    choice.algorithm = algorithm_for_everything();
    call.algorithm = &row_of(choice.algorithm);
  }
  call.segment_bytes = choice.segment_bytes;
  call.channels = choice.channels;
  call.note = call_signature(order.kind, order.type, call.reduction.element_bytes(),
                             reduces(order.kind) ? operation : Operation::sum, choice.algorithm,
                             order.layout != nullptr ? workers : static_cast<std::size_t>(order.root), call.count);
  call.window.clear();
  call.asks_for_window = false;
  if (call.algorithm->traits.memory == MemoryNeed::one_node && order.kind == Kind::all_reduce) nodes.find_window(call);
  scale_addends(call);
  call.bytes_sent = call.steps = 0;
  call.interruption = nullptr;
}

} // namespace collectives::detail
