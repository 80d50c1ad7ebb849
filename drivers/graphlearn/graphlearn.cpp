// graphlearn: learn vectors or classes of a graph's vertices. Its input, output, checkpoints and recovery are pregel's.
//
//   mpirun -n 4 graphlearn embed --graph edges.csv --output vectors.csv
#include "learn/algorithms.hpp"
#include "pregel/detail/run_command_line.hpp"

int main(int argc, char** argv) {
  return pregel::run_own_command_line(
      argc, argv, "Learns vectors or classes of a graph's vertices; results are identical for any ranks and threads.",
      learn::algorithms());
}
