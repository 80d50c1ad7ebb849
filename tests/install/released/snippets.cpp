// Every header of a release, and its documentation's C++ in the context that the text assumes. PAGE_N.inc is block N of
// docs/PAGE.md without its ellipses.
#include <iostream>

#include <boost/serialization/vector.hpp>

#include "all_headers.inc"

using Floats = std::vector<float>;
using Integers = std::vector<int>;

void compute_the_next_layer();
void reduce(const core::Communicator& world, Floats gradients, Floats mine, Floats sum, Floats layer, Integers counts,
            std::size_t n, std::vector<Floats> tensors) {
#include "allreduce_0.inc"
}

void push_and_pull(const core::Communicator& world, Floats step) {
#if RELEASE_MINOR == 1
#include "parameter_server_0.inc"
#else
#include "parameter_server_1.inc"
#endif
}

void train(const core::Communicator& comm, ps::DataOptions source, ps::TrainingOptions options,
           const ps::Examples<float>& sample) {
#if RELEASE_MINOR == 1
#include "parameter_server_1.inc"
#else
#include "parameter_server_2.inc"
#endif
  ;
}

#include "writing_a_vertex_program_0.inc"
#include "writing_a_vertex_program_1.inc"

struct CoreNumbers {
  struct Value {
    std::uint64_t core;
  };
  using Message = std::uint64_t;
  void compute(pregel::Vertex<CoreNumbers>&, std::span<const Message>, pregel::Context&) const;
#if RELEASE_MINOR == 1
#include "writing_a_vertex_program_2.inc"
#else
#include "writing_a_vertex_program_4.inc"
#endif
};

// This block has a type and then a statement, which is in PAGE_N_rest.inc.
#if RELEASE_MINOR == 1
#include "writing_a_vertex_program_3.inc"
#else
#include "writing_a_vertex_program_5.inc"
#endif
struct Asking {
  using Value = int;
  using Message = Question;
  std::uint64_t target;
  std::vector<std::uint64_t> path;
  void compute(pregel::Vertex<Asking>& vertex, std::span<const Message>, pregel::Context&) const {
#if RELEASE_MINOR == 1
#include "writing_a_vertex_program_3_rest.inc"
#else
#include "writing_a_vertex_program_5_rest.inc"
#endif
  }
};

#if RELEASE_MINOR == 1

namespace surviving {
#include "writing_a_vertex_program_4.inc"
}

namespace pregel {
AlgorithmRun run(const DistributedGraph&, core::ThreadTeam&, const AlgorithmOptions&, const RunOptions&);
Algorithm row() {
#include "adding_a_kernel_0.inc"
}
} // namespace pregel

#else

#include "points.hpp"

namespace with_all_reduce {
#include "allreduce_1.inc"
}
namespace with_servers {
#include "parameter_server_0.inc"
}
namespace pruning {
#include "changing_graphs_0.inc"
}
namespace surviving {
#include "writing_a_vertex_program_2.inc"
}

void other_collectives(const core::Communicator& world, Floats gradients, Floats my_chunk, Floats all, Floats weights,
                       Integers for_each_rank, Integers from_each) {
#include "collectives_0.inc"
}

void call_a_kernel(pregel::Job& job) {
#include "writing_a_vertex_program_3.inc"
}

void use_names(const core::Communicator& world, core::ThreadTeam& team, const std::string& file,
               pregel::ResultTable table) {
#include "writing_a_vertex_program_6.inc"
}

#endif
