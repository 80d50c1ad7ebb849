// The files of a table, and which thread of which rank reads what.
//
// All files together are cut into consecutive shares of equal bytes, one for each thread. Plain text is cut anywhere; a
// row group or a compressed file goes to the share that has its middle. Where there are fewer compressed files than
// threads, the rank that inflates one deals its lines to the others. If the order does not matter, the threads of a rank
// share its row groups (shared_groups.hpp).
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/input_versions.hpp"
#include "tables/table.hpp"
#include "text/record_ends.hpp"

namespace tables {

enum class Form : std::uint8_t { empty, text, compressed, parquet, arrow_file, arrow_stream };

/// Rows of a columnar file that one rank reads: a row group of Parquet, or a record batch of Arrow.
struct RowGroup {
  std::uint64_t index = 0; ///< among all row groups of the file; the offset of a record batch
  std::uint64_t first_row = 0, rows = 0, bytes = 0;
};

/// A place has the number of its part above so many bits.
inline constexpr int kOffsetBits = 44;
inline constexpr std::uint64_t kMostRowsOfAPart = std::uint64_t{1} << kOffsetBits;

struct Part {
  std::string path;
  Form form = Form::empty;
  std::uint64_t bytes = 0;
  std::vector<RowGroup> groups = {};

  [[nodiscard]] bool is_columnar() const noexcept { return form >= Form::parquet; }
};

class BatchBuilder;
struct ScanPlan;

/// What becomes of the pieces of the parts; see Scan.
struct PieceReaders {
  std::function<void(int thread, Place, std::string_view lines)> lines = {};
  std::function<bool()> after_round = {};
  std::function<RecordShape(std::size_t part)> shape_of = {}; ///< if set, pieces of text are whole records
  std::function<BatchBuilder&(int thread)> builder_of = {};   ///< for the rows of columnar parts
  bool any_order = false;
};

/// The same on all ranks. Functions are collective unless marked Local.
class Parts {
 public:
  /// The files of `name`, which the ranks that pass true for `reads` will read.
  Parts(const core::Communicator& comm, const std::string& name, bool reads);
  /// One file, as text whatever it holds.
  [[nodiscard]] static Parts text_file(const core::Communicator& comm, const std::string& path);

  [[nodiscard]] const core::Communicator& comm() const noexcept { return comm_; }        ///< Local, as the next five.
  [[nodiscard]] const std::vector<Part>& all() const noexcept { return parts_; }         ///< At least one.
  [[nodiscard]] const std::vector<Column>& columns() const noexcept { return columns_; } ///< Of columnar parts.
  [[nodiscard]] int first_reader() const noexcept { return readers_.front(); }
  /// The first and the end of the parts that this rank opens, when each is opened once. Local.
  [[nodiscard]] std::pair<std::size_t, std::size_t> share_to_open() const noexcept;
  /// The place of a part's first byte or row.
  [[nodiscard]] static Place place_of(std::size_t part) noexcept { return Place{part} << kOffsetBits; }
  [[nodiscard]] std::size_t part_at(Place place) const noexcept {
    return std::min<std::size_t>(place >> kOffsetBits, parts_.size() - 1);
  }

  void read(core::ThreadTeam& team, const TextLimits& limits, const PieceReaders& readers) const;
  /// See Table::reader_bytes().
  [[nodiscard]] std::uint64_t reader_bytes(const ScanPlan& plan) const;
  /// See Table::refuse_first().
  void refuse_first(const std::optional<Fault>& fault) const;

 private:
  class Reading;

  Parts(const core::Communicator& comm, bool reads);
  void describe(bool as_text);

  const core::Communicator& comm_;
  std::vector<int> readers_;
  std::optional<std::size_t> reader_; // this rank's position among them
  std::shared_ptr<const core::detail::InputScope> scope_;
  std::vector<Part> parts_;
  std::vector<Column> columns_;
};

} // namespace tables
