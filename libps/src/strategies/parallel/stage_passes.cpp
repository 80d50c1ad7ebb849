#include "strategies/parallel/stage_passes.hpp"

#include <algorithm>
#include <utility>

#include "models/layers/products.hpp"
#include "ps/training/training_job.hpp"
#include "strategies/consistency/lockstep_loop.hpp"

namespace ps {
namespace {

/// While it lives, the watchdog counts the time as this rank's silence.
class Computing {
 public:
  explicit Computing(TrainingJob* job) noexcept : job_(job) {
    if (job_ != nullptr) job_->computing();
  }
  ~Computing() {
    if (job_ != nullptr) job_->waiting();
  }
  Computing(const Computing&) = delete;
  Computing& operator=(const Computing&) = delete;

 private:
  TrainingJob* job_;
};

} // namespace

template <class T>
std::vector<T> BufferPool<T>::take(std::size_t count) {
  if (auto found = free_.extract(count)) return std::move(found.mapped());
  bytes_ += count * sizeof(T);
  return std::vector<T>(count);
}

template <class T>
void BufferPool<T>::give(std::vector<T>& buffer) {
  if (const std::size_t size = buffer.size(); size != 0) free_.emplace(size, std::exchange(buffer, {}));
}

template <class T>
StagePasses<T>::StagePasses(const TrainingSite<T>& site, const core::Communicator& comm, const ModelSlice<T>& slice,
                            ShardedOptimiser<T>& optimiser, BufferPool<T>& pool)
    : site_(site),
      steps_(slice.steps()),
      parts_(slice.parts().size()),
      lanes_(optimiser.lanes()),
      optimiser_(&optimiser),
      pool_(&pool),
      reducer_(comm, mean_in_worker_order()),
      layout_(comm, slice.parts()) {}

template <class T>
Batch<T> StagePasses<T>::input_of(const InFlight& flight, std::size_t s, std::size_t part, std::size_t lane) const {
  if (flight.values[s].empty()) return flight.examples[lane];
  Batch<T> input;
  input.rows = flight.rows;
  input.features = steps_[s].layer->inputs();
  input.dense = matrix_in<const T>(flight.values[s], input.rows * input.features, part, lane);
  return input;
}

template <class T>
void StagePasses<T>::add_parts(std::vector<T>& addends) {
  std::vector<T> sum = pool_->take(addends.size() / parts_);
  std::vector<std::span<const T>> mine;
  for (std::size_t part = 0; part < parts_; ++part) mine.emplace_back(&addends[part * sum.size()], sum.size());
  const std::size_t sent = reducer_.bytes_sent(), steps = reducer_.steps();
  reducer_.all_reduce_many(layout_, std::span<const std::span<const T>>(mine), std::span(sum),
                           collectives::Operation::sum);
  site_.measured.messages += reducer_.steps() - steps;
  site_.measured.bytes_pushed += reducer_.bytes_sent() - sent;
  site_.measured.bytes_pulled += reducer_.bytes_sent() - sent;
  pool_->give(addends);
  addends = std::move(sum);
}

template <class T>
void StagePasses<T>::forward_step(std::span<const T> parameters, InFlight& flight, std::size_t s) {
  const Step& step = steps_[s];
  const std::size_t size = flight.rows * step.layer->outputs();
  std::vector<T> output = pool_->take(step.parts * lanes_ * size);
  for (std::size_t part = 0; part < step.parts; ++part) {
    for (std::size_t lane = 0; lane < lanes_; ++lane) {
      const Computing computing(site_.job);
      step.layer->forward(parameters.subspan(step.first + part * step.count, step.count),
                          input_of(flight, s, part, lane), matrix_in<T>(output, size, part, lane));
    }
  }
  if (step.cut == Cut::inputs) add_parts(output);
  if (step.residual != 0) add_multiple(output.size(), T{1}, flight.values[s + 1 - step.residual].data(), output.data());
  flight.values[s + 1] = std::move(output);
}

template <class T>
void StagePasses<T>::forward(std::span<const T> parameters, InFlight& flight, std::vector<T> input) {
  flight.values.resize(steps_.size() + 1);
  flight.values.front() = std::move(input);
  for (std::size_t s = 0, block = 0; s < steps_.size(); ++s) {
    forward_step(parameters, flight, s);
    if (s + 1 < steps_.size() && !steps_[s + 1].begins_block) continue;
    if (site_.options.parallel->recompute)
      for (std::size_t inner = block + 1; inner <= s; ++inner) pool_->give(flight.values[inner]);
    block = s + 1;
  }
}

template <class T>
void StagePasses<T>::add_gradient_in_pieces(const InFlight& flight, std::size_t s, std::size_t part,
                                            std::span<const T> gradient) {
  const Step& step = steps_[s];
  const std::size_t unit = step.layer->piece_unit(), piece = std::max(unit, optimiser_->piece_limit() / unit * unit);
  for (std::size_t done = 0; done < step.count; done += piece) {
    const std::size_t first = step.first + part * step.count + done, count = std::min(piece, step.count - done);
    for (std::size_t lane = 0; lane < lanes_; ++lane) {
      const Computing computing(site_.job);
      step.layer->add_gradient_piece(input_of(flight, s, part, lane),
                                     matrix_in(gradient, flight.rows * step.layer->outputs(), part, lane), done,
                                     optimiser_->open(lane, first, count));
    }
    optimiser_->close(first, count);
  }
}

template <class T>
std::vector<T> StagePasses<T>::backward_step(std::span<const T> parameters, const InFlight& flight, std::size_t s,
                                             std::span<const T> gradient) {
  const Step& step = steps_[s];
  const std::size_t inputs = flight.rows * step.layer->inputs(), outputs = flight.rows * step.layer->outputs();
  const bool in_pieces = optimiser_->piece_limit() != 0 && step.layer->piece_unit() != 0;
  std::vector<T> below = pool_->take(flight.values[s].empty() ? 0 : step.parts * lanes_ * inputs);
  for (std::size_t part = 0; part < step.parts; ++part) {
    const std::size_t first = step.first + part * step.count;
    for (std::size_t lane = 0; lane < lanes_; ++lane) {
      const Computing computing(site_.job);
      step.layer->backward(parameters.subspan(first, step.count), input_of(flight, s, part, lane),
                           matrix_in<const T>(flight.values[s + 1], outputs, part, lane),
                           matrix_in(gradient, outputs, part, lane),
                           in_pieces ? std::span<T>() : optimiser_->open(lane, first, step.count),
                           matrix_in<T>(below, inputs, part, lane));
    }
    if (in_pieces)
      add_gradient_in_pieces(flight, s, part, gradient);
    else
      optimiser_->close(first, step.count);
  }
  if (step.cut == Cut::outputs && !below.empty()) add_parts(below);
  return below;
}

template <class T>
std::vector<T> StagePasses<T>::backward(std::span<const T> parameters, InFlight& flight, std::vector<T> gradient) {
  std::vector<T> around; // the gradient on its way around the layers of a residual connection
  for (std::size_t end = steps_.size(); end > 0;) {
    std::size_t begin = end - 1;
    while (!steps_[begin].begins_block) --begin;
    if (site_.options.parallel->recompute)
      for (std::size_t s = begin; s + 1 < end; ++s) forward_step(parameters, flight, s);
    for (std::size_t s = end, residual_begin = end; s-- > begin;) {
      std::vector<T> below = backward_step(parameters, flight, s, gradient);
      if (steps_[s].residual != 0) {
        around = std::exchange(gradient, {});
        residual_begin = s + 1 - steps_[s].residual;
      }
      if (s == residual_begin) {
        add_multiple(below.size(), T{1}, around.data(), below.data());
        pool_->give(around);
      }
      pool_->give(gradient);
      pool_->give(flight.values[s + 1]);
      gradient = std::move(below);
    }
    end = begin;
  }
  pool_->give(flight.values.front());
  return gradient;
}

template class BufferPool<float>;
template class BufferPool<double>;
template class StagePasses<float>;
template class StagePasses<double>;

} // namespace ps
