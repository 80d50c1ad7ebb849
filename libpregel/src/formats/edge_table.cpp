#include "edge_table.hpp"

#include <algorithm>

#include <fmt/format.h>

#include "core/run/option_name.hpp"
#include "format.hpp"
#include "pregel/error.hpp"
#include "reading.hpp"
#include "tables/column_names.hpp"

namespace pregel {
namespace {

using tables::Content, tables::Meaning;

class ColumnChooser {
 public:
  ColumnChooser(const tables::Table& table, const ReadOptions& options, std::optional<std::size_t> taken)
      : table_(table), layout_(table.layout()), options_(options) {
    for (std::size_t i = 0; i < layout_.columns.size(); ++i) {
      const bool is_index = layout_.columns.size() > 2 && tables::is_frame_index(name(i));
      if (i != taken && !layout_.columns[i].from_folders && !is_index) free_.push_back(i);
    }
    beyond_ = std::max(layout_.columns.size(), taken ? *taken + 1 : 0);
  }

  EdgeColumns choose(const std::optional<KonectHeader>& konect) {
    const std::vector<std::string>& chosen = options_.columns;
    if (!chosen.empty() && chosen.size() < (options_.weighted ? 3 : 2)) {
      refuse_on_all_ranks(core::option_name("columns") + " must name the source, the target and with " +
                          core::option_name("weighted") + " the weight");
    }
    if (chosen.empty()) find_ends();
    if (!chosen.empty()) found_.source = take(table_.position_of(chosen[0]));
    if (!chosen.empty()) found_.target = take(table_.position_of(chosen[1]));
    // Columns behind the ends are more likely than those before.
    std::ranges::stable_partition(free_, [&](std::size_t i) { return i > std::max(found_.source, found_.target); });
    const bool chooses_weight = chosen.size() > 2 && options_.weighted;
    if (chooses_weight) found_.weight = take(table_.position_of(chosen[2]));
    if (!chooses_weight && konect) found_.weight = take_next();
    if (options_.time_column) find_time(*options_.time_column);
    if (!chooses_weight && !konect) find_weight();
    if (konect) found_.declares_weights = konect->weighted && layout_.columns.size() > 2;
    require_columns();
    return found_;
  }

 private:
  [[nodiscard]] const std::string& name(std::size_t i) const { return layout_.columns[i].name; }
  [[nodiscard]] std::vector<std::size_t> free_with(Meaning meaning) const {
    std::vector<std::size_t> columns;
    std::ranges::copy_if(free_, std::back_inserter(columns), [&](std::size_t i) { return means(name(i), meaning); });
    return columns;
  }
  std::size_t take(std::size_t column) {
    std::erase(free_, column);
    return column;
  }
  std::size_t take_next() { return free_.empty() ? beyond_++ : take(free_.front()); }
  void doubt(const std::string& reading, std::string_view option = "columns") {
    found_.doubts.push_back(fmt::format("{}; {} chooses the columns", reading, core::option_name(option)));
  }

  void find_ends() {
    const std::vector<std::size_t> sources = free_with(Meaning::source), targets = free_with(Meaning::target);
    const std::size_t candidates = free_.size();
    if (sources.size() == 1 && targets.size() == 1) {
      found_.source = take(sources.front());
      found_.target = take(targets.front());
      // Graph theory leads an arc from its tail to its head, a knowledge graph from the head to the tail.
      const bool head_first = tables::lower_case(name(found_.target)) == "head" && found_.target < found_.source;
      if (head_first && !free_with(Meaning::relation).empty())
        std::swap(found_.source, found_.target);
      else if (head_first)
        doubt(fmt::format("edges are taken to lead from {} to {}", in_quotes(name(found_.source)),
                          in_quotes(name(found_.target))));
      return;
    }
    found_.source = take_next();
    found_.target = take_next();
    if (!layout_.has_header || candidates < 2) return;
    const auto is_elsewhere = [](const std::vector<std::size_t>& named, std::size_t taken) {
      return named.size() == 1 && named.front() != taken;
    };
    const auto is_no_end = [&](std::size_t i) {
      return candidates > 2 &&
             (means(name(i), Meaning::row) || means(name(i), Meaning::time) || means(name(i), Meaning::relation));
    };
    if (is_elsewhere(sources, found_.source) || is_elsewhere(targets, found_.target) || is_no_end(found_.source) ||
        is_no_end(found_.target))
      doubt(fmt::format("edges are taken to lead from {} to {}", in_quotes(name(found_.source)),
                        in_quotes(name(found_.target))));
  }

  void find_time(const std::string& chosen) {
    if (!chosen.empty()) {
      found_.time = take(table_.position_of(chosen));
      return;
    }
    std::vector<std::size_t> likely = free_with(Meaning::time);
    const auto holds_times = [&](std::size_t i) { return layout_.columns[i].content == Content::time; };
    if (likely.empty()) std::ranges::copy_if(free_, std::back_inserter(likely), holds_times);
    if (likely.empty() && layout_.has_header)
      std::ranges::copy_if(free_, std::back_inserter(likely),
                           [&](std::size_t i) { return !means(name(i), Meaning::weight); });
    if (likely.empty() && layout_.has_header) table_.refuse("no column is left for the times");
    found_.time = likely.empty() ? take_next() : take(likely.front());
    if (likely.size() > 1) doubt("times are taken from " + in_quotes(name(*found_.time)), "time");
  }

  [[nodiscard]] bool may_be_weight(std::size_t i) const {
    const Content content = layout_.columns[i].content;
    const auto has_number = [&](const auto& record) {
      return i >= record.size() || record[i].empty() || real_in(tables::Cell::of_text(record[i]));
    };
    return (content == Content::integer || content == Content::real || content == Content::unknown) &&
           std::ranges::all_of(layout_.sample, has_number) && !means(name(i), Meaning::row) &&
           !means(name(i), Meaning::time);
  }

  void find_weight() {
    std::vector<std::size_t> likely = free_with(Meaning::weight);
    found_.declares_weights = !likely.empty();
    if (likely.empty()) likely = free_with(Meaning::measure);
    if (likely.empty() && layout_.has_header)
      std::ranges::copy_if(free_, std::back_inserter(likely), [&](std::size_t i) { return may_be_weight(i); });
    const bool is_doubtful = likely.size() > 1 || (likely.empty() && layout_.has_header && !free_.empty());
    found_.weight = likely.empty() ? take_next() : take(likely.front());
    if (!options_.weighted) return;
    if (is_doubtful) {
      doubt("weights are taken from " + in_quotes(name(found_.weight)));
    } else if (const std::optional<std::size_t> passed = numbers_passed_over()) {
      doubt(fmt::format("weights are taken from {}, not from {}", in_quotes(name(found_.weight)),
                        in_quotes(name(*passed))));
    }
  }

  /// The column behind the ends, if release 0.2.0 took the weights from it and they are now taken from another. A row's
  /// key, or anything beside a column named `weight`, was simply the wrong one.
  [[nodiscard]] std::optional<std::size_t> numbers_passed_over() const {
    const std::size_t next = std::max(found_.source, found_.target) + 1;
    if (!layout_.has_header || layout_.is_columnar || found_.declares_weights || std::ranges::count(free_, next) == 0 ||
        means(name(next), Meaning::row))
      return std::nullopt;
    const auto has_number = [next](const std::vector<std::string>& record) {
      return next < record.size() && real_in(tables::Cell::of_text(record[next]));
    };
    return std::ranges::all_of(layout_.sample, has_number) ? std::optional(next) : std::nullopt;
  }

  void require_columns() const {
    const std::size_t last =
        std::max({found_.source, found_.target, options_.weighted ? found_.weight : 0, found_.time.value_or(0)});
    if (!layout_.is_list && last >= layout_.columns.size()) {
      table_.refuse(fmt::format("expected {} columns or more{}; found {}", last + 1,
                                layout_.is_columnar ? "" : ", separated by comma, semicolon, tab or blanks",
                                layout_.columns.size()));
    }
    for (const std::size_t end : {found_.source, found_.target})
      table_.require_content(end, {Content::integer, Content::text}, "an id");
    if (options_.weighted)
      table_.require_content(found_.weight, {Content::integer, Content::real, Content::text}, "a weight");
    if (found_.time)
      table_.require_content(*found_.time, {Content::time, Content::integer, Content::real, Content::text}, "a time");
  }

  const tables::Table& table_;
  const tables::Layout& layout_;
  const ReadOptions& options_;
  std::vector<std::size_t> free_; // columns that are not taken yet
  std::size_t beyond_;            // the next position behind all columns
  EdgeColumns found_;
};

tables::Source edge_source(const ReadOptions& options, tables::Dialect dialect, bool names) {
  const bool is_graphalytics =
      options.header == TableHeader::automatic && dialect == tables::Dialect::list && stem_of(options.graph_file);
  const bool is_given = options.format != GraphFormat() || is_graphalytics;
  tables::Source source{.name = options.graph_file,
                        .dialect = is_given || dialect != tables::Dialect::list ? dialect : tables::Dialect::by_name,
                        .header = is_graphalytics && names ? TableHeader::no : options.header,
                        .separator = options.separator,
                        .chosen = options.columns,
                        .keys = 2,
                        .names = names,
                        .content = "edges",
                        .limits = options.limits};
  return source;
}

/// Whether the ends of edges can only be names.
bool shows_names(const tables::Layout& layout, const EdgeColumns& columns) {
  if (layout.is_list) return false;
  const auto is_text = [&](std::size_t column) { return layout.columns[column].content == Content::text; };
  const auto has_number = [&](const std::vector<std::string>& record) {
    const auto is_number = [&](std::size_t i) {
      return i >= record.size() || record[i].find_first_not_of("0123456789., ") == std::string::npos ||
             real_in(tables::Cell::of_text(record[i]));
    };
    return is_number(columns.source) && is_number(columns.target);
  };
  return is_text(columns.source) || is_text(columns.target) ||
         (!layout.sample.empty() && std::ranges::none_of(layout.sample, has_number));
}

} // namespace

EdgeColumns choose_edge_columns(const tables::Table& table, const ReadOptions& options,
                                const std::optional<KonectHeader>& konect, std::optional<std::size_t> taken) {
  return ColumnChooser(table, options, taken).choose(konect);
}

EdgeTable::EdgeTable(const core::Communicator& comm, const ReadOptions& read, tables::Dialect dialect)
    : options(read),
      table(comm, edge_source(read, dialect, read.ids == IdKind::text)),
      konect(konect_header_in(table.layout().comments)),
      columns(choose_edge_columns(table, read, konect)),
      names(read.ids == IdKind::text || (read.ids_if_declared && shows_names(table.layout(), columns))) {
  if (names != table.source().names && !table.layout().is_columnar) { // the first line may be an edge after all
    table = tables::Table(comm, edge_source(read, dialect, names));
    columns = choose_edge_columns(table, read, konect);
  }
  if (names && konect && konect->bipartite) {
    refuse_on_all_ranks(fmt::format("{}: KONECT, in a bipartite graph, numbers its vertices: leave {} string out",
                                    read.graph_file, core::option_name("ids")));
  }
}

tables::Scan EdgeTable::scan() const {
  tables::Scan scan{.columns = {columns.source, columns.target}, .roles = {"source", "target"}, .where = options.where};
  if (options.weighted) scan.columns.push_back(columns.weight);
  if (options.weighted) scan.roles.emplace_back("weight");
  return scan;
}

std::string EdgeTable::describe_columns() const {
  const tables::Layout& layout = table.layout();
  if (layout.is_list && !layout.has_header && layout.parts == 1) return "";
  const auto title = [&](std::size_t i) {
    return layout.has_header && i < layout.columns.size() ? in_quotes(layout.columns[i].name) : std::to_string(i + 1);
  };
  std::string text = fmt::format("source {}, target {}", title(columns.source), title(columns.target));
  if (options.weighted) text += ", weight " + title(columns.weight);
  if (columns.time) text += ", time " + title(*columns.time);
  if (names && options.ids != IdKind::text) text += "; ids are strings";
  return layout.parts == 1 ? text : fmt::format("{}; {} parts", text, layout.parts);
}

EdgeTable open_edge_table(const core::Communicator& comm, const ReadOptions& options) {
  const Format& format = recognise_format(comm, options);
  if (!format.dialect)
    refuse_on_all_ranks(
        fmt::format("{}: a file of the format {} is no table of edges", options.graph_file, format.name));
  return {comm, options, *format.dialect};
}

} // namespace pregel
