// The page on the parameter server, for two ranks.
#include <cassert>

#include "ps/table/sparse_table.hpp"

using Floats = std::vector<float>;

void use_sparse_tables(const core::Communicator& world) {
  const std::vector<std::uint64_t> keys{3, 5};
  Floats rows(32), gradients(32, 1);
#include "parameter_server_1.inc"
  table.pull(keys, rows);
  table.barrier();
  assert(rows[0] < 0);

  ps::SparseTable<float> copy(world, {0, 1},
                              ps::SparseTableOptions{.width = 16, .largest_key = 9, .update = {.rule = "adagrad"}});
  copy.while_waiting([&] { table.serve(); });
  copy.restore(table.content());
  core::progress();
  copy.barrier();
}

#include "core/mpi/collectives.hpp"
#include "ps/table/clock_table.hpp"
#include "ps/table/counters.hpp"

void count(const core::Communicator& world) {
  ps::Counters counters(world, 3, 0);
  ps::ClockTable clocks(world, 2, 0);
  counters.add(0, 2);
  counters.raise(1, world.rank());
  if (world.rank() == 1) counters.write(2, 7);
  clocks.advance(static_cast<std::size_t>(world.rank()));
  core::barrier(world);
  assert(counters.read(0) == 4 && counters.read(1) == 1 && counters.read(2) == 7 && clocks.minimum() == 1);
  core::barrier(world);
}

#include "ps/table/mailboxes.hpp"

void deposit(const core::Communicator& world) {
  ps::DenseTable<float> table(world, 2, {0});
  ps::Mailboxes<float> mailboxes(world, 2, {0}, 2);
  Floats values{4, 4};
  if (world.rank() == 1) table.write(0, values);
  const auto worker = static_cast<std::size_t>(world.rank());
  assert(mailboxes.is_free(worker));
  mailboxes.deposit(worker, Floats{1, 2}, 0);
  core::barrier(world);

  const std::unique_ptr<ps::UpdateRule<float>> rule =
      ps::make_update_rule<float>({.rule = "sgd", .learning_rate = 1}, 2);
  table.sync();
  for (const auto& slot : mailboxes.full()) {
    rule->apply(table.shard(), slot.gradient);
    table.sync();
    mailboxes.release(slot.worker);
  }
  core::barrier(world);
  table.pull(0, values);
  assert(values == Floats({2, 0}));
  core::barrier(world);
}

#include "ps/trainer/gradient_exchange.hpp"

void exchange_gradients(const core::Communicator& world) {
  ps::TrainingOptions options;
  options.strategy = "sync";
  options.update = ps::UpdateOptions{.rule = "sgd", .learning_rate = 1};
  Floats parameters{4, 4};
  ps::GradientExchange<float> exchange(world, options, {{2}}, parameters);
  exchange.serve();
  exchange.step(Floats{1, 2}, parameters);
  exchange.finish(parameters);
  assert(parameters == Floats({3, 2}));
}

#include "ps/trainer.hpp"

/// Only linked.
Floats predict(const ps::Trainer<float>& trainer, const ps::Examples<float>& rows, ps::Evaluation& evaluation) {
  const ps::TrainedModel<float> trained = trainer.trained();
  evaluation = trained.evaluate(rows);
  Floats predictions = trained.predict(rows, 0, rows.rows);
  trained.meet();
  return predictions;
}

ps::CheckpointOptions without_a_clock() {
  return {.directory = "checkpoints", .seconds = 0};
}

#include "core/run/runtime.hpp"

int main(int argc, char** argv) {
  return core::run_driver("parameter_server", argc, argv, [](const core::Communicator& world, int, char**) {
    use_sparse_tables(world);
    count(world);
    deposit(world);
    exchange_gradients(world);
    return core::ExitCode::success;
  });
}
