#include "strategies/parallel/pipeline_stage.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include "core/detail/clock.hpp"
#include "core/mpi/collectives.hpp"

namespace ps {
namespace {

constexpr int kUp = 1, kDown = -1;

/// The ranks that differ from this one in `axis` alone.
core::Communicator group_along(const core::Communicator& all, const Grid& grid, std::size_t Grid::Place::*axis) {
  Grid::Place first = grid.place_of(all.rank());
  first.*axis = 0;
  return all.split(all.rank() < grid.ranks() ? grid.rank_at(first) : all.rank(), all.rank());
}

/// Rank 0's `values` in every rank's `copy`. Collective.
template <class Number>
void copy_to_all(const core::Communicator& comm, std::span<const Number> values, std::vector<Number>& copy) {
  copy.assign(values.begin(), values.end());
  if (comm.size() == 1) return;
  copy.resize(core::broadcast_value(comm, copy.size(), 0));
  core::broadcast(comm, std::span(copy), 0);
}

} // namespace

GridGroups::GridGroups(const core::Communicator& all, const Grid& grid)
    : data(group_along(all, grid, &Grid::Place::data)),
      tensor(group_along(all, grid, &Grid::Place::tensor)),
      pipeline(group_along(all, grid, &Grid::Place::stage)) {}

template <class T>
PipelineStage<T>::PipelineStage(const TrainingSite<T>& site, const Network<T>& network, const GridGroups& groups,
                                ModelSlice<T> slice)
    : site_(site),
      loss_(&network.loss()),
      groups_(&groups),
      slice_(std::move(slice)),
      parameters_(slice_.parameter_count()),
      optimiser_(site, groups.data, slice_),
      passes_(site, groups.tensor, slice_, optimiser_, pool_),
      first_worker_(site.roles.workers_of(groups.data.rank()).front()),
      micro_batches_(site.options.batch, site.options.parallel->micro_batches),
      turns_(turns_of(site.options.parallel->schedule, static_cast<std::size_t>(groups.pipeline.rank()),
                      static_cast<std::size_t>(groups.pipeline.size()), micro_batches_.servers())),
      batches_(optimiser_.lanes()),
      flights_(micro_batches_.servers()),
      outputs_sent_(flights_.size()) {
  std::vector<T> whole(network.parameter_count());
  network.initialise(whole, site.options.seed);
  slice_.take_from(whole, parameters_);
  for (const double part : {1.0 / 3, 2.0 / 3}) { // of a gradient's time: forward, backward
    PaceOptions pace = site.options.pace;
    pace.gradient_seconds *= part / static_cast<double>(flights_.size()) / groups.pipeline.size();
    for (std::size_t lane = 0; lane < batches_.size(); ++lane) paces_.emplace_back(pace, first_worker_ + lane);
  }
}

/// Only the ranks that carry the workers have their rows.
template <class T>
void PipelineStage<T>::share_batches(std::uint64_t round) {
  const core::Communicator& tensor = groups_->tensor;
  targets_.clear();
  for (std::size_t lane = 0; is_first() && lane < batches_.size(); ++lane) {
    const Batch<T> batch = tensor.rank() == 0 ? site_.workers[lane].batch(round) : Batch<T>();
    Examples<T>& copy = batches_[lane];
    copy.rows = site_.options.batch;
    copy.features = slice_.steps().front().layer->inputs();
    copy_to_all(tensor, batch.dense, copy.dense);
    if (copy.dense.empty()) {
      copy_to_all(tensor, batch.row_begin, copy.row_begin);
      copy_to_all(tensor, batch.keys, copy.keys);
      copy_to_all(tensor, batch.values, copy.values);
    }
    targets_.insert(targets_.end(), batch.labels.begin(), batch.labels.end());
    if (tensor.rank() == 0) targets_.push_back(site_.workers[lane].weight());
  }
  targets_.resize(batches_.size() * (site_.options.batch + 1));
  if (is_first()) core::broadcast(tensor, std::span(targets_), 0);
  core::broadcast(groups_->pipeline, std::span(targets_), 0);
}

template <class T>
std::vector<T> PipelineStage<T>::receive(std::size_t count, int direction) {
  std::vector<T> data = pool_.take(count);
  receive_politely(groups_->pipeline, std::span(data), groups_->pipeline.rank() + direction);
  site_.measured.bytes_pulled += count * sizeof(T);
  return data;
}

template <class T>
core::Request PipelineStage<T>::start_send(std::span<const T> data, int direction) {
  ++site_.measured.messages;
  site_.measured.bytes_pushed += data.size_bytes();
  return core::start_send(groups_->pipeline, data, groups_->pipeline.rank() + direction, 0);
}

template <class T>
void PipelineStage<T>::end_turn(Pace::Time start, bool is_forward) {
  const auto now = std::chrono::steady_clock::now();
  for (const Pace& pace : std::span(paces_).subspan(is_forward ? 0 : batches_.size(), batches_.size()))
    if (pace.pads()) Pace::wait_until(pace.ready_at(start, now - start));
  busy_seconds_ += std::chrono::duration<double>(std::chrono::steady_clock::now() - start).count();
}

template <class T>
void PipelineStage<T>::forward(std::size_t micro_batch) {
  InFlight& flight = flights_[micro_batch];
  flight.rows = micro_batches_.length(micro_batch);
  flight.examples.clear();
  std::vector<T> input;
  if (is_first()) {
    for (const Examples<T>& batch : batches_)
      flight.examples.push_back(batch.view().slice(micro_batches_.begin(micro_batch), flight.rows));
  } else {
    input = receive(batches_.size() * flight.rows * slice_.steps().front().layer->inputs(), kDown);
  }
  const auto start = std::chrono::steady_clock::now();
  passes_.forward(parameters_, flight, std::move(input));
  end_turn(start, true);
  if (!is_last()) outputs_sent_[micro_batch] = start_send(flight.values.back(), kUp);
}

template <class T>
std::vector<T> PipelineStage<T>::loss_gradient(std::size_t micro_batch) {
  const InFlight& flight = flights_[micro_batch];
  const std::span<const T> scores = flight.values.back();
  const std::size_t outputs = site_.model.outputs(), batch = site_.options.batch;
  std::vector<T> gradient = pool_.take(scores.size());
  for (std::size_t lane = 0, first = 0; lane < batches_.size(); ++lane) {
    const std::span<const T> targets = std::span(targets_).subspan(lane * (batch + 1), batch + 1);
    const std::span<const T> labels = targets.subspan(micro_batches_.begin(micro_batch), flight.rows);
    const T share = targets.back() / static_cast<T>(batch);
    loss_->check_labels(labels, outputs);
    for (const T label : labels) {
      const std::span<T> row = std::span(gradient).subspan(first, outputs);
      (void)loss_->of_row(scores.subspan(first, outputs), label, row);
      for (T& derivative : row) derivative *= share;
      first += outputs;
    }
  }
  return gradient;
}

template <class T>
void PipelineStage<T>::backward(std::size_t micro_batch) {
  InFlight& flight = flights_[micro_batch];
  std::vector<T> gradient = is_last() ? loss_gradient(micro_batch) : receive(flight.values.back().size(), kUp);
  wait_politely(outputs_sent_[micro_batch]); // it has arrived, as its gradient has
  for (; !gradients_sent_.empty() && gradients_sent_.front().request.test(); gradients_sent_.pop_front())
    pool_.give(gradients_sent_.front().data);
  const auto start = std::chrono::steady_clock::now();
  gradient = passes_.backward(parameters_, flight, std::move(gradient));
  end_turn(start, false);
  if (is_first()) return;
  Sent& sent = gradients_sent_.emplace_back(Sent{std::move(gradient), {}});
  sent.request = start_send(sent.data, kDown);
}

template <class T>
void PipelineStage<T>::train_round(std::uint64_t round) {
  const core::Stopwatch watch;
  const double busy_before = busy_seconds_;
  share_batches(round);
  for (const Turn& turn : turns_) {
    if (turn.forward)
      forward(turn.micro_batch);
    else
      backward(turn.micro_batch);
  }
  for (; !gradients_sent_.empty(); gradients_sent_.pop_front()) {
    wait_politely(gradients_sent_.front().request);
    pool_.give(gradients_sent_.front().data);
  }
  schedule_seconds_ += watch.seconds();
  for (const Worker<T>& worker : site_.workers)
    site_.measured.wait_seconds[worker.number()] += watch.seconds() - (busy_seconds_ - busy_before);
  optimiser_.step(parameters_);
}

template <class T>
RankMemory PipelineStage<T>::memory() const {
  return {parameters_.size() * sizeof(T), optimiser_.gradient_bytes(), optimiser_.state_bytes(), pool_.bytes()};
}

template class PipelineStage<float>;
template class PipelineStage<double>;

} // namespace ps
