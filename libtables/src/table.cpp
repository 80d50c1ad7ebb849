#include "tables/table.hpp"

#include <algorithm>
#include <deque>

#include <fmt/format.h>

#include "columnar_parts.hpp"
#include "core/files/file_list.hpp"
#include "core/reading/compressed_stream.hpp"
#include "core/run/option_name.hpp"
#include "records.hpp"
#include "tables/error.hpp"
#include "tables/text_head.hpp"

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
  return fmt::format("column {}{}: ", in_quotes(column.name), column.type.empty() ? "" : " (" + column.type + ")");
}

} // namespace

Table::Table(const core::Communicator& comm, Source source, bool reads)
    : source_(std::move(source)), parts_(std::make_shared<const Parts>(comm, source_.name, reads)) {
  layout_.parts = parts_->all().size();
  layout_.columns = parts_->columns();
  layout_.has_header = layout_.is_columnar = !layout_.columns.empty();
  if (!layout_.is_columnar) {
    text_ = std::make_shared<const TextLayout>(look_at_text(*parts_, source_, layout_));
  } else if (source_.header != TableHeader::automatic || source_.separator != '\0') {
    refuse("Parquet and Arrow files have no header or separator to choose");
  }
  for (const Part& part : parts_->all())
    for (const RowGroup& group : part.groups) layout_.rows += group.rows;
  add_folder_columns();
}

void Table::add_folder_columns() {
  std::vector<Column>& columns = layout_.columns;
  for (const Part& part : parts_->all()) {
    for (const auto& [key, value] : core::folder_columns(source_.name, part.path)) {
      if (!columns.empty() && std::ranges::find(columns, key, &Column::name) == columns.end())
        columns.push_back({.name = key, .from_folders = true});
    }
  }
}

void Table::refuse(const std::string& reason) const {
  if (text_) throw_alike(FileError(text_->file, layout_.line, reason));
  throw_alike(core::InputError(source_.name + ": " + reason));
}

std::size_t Table::position_of(const std::string& wanted) const {
  const std::vector<Column>& columns = layout_.columns;
  const auto named = std::ranges::find(columns, wanted, &Column::name);
  if (named != columns.end()) {
    if (std::ranges::find(named + 1, columns.end(), wanted, &Column::name) != columns.end())
      refuse(fmt::format("two columns have the name {}: choose by number", in_quotes(wanted)));
    return static_cast<std::size_t>(named - columns.begin());
  }
  const Integer number = integer_in(Cell::of_text(wanted)).value_or(0);
  if (number >= 1 && number <= static_cast<Integer>(columns.size())) return static_cast<std::size_t>(number - 1);
  const auto differs_in_case = [&](const Column& column) { return lower_case(column.name) == lower_case(wanted); };
  if (std::ranges::count_if(columns, differs_in_case) == 1)
    return static_cast<std::size_t>(std::ranges::find_if(columns, differs_in_case) - columns.begin());
  if (!layout_.has_header)
    refuse(fmt::format("there is no column {}: {} columns without names", in_quotes(wanted), columns.size()));
  refuse(fmt::format("no column has the name {}: the {} '{}'", in_quotes(wanted), text_ ? "header is" : "columns are",
                     listed_names(columns, text_ ? text_->grammar.separator() : ',')));
}

void Table::require_content(std::size_t column, std::initializer_list<Content> contents, std::string_view what) const {
  if (column >= layout_.columns.size()) return;
  const Column& found = layout_.columns[column];
  if (found.content == Content::unknown || std::ranges::count(contents, found.content) != 0) return;
  refuse(fmt::format("column {} has the type {}, which cannot be {}", in_quotes(found.name), found.type, what));
}

void Table::scan(core::ThreadTeam& team, const Scan& scan) const {
  ScanPlan plan{scan, layout_, source_.name, scan.columns};
  plan.condition = core::agree(parts_->comm(), [&] { return parse_condition(scan.where); });
  if (layout_.columns.empty()) plan.condition.clear(); // an empty list
  for (Comparison& comparison : plan.condition) {
    const Column& column = layout_.columns[plan.columns.emplace_back(position_of(comparison.column))];
    if (!comparison.adapt_to(column.content))
      refuse(fmt::format("column {} has the type {}, which {} cannot compare with {}", in_quotes(column.name),
                         column.type, core::option_name("where"), in_quotes(comparison.text)));
  }
  for (const std::size_t column : plan.columns) plan.labels.push_back(label_of(layout_, column));

  std::deque<BatchBuilder> rows;
  std::deque<RecordParser> parsers;
  for (int thread = 0; thread < team.size(); ++thread) {
    rows.emplace_back(plan, thread);
    if (text_) parsers.emplace_back(*parts_, *text_, source_.names, rows.back());
  }
  const auto parse_lines = [&](int thread, Place place, std::string_view lines) {
    parsers[static_cast<std::size_t>(thread)].parse(thread, place, lines);
  };
  const auto read_groups = [&](int thread, std::size_t part, std::size_t first, std::size_t end) {
    read_columnar(parts_->all()[part], Parts::place_of(part), first, end, rows[static_cast<std::size_t>(thread)]);
  };
  parts_->read(team, source_.limits, {parse_lines, read_groups, scan.after_round});
}

void Table::refuse_first(const std::optional<Fault>& fault) const {
  parts_->refuse_first(fault);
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
