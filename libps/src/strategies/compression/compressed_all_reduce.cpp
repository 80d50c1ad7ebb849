#include "strategies/compression/compressed_all_reduce.hpp"

#include <algorithm>

#include "core/mpi/waiting.hpp"
#include "strategies/training/worker.hpp"

namespace ps {
namespace {

constexpr int kAddendTag = 1, kMeanTag = 2;

} // namespace

template <class T>
CompressedAllReduce<T>::CompressedAllReduce(const TrainingSite<T>& site)
    : site_(site),
      comm_(site.comm.duplicate()),
      codec_(site, true),
      mean_(site.model.parameter_count()),
      decoded_(kLargestBlock),
      messages_(site.workers.size(), std::vector<std::byte>(codec_.bytes())),
      means_(codec_.blocks().size()) {
  std::vector<std::size_t> owned(site.roles.workers()); // elements
  for (const Block& block : codec_.blocks()) {
    const auto least = std::ranges::min_element(owned);
    *least += block.count;
    owners_.push_back(static_cast<std::size_t>(least - owned.begin()));
    addends_.emplace_back(site.roles.rank_of(owners_.back()) == comm_.rank() ? owned.size() : 0);
  }
}

template <class T>
void CompressedAllReduce<T>::begin(std::uint64_t round) {
  const std::span<const Block> blocks = codec_.blocks();
  round_ = round;
  to_send_.assign(site_.workers.size(), blocks.size());
  to_average_ = to_decode_ = blocks.size();
  for (std::size_t worker = 0; worker < site_.roles.workers(); ++worker) {
    for (std::size_t b = blocks.size(); b-- > 0;)
      if (!addends_[b].empty()) receive(addends_[b][worker], blocks[b], worker, kAddendTag);
  }
  for (std::size_t b = blocks.size(); b-- > 0;) receive(means_[b], codec_.blocks_of_means()[b], owners_[b], kMeanTag);
}

template <class T>
void CompressedAllReduce<T>::contribute(std::size_t place, std::span<const T> gradient, std::size_t first) {
  const std::uint64_t before = site_.measured.bytes_pushed;
  for (std::size_t& left = to_send_[place]; left > 0 && codec_.blocks()[left - 1].first >= first; --left) {
    send(codec_.encode(codec_.blocks()[left - 1], gradient, place, round_, messages_[place]),
         site_.roles.rank_of(owners_[left - 1]), kAddendTag);
  }
  advance();
  if (first > 0) site_.measured.bytes_overlapped += site_.measured.bytes_pushed - before;
}

template <class T>
std::span<const T> CompressedAllReduce<T>::finish() {
  for (core::Backoff backoff(std::chrono::microseconds{100}); to_decode_ > 0;) {
    if (advance())
      backoff.reset();
    else
      backoff.pause();
  }
  core::wait_all(sends_);
  sends_.clear();
  return mean_;
}

template <class T>
bool CompressedAllReduce<T>::advance() {
  const std::size_t before = to_average_ + to_decode_;
  const auto has_arrived = [](Incoming& incoming) { return incoming.request.test(); };
  while (to_average_ > 0 && std::ranges::all_of(addends_[to_average_ - 1], has_arrived)) average(--to_average_);
  while (to_decode_ > 0 && has_arrived(means_[to_decode_ - 1])) {
    const Block& block = codec_.blocks_of_means()[--to_decode_];
    codec_.decode(block, means_[to_decode_].bytes, owners_[to_decode_],
                  std::span(mean_).subspan(block.first, block.count));
  }
  return to_average_ + to_decode_ < before;
}

template <class T>
void CompressedAllReduce<T>::average(std::size_t b) {
  if (addends_[b].empty()) return;
  const Block& block = codec_.blocks()[b];
  const std::span<T> sum = std::span(mean_).subspan(block.first, block.count);
  codec_.decode(block, addends_[b].front().bytes, 0, sum);
  for (std::size_t worker = 1; worker < addends_[b].size(); ++worker) {
    codec_.decode(block, addends_[b][worker].bytes, worker, std::span(decoded_).first(block.count));
    for (std::size_t i = 0; i < sum.size(); ++i) sum[i] += decoded_[i];
  }
  const auto workers = static_cast<T>(addends_[b].size());
  for (T& x : sum) x /= workers;
  const std::size_t place = owners_[b] - site_.workers.front().number();
  const std::span<const std::byte> part =
      codec_.encode(codec_.blocks_of_means()[b], mean_, place, round_, messages_[place]);
  for (int rank = 0; rank < comm_.size(); ++rank) send(part, rank, kMeanTag);
}

template <class T>
void CompressedAllReduce<T>::send(std::span<const std::byte> part, int rank, int tag) {
  sends_.push_back(core::start_send(comm_, part, rank, tag));
  if (rank == comm_.rank()) return;
  ++site_.measured.messages;
  site_.measured.bytes_pushed += part.size();
  site_.measured.bytes_pulled += part.size(); // what all send is what all receive
}

template <class T>
void CompressedAllReduce<T>::receive(Incoming& incoming, const Block& block, std::size_t worker, int tag) {
  incoming.bytes.resize(block.bytes);
  incoming.request = core::start_receive<std::byte>(comm_, incoming.bytes, site_.roles.rank_of(worker), tag);
}

template class CompressedAllReduce<float>;
template class CompressedAllReduce<double>;

} // namespace ps
