// The program pregel as a function: a main() of one's own adds algorithms to those that it has, and gets its command
// line, progress, metrics, live page, checkpoints and recovery with them.
//
//   int main(int argc, char** argv) {
//     return pregel::run_command_line(argc, argv, {pregel::vertex_program<Mine>("mine", "what it computes")});
//   }
//
// Link with Superstep::program. `mpirun -n 4 MY_PROGRAM mine --graph FILE --output FILE`, and --help for the rest.
#pragma once

#include "pregel/algorithms/functions.hpp"
#include "pregel/algorithms/run_program.hpp"
#include "pregel/detail/run_command_line.hpp"
#include "pregel/job/try_program.hpp"
#include "pregel/part/part_program.hpp"
