#include "strategies/stragglers/quorum.hpp"

#include <algorithm>

namespace ps {

Quorum::Quorum(const core::Communicator& comm, const Roles& roles, const TrainingOptions& options,
               const GradientCode* code, core::WindowUse use)
    : workers_(roles.workers()),
      backups_(options.backups),
      code_(code),
      is_first_server_(comm.rank() == roles.servers().front()) {
  if (options.passes_stragglers() && roles.servers().size() > 1)
    choices_.emplace(comm, workers_ + 1, roles.servers().front(), use);
}

std::vector<std::size_t> Quorum::choose(std::uint64_t round, const std::vector<std::size_t>& present,
                                        std::size_t evicted) {
  if (present.empty()) return {};
  if (!choices_) return decide(round, present, evicted);
  const auto update = static_cast<std::int64_t>(round + 1);
  std::vector<std::size_t> chosen = is_first_server_ ? decide(round, present, evicted) : read_choice(update);
  if (chosen.empty() || !std::ranges::includes(present, chosen)) return {};
  if (is_first_server_) {
    for (const std::size_t worker : chosen) choices_->write(worker, update);
    choices_->write(workers_, update);
  }
  return chosen;
}

std::vector<std::size_t> Quorum::decide(std::uint64_t round, std::vector<std::size_t> present,
                                        std::size_t evicted) const {
  if (code_ != nullptr) return code_->sufficient(present);
  if (present.size() + std::max(backups_, evicted) < workers_) return {};
  // Where more have arrived at once, they take turns at being dropped: else a share would never be learnt from.
  while (present.size() + backups_ > workers_)
    present.erase(present.begin() + static_cast<std::ptrdiff_t>(round % present.size()));
  return present;
}

std::vector<std::size_t> Quorum::read_choice(std::int64_t update) {
  if (choices_->read(workers_) != update) return {};
  std::vector<std::int64_t> last_updates(workers_);
  choices_->read_all(last_updates);
  std::vector<std::size_t> chosen;
  for (std::size_t worker = 0; worker < workers_; ++worker)
    if (last_updates[worker] == update) chosen.push_back(worker);
  return chosen;
}

} // namespace ps
