// A table in any form, read by all ranks together: delimited text, lists with blanks between their columns, Parquet and
// Arrow IPC; one file, or the parts of a folder, a pattern or a list (core/files/file_list.hpp).
//
//   const tables::Table table(comm, {.name = "pairs/"});
//   table.scan(team, {.columns = {table.position_of("left")}, .take = [&](int thread, const tables::Batch& batch) { … }});
//
// Each byte range, compressed file and row group is read by one rank, and only the columns asked for are converted.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/mpi/communicator.hpp"
#include "core/threads/thread_team.hpp"
#include "tables/cell.hpp"
#include "tables/detail/plan.hpp"
#include "tables/text_lines.hpp"

namespace tables {

/// Where a row is; places ascend through the parts of a table.
using Place = std::uint64_t;

/// Thrown by whoever takes rows or lines, for one that is refused. The first of a table becomes an InputError with file
/// and line on all ranks.
struct Fault {
  Place place = 0;
  std::string reason;
};
/// Thrown by whoever takes rows or lines, and needs no more of them.
struct Enough {};

/// How text is divided into columns.
enum class Dialect {
  by_name,  ///< delimited if the name ends in .csv or .tsv, or a separator is given; else as the first lines show
  list,     ///< by blanks and tabs; lines may have further columns
  delimited ///< by one separator, with quotes; all lines have as many columns
};

/// A table, and what helps to make out the layout of text.
struct Source {
  std::string name;
  Dialect dialect = Dialect::by_name;
  TableHeader header = TableHeader::automatic;
  char separator = '\0'; ///< a blank stands for any number of blanks and tabs; 0: told by the first lines
  std::vector<std::string> chosen = {}; ///< columns that the user asks for, by name or by number from 1; keys first
  std::size_t keys = 0;                 ///< so many columns, the first unless chosen, hold ids
  bool names = false;                   ///< ids are names
  bool checks_first_row = false;        ///< one that may be a header is a row, which the caller then looks up
  bool quoted_lists = false;         ///< fields of a list may always stand in quotes; else if the first lines show it
  std::string_view content = "rows"; ///< for messages
  TextLimits limits = {};
  bool decimal_comma = false; ///< in all columns of numbers but the keys
  bool unquoted = false;      ///< quotes are ordinary characters; else if the first lines show it
};

/// What a column can hold.
enum class Content { unknown, text, integer, real, boolean, time, unsupported };

struct Column {
  std::string name;                   ///< "1", "2", … where nothing names it
  std::string type = {};              ///< as Arrow calls it; empty in text files
  Content content = Content::unknown; ///< unknown in text files
  bool from_folders = false;          ///< its values are in the names of folders, as day=7
  Content seen = Content::unknown;    ///< what its text looks like in the first rows
  bool is_index = false;              ///< a level of a data frame's index that has a name
  bool is_range = false;              ///< such a level of consecutive numbers, which pandas stores in the footer alone
  std::string lacking = {};           ///< the error that names the first part without this column, where it is null
  std::string conflict = {};          ///< the error that names a part in which it has an incompatible type
  bool is_dictionary = false;         ///< stored as categories, as a pandas Categorical is
  bool holds_vectors = false;         ///< of numbers (vector_cell.hpp); its content counts as unsupported

  /// As it is declared, or else as it looks.
  [[nodiscard]] Content likely_content() const noexcept { return content == Content::unknown ? seen : content; }
};

/// So many rows of a text show the types of its columns, and so many of them its separator and header.
inline constexpr std::size_t kSampledRows = 1024, kFirstRows = 32;

/// What is known of a table once it is open; the same on all ranks.
struct Layout {
  std::vector<Column> columns;
  bool is_columnar = false;      ///< Parquet, Arrow, or rows in memory
  bool is_list = false;          ///< `columns` are those of its first line
  bool has_dictionaries = false; ///< a list of NetworkX: 1 2 {'weight': 3}; the keys are columns
  bool has_header = false;       ///< or columns have names by themselves
  bool may_have_header = false;  ///< the first row is in doubt; only with Source::checks_first_row
  bool is_own_list = false;      ///< its first comment says that Superstep wrote it, so all other lines are rows
  char separator = ' ';          ///< of text
  std::uint64_t line = 1;        ///< of the header, or of the first record
  std::vector<std::vector<std::string>> sample = {}; ///< the first records of text
  std::vector<std::string> comments = {};            ///< the lines before them, empty ones too
  Plan plan = {};                                    ///< of the form, the separator and the header
  std::size_t parts = 1;
  std::uint64_t rows = 0;                       ///< of a columnar table, about
  std::vector<std::size_t> decimal_commas = {}; ///< columns whose cells a scan gives with decimal points instead

  /// The first kFirstRows of the sample. Local.
  [[nodiscard]] std::span<const std::vector<std::string>> first_rows() const noexcept {
    return std::span(sample).first(std::min(sample.size(), kFirstRows));
  }
};

/// Some rows with the columns of a Scan. Valid during the call that gets it.
class Batch {
 public:
  /// `labels` begin the messages about each column.
  explicit Batch(std::span<const std::string> labels) : labels_(labels) {}

  [[nodiscard]] std::size_t size() const noexcept { return places.size(); }
  /// An empty field of text is null.
  [[nodiscard]] const Cell& at(std::size_t row, std::size_t column) const noexcept {
    return cells[row * labels_.size() + column];
  }
  /// Throws a Fault.
  [[noreturn]] void refuse(std::size_t row, std::size_t column, const std::string& reason) const;
  /// The cell as a number, or a Fault; `what` is "weight" or the like.
  [[nodiscard]] double real(std::size_t row, std::size_t column, std::string_view what,
                            bool may_be_infinite = false) const;
  /// The cell by time_in(), or a Fault.
  [[nodiscard]] Ticks time(std::size_t row, std::size_t column) const;

  std::vector<Cell> cells;           ///< row by row
  std::vector<Place> places;         ///< ascending
  std::vector<std::uint32_t> widths; ///< of a list: how many fields each line has
  bool is_of_lines = false;          ///< so no cell has a line break or a zero byte

 private:
  std::span<const std::string> labels_;
};

/// One pass over a table.
struct Scan {
  std::vector<std::size_t> columns;    ///< positions in Layout::columns; in a list they may lie beyond
  std::vector<std::string> roles = {}; ///< of the first columns, for messages: a line of a list must have these
  std::string where = {};              ///< only rows that meet it are taken (condition.hpp)
  std::vector<std::size_t> names = {}; ///< columns that hold text, whatever it looks like
  std::size_t sample_rows = 0;         ///< if not 0, the scan ends after about so many rows
  /// On any thread of the team, each with its rows in ascending order. It must not communicate.
  std::function<void(int thread, const Batch&)> take = {};
  /// If set, gets the lines of a list instead, where it can read them: the fast path for plain numbers.
  BlockParser take_lines = {};
  /// If set, the table is read in rounds of about a MiB, a row group or a compressed part for each thread, in the order
  /// of ranks and threads. Called on all ranks after each, so it may communicate; false ends the scan.
  std::function<bool()> after_round = {};
  /// A thread may get any batches of its rank, in any order, and also after it has thrown a Fault. All threads can then
  /// work on few row groups, with bounded memory.
  bool any_order = false;
  bool spells_lists = false; ///< a list is a text in JSON, also one of numbers
};

/// What a scan has found; the same on all ranks. Lines that went to Scan::take_lines are not counted.
struct ScanResult {
  RowCounts rows{};
  Plan plan{}; ///< of the filter
};

/// The rows of a table that rank 0 has in memory, such as the edges of an XML file. Members are local.
class HeldRows {
 public:
  virtual ~HeldRows() = default;
  [[nodiscard]] virtual std::size_t size() const = 0;
  /// Its text lives as long as the rows.
  [[nodiscard]] virtual Cell at(std::size_t row, std::size_t column) const = 0;
  /// Throws an InputError that says where the row is.
  [[noreturn]] virtual void refuse(std::size_t row, const std::string& reason) const = 0;
  /// Whether every rank has rows of its own instead.
  [[nodiscard]] virtual bool is_share() const { return false; }
};

class Parts;
struct ScanPlan;
struct TextLayout;

/// Functions are collective unless marked Local; errors are InputError on all ranks. `comm` must outlive the table.
class Table {
 public:
  /// Lists the parts, and looks at their first lines or their metadata. A rank that passes false for `reads` opens no
  /// file and gets no rows; some rank must read.
  Table(const core::Communicator& comm, Source source, bool reads = true);
  /// `columns` and `rows` count on rank 0, which alone gets rows in a scan, unless these are shares. `source` gives the name,
  /// and the choice of columns.
  Table(const core::Communicator& comm, Source source, const std::vector<Column>& columns,
        std::shared_ptr<const HeldRows> rows);

  [[nodiscard]] const Layout& layout() const noexcept { return layout_; } ///< Local.
  [[nodiscard]] const Source& source() const noexcept { return source_; } ///< Local.
  /// Of the column that has this name, if need be in other capitals. Local.
  [[nodiscard]] std::optional<std::size_t> find(const std::string& name) const;
  /// Of the column of this name, or of this number from 1 if none has the name. Local, and alike on all ranks.
  [[nodiscard]] std::size_t position_of(const std::string& wanted) const;
  /// Refuses a column of a columnar table that holds none of `contents`; `what` is "an id" or the like. Local.
  void require_content(std::size_t column, std::initializer_list<Content> contents, std::string_view what) const;
  /// Throws for the header. Local, and alike on all ranks.
  [[noreturn]] void refuse(const std::string& reason) const;

  /// Adds to Layout::decimal_commas. Local.
  void use_decimal_commas(std::size_t column);
  /// The first cells of a column as text; empty for null.
  [[nodiscard]] std::vector<std::string> first_values(std::size_t column) const;
  /// The same for several columns, of the same rows.
  [[nodiscard]] std::vector<std::vector<std::string>> first_values_of(const std::vector<std::size_t>& columns) const;
  ScanResult scan(core::ThreadTeam& team, const Scan& scan) const; // NOLINT(modernize-use-nodiscard)
  /// What the reader of the largest row group must hold at once in this scan: the pages of Parquet, or the dictionaries
  /// of Arrow. 0 for other tables.
  [[nodiscard]] std::uint64_t reader_bytes(const Scan& scan) const;
  /// Throws for the first of the ranks' faults, if there is one.
  void refuse_first(const std::optional<Fault>& fault) const;

 private:
  void add_folder_columns();
  /// Of the columns that are not in `by_name_` yet.
  void index_names();
  [[nodiscard]] ScanPlan plan_of(const Scan& scan) const;

  const core::Communicator* comm_;
  Source source_;
  std::shared_ptr<const HeldRows> held_;
  std::shared_ptr<const Parts> parts_;     // null for rows in memory
  std::shared_ptr<const TextLayout> text_; // null for a columnar table
  Layout layout_;
  std::multimap<std::string, std::size_t> by_name_; // positions, by the name in small letters
};

/// Has the lines of all parts of a text parsed as they are, for formats that are no tables. Rounds and errors are those
/// of a Scan. `parse` throws a Fault for a bad line. Collective.
void read_text_parts(const core::Communicator& comm, const std::string& name, bool reads, core::ThreadTeam& team,
                     const std::function<void(int thread, Place, std::string_view lines)>& parse,
                     const std::function<bool()>& after_round);
/// Table::refuse_first() for the table or text `name`, which is opened again. Collective.
void refuse_first(const core::Communicator& comm, const std::string& name, const std::optional<Fault>& fault,
                  bool reads = true);

/// The first of the files of `name` that is not empty, else the first. Local.
[[nodiscard]] std::string first_part(const std::string& name);
/// Whether the first bytes of a file are those of Parquet, and those of an Arrow IPC file or stream. Local.
[[nodiscard]] bool begins_parquet(std::string_view bytes);
[[nodiscard]] bool begins_arrow(std::string_view bytes);
/// Whether a file is neither of these, nor compressed. Local.
[[nodiscard]] bool is_plain_text(const std::string& path);
/// Whether the name ends so, in capitals or not, before the ending of a compression. Local.
[[nodiscard]] bool has_ending(std::string_view name, std::string_view ending);

} // namespace tables
