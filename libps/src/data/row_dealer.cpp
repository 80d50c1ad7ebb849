// A packed row is its worker, the number of its values, its keys if it is sparse, its label, its weight if it has one,
// and its values, padded to whole words.
#include "data/row_dealer.hpp"

#include <algorithm>
#include <array>
#include <numeric>
#include <span>

#include "core/detail/threads/huge_vector.hpp"
#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"
#include "tables/table.hpp"

namespace ps {
namespace {

/// A row travels as these words, its keys, its label, its weight and its values.
enum HeadWord : std::size_t { kWorkerWord, kValuesWord, kOnlyOnesWord, kHeadWords };

template <class Number>
void make_room(std::vector<Number>& numbers, std::size_t count) {
  if (count <= numbers.capacity()) return;
  std::vector<Number> grown = core::reserved_on_huge_pages<Number>(count);
  grown.assign(numbers.begin(), numbers.end());
  numbers.swap(grown);
}

/// Appends `count` numbers, and returns what follows them. Page faults would take longer than parsing, so a large share
/// grows on huge pages, and in large steps: what is reserved costs no memory until it is written.
template <class Number>
const Number* get_numbers(const Number* from, std::size_t count, std::vector<Number>& numbers) {
  if (numbers.size() + count > numbers.capacity()) make_room(numbers, 4 * numbers.size() + count);
  numbers.insert(numbers.end(), from, from + count);
  return from + count;
}

template <class T>
bool are_ones(std::span<const T> values) {
  return std::ranges::all_of(values, [](T value) { return value == 1; });
}

} // namespace

template <class T>
RowDealer<T>::RowDealer(const core::Communicator& comm, const DataOptions& options, const WorkerRows& rows, bool sparse,
                        Part<T>& part)
    : comm_(comm),
      options_(options),
      rows_(rows),
      part_(part),
      weights_(part.columns.weight.empty() ? 0 : 1),
      ranks_(rows.workers()) {
  std::vector<std::array<std::size_t, 2>> mine;
  for (std::size_t worker = 0; worker < rows.workers(); ++worker)
    if (rows.share_of_worker(worker) != WorkerRows::kNotMine)
      mine.push_back({worker, static_cast<std::size_t>(comm.rank())});
  for (const auto& [worker, rank] : core::all_gather_varying<std::array<std::size_t, 2>>(comm, mine))
    ranks_.at(worker).push_back(rank);
  parsed_.row_begin.resize(sparse ? 1 : 0);
  part.shares.assign(rows.shares(), parsed_);
  if (part.sink != nullptr) rescaling_ = Rescaling(part.columns, part.lacks_origins, 1);
}

template <class T>
Examples<T>& RowDealer<T>::next_row() {
  if (options_.max_rows != 0 && part_.rows + parsed_.rows == options_.max_rows) throw tables::Enough();
  return parsed_;
}

template <class T>
std::size_t RowDealer<T>::words_of(std::size_t values, bool has_only_ones) const noexcept {
  return kHeadWords + (parsed_.is_sparse() ? values : 0) +
         ((1 + weights_ + (has_only_ones ? 0 : values)) * sizeof(T) + 7) / 8;
}

template <class T>
std::size_t RowDealer<T>::values_of(std::size_t row) const noexcept {
  return parsed_.is_sparse() ? parsed_.row_begin[row + 1] - parsed_.row_begin[row] : part_.features;
}

template <class T>
void RowDealer<T>::pack_row(std::size_t row, std::size_t worker, std::uint64_t* words) const {
  const bool sparse = parsed_.is_sparse();
  const std::size_t first = sparse ? parsed_.row_begin[row] : row * part_.features, values = values_of(row);
  *words++ = worker;
  *words++ = values;
  *words++ = has_only_ones_ ? 1 : 0;
  if (sparse) words = std::copy_n(parsed_.keys.data() + first, values, words);
  T* numbers = reinterpret_cast<T*>(words);
  *numbers++ = parsed_.labels[row];
  if (weights_ != 0) *numbers++ = parsed_.weights[row];
  if (!has_only_ones_) std::copy_n((sparse ? parsed_.values : parsed_.dense).data() + first, values, numbers);
}

template <class T>
void RowDealer<T>::unpack_row(const std::uint64_t* words) {
  const std::size_t index = rows_.share_of_worker(words[kWorkerWord]), values = words[kValuesWord];
  Examples<T>& share = part_.shares[index];
  const std::size_t keys = share.is_sparse() ? values : 0;
  const T* numbers = get_numbers(reinterpret_cast<const T*>(words + kHeadWords + keys), 1, share.labels);
  numbers = get_numbers(numbers, weights_, share.weights);
  if (!share.is_sparse()) {
    (void)get_numbers(numbers, values, share.dense);
  } else if (words[kOnlyOnesWord] != 0) {
    if (!share.values.empty()) share.values.insert(share.values.end(), values, T{1});
  } else if (!options_.omits_ones || !share.values.empty() || !are_ones(std::span(numbers, values))) {
    share.store_ones();
    (void)get_numbers(numbers, values, share.values);
  }
  (void)get_numbers(words + kHeadWords, keys, share.keys);
  if (share.is_sparse()) share.row_begin.push_back(share.keys.size());
  ++share.rows;
  part_.spiller.added(part_.shares, index, options_.memory_limit);
}

template <class T>
void RowDealer<T>::forget_parsed_rows() {
  parsed_.rows = 0;
  parsed_.row_begin.resize(parsed_.is_sparse() ? 1 : 0);
  parsed_.keys.clear();
  for (std::vector<T>* const numbers : {&parsed_.dense, &parsed_.values, &parsed_.labels, &parsed_.weights})
    numbers->clear();
}

template <class T>
void RowDealer<T>::hand_to_sink() {
  core::agree(comm_, [&] {
    parsed_.features = options_.features;
    rescaling_.apply(parsed_, 0);
    if (options_.labels == LabelKind::real) return;
    for (T& label : parsed_.labels) label = std::max(label, T{0}); // settle_labels() finds out if -1 was a class
  });
  part_.sink->take(parsed_, 0, parsed_.rows, !part_.labels.unknown);
  forget_parsed_rows();
}

template <class T>
bool RowDealer<T>::end_round() {
  const std::vector<std::size_t> parsed = core::all_gather(comm_, parsed_.rows);
  const std::size_t first = std::accumulate(parsed.begin(), parsed.begin() + comm_.rank(), part_.rows);
  part_.rows += std::reduce(parsed.begin(), parsed.end());
  if (part_.sink != nullptr) {
    hand_to_sink();
    return true;
  }
  has_only_ones_ = options_.omits_ones && parsed_.is_sparse() && are_ones<T>(parsed_.values);
  std::vector<std::size_t> counts(parsed.size()), next(parsed.size());
  const auto for_each_copy = [&](const auto& visit) {
    for (std::size_t row = 0, worker = first % ranks_.size(); row < parsed_.rows; ++row) {
      for (const std::size_t rank : ranks_[worker]) visit(row, worker, rank);
      worker = worker + 1 == ranks_.size() ? 0 : worker + 1;
    }
  };
  core::agree(comm_, [&] {
    for_each_copy([&](std::size_t row, std::size_t, std::size_t rank) {
      counts[rank] += words_of(values_of(row), has_only_ones_);
    });
    std::exclusive_scan(counts.begin(), counts.end(), next.begin(), std::size_t{0});
    sent_.resize(next.back() + counts.back());
    for_each_copy([&](std::size_t row, std::size_t worker, std::size_t rank) {
      pack_row(row, worker, &sent_[next[rank]]);
      next[rank] += words_of(values_of(row), has_only_ones_);
    });
  });
  forget_parsed_rows();
  core::ExchangeCounts exchange;
  exchange.update(comm_, counts);
  received_.resize(exchange.receive_total);
  core::all_to_all_varying(comm_, sent_.data(), received_.data(), exchange);
  core::agree(comm_, [&] {
    for (std::size_t at = 0; at < received_.size();
         at += words_of(received_[at + kValuesWord], received_[at + kOnlyOnesWord] != 0))
      unpack_row(&received_[at]);
  });
  return options_.max_rows == 0 || part_.rows < options_.max_rows;
}

template <class T>
void RowDealer<T>::expect(double times) {
  if (options_.max_rows != 0) return;
  for (Examples<T>& share : part_.shares) {
    const auto entries = static_cast<std::size_t>(times * static_cast<double>(share.keys.size()));
    const std::size_t bytes = entries * part_.shares.size() * (sizeof(std::uint64_t) + sizeof(T));
    if (share.file || bytes > options_.memory_limit / 2) return; // they will go to a file, or no bound is known
    make_room(share.keys, entries);
    if (!share.omits_ones()) make_room(share.values, entries);
  }
}

template class RowDealer<float>;
template class RowDealer<double>;

} // namespace ps
