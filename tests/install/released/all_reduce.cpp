// The page on all-reduce, for two ranks.
#include "collectives/all_reduce.hpp"

#include <cassert>

using Floats = std::vector<float>;
using Integers = std::vector<int>;

void compute_the_next_layer() {}

void run_the_blocks(const core::Communicator& world) {
  const std::size_t n = 4;
  Floats gradients(n, 1), mine(n, 2), sum(n), layer(n, 3), my_chunk(n / 2), all(n), weights(n, 5);
  Integers counts(n, world.rank()), for_each_rank(2, world.rank()), from_each(2);
#include "allreduce_0.inc"
#include "allreduce_2.inc"
  assert(sum == Floats(n, 4) && layer == Floats(n, 6) && all == Floats(n, 4));
  assert(counts == Integers(n, 1) && from_each == Integers({0, 1}));
  const collectives::Chunk chunk = collectives::chunk_of(n, 2, 1);
  assert(chunk.first == 2 && chunk.count == 2);
}

void use_the_options(const core::Communicator& world) {
  collectives::AllReduceOptions options{.algorithm = collectives::kAutomatic,
                                        .operation = collectives::Operation::sum,
                                        .reproducible = true,
                                        .exact = false,
                                        .check = true,
                                        .timeout_seconds = 60};
  options.algorithm = collectives::algorithm_named("chunked_ring");
  collectives::AllReducer reducer(world, options);
  using enum collectives::Operation;
  for (const auto& [operation, wanted] :
       {std::pair(sum, 8), {product, 15}, {min, 3}, {max, 5}, {average, 4}, {bit_and, 1}, {bit_or, 7}}) {
    Integers values{3 + 2 * world.rank()};
    reducer.all_reduce(std::span(values), operation);
    assert(values[0] == wanted);
  }

  std::vector<collectives::Half> halves{collectives::Half(1.5F)};
  std::vector<collectives::BFloat16> brain_floats{collectives::BFloat16(1.5F)};
  reducer.all_reduce(std::span(halves));
  collectives::AllReduceHandle handle = reducer.start_all_reduce(std::span(brain_floats));
  handle.wait();
  assert(static_cast<float>(halves[0]) == 3 && static_cast<float>(brain_floats[0]) == 3);

  const collectives::UserFunction exclusive_or = [](void* into, const void* from, std::size_t count) {
    for (std::size_t i = 0; i < count; ++i) static_cast<int*>(into)[i] ^= static_cast<const int*>(from)[i];
  };
  Integers bits{3 + 2 * world.rank()};
  reducer.all_reduce(std::span(bits), exclusive_or);
  assert(bits[0] == 6);
}

/// Only linked.
void tune(collectives::AllReduceOptions& options, const std::string& path) {
  options.tuning = std::make_shared<const collectives::TuningTable>(collectives::TuningTable::from_file(path));
}

#include "core/run/runtime.hpp"

int main(int argc, char** argv) {
  return core::run_driver("all_reduce", argc, argv, [](const core::Communicator& world, int, char**) {
    run_the_blocks(world);
    use_the_options(world);
    return core::ExitCode::success;
  });
}
