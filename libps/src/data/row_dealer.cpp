// A packed row is its worker, the number of its values, its keys if it is sparse, its label, its weight if it has one,
// and its values, padded to whole words.
#include "data/row_dealer.hpp"

#include <algorithm>
#include <array>
#include <numeric>
#include <span>
#include <utility>

#include "core/detail/threads/huge_vector.hpp"
#include "core/detail/threads/memory_budget.hpp"
#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"
#include "tables/table.hpp"

namespace ps {
namespace {

/// More than a round of plain text gives, as a rule.
constexpr std::size_t kBytesOfParsedRows = std::size_t{4} << 20;

/// A row travels as these words, its keys, its label, its weight and its values.
enum HeadWord : std::size_t { kWorkerWord, kValuesWord, kOnlyOnesWord, kHeadWords };

template <class Number>
void make_room(std::vector<Number>& numbers, std::size_t count) {
  if (count <= numbers.capacity()) return;
  const core::detail::OnlyReserving unwritten; // RowSpiller sees to the room for the copy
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
      ranks_(rows.workers()),
      arrived_(static_cast<std::size_t>(comm.size())) {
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
  if (options_.max_rows != 0 && part_.rows + rows_aside_ + parsed_.rows == options_.max_rows) throw tables::Enough();
  std::size_t bytes = part_.sink != nullptr ? parsed_.rows * part_.sink->bytes_of_result : 0;
  for_each_array([&](const auto& array) { bytes += std::span(array).size_bytes(); });
  if (bytes < kBytesOfParsedRows) return parsed_;
  if (comm_.size() == 1)
    (void)end_round(); // no rank's rows can come before these
  else
    set_aside();
  return parsed_;
}

template <class T>
void RowDealer<T>::carry(std::span<const tables::Cell> cells) {
  std::string scratch;
  for (const tables::Cell& cell : cells) {
    const bool is_borrowed = cell.is_text() || cell.kind == tables::Cell::Kind::vector;
    carried_.push_back(is_borrowed ? tables::Cell::of_text(text_of(cell, scratch)) : cell);
    if (is_borrowed) carried_texts_ += carried_.back().text(); // hand_to_sink() points the cell there
  }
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
void RowDealer<T>::unpack_rows(std::span<const std::uint64_t> words) {
  for (std::size_t at = 0; at < words.size(); at += words_of(words[at + kValuesWord], words[at + kOnlyOnesWord] != 0))
    unpack_row(&words[at]);
}

template <class T>
template <class Visit>
void RowDealer<T>::for_each_array(const Visit& visit) {
  for (std::vector<T>* const numbers : {&parsed_.dense, &parsed_.values, &parsed_.labels, &parsed_.weights})
    visit(*numbers);
  visit(parsed_.row_begin);
  visit(parsed_.keys);
  visit(carried_);
  visit(carried_texts_);
}

template <class T>
void RowDealer<T>::forget_parsed_rows() {
  const bool is_sparse = parsed_.is_sparse();
  for_each_array([](auto& array) { array.clear(); });
  parsed_.rows = 0;
  parsed_.row_begin.resize(is_sparse ? 1 : 0);
}

template <class T>
void RowDealer<T>::set_aside() {
  for_each_array([&](const auto& array) { aside_.push_back(store_.put(std::as_bytes(std::span(array)))); });
  ++blocks_aside_;
  rows_aside_ += parsed_.rows;
  forget_parsed_rows();
}

template <class T>
void RowDealer<T>::take_back() {
  for_each_array([&](auto& array) { store_.take(aside_[arrays_taken_back_++], array); });
  parsed_.rows = parsed_.labels.size();
  rows_aside_ -= parsed_.rows;
  if (--blocks_aside_ != 0) return;
  aside_.clear();
  arrays_taken_back_ = 0;
}

template <class T>
void RowDealer<T>::hand_to_sink() {
  core::agree(comm_, [&] {
    parsed_.features = options_.features;
    rescaling_.apply(parsed_, 0);
    const char* letters = carried_texts_.data();
    for (tables::Cell& cell : carried_)
      if (cell.is_text()) cell.letters = std::exchange(letters, letters + cell.size);
    if (options_.labels == LabelKind::real) return;
    for (T& label : parsed_.labels) label = std::max(label, T{0}); // settle_labels() finds out if -1 was a class
  });
  part_.sink->take(parsed_, 0, parsed_.rows, !part_.labels.unknown, carried_);
  forget_parsed_rows();
}

template <class T>
bool RowDealer<T>::end_round() {
  struct Piece {
    std::size_t rows, blocks;
  };
  const bool has_blocks = blocks_aside_ != 0;
  const std::vector<Piece> pieces = core::all_gather(comm_, Piece{rows_aside_ + parsed_.rows, blocks_aside_ + 1});
  std::size_t first = 0;
  for (int rank = 0; rank < comm_.size(); ++rank) {
    if (rank == comm_.rank()) first = part_.rows;
    part_.rows += pieces[static_cast<std::size_t>(rank)].rows;
  }
  const std::size_t turns = std::ranges::max(pieces, {}, &Piece::blocks).blocks;
  for (std::size_t turn = 0; turn < turns; ++turn) {
    if (turns > 1) {
      core::agree(comm_, [&] {
        if (turn == 0 && has_blocks) set_aside();
        if (blocks_aside_ != 0) take_back();
      });
    }
    if (part_.sink != nullptr)
      hand_to_sink();
    else
      deal(std::exchange(first, first + parsed_.rows), turn + 1 == turns);
  }
  if (part_.sink != nullptr) part_.sink->end_round();
  return options_.max_rows == 0 || part_.rows < options_.max_rows;
}

template <class T>
void RowDealer<T>::deal(std::size_t first, bool ends_round) {
  has_only_ones_ = options_.omits_ones && parsed_.is_sparse() && are_ones<T>(parsed_.values);
  std::vector<std::size_t> counts(arrived_.size()), next(arrived_.size());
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
    for (std::size_t rank = 0; rank < arrived_.size(); ++rank) {
      const auto rows = std::span(received_).subspan(exchange.receive_offsets[rank], exchange.receive_counts[rank]);
      if (rank != 0 && !ends_round) {
        if (!rows.empty()) arrived_[rank].push_back(store_.put(std::as_bytes(rows)));
        continue;
      }
      for (const std::size_t block : std::exchange(arrived_[rank], {})) {
        store_.take(block, sent_);
        unpack_rows(sent_);
      }
      unpack_rows(rows);
    }
  });
}

template <class T>
void RowDealer<T>::expect(double times) {
  if (options_.max_rows != 0) return;
  for (Examples<T>& share : part_.shares) {
    const auto entries = static_cast<std::size_t>(times * static_cast<double>(share.keys.size()));
    const std::size_t bytes = entries * part_.shares.size() * (sizeof(std::uint64_t) + sizeof(T));
    const bool is_over_limit = options_.memory_limit != 0 && bytes > options_.memory_limit / 2;
    if (share.file || is_over_limit || !core::detail::has_room(3 * bytes)) return; // they will go to a file
    make_room(share.keys, entries);
    if (!share.omits_ones()) make_room(share.values, entries);
  }
}

template class RowDealer<float>;
template class RowDealer<double>;

} // namespace ps
