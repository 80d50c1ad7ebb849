// A table that all ranks write: one file, or a folder with a part for each rank. It is complete or absent.
//
// Ranks encode their rows in pieces, such as some lines of text or a row group, and write them side by side. What a
// format has before and behind its pieces comes from a Framing.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/detail/function_ref.hpp"
#include "core/files/atomic_file.hpp"
#include "core/files/atomic_folder.hpp"
#include "core/mpi/communicator.hpp"
#include "tables/table.hpp"

namespace tables {

/// Encoded rows.
struct Piece {
  std::string_view bytes;
  std::string summary{};               ///< what the end of the file needs to know of it
  std::shared_ptr<const void> owner{}; ///< of the bytes, if the caller is not
};

struct PlacedSummary {
  std::uint64_t offset; ///< of the piece in its file
  std::string_view summary;
};

/// Members are local.
class Framing {
 public:
  virtual ~Framing() = default;
  [[nodiscard]] virtual std::string head() const = 0;
  /// For a file with these pieces, in their order.
  [[nodiscard]] virtual std::string tail(std::span<const PlacedSummary> /*pieces*/) const { return {}; }
};

enum class ColumnarFormat { parquet, arrow };

/// Parquet or an Arrow IPC file.
class ColumnarEncoder : public Framing {
 public:
  /// A row group of these cells, given row by row. Any thread may call it. Error for a cell that its type cannot hold.
  [[nodiscard]] virtual Piece encode(std::span<const Cell> cells) const = 0;
};

/// One that need not have all cells of a row group at once.
class RowGroupEncoder : public ColumnarEncoder {
 public:
  /// Gives the cells of the rows from `begin` to `end`-1, row by row. They must stay until its next call.
  using CellsOf = core::FunctionRef<std::span<const Cell>(std::size_t begin, std::size_t end)>;
  [[nodiscard]] virtual Piece encode_rows(std::size_t rows, CellsOf cells_of) const = 0;
};

/// The columns have types as Column::type gives them; an empty one is text. Local.
[[nodiscard]] std::unique_ptr<RowGroupEncoder> make_encoder(ColumnarFormat format, const std::vector<Column>& columns);
/// InputError that says how to get Arrow, in a build without it. `action` is "read FILE" or "write FILE". Local.
void require_arrow(const std::string& action);
/// Whether this build reads and writes Parquet and Arrow files. Local.
[[nodiscard]] bool has_arrow() noexcept;

// Names of outputs. One that ends in a slash is a folder; its ending tells the format of the parts, and Parquet is that
// of a folder without one. All functions are local.

[[nodiscard]] inline bool names_folder(std::string_view path) noexcept {
  return path.ends_with('/');
}
/// The name of a rank's part in a folder; for a file, `path` itself. Its ending tells the format.
[[nodiscard]] std::string part_name(const std::string& path, int rank = 0);
/// Nothing for names of other formats.
[[nodiscard]] std::optional<ColumnarFormat> columnar_format_of(const std::string& path);

/// Functions are collective, and throw on all ranks. `comm` and `framing` must outlive the output.
class Output {
 public:
  Output(const core::Communicator& comm, std::string path, const Framing& framing);
  /// Removes what was not committed.
  ~Output() = default;
  Output(const Output&) = delete;
  Output& operator=(const Output&) = delete;

  /// In a file, the pieces of rank 0 come first.
  void append(std::span<const Piece> pieces);

  // The same in three steps, so that some threads can encode the next pieces while one writes.

  /// Gives the pieces their places. Their bytes must stay until they are written.
  void place(std::span<const Piece> pieces);
  /// Writes the first piece that has been placed; false if none is left. Local, and so are its errors. Threads may call it at
  /// once, and then take turns.
  bool write_next();
  /// Writes all of them. Local.
  void write_placed();
  /// Must follow write_placed() on all ranks.
  void flush();

  /// Writes what is left. Returns the bytes of all ranks, before compression.
  std::uint64_t commit();

 private:
  const core::Communicator& comm_;
  std::string path_;
  const Framing& framing_;
  std::uint64_t size_ = 0; // of this rank's file
  std::mutex writing_;
  std::deque<std::pair<std::uint64_t, Piece>> placed_;
  std::string summaries_; // of this rank's pieces
  std::optional<core::SharedAtomicFile> file_;
  std::optional<core::AtomicFolder> folder_;
};

} // namespace tables
