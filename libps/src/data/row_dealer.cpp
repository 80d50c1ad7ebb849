// A packed row is its worker, the number of its values, its label, its keys if it is sparse, and its values.
#include "data/row_dealer.hpp"

#include <array>
#include <cstring>
#include <numeric>

#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"
#include "tables/table.hpp"

namespace ps {
namespace {

template <class Number>
void put_numbers(std::vector<std::byte>& bytes, const Number* numbers, std::size_t count) {
  const auto added = std::as_bytes(std::span(numbers, count));
  bytes.insert(bytes.end(), added.begin(), added.end());
}

/// Appends `count` numbers, and returns what follows them.
template <class Number>
const std::byte* get_numbers(const std::byte* bytes, std::size_t count, std::vector<Number>& numbers) {
  numbers.resize(numbers.size() + count);
  if (count != 0) std::memcpy(&numbers[numbers.size() - count], bytes, count * sizeof(Number));
  return bytes + count * sizeof(Number);
}

} // namespace

template <class T>
RowDealer<T>::RowDealer(const core::Communicator& comm, const DataOptions& options, const WorkerRows& rows, bool sparse,
                        Part<T>& part)
    : comm_(comm), options_(options), rows_(rows), part_(part), ranks_(rows.workers()) {
  std::vector<std::array<std::size_t, 2>> mine;
  for (std::size_t worker = 0; worker < rows.workers(); ++worker)
    if (rows.share_of(worker) != WorkerRows::kNotMine) mine.push_back({worker, static_cast<std::size_t>(comm.rank())});
  for (const auto& [worker, rank] : core::all_gather_varying<std::array<std::size_t, 2>>(comm, mine))
    ranks_.at(worker).push_back(rank);
  parsed_.row_begin.resize(sparse ? 1 : 0);
  part.shares.assign(rows.shares(), parsed_);
}

template <class T>
Examples<T>& RowDealer<T>::next_row() {
  if (options_.max_rows != 0 && part_.rows + parsed_.rows == options_.max_rows) throw tables::Enough();
  return parsed_;
}

template <class T>
void RowDealer<T>::pack_row(std::size_t row, std::size_t worker, std::vector<std::byte>& bytes) const {
  const bool sparse = parsed_.is_sparse();
  const std::size_t first = sparse ? parsed_.row_begin[row] : row * part_.features;
  const std::array head{worker, sparse ? parsed_.row_begin[row + 1] - first : part_.features};
  put_numbers(bytes, head.data(), head.size());
  put_numbers(bytes, &parsed_.labels[row], 1);
  if (sparse) put_numbers(bytes, parsed_.keys.data() + first, head[1]);
  put_numbers(bytes, (sparse ? parsed_.values : parsed_.dense).data() + first, head[1]);
}

template <class T>
const std::byte* RowDealer<T>::unpack_row(const std::byte* bytes) {
  std::array<std::size_t, 2> head{};
  std::memcpy(head.data(), bytes, sizeof head);
  const std::size_t index = rows_.share_of(head[0]);
  Examples<T>& share = part_.shares[index];
  bytes = get_numbers(bytes + sizeof head, 1, share.labels);
  if (share.is_sparse()) bytes = get_numbers(bytes, head[1], share.keys);
  bytes = get_numbers(bytes, head[1], share.is_sparse() ? share.values : share.dense);
  if (share.is_sparse()) share.row_begin.push_back(share.keys.size());
  ++share.rows;
  part_.spiller.added(part_.shares, index, options_.memory_limit);
  return bytes;
}

template <class T>
bool RowDealer<T>::end_round() {
  const std::vector<std::size_t> parsed = core::all_gather(comm_, parsed_.rows);
  const std::size_t first = std::accumulate(parsed.begin(), parsed.begin() + comm_.rank(), part_.rows);
  part_.rows += std::reduce(parsed.begin(), parsed.end());
  std::vector<std::byte> sent, received;
  std::vector<std::size_t> counts;
  core::agree(comm_, [&] {
    std::vector<std::vector<std::byte>> for_rank(parsed.size());
    for (std::size_t row = 0; row < parsed_.rows; ++row) {
      const std::size_t worker = (first + row) % ranks_.size();
      for (const std::size_t rank : ranks_[worker]) pack_row(row, worker, for_rank[rank]);
    }
    for (const std::vector<std::byte>& bytes : for_rank) {
      sent.insert(sent.end(), bytes.begin(), bytes.end());
      counts.push_back(bytes.size());
    }
  });
  parsed_.rows = 0;
  parsed_.row_begin.resize(parsed_.is_sparse() ? 1 : 0);
  parsed_.keys.clear();
  for (std::vector<T>* const numbers : {&parsed_.dense, &parsed_.values, &parsed_.labels}) numbers->clear();
  core::ExchangeCounts exchange;
  exchange.update(comm_, counts);
  received.resize(exchange.receive_total);
  core::all_to_all_varying(comm_, sent.data(), received.data(), exchange);
  core::agree(comm_, [&] {
    for (const std::byte* next = received.data(); next != received.data() + received.size();) next = unpack_row(next);
  });
  return options_.max_rows == 0 || part_.rows < options_.max_rows;
}

template class RowDealer<float>;
template class RowDealer<double>;

} // namespace ps
