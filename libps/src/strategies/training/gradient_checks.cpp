#include "strategies/training/gradient_checks.hpp"

#include <algorithm>
#include <cmath>

#include <fmt/format.h>

#include "core/detail/checkpoint/table.hpp"
#include "core/error.hpp"
#include "core/mpi/collectives.hpp"
#include "core/random.hpp"
#include "core/run/log.hpp"
#include "core/run/option_name.hpp"
#include "ps/training/training_job.hpp"
#include "strategies/training/recomputation.hpp"

namespace ps {
namespace {

constexpr double kFarOutside = 4;   // times the bound of a range of norms
constexpr double kNarrowing = 0.99; // of each bound, with each gradient

} // namespace

template <class T>
GradientChecks<T>::GradientChecks(const core::Communicator& comm, const Roles& roles, const TrainingOptions& options,
                                  Model<T>& model, TrainingJob* job)
    : comm_(&comm),
      verify_(options.verify),
      steps_per_round_(steps_per_round(options)),
      job_(job),
      injects_(!options.flips.empty()) {
  constexpr std::size_t kBits = 8 * sizeof(T);
  const std::size_t elements = model.parameter_count();
  for (BitFlip flip : options.flips) {
    flip.bit = flip.bit.value_or(kBits - 2);
    flip.element = flip.element.value_or(core::CounterRandom(options.seed, flip.worker, flip.step).below(elements));
    if (flip.worker >= roles.workers() || *flip.element >= elements || *flip.bit >= kBits)
      throw core::InputError(fmt::format("{} bitflip: there are {} workers, {} elements and {} bits, counted from 0",
                                         core::option_name("inject"), roles.workers(), elements, kBits));
    if (roles.rank_of(flip.worker) == comm.rank()) flips_.push_back(flip);
  }
  if (verify_.recompute_every > 0) recomputation_ = std::make_unique<Recomputation<T>>(comm, model, *this);
}

template <class T>
GradientChecks<T>::~GradientChecks() = default;

template <class T>
double GradientChecks<T>::compute(std::size_t worker, std::uint64_t step, Model<T>& model,
                                  std::span<const T> parameters, const Batch<T>& batch, std::span<T> gradient,
                                  const GradientReady& ready) {
  const bool recomputed = recomputation_ && step % verify_.recompute_every == 0;
  const bool is_checked = recomputed || verify_.norm || injects_;
  GradientReady reporting;
  if (ready && !is_checked) {
    reporting = [this, &ready](std::size_t first, std::size_t count) {
      if (job_ != nullptr) job_->waiting(); // `ready` may wait for a rank that is silent
      ready(first, count);
      if (job_ != nullptr) job_->computing();
    };
  }
  if (job_ != nullptr) {
    job_->reach(step);
    job_->computing();
  }
  const double loss = model.loss_and_gradient(parameters, batch, gradient, reporting);
  if (job_ != nullptr) job_->waiting();
  if (!is_checked) return loss;

  inject(false, worker, step, 0, gradient.size(), std::as_writable_bytes(gradient));
  if (verify_.norm && !has_usual_norm(worker, gradient)) {
    const std::uint32_t before = core::checkpoint::checksum_of(std::as_bytes(gradient));
    (void)model.loss_and_gradient(parameters, batch, gradient);
    if (core::checkpoint::checksum_of(std::as_bytes(gradient)) != before) {
      report(fmt::format("norm: step {} of worker {} gives another gradient the second time", step, worker));
      ranges_.erase(worker);
    }
  }
  if (recomputed)
    recomputation_->ask(worker, step, parameters, batch, core::checkpoint::checksum_of(std::as_bytes(gradient)));
  if (ready) ready(0, gradient.size());
  return loss;
}

template <class T>
bool GradientChecks<T>::has_usual_norm(std::size_t worker, std::span<const T> gradient) {
  double squares = 0;
  for (const T x : gradient) squares += static_cast<double>(x) * static_cast<double>(x);
  const double norm = std::sqrt(squares);
  if (!std::isfinite(norm)) return false;
  const auto [entry, is_first] = ranges_.try_emplace(worker, NormRange{norm, norm});
  NormRange& range = entry->second;
  const bool usual = !is_first && norm >= range.least / kFarOutside && norm <= range.most * kFarOutside;
  range = {std::min(norm, range.least / kNarrowing), std::max(norm, range.most * kNarrowing)};
  return usual;
}

template <class T>
void GradientChecks<T>::inject_on_wire(std::size_t worker, std::uint64_t round, std::size_t first, std::size_t count,
                                       std::span<std::byte> message) {
  inject(true, worker, (round + 1) * steps_per_round_ - 1, first, count, message);
}

/// A compressed message is shorter than its elements: the position wraps around.
template <class T>
void GradientChecks<T>::inject(bool on_wire, std::size_t worker, std::uint64_t step, std::size_t first,
                               std::size_t count, std::span<std::byte> bytes) {
  std::erase_if(flips_, [&](const BitFlip& flip) {
    if (flip.on_wire != on_wire || flip.worker != worker || flip.step > step) return false;
    if (*flip.element < first || *flip.element >= first + count) return false;
    bytes[((*flip.element - first) * sizeof(T) + *flip.bit / 8) % bytes.size()] ^= std::byte{1} << (*flip.bit % 8);
    return true;
  });
}

template <class T>
void GradientChecks<T>::warn_of_unused_flips() const {
  for (const BitFlip& flip : flips_)
    core::log_warning(
        fmt::format("warning: {}: the job ended without step {} of worker {}, so no bit was flipped there",
                    core::option_name("inject"), flip.step, flip.worker));
}

template <class T>
void GradientChecks<T>::serve() {
  if (recomputation_) recomputation_->serve();
}

template <class T>
void GradientChecks<T>::report(const std::string& finding) {
  if (finding_.empty()) finding_ = finding;
}

template <class T>
std::string GradientChecks<T>::agree_on_finding() {
  if (recomputation_) recomputation_->finish();
  const int first = core::all_reduce_value(*comm_, has_finding() ? comm_->rank() : comm_->size(), core::Reduce::min);
  if (first < comm_->size()) finding_ = core::broadcast_string(*comm_, finding_, first);
  return finding_;
}

template class GradientChecks<float>;
template class GradientChecks<double>;

} // namespace ps
