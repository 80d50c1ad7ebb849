#include "strategies/passes/key_routes.hpp"

#include <algorithm>
#include <bit>
#include <chrono>
#include <numeric>
#include <utility>

#include "core/mpi/failure_watch.hpp"
#include "core/mpi/waiting.hpp"
#include "core/random.hpp"
#include "strategies/passes/key_index.hpp"

namespace ps::detail {
namespace {

/// Calls visit(index in a message, index among all values) for the values of these rows.
template <class Visit>
void for_each_value(std::span<const std::uint32_t> rows, RowLayout layout, Visit visit) {
  const auto [width, stride] = layout;
  if (width == 1) {
    for (std::size_t i = 0; i < rows.size(); ++i) visit(1 + i, rows[i] * stride);
    return;
  }
  for (std::size_t i = 0; i < rows.size(); ++i)
    for (std::size_t c = 0; c < width; ++c) visit(1 + i * width + c, rows[i] * stride + c);
}

} // namespace

KeyRoutes::KeyRoutes(const core::Communicator& comm, const Roles& roles,
                     std::span<const std::span<const std::uint64_t>> keys)
    : comm_(comm.duplicate()),
      failure_watch_(core::watch_for_failures(comm)),
      roles_(roles),
      messenger_(comm_, true),
      arrived_(static_cast<std::size_t>(comm.size())) {
  constexpr std::size_t kLeastShards = 4; // for more servers than workers
  const std::size_t shards = roles.workers() * ((kLeastShards - 1) / roles.workers() + 1);
  for (std::size_t shard = 0; shard < shards; ++shard)
    server_of_shard_.push_back(shard * roles.servers().size() / shards);
  for (const std::span<const std::uint64_t> of_worker : keys) send_keys(of_worker);
  finish_sending();
  if (roles.is_server(comm.rank())) number_keys();
}

std::size_t KeyRoutes::shard_of(std::uint64_t key) const noexcept {
  return static_cast<std::size_t>((core::Uint128{core::mix64(key)} * server_of_shard_.size()) >> 64U);
}

void KeyRoutes::send_keys(std::span<const std::uint64_t> keys) {
  std::vector<Positions>& by_server = at_worker_.emplace_back(roles_.servers().size());
  for (Positions& positions : by_server) positions.reserve((keys.size() + keys.size() / 8) / by_server.size());
  for (std::uint32_t i = 0; i < keys.size(); ++i) by_server[server_of(keys[i])].push_back(i);
  for (std::size_t server = 0; server < by_server.size(); ++server) {
    Message message = messenger_.blank(1 + by_server[server].size());
    for_each_value(by_server[server], {1, 1}, [&](std::size_t to, std::size_t from) { message[to] = keys[from]; });
    messenger_.send(roles_.servers()[server], std::move(message));
  }
}

/// Within a shard, keys are in the order in which they first occur in the lists of the workers.
void KeyRoutes::number_keys() {
  if (roles_.workers() == 1) {
    Message list = receive(0);
    Positions& positions = at_server_.emplace_back(list.size() - 1);
    std::iota(positions.begin(), positions.end(), 0U);
    order_by_shard(std::span(list).subspan(1));
    messenger_.recycle(std::move(list));
    return;
  }
  KeyIndex numbering;
  for (std::size_t worker = 0; worker < roles_.workers(); ++worker) {
    Message list = receive(roles_.rank_of(worker));
    numbering.reserve(list.size() + list.size() / 2);
    numbering.number(std::span(list).subspan(1), at_server_.emplace_back(list.size() - 1).data());
    messenger_.recycle(std::move(list));
  }
  numbering.keep_only_keys();
  order_by_shard(numbering.keys());
}

/// Until now at_server_ has positions in `distinct`.
void KeyRoutes::order_by_shard(std::span<const std::uint64_t> distinct) {
  std::vector<std::size_t> next(server_of_shard_.size());
  for (const std::uint64_t key : distinct) ++next[shard_of(key)];
  for (std::size_t shard = 0; shard < next.size(); ++shard) {
    if (!holds(shard)) continue;
    const std::size_t begin = bounds_.back();
    bounds_.push_back(begin + std::exchange(next[shard], begin));
  }
  keys_.resize(distinct.size());
  Positions moved_to(distinct.size());
  for (std::size_t i = 0; i < distinct.size(); ++i) {
    moved_to[i] = static_cast<std::uint32_t>(next[shard_of(distinct[i])]++);
    keys_[moved_to[i]] = distinct[i];
  }
  for (Positions& positions : at_server_)
    for (std::uint32_t& position : positions) position = moved_to[position];
}

void KeyRoutes::send_rows(int rank, std::span<const double> values, const Positions& positions, RowLayout layout) {
  Message message = messenger_.blank(1 + positions.size() * layout.width);
  for_each_value(positions, layout, [words = message.data(), values](std::size_t to, std::size_t from) {
    words[to] = std::bit_cast<std::uint64_t>(values[from]);
  });
  messenger_.send(rank, std::move(message));
}

void KeyRoutes::send_values(std::span<const double> values, std::size_t width) {
  for (std::size_t worker = 0; worker < at_server_.size(); ++worker)
    send_rows(roles_.rank_of(worker), values, at_server_[worker], {width, width});
  finish_sending();
  for (const int server : roles_.servers())
    wait_until([&] { return arrived_[static_cast<std::size_t>(server)].size() >= at_worker_.size(); });
}

void KeyRoutes::pull(std::size_t place, std::span<double> values, RowLayout layout) {
  for (std::size_t server = 0; server < roles_.servers().size(); ++server) {
    Message message = receive(roles_.servers()[server]);
    for_each_value(at_worker_[place][server], layout,
                   [words = message.data(), values](std::size_t from, std::size_t to) {
                     values[to] = std::bit_cast<double>(words[from]);
                   });
    messenger_.recycle(std::move(message));
  }
}

void KeyRoutes::push(std::size_t place, std::span<const double> values, RowLayout layout) {
  for (std::size_t server = 0; server < roles_.servers().size(); ++server)
    send_rows(roles_.servers()[server], values, at_worker_[place][server], layout);
}

void KeyRoutes::sum_pushes(std::span<double> sums, std::size_t width) {
  finish_sending();
  std::ranges::fill(sums, 0.0);
  for (std::size_t worker = 0; worker < at_server_.size(); ++worker) {
    Message message = receive(roles_.rank_of(worker));
    for_each_value(at_server_[worker], {width, width},
                   [words = message.data(), sums](std::size_t from, std::size_t to) {
                     sums[to] += std::bit_cast<double>(words[from]);
                   });
    messenger_.recycle(std::move(message));
  }
}

std::vector<double> KeyRoutes::sum_over_workers(std::span<const double> mine, std::size_t count) {
  std::vector<int> ranks(static_cast<std::size_t>(roles_.rank_of(roles_.workers() - 1)) + 1);
  std::iota(ranks.begin(), ranks.end(), 0);
  return sum_over(ranks, mine, count);
}

std::vector<double> KeyRoutes::sum_over_shards(std::span<const double> mine, std::size_t count) {
  return sum_over(roles_.servers(), mine, count);
}

/// Nobody waits for a rank that has no part in the sum.
std::vector<double> KeyRoutes::sum_over(std::span<const int> ranks, std::span<const double> mine, std::size_t count) {
  const bool has_part = std::ranges::binary_search(ranks, comm_.rank());
  for (int rank = 0; has_part && rank < comm_.size(); ++rank) send_rows(rank, mine, {0}, {mine.size(), 0});
  finish_sending();
  std::vector<double> sums(count);
  for (const int rank : ranks) {
    const Message message = receive(rank);
    for (std::size_t first = 1; first < message.size(); first += count)
      for (std::size_t i = 0; i < count; ++i) sums[i] += std::bit_cast<double>(message[first + i]);
  }
  return sums;
}

Message KeyRoutes::receive(int rank) {
  std::deque<Message>& queue = arrived_[static_cast<std::size_t>(rank)];
  wait_until([&] { return !queue.empty(); });
  Message message = std::move(queue.front());
  queue.pop_front();
  return message;
}

void KeyRoutes::finish_sending() {
  wait_until([&] { return !messenger_.is_sending(); });
}

template <class Done>
void KeyRoutes::wait_until(const Done& is_done) {
  for (core::Backoff backoff(std::chrono::microseconds{50}); !is_done();) {
    (void)failure_watch_.test();
    const bool has_sent = messenger_.transmit();
    const bool has_received = messenger_.collect();
    while (std::optional<Messenger::Letter> letter = messenger_.next())
      arrived_[static_cast<std::size_t>(letter->source)].push_back(std::move(letter->message));
    if (has_sent || has_received)
      backoff.reset();
    else if (!is_done())
      backoff.pause();
  }
}

} // namespace ps::detail
