#include "servers/messenger.hpp"

#include <algorithm>
#include <bit>
#include <functional>
#include <utility>

#include "core/detail/mpi/request.hpp"
#include "core/detail/mpi/window.hpp"
#include "core/error.hpp"
#include "core/mpi/collectives.hpp"
#include "core/mpi/window_transport.hpp"
#include "core/run/served_windows.hpp"

namespace ps::detail {

/// A stream of words from each rank to each other one.
class Transport {
 public:
  using Take = std::function<void(int source, std::span<const std::uint64_t>)>;

  virtual ~Transport() = default;
  /// Returns how many of the first words it has accepted. They must stay in place until commit().
  virtual std::size_t write(int peer, std::span<const std::uint64_t> words) = 0;
  virtual void commit() {}
  virtual void read(const Take& take) = 0;
  /// Words that it has accepted still need this rank to move on.
  [[nodiscard]] virtual bool is_sending() const { return false; }
  virtual void close() {}
};

namespace {

class RingTransport final : public Transport {
 public:
  RingTransport(const core::Communicator& comm, core::WindowUse use)
      : rank_(comm.rank()),
        ranks_(static_cast<std::size_t>(comm.size())),
        ring_(std::bit_floor(std::clamp(kAllRings / ranks_, kShortestRing, kLongestRing))),
        rings_(comm, ranks_ * ring_, use),
        counters_(comm, 2 * ranks_, use),
        seen_(2 * ranks_),
        written_(ranks_),
        read_(ranks_),
        reported_(ranks_) {}

  std::size_t write(int peer, std::span<const std::uint64_t> words) override {
    const auto p = static_cast<std::size_t>(peer);
    const std::size_t count = std::min(words.size(), ring_ - static_cast<std::size_t>(written_[p] - seen_[ranks_ + p]));
    if (count == 0) return 0;
    const std::size_t at = static_cast<std::size_t>(written_[p]) % ring_, first = std::min(count, ring_ - at);
    rings_.put(words.first(first), peer, own() * ring_ + at);
    if (first < count) rings_.put(words.subspan(first, count - first), peer, own() * ring_);
    written_[p] += static_cast<std::int64_t>(count);
    if (written_to_.empty() || written_to_.back() != peer) written_to_.push_back(peer);
    return count;
  }

  void commit() override {
    if (written_to_.empty()) return;
    rings_.flush_all(); // before any counter says that the words are there
    for (const int peer : written_to_) store(written_[static_cast<std::size_t>(peer)], peer, own());
    counters_.flush_all();
    written_to_.clear();
  }

  void read(const Take& take) override {
    core::progress();
    counters_.atomic_get(seen_, rank_, 0);
    counters_.flush(rank_);
    for (std::size_t p = 0; p < ranks_; ++p) {
      if (seen_[p] == read_[p]) continue;
      rings_.sync();
      const std::span<const std::uint64_t> ring = rings_.local().subspan(p * ring_, ring_);
      const auto count = static_cast<std::size_t>(seen_[p] - read_[p]);
      const std::size_t at = static_cast<std::size_t>(read_[p]) % ring_, first = std::min(count, ring_ - at);
      const auto peer = static_cast<int>(p);
      take(peer, ring.subspan(at, first));
      take(peer, ring.first(count - first));
      read_[p] = seen_[p];
      if (static_cast<std::size_t>(read_[p] - reported_[p]) < ring_ / 4) continue;
      rings_.sync(); // the loads are over before the sender may overwrite
      reported_[p] = read_[p];
      store(reported_[p], peer, ranks_ + own());
      counters_.flush(peer);
    }
  }

 private:
  static constexpr std::size_t kAllRings = 1 << 19, kShortestRing = 1 << 9, kLongestRing = 1 << 16; // words

  [[nodiscard]] std::size_t own() const noexcept { return static_cast<std::size_t>(rank_); }
  void store(const std::int64_t& value, int peer, std::size_t counter) {
    counters_.accumulate({&value, 1}, peer, counter, core::RmaOperation::replace);
  }

  int rank_;
  std::size_t ranks_, ring_;
  core::Window<std::uint64_t> rings_;   // of each sender
  core::Window<std::int64_t> counters_; // words that each peer has written here; then those that it has read of ours
  std::vector<std::int64_t> seen_;      // a copy of these
  std::vector<std::int64_t> written_, read_, reported_; // by peer
  std::vector<int> written_to_;                         // since the last commit()
};

class SendTransport final : public Transport {
 public:
  explicit SendTransport(const core::Communicator& comm) : comm_(comm) {}

  std::size_t write(int peer, std::span<const std::uint64_t> words) override {
    const std::size_t longest = std::min(kLongestPiece, core::count_limit());
    if (peer != open_peer_ || open_.size() == longest) commit();
    open_peer_ = peer;
    words = words.first(std::min(words.size(), longest - open_.size()));
    open_.insert(open_.end(), words.begin(), words.end());
    return words.size();
  }

  void commit() override {
    if (open_.empty()) return;
    Piece& piece = sending_.emplace_back(Piece{std::exchange(open_, {}), {}});
    piece.request = core::start_send<std::uint64_t>(comm_, piece.words, open_peer_, kTag);
    ++balance_;
  }

  [[nodiscard]] bool is_sending() const override { return !sending_.empty(); }

  void read(const Take& take) override {
    while (!sending_.empty() && sending_.front().request.test()) sending_.pop_front();
    while (const std::optional<core::Arrival> arrival = core::probe<std::uint64_t>(comm_, kTag)) {
      received_.resize(arrival->count);
      core::start_receive<std::uint64_t>(comm_, received_, arrival->source, kTag).wait();
      --balance_;
      take(arrival->source, received_);
    }
  }

  void close() override {
    while (core::all_reduce_value(comm_, balance_, core::Reduce::sum) != 0)
      read([](int, std::span<const std::uint64_t>) {});
    for (Piece& piece : sending_) piece.request.wait();
  }

 private:
  static constexpr int kTag = 1;
  /// In words. Over TCP, Open MPI sends up to 64 KiB at once; a longer message would stall while its sender computes.
  static constexpr std::size_t kLongestPiece = 8000;

  struct Piece {
    std::vector<std::uint64_t> words;
    core::Request request;
  };

  const core::Communicator& comm_;
  std::vector<std::uint64_t> open_; // the piece that is being filled
  int open_peer_ = 0;
  std::deque<Piece> sending_;
  Message received_;
  std::int64_t balance_ = 0; // pieces sent, less those received
};

/// Collective.
std::unique_ptr<Transport> make_transport(const core::Communicator& comm) {
  std::unique_ptr<Transport> transport;
  core::detail::make_served_windows(comm, [&](core::WindowUse use) {
    transport.reset();
    if (comm.size() > 1 && core::detail::choose_window_transport(comm, use) == core::detail::WindowTransport::one_sided)
      transport = std::make_unique<RingTransport>(comm, use);
    else
      transport = std::make_unique<SendTransport>(comm);
  });
  return transport;
}

} // namespace

Messenger::Messenger(const core::Communicator& comm, bool has_recurring_sizes)
    : rank_(comm.rank()),
      has_recurring_sizes_(has_recurring_sizes),
      transport_(make_transport(comm)),
      unfinished_(static_cast<std::size_t>(comm.size())) {}

Messenger::~Messenger() = default;

Message Messenger::blank(std::size_t words) {
  // The shortest that is long enough, so that short messages leave the long buffers alone.
  const auto excess = [words](const Message& spare) { return spare.capacity() - words; }; // wraps around below
  const auto best = std::ranges::min_element(spare_, {}, excess);
  Message message;
  if (best != spare_.end() && best->capacity() >= words && best->capacity() <= 4 * words) {
    message = std::move(*best);
    spare_.erase(best);
  } else {
    message.reserve(words + words / 8);
  }
  message.resize(words);
  return message;
}

void Messenger::recycle(Message message) {
  constexpr std::size_t kMostSpares = 32, kLeastWords = 1 << 10, kMostWords = 1 << 19;
  if (message.capacity() < kLeastWords || (message.capacity() > kMostWords && !has_recurring_sizes_)) return;
  if (spare_.size() == kMostSpares) spare_.erase(spare_.begin());
  spare_.push_back(std::move(message));
}

void Messenger::send(int peer, Message message) {
  message.front() = message.size();
  if (peer == rank_)
    arrived_.push_back({peer, std::move(message)});
  else
    queues_[peer].messages.push_back(std::move(message));
}

bool Messenger::transmit() {
  bool moved = false;
  std::vector<Message> sent;
  for (auto& [peer, queue] : queues_) {
    while (!queue.messages.empty()) {
      Message& message = queue.messages.front();
      const std::size_t count = transport_->write(peer, std::span(message).subspan(queue.written));
      if (count == 0) break;
      moved = true;
      queue.written += count;
      if (queue.written < message.size()) continue;
      sent.push_back(std::move(message));
      queue.messages.pop_front();
      queue.written = 0;
    }
  }
  transport_->commit();
  for (Message& message : sent) recycle(std::move(message));
  std::erase_if(queues_, [](const auto& entry) { return entry.second.messages.empty(); });
  return moved;
}

bool Messenger::is_sending() const {
  return !queues_.empty() || transport_->is_sending();
}

bool Messenger::collect() {
  bool moved = false;
  transport_->read([&](int source, std::span<const std::uint64_t> words) {
    moved = true;
    take(source, words);
  });
  return moved;
}

void Messenger::take(int source, std::span<const std::uint64_t> words) {
  auto& [message, filled] = unfinished_[static_cast<std::size_t>(source)];
  while (!words.empty()) {
    if (filled == 0) message = blank(words.front());
    const std::size_t count = std::min(words.size(), message.size() - filled);
    std::copy_n(words.data(), count, message.data() + filled);
    words = words.subspan(count);
    filled += count;
    if (filled < message.size()) continue;
    arrived_.push_back({source, std::exchange(message, {})});
    filled = 0;
  }
}

std::optional<Messenger::Letter> Messenger::next() {
  if (arrived_.empty()) return std::nullopt;
  Letter letter = std::move(arrived_.front());
  arrived_.pop_front();
  return letter;
}

void Messenger::close() {
  transport_->close();
}

} // namespace ps::detail
