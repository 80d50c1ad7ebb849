#include "tables/table.hpp"

#include <algorithm>
#include <array>
#include <deque>
#include <map>
#include <set>

#include <fmt/format.h>

#include "column_union.hpp"
#include "columnar_parts.hpp"
#include "core/files/file_list.hpp"
#include "core/mpi/agreement.hpp"
#include "core/reading/compressed_stream.hpp"
#include "packing.hpp"
#include "tables/decimal_commas.hpp"
#include "tables/detail/error.hpp"
#include "tables/joined_columns.hpp"
#include "tables/text_head.hpp"
#include "text/records.hpp"

namespace tables {
namespace {

/// For an error that all ranks find.
template <class Error>
[[noreturn]] void throw_alike(Error error) {
  error.set_rank(0);
  throw error;
}

std::string listed_names(const std::vector<Column>& columns, char separator) {
  constexpr std::size_t kLongest = 300;
  std::string names;
  for (const Column& column : columns) {
    if (column.type == kJoinedType) continue;
    if (&column != &columns.front()) names += separator;
    names += column.name.substr(0, kLongest);
    if (names.size() > kLongest) return names + "…";
  }
  return names;
}

std::string label_of(const Layout& layout, std::size_t position) {
  if (position >= layout.columns.size() || (layout.is_list && !layout.has_header)) return "";
  const Column& column = layout.columns[position];
  if (layout.is_list && !column.from_folders) return "";
  return fmt::format("column {}{}: ", in_quotes(column.name),
                     column.type.empty() || is_joined(layout, position) ? "" : " (" + column.type + ")");
}

/// For the keys that are chosen as a+b. Local, and alike on all ranks.
std::vector<Column> joined_columns_of(const Table& table) {
  const Source& source = table.source();
  std::vector<Column> joined;
  for (std::size_t key = 0; key < std::min(source.keys, source.chosen.size()); ++key) {
    const std::string& choice = source.chosen[key];
    const std::vector<std::string> words = summands_of(choice);
    if (words.size() == 1 || table.find(choice) || std::ranges::contains(joined, choice, &Column::name)) continue;
    for (const std::string& word : words) (void)table.position_of(word);
    joined.push_back({.name = choice, .type = std::string(kJoinedType), .content = Content::text});
  }
  return joined;
}

/// The readers get only stored columns. Local.
void plan_joins(const Table& table, ScanPlan& plan) {
  for (std::size_t cell = 0; cell < plan.columns.size(); ++cell) {
    if (!is_joined(table.layout(), plan.columns[cell])) continue;
    const std::vector<std::size_t> fields = columns_joined_in(table, plan.columns[cell]);
    plan.joins.push_back({cell, plan.columns.size(), fields.size()});
    plan.columns[cell] = fields.front();
    plan.columns.insert(plan.columns.end(), fields.begin(), fields.end());
  }
  plan.labels.resize(plan.columns.size());
}

/// Local.
std::optional<Fault> scan_held_rows(const HeldRows& held, BatchBuilder& rows) {
  const std::vector<std::size_t>& columns = rows.plan().columns;
  try {
    for (std::size_t row = 0; row < held.size(); ++row) {
      if (rows.is_full()) rows.flush();
      Cell* const cells = rows.add_rows(row, 1);
      for (std::size_t i = 0; i < columns.size(); ++i) cells[i] = held.at(row, columns[i]);
    }
    rows.flush();
  } catch (const Fault& fault) {
    return fault;
  } catch (const Enough&) { // NOLINT(bugprone-empty-catch): it only ends the work
  }
  return std::nullopt;
}

/// Of all threads and ranks. Collective.
ScanResult sum_up(const core::Communicator& comm, const ScanPlan& plan, const std::deque<BatchBuilder>& threads) {
  constexpr std::array kCounts{&RowCounts::read, &RowCounts::filtered, &RowCounts::empty, &RowCounts::repeated_headers,
                               &RowCounts::comments};
  std::vector<std::uint64_t> sums(kCounts.size() + plan.filter.counters() + 2);
  std::uint64_t &late_escapes = sums.end()[-2], &kept_backslashes = sums.back();
  for (const BatchBuilder& thread : threads) {
    for (std::size_t i = 0; i < kCounts.size(); ++i) sums[i] += thread.counts.*kCounts[i];
    for (std::size_t i = 0; i < thread.noticed.size(); ++i) sums[kCounts.size() + i] += thread.noticed[i];
    late_escapes += thread.late_escapes;
    kept_backslashes += thread.kept_backslashes;
  }
  core::all_reduce(comm, std::span(sums), core::Reduce::sum);
  if (const std::string reason = plan.filter.ambiguity(std::span(sums).subspan(kCounts.size())); !reason.empty())
    throw_alike(core::InputError(plan.name + ": " + reason));
  ScanResult result{.plan = plan.filter.plan()};
  RowCounts& rows = result.rows;
  for (std::size_t i = 0; i < kCounts.size(); ++i) rows.*kCounts[i] = sums[i];
  rows.read += rows.skipped(); // these never were in a batch
  if (late_escapes != 0 && kept_backslashes != 0) {
    result.plan.guess(
        "escapes", "none",
        fmt::format(
            R"(only later rows show that quotes are written as \", so \\ may be one backslash or two in {} row{}; )"
            R"(put a row with \" first, or export with doubled quotes)",
            kept_backslashes, kept_backslashes == 1 ? "" : "s"));
  }
  return result;
}

} // namespace

Table::Table(const core::Communicator& comm, Source source, bool reads)
    : comm_(&comm), source_(std::move(source)), parts_(std::make_shared<const Parts>(comm, source_.name, reads)) {
  layout_.parts = parts_->all().size();
  layout_.columns = parts_->columns();
  layout_.has_header = layout_.is_columnar = !layout_.columns.empty();
  if (!layout_.is_columnar) {
    text_ = std::make_shared<const TextLayout>(look_at_text(*parts_, source_, layout_));
    for (std::size_t i = 0; source_.decimal_comma && i < layout_.columns.size(); ++i)
      if (decimal_commas_in(layout_, i) != DecimalCommas::impossible) use_decimal_commas(i);
  } else if (source_.header == TableHeader::no || source_.separator != '\0' || source_.decimal_comma ||
             source_.unquoted) {
    refuse("Parquet and Arrow files have no header or separator to choose");
  } else {
    layout_.plan.choose("header", "the file's schema", Basis::stated);
  }
  for (const Part& part : parts_->all())
    for (const RowGroup& group : part.groups) layout_.rows += group.rows;
  add_folder_columns();
  index_names();
  std::ranges::move(joined_columns_of(*this), std::back_inserter(layout_.columns));
  index_names();
}

Table::Table(const core::Communicator& comm, Source source, const std::vector<Column>& columns,
             std::shared_ptr<const HeldRows> rows)
    : comm_(&comm), source_(std::move(source)), held_(std::move(rows)) {
  layout_.columns = unpacked_columns(core::broadcast_string(comm, packed_columns(columns), 0));
  layout_.has_header = layout_.is_columnar = true;
  layout_.rows = core::broadcast_value<std::uint64_t>(comm, comm.rank() == 0 ? held_->size() : 0, 0);
  index_names();
}

void Table::index_names() {
  for (std::size_t i = by_name_.size(); i < layout_.columns.size(); ++i)
    by_name_.emplace(lower_case(layout_.columns[i].name), i);
}

void Table::use_decimal_commas(std::size_t column) {
  layout_.decimal_commas.push_back(column);
  if (column >= layout_.columns.size()) return; // the rows of a list may be longer than its first line
  if (Content& seen = layout_.columns[column].seen; seen == Content::text) seen = Content::real;
}

void Table::add_folder_columns() {
  std::vector<Column>& columns = layout_.columns;
  std::map<std::string, std::vector<std::vector<std::string>>> values; // by key, a row for each part
  for (const Part& part : parts_->all()) {
    for (const auto& [key, value] : core::folder_columns(source_.name, part.path)) {
      if (!columns.empty() && !std::ranges::contains(columns, key, &Column::name))
        columns.push_back({.name = key, .from_folders = true});
      if (!value.empty() && !is_null_in_folder_name(value)) values[key].push_back({value});
    }
  }
  for (Column& column : columns) {
    if (!column.from_folders) continue;
    // month=01 is a number to Hive, Spark and DuckDB.
    const auto is_integer = [](const auto& row) { return integer_in(Cell::of_text(row.front())).has_value(); };
    column.seen =
        std::ranges::all_of(values[column.name], is_integer) ? Content::integer : content_seen(values[column.name], 0);
  }
}

void Table::refuse(const std::string& reason) const {
  if (text_) throw_alike(FileError(text_->file, layout_.line, reason));
  throw_alike(core::InputError(source_.name + ": " + reason));
}

std::optional<std::size_t> Table::find(const std::string& name) const {
  const auto [first, end] = by_name_.equal_range(lower_case(name));
  const auto found =
      std::find_if(first, end, [&](const auto& entry) { return layout_.columns[entry.second].name == name; });
  if (found != end) return found->second;
  return first != end && std::next(first) == end ? std::optional(first->second) : std::nullopt;
}

std::size_t Table::position_of(const std::string& wanted) const {
  const std::vector<Column>& columns = layout_.columns;
  const auto [first, end] = by_name_.equal_range(lower_case(wanted));
  const auto named = std::count_if(first, end, [&](const auto& entry) { return columns[entry.second].name == wanted; });
  if (named > 1) refuse(fmt::format("two columns have the name {}: choose by number", in_quotes(wanted)));
  const std::optional<std::size_t> found = find(wanted);
  if (found && named == 1) return *found;
  const Integer number = integer_in(Cell::of_text(wanted)).value_or(0);
  if (number >= 1 && number <= static_cast<Integer>(columns.size())) return static_cast<std::size_t>(number - 1);
  if (found) return *found;
  if (!layout_.has_header)
    refuse(fmt::format("there is no column {}: {} columns without names", in_quotes(wanted), columns.size()));
  refuse(fmt::format("no column has the name {}: the {} '{}'", in_quotes(wanted), text_ ? "header is" : "columns are",
                     listed_names(columns, text_ ? text_->grammar.separator() : ',')));
}

void Table::require_content(std::size_t column, std::initializer_list<Content> contents, std::string_view what) const {
  if (column >= layout_.columns.size()) return;
  const Column& found = layout_.columns[column];
  if (!found.conflict.empty()) throw_alike(core::InputError(found.conflict));
  if (found.content == Content::unknown || std::ranges::contains(contents, found.content)) return;
  refuse(fmt::format("column {} has the type {}, which cannot be {}", in_quotes(found.name), found.type, what));
}

std::vector<std::string> Table::first_values(std::size_t column) const {
  return first_values_of({column}).front();
}

std::vector<std::vector<std::string>> Table::first_values_of(const std::vector<std::size_t>& columns) const {
  std::vector<std::vector<std::string>> values(columns.size());
  const auto is_added = [&](std::size_t i) { return layout_.columns[i].from_folders || is_joined(layout_, i); };
  if (text_ && std::ranges::none_of(columns, is_added)) {
    for (const std::vector<std::string>& row : layout_.sample)
      for (std::size_t i = 0; i < columns.size(); ++i)
        values[i].push_back(columns[i] < row.size() ? row[columns[i]] : "");
    return values;
  }
  std::string mine, scratch;
  const auto take = [&](int, const Batch& batch) {
    for (const Cell& cell : batch.cells) pack(mine, text_of(cell, scratch));
    throw Enough();
  };
  core::ThreadTeam team(1);
  scan(team, {.columns = columns, .sample_rows = 1, .take = take});
  // Shares are in the order of the ranks, so the first rank with rows has the first ones.
  const int first = core::all_reduce_value(*comm_, mine.empty() ? comm_->size() - 1 : comm_->rank(), core::Reduce::min);
  const std::string bytes = core::broadcast_string(*comm_, mine, first);
  for (Unpacker packed(bytes); !packed.empty();)
    for (std::vector<std::string>& column : values) column.emplace_back(packed.text());
  return values;
}

ScanPlan Table::plan_of(const Scan& scan) const {
  ScanPlan plan{scan, layout_, source_.name, scan.columns};
  const Condition condition = core::agree(*comm_, [&] { return parse_condition(scan.where); });
  if (!layout_.columns.empty()) plan.filter = Filter(*comm_, *this, scan, condition, plan.columns); // else it is empty
  for (const std::size_t column : plan.columns) plan.labels.push_back(label_of(layout_, column));
  const std::set<std::size_t> with_commas(layout_.decimal_commas.begin(), layout_.decimal_commas.end());
  for (std::size_t cell = source_.keys; cell < plan.columns.size(); ++cell)
    if (with_commas.contains(plan.columns[cell])) plan.decimal_commas.push_back(cell);
  plan_joins(*this, plan);
  return plan;
}

std::uint64_t Table::reader_bytes(const Scan& scan) const {
  return parts_ && layout_.is_columnar ? parts_->reader_bytes(plan_of(scan)) : 0;
}

ScanResult Table::scan(core::ThreadTeam& team, const Scan& scan) const {
  const ScanPlan plan = plan_of(scan);
  std::deque<BatchBuilder> rows;
  std::deque<RecordParser> parsers;
  for (int thread = 0; thread < team.size(); ++thread) {
    rows.emplace_back(plan, thread);
    if (text_) parsers.emplace_back(*parts_, *text_, source_.names, rows.back());
  }
  if (!parts_) {
    const bool has_rows = comm_->rank() == 0 || (held_ && held_->is_share());
    refuse_first(core::agree(*comm_, [&] { return has_rows ? scan_held_rows(*held_, rows.front()) : std::nullopt; }));
    return sum_up(*comm_, plan, rows);
  }
  const auto parse_lines = [&](int thread, Place place, std::string_view lines) {
    parsers[static_cast<std::size_t>(thread)].parse(thread, place, lines);
  };
  PieceReaders readers{.lines = parse_lines, .after_round = scan.after_round, .any_order = scan.any_order};
  readers.builder_of = [&](int thread) -> BatchBuilder& { return rows[static_cast<std::size_t>(thread)]; };
  if (scan.sample_rows != 0)
    readers.after_round = [&] { return sum_up(*comm_, plan, rows).rows.read < scan.sample_rows; };
  if (text_ && !layout_.is_list) readers.shape_of = [this](std::size_t part) { return text_->shape_of(part); };
  parts_->read(team, source_.limits, readers);
  return sum_up(*comm_, plan, rows);
}

void Table::refuse_first(const std::optional<Fault>& fault) const {
  if (parts_) return parts_->refuse_first(fault);
  core::agree(*comm_, [&] {
    if (fault && held_) held_->refuse(static_cast<std::size_t>(fault->place), fault->reason);
  });
}

void read_text_parts(const core::Communicator& comm, const std::string& name, bool reads, core::ThreadTeam& team,
                     const std::function<void(int, Place, std::string_view)>& parse,
                     const std::function<bool()>& after_round) {
  const Parts parts(comm, name, reads);
  if (!parts.columns().empty()) throw_alike(core::InputError(name + ": a Parquet or Arrow file, not a text file"));
  parts.read(team, {}, {.lines = parse, .after_round = after_round});
}

void refuse_first(const core::Communicator& comm, const std::string& name, const std::optional<Fault>& fault,
                  bool reads) {
  Parts(comm, name, reads).refuse_first(fault);
}

std::string first_part(const std::string& name) {
  const std::vector<std::string> files = core::files_named(name);
  if (files.size() == 1) return files.front();
  const auto found =
      std::ranges::find_if(files, [](const std::string& file) { return core::InputFile(file).size() != 0; });
  return found == files.end() ? files.front() : *found;
}

bool has_ending(std::string_view name, std::string_view ending) {
  return core::unpacked_name(lower_case(name)).ends_with(ending);
}

} // namespace tables
