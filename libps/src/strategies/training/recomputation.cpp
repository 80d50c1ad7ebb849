// A step travels as a packed table of one row.
#include "strategies/training/recomputation.hpp"

#include <fmt/format.h>

#include "core/detail/checkpoint/table.hpp"
#include "core/mpi/collectives.hpp"
#include "core/mpi/waiting.hpp"

namespace ps {

template <class T>
void Recomputation<T>::ask(std::size_t worker, std::uint64_t step, std::span<const T> parameters, const Batch<T>& batch,
                           std::uint32_t checksum) {
  core::checkpoint::Part part;
  core::checkpoint::Table& table = part.emplace_back("step", 1);
  const auto add_number = [&](const char* name, std::uint64_t number) { table.add<std::uint64_t>(name, {&number, 1}); };
  const auto add_list = [&](const char* name, auto entries) { table.add_list(name, {entries.size()}, entries); };
  add_number("worker", worker);
  add_number("step", step);
  add_number("checksum", checksum);
  add_number("features", batch.features);
  add_list("parameters", parameters);
  add_list("dense", batch.dense);
  add_list("row_begin", batch.row_begin);
  add_list("keys", batch.keys);
  add_list("values", batch.values);
  add_list("labels", batch.labels);
  add_list("weights", batch.weights);
  Message& message = outgoing_.emplace_back(Message{core::checkpoint::pack(part), {}});
  message.request = core::start_send<std::byte>(comm_, message.bytes, (comm_.rank() + 1) % comm_.size(), 0);
  ++asked_;
}

template <class T>
void Recomputation<T>::compare(std::span<const std::byte> bytes) {
  const core::checkpoint::Part part = core::checkpoint::unpack(bytes);
  const core::checkpoint::Table& table = part.front();
  const auto number = [&](const char* name) { return table.column<std::uint64_t>(name).front(); };
  const Batch<T> batch{.rows = table.column<T>("labels").size(),
                       .features = number("features"),
                       .dense = table.column<T>("dense"),
                       .row_begin = table.column<std::size_t>("row_begin"),
                       .keys = table.column<std::uint64_t>("keys"),
                       .values = table.column<T>("values"),
                       .labels = table.column<T>("labels"),
                       .weights = table.column<T>("weights")};
  std::vector<T> gradient(model_->parameter_count());
  (void)model_->loss_and_gradient(table.column<T>("parameters"), batch, gradient);
  ++compared_;
  if (core::checkpoint::checksum_of(std::as_bytes(std::span(gradient))) == number("checksum")) return;
  checks_->report(fmt::format("recompute: step {} of worker {} gives another gradient on rank {}", number("step"),
                              number("worker"), comm_.rank()));
}

template <class T>
void Recomputation<T>::serve() {
  while (!outgoing_.empty() && outgoing_.front().request.test()) outgoing_.pop_front();
  for (;; incoming_.reset()) {
    if (!incoming_) {
      const std::optional<core::Arrival> arrival = core::probe<std::byte>(comm_, 0);
      if (!arrival) return;
      incoming_ = Message{core::checkpoint::Bytes(arrival->count), {}};
      incoming_->request = core::start_receive<std::byte>(comm_, incoming_->bytes, arrival->source, 0);
    }
    if (!incoming_->request.test()) return;
    compare(incoming_->bytes);
  }
}

template <class T>
void Recomputation<T>::finish() {
  core::quiet_barrier(comm_);
  const auto previous = static_cast<std::size_t>((comm_.rank() + comm_.size() - 1) % comm_.size());
  const std::uint64_t expected = core::all_gather(comm_, asked_)[previous];
  // Nothing is sent with this tag: unlike a probe, a receive reports the death of its sender.
  core::Request failure_watch = core::start_receive<std::byte>(comm_, {}, static_cast<int>(previous), 1);
  for (core::Backoff backoff; compared_ < expected || !outgoing_.empty(); backoff.pause()) {
    (void)failure_watch.test();
    serve();
  }
}

template class Recomputation<float>;
template class Recomputation<double>;

} // namespace ps
