// Turns the cells of a table into the features of a row, for training, testing and predicting alike. The features are
// the first columns of a batch. Rescaling completes the rows. Functions are local unless marked.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <unordered_set>
#include <vector>

#include "data/columns/hashed_columns.hpp"
#include "data/columns/outliers.hpp"
#include "data/columns/vocabulary.hpp"
#include "ps/detail/data/dataset.hpp"
#include "tables/table.hpp"

namespace ps {

template <class T>
class RowEncoder {
 public:
  /// `columns` must outlive it. With `training`, it measures what finish() adds to them.
  explicit RowEncoder(const TableColumns& columns, const DataOptions* training = nullptr);

  /// Appends the features to `rows`. Throws a tables::Fault, or tables::Enough if then needs_hashing().
  void encode(const tables::Batch& batch, std::size_t row, double weight, Examples<T>& rows);
  /// A value is missing in what was taken for a table of numbers.
  [[nodiscard]] bool needs_hashing() const noexcept { return needs_hashing_; }

  /// Of each column of the training rows; none unless TableColumns::values are wanted.
  [[nodiscard]] std::vector<Vocabulary>& vocabularies() noexcept { return vocabularies_; }

  /// Of the training rows of all ranks: sets the scaling and the values of `columns`, and returns warnings. Collective.
  [[nodiscard]] std::vector<std::string> finish(const core::Communicator& comm, TableColumns& columns);
  /// By column, how many of the rows so far have a category that training has not seen.
  [[nodiscard]] const std::vector<std::uint64_t>& unseen() const noexcept { return unseen_; }

 private:
  [[nodiscard]] bool weighs_moments() const noexcept {
    return training_ != nullptr && training_->standardise && !columns_.weight.empty();
  }
  void add_category(std::size_t column, std::string_view text, Examples<T>& rows);
  void add_vector(const tables::Batch& batch, std::size_t row, std::size_t column, Examples<T>& rows);
  [[nodiscard]] T number_at(const tables::Batch& batch, std::size_t row, std::size_t column);

  const TableColumns& columns_;
  const DataOptions* training_;
  std::vector<char> is_category_;    // by column, as the next four
  std::vector<std::uint64_t> seeds_; // of the hashes
  std::vector<std::string> gaps_;    // the category of an empty cell
  std::vector<double> origins_;
  std::vector<std::uint64_t> unseen_;
  std::vector<std::uint64_t> filled_;       // by column: missing values that have become the mean
  std::unordered_set<std::uint64_t> known_; // the keys of TableColumns::values
  bool measures_;
  ColumnMoments moments_;
  OutlierSearch outliers_;
  std::vector<Vocabulary> vocabularies_;
  double weight_ = 1; // of the current row
  bool needs_hashing_ = false;
  std::string scratch_;
};

/// A number that fits T, or a tables::Fault whose reason ends with `advice` if the cell has a word.
template <class T>
[[nodiscard]] double checked_number(const tables::Batch& batch, std::size_t row, std::size_t column,
                                    const std::string& advice = {});

/// A warning for each column in which most of `rows` are unseen.
[[nodiscard]] std::vector<std::string> warnings_of_unseen(const TableColumns& columns,
                                                          const std::vector<std::uint64_t>& unseen, std::size_t rows);

} // namespace ps
