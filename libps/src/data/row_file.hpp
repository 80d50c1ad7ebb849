// Rows that do not fit into memory. The readers parse a source once, whatever its format and compression, and the rows
// of each worker go to a temporary file in binary form. Training reads them from there in the order of BatchSchedule,
// whose blocks the operating system is asked to fetch ahead.
//
// A dense row is its label and its features. A sparse row is its label and its pairs of key and value; a second file
// has the number of entries up to the end of each row. A row with a weight has it behind its label.
#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>
#include <span>
#include <vector>

#include "core/files/scratch_file.hpp"
#include "data/rescaling.hpp"
#include "ps/data/examples.hpp"

namespace ps {

/// The rows of one share. Functions are local; errors are those of core::ScratchFile.
template <class T>
class RowFile {
 public:
  /// Moves the rows that `examples` has in memory to the end of the file.
  void take(Examples<T>& examples);
  /// Appends rows [first, first + count) to the vectors of `into`.
  void read(std::size_t first, std::size_t count, Examples<T>& into);
  /// These rows will be read soon.
  void read_ahead(std::size_t first, std::size_t count);

  // What is known only when the whole source has been read is applied when rows are read.
  void divide_features_by(T divisor) noexcept { divisor_ = divisor; }
  void raise_labels_to(T least) noexcept { least_label_ = least; }
  void take_as_second_class(T label) noexcept { second_class_ = label; }
  void rescale_by(const Rescaling& rescaling) { rescaling_ = rescaling; }

 private:
  static constexpr std::size_t kEntryBytes = sizeof(std::uint64_t) + sizeof(T);

  /// Where a row begins in `rows_`.
  [[nodiscard]] std::uint64_t offset_of(std::size_t row) const;

  core::ScratchFile rows_, ends_;
  bool sparse_ = false;
  std::size_t head_ = 1;      // numbers of a row before its features
  std::size_t features_ = 0;  // of a dense row
  std::uint64_t entries_ = 0; // of all sparse rows
  T divisor_ = 1, least_label_ = std::numeric_limits<T>::lowest();
  std::optional<T> second_class_;
  Rescaling rescaling_;
};

extern template class RowFile<float>;
extern template class RowFile<double>;

/// Moves a rank's rows to files, while they are read, whenever they take half of a limit: vectors that grow take up to
/// twice their content. Functions are local.
template <class T>
class RowSpiller {
 public:
  /// A row has been appended to shares[share]. `limit` is in bytes; 0 is none.
  void added(std::span<Examples<T>> shares, std::size_t share, std::uint64_t limit);
  /// If any row is on disk, the rest follows.
  void finish(std::span<Examples<T>> shares);

 private:
  void spill(std::span<Examples<T>> shares);

  std::uint64_t bytes_ = 0; // in memory
  bool has_spilled_ = false;
};

extern template class RowSpiller<float>;
extern template class RowSpiller<double>;

} // namespace ps
