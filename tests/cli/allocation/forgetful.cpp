// A vertex program with a fault: it counts in a variable that no checkpoint has.
#include <cstdint>
#include <span>

#include "pregel/program.hpp"

namespace {

struct Forgetful {
  using Value = std::uint64_t;
  using Message = std::uint64_t;

  void compute(pregel::Vertex<Forgetful>& vertex, std::span<const Message> /*messages*/,
               pregel::Context& context) const {
    constexpr std::uint64_t kSupersteps = 10;
    static std::uint64_t calls = 0;
    vertex.value() = ++calls;
    if (context.superstep() + 1 == kSupersteps) vertex.vote_to_halt();
  }
};

} // namespace

int main(int argc, char** argv) {
  return pregel::run_command_line(argc, argv, {pregel::vertex_program<Forgetful>("count", "the calls so far")});
}
