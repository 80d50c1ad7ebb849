// The program pregel. What it does is in program.cpp, for programs of one's own to call.
#include "pregel/detail/run_command_line.hpp"

int main(int argc, char** argv) {
  return pregel::run_command_line(argc, argv);
}
