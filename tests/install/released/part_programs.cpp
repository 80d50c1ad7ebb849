// The page on part programs, with the lean headers of building.md. The graph is undirected, and has the vertex 1.
#define SUPERSTEP_LEAN_HEADERS
#undef NDEBUG // the checks are assertions
#include <cassert>

#include "pregel/program.hpp"

void use_a_mailbox(pregel::GraphPart& part);

/// Uses every operation. The value of a vertex becomes the number of supersteps, which is 3.
struct Operations : pregel::PartProgram {
  std::vector<std::uint64_t> values;
  std::vector<pregel::GlobalId> own; // saved as a table
  std::uint64_t steps = 0;
  pregel::CountAggregator vertices;

  void declare(pregel::PartState& state) override {
    state.keep_values(values);
    state.keep(steps);
    state.accepts_message_logs = true;
    vertices = state.aggregators.count("vertices");
  }

  void step(pregel::GraphPart& part) override {
    const pregel::DistributedGraph& graph = part.graph();
    if (part.superstep() == 0) own.assign(graph.slot_ids.begin(), graph.slot_ids.begin() + graph.local_count);
    assert(own.size() == graph.local_count);
    values.resize(graph.slot_count());
    part.for_blocks(graph.local_count, 2, [&](int thread, std::size_t begin, std::size_t end) {
      for (std::size_t v = begin; v < end; ++v) ++values[v];
      part.context(thread).aggregate(vertices, end - begin);
    });
    ++steps;
    talk_to_mirrors(part);
    talk_to_owners(part);
    talk_to_ranks(part);
    use_a_mailbox(part);
    part.count(graph.local_count, 0);
    part.stay_active();
    if (steps == 3) part.halt();
  }

  void talk_to_mirrors(pregel::GraphPart& part) {
    pregel::VertexSet changed(part.graph().slot_count());
    for (std::uint32_t v = 0; v < part.graph().local_count; ++v) changed.insert(v);
    part.send_values(pregel::Towards::mirrors, values, changed,
                     [&](int, std::span<const std::uint32_t> slots, std::span<const std::uint64_t> arrived) {
                       assert(slots.size() == arrived.size() && (arrived.empty() || arrived[0] == steps));
                     });
    part.update_mirrors(values, &changed);
    assert(changed.count() == part.graph().slot_count());
    changed.for_each([&](std::uint32_t slot) { assert(changed.contains(slot) && values[slot] == steps); });
    changed.clear();
    assert(changed.empty());
    part.send_marks(pregel::Towards::owners, changed,
                    [](int, std::span<const std::uint32_t> slots) { assert(slots.empty()); });
  }

  static void talk_to_owners(pregel::GraphPart& part) {
    const pregel::DistributedGraph& graph = part.graph();
    const std::vector<pregel::GlobalId> ids{pregel::GlobalId{1}};
    part.deliver(ids, std::identity(), [&](std::span<const pregel::GlobalId> arrived) {
      assert(arrived.empty() || graph.find(arrived[0]).has_value());
    });
    assert(part.ask(ids, [&](std::uint32_t v) { return graph.slot_ids[v]; }) == ids);

    pregel::Requests requests(part.items(), ids.size(), [&](std::size_t i) { return graph.owner(ids[i]); });
    const std::span<const pregel::GlobalId> asked = requests.send([&](std::size_t i) { return ids[i]; });
    requests.reply([&](std::size_t j) { return pregel::number(asked[j]); },
                   [](std::size_t /*i*/, std::uint64_t reply) { assert(reply == 1); });
  }

  static void talk_to_ranks(pregel::GraphPart& part) {
    const core::Communicator& comm = *part.graph().comm;
    assert(part.reduce(1, core::Reduce::sum) == comm.size());
    assert(part.reduce(comm.rank(), core::Reduce::min) == 0 && part.reduce(1, core::Reduce::max) == 1);
    assert(part.reduce(true, core::Reduce::logical_and) && part.reduce(comm.rank() == 0, core::Reduce::logical_or));
    const std::vector<std::size_t> counts(static_cast<std::size_t>(comm.size()), 1);
    std::vector<int> received;
    assert(part.exchange(std::vector<int>(counts.size(), comm.rank()), counts, received) == counts);
    part.together([&] { core::agree(comm, [&] { assert(received.back() == comm.size() - 1); }); });
  }

  void master(pregel::MasterContext& context) override {
    assert(context.aggregated(vertices) == context.vertex_count());
  }

  core::checkpoint::Part save() override {
    core::checkpoint::Table table("direct", own.size());
    table.add<pregel::GlobalId>("target", own);
    return {table};
  }

  void restore(pregel::GraphPart& /*part*/, const core::checkpoint::Part& tables) override {
    const core::checkpoint::Table& table = core::checkpoint::require_table(tables, "direct");
    const std::span<const pregel::GlobalId> targets = table.column<pregel::GlobalId>("target");
    assert(targets.size() == table.rows());
    own.assign(targets.begin(), targets.end());
  }

  void trace(pregel::TraceDetails& details, bool describe_vertices) const override {
    if (!describe_vertices) return;
    for (const pregel::GlobalId id : own)
      details.vertices.push_back({.id = id, .active = true, .value = std::to_string(steps), .woken_by = ""});
  }
};

#include "pregel/part/mailbox.hpp"

void use_a_mailbox(pregel::GraphPart& part) {
  const pregel::DistributedGraph& graph = part.graph();
  pregel::Mailbox<pregel::GlobalId> mailbox(graph);
  for (std::uint32_t v = 0; v < graph.local_count; ++v) mailbox.to_mirrors(0, v, graph.slot_ids[v]);
  for (std::uint32_t slot = graph.local_count; slot < graph.slot_count(); ++slot)
    mailbox.to_owner(0, slot, graph.slot_ids[slot]);
  mailbox.exchange(part);
  for (const pregel::Mailbox<pregel::GlobalId>::Message& message : mailbox.arrived())
    assert(message.value == graph.slot_ids[message.slot]);
}

#include "pregel/part/part_engine.hpp"

/// Only compiled.
struct Doubling {
  using Value = std::uint64_t;
  static void begin(pregel::Part<Value>& part, pregel::Context& /*context*/) {
    for (std::uint32_t v = 0; v < part.graph().local_count; ++v) part.change(v, 2 * part.values()[v]);
  }
  static void go_on(pregel::Part<Value>& part, pregel::Context& /*context*/) {
    part.for_each_changed([&](std::uint32_t slot) { assert(part.values()[slot] % 2 == 0); });
  }
};

std::uint64_t first_doubled_id(const pregel::DistributedGraph& graph, core::ThreadTeam& team) {
  pregel::PartEngine<Doubling> engine(graph, {}, team, {}, [](pregel::GlobalId id) { return pregel::number(id); });
  engine.run();
  return engine.values().front();
}

int main(int argc, char** argv) {
  return pregel::run_command_line(argc, argv, {pregel::part_program<Operations>("operations", "counts supersteps")});
}
