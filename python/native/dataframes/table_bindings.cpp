// The operations on tables of vertices, as superstep/_rows calls them. Arguments have been checked there. All are collective.
#include <algorithm>
#include <memory>

#include "core/files/input_files.hpp"
#include "core/job_events.hpp"
#include "core/mpi/collectives.hpp"
#include "core/run/log.hpp"
#include "core/run/metrics.hpp"
#include "graph.hpp"
#include "graph/memory_limit.hpp"
#include "io/results/result_columns.hpp"
#include "job/pipeline/conditions.hpp"
#include "job/pipeline/file_columns.hpp"
#include "job/pipeline/groups.hpp"
#include "job/pipeline/joins.hpp"
#include "job/pipeline/stored_step.hpp"
#include "pregel/detail/job/pipeline/derived_graphs.hpp"
#include "recorded_inputs.hpp"
#include "table_arrays.hpp"
#include "tables/output.hpp"

namespace python {
namespace {

using SharedNumbering = std::shared_ptr<Numbering>;
using GivenColumns = std::vector<std::pair<std::string, pregel::TableColumn>>;
/// Each has a cell for each row of a table, and the numbering of its vertices.
using GivenKeys = std::vector<std::tuple<std::string, pregel::TableColumn, SharedNumbering>>;

/// Returns work(team), with the threads and the memory limit of the numbering's graph.
template <class Work>
auto operate(Runtime& runtime, const Numbering& numbering, const Work& work) {
  std::optional<std::invoke_result_t<Work, core::ThreadTeam&>> done;
  NativeCall().run_interruptibly(runtime.world(), [&] {
    runtime.guarded([&] {
      if (numbering.comm != &runtime.world()) throw core::Error("a rank has died, and its rows of a result with it");
      const jobs::MemoryLimit limit(runtime.world(), numbering.options);
      core::ThreadTeam team(numbering.options.threads);
      done.emplace(work(team));
    });
  });
  return std::move(done).value(); // NOLINT(bugprone-unchecked-optional-access): guarded() throws otherwise
}

std::vector<pregel::TitledColumn> titled_columns(const GivenColumns& given) {
  std::vector<pregel::TitledColumn> columns;
  columns.reserve(given.size());
  for (const auto& [name, cells] : given) columns.push_back({name, cells});
  return columns;
}

py::object array_of_positions(const pregel::detail::RowPositions& rows) {
  return array_of(std::vector(rows.begin(), rows.end()), "uint32");
}

/// (the columns of `second` for the vertices of `first`, a position for each that is 2^32 - 1 if it has no row). Unless it
/// `translates`, vertices keep their numbering.
py::tuple columns_by_vertex(Runtime& runtime, const GivenTable& first, const GivenTable& second, bool translates) {
  std::vector<pregel::TitledColumn> columns = second.rows.columns;
  const pregel::NameDirectory* const names = first.numbering->naming.names.get();
  const pregel::detail::RowFetcher found = operate(runtime, *first.numbering, [&](core::ThreadTeam& team) {
    const pregel::VertexTable table = second.table(team);
    pregel::detail::RowFetcher rows = pregel::detail::rows_of_vertices(table, first.rows.ids, names);
    for (auto& [name, cells] : columns) {
      cells = rows.fetch(runtime.world(), cells, team);
      if (translates) cells = pregel::detail::in_numbering(table, cells, names);
    }
    return rows;
  });
  return py::make_tuple(list_of_columns(columns), array_of_positions(found.rows));
}

/// (the new ids, or None if the rows of `first` stay on all ranks; the columns of both; may_repeat)
py::tuple join_on_keys(Runtime& runtime, const GivenTable& first, const GivenColumns& first_keys,
                       const GivenTable& second, const GivenColumns& second_keys, bool is_inner, bool nulls_match) {
  bool has_moved = false;
  const pregel::TableRows rows = operate(runtime, *first.numbering, [&](core::ThreadTeam& team) {
    pregel::TableRows joined = pregel::detail::joined_rows(
        first.table(team), titled_columns(first_keys), second.table(team), titled_columns(second_keys),
        is_inner ? pregel::JoinKind::inner : pregel::JoinKind::left, nulls_match);
    has_moved = pregel::detail::on_any_rank(runtime.world(),
                                            joined.ids.buffers().words.owner != first.rows.ids.buffers().words.owner);
    return joined;
  });
  return py::make_tuple(has_moved ? py::cast(rows.ids) : py::none(), list_of_columns(rows.columns), rows.may_repeat);
}

/// (the columns, the rows that the file has). The first of `titles` has the ids.
py::tuple columns_in_file(Runtime& runtime, const GivenTable& given, const std::string& path,
                          const std::vector<std::string>& titles) {
  const pregel::detail::FileColumns read = operate(runtime, *given.numbering, [&](core::ThreadTeam& team) {
    return pregel::detail::columns_by_vertex(given.table(team), path, titles);
  });
  return py::make_tuple(list_of_columns(read.columns), array_of_positions(read.found));
}

py::object ids_in_file(Runtime& runtime, const GivenTable& given, const std::string& path,
                       const std::string& id_column) {
  const auto read = [&](core::ThreadTeam& team) {
    return pregel::detail::vertices_in_file(given.table(team), path, id_column);
  };
  return array_of(operate(runtime, *given.numbering, read), "int64");
}

/// (the places of its rows, its columns, the keys under their names in it)
py::tuple table_in_file(Runtime& runtime, const GivenTable& given, const std::string& path,
                        const GivenColumns& given_keys) {
  std::vector<pregel::TitledColumn> keys = titled_columns(given_keys);
  const pregel::TableRows rows = operate(runtime, *given.numbering, [&](core::ThreadTeam& team) {
    return pregel::detail::table_in_file(given.table(team), path, keys).cells();
  });
  return py::make_tuple(rows.ids, list_of_columns(rows.columns), list_of_columns(keys));
}

/// With an `id_column`, which may be empty, that of the ids comes first.
py::list titles_in_file(Runtime& runtime, const Numbering& numbering, const std::string& path,
                        const std::optional<std::string>& id_column) {
  return strings_of(operate(runtime, numbering, [&](core::ThreadTeam&) {
    return id_column ? pregel::detail::columns_of_file(runtime.world(), path, *id_column, numbering.naming.names.get())
                     : pregel::detail::titles_of_file(runtime.world(), path);
  }));
}

/// Positions among this rank's rows.
py::object rows_where(Runtime& runtime, const GivenTable& given, const std::string& condition) {
  const auto find = [&](core::ThreadTeam& team) { return pregel::detail::rows_meeting(given.table(team), condition); };
  return array_of_positions(operate(runtime, *given.numbering, find));
}

std::vector<pregel::detail::GroupKey> group_keys(const pregel::VertexTable& table, const GivenKeys& given) {
  std::vector<pregel::detail::GroupKey> keys;
  for (const auto& [name, cells, numbering] : given)
    keys.emplace_back(pregel::detail::own_key(table, {name, cells})).naming = numbering->naming;
  return keys;
}

/// By the first column.
py::object places_of_rows(Runtime& runtime, const GivenTable& given, const GivenKeys& keys, std::uint64_t count,
                          bool smallest) {
  const auto find = [&](core::ThreadTeam& team) {
    const pregel::VertexTable table = given.table(team);
    return pregel::detail::places_in_groups(table, table.column(""), group_keys(table, keys), count,
                                            smallest ? pregel::Best::smallest : pregel::Best::largest);
  };
  return array_of(operate(runtime, *given.numbering, find), "int64");
}

/// (their numbering, ids, columns)
py::tuple totals_of_rows(Runtime& runtime, const GivenTable& given, const GivenKeys& keys, bool has_vertices,
                         const std::vector<std::string>& mean, const std::vector<std::string>& distinct,
                         const std::vector<std::string>& left_out) {
  const auto groups = std::make_shared<Numbering>(Numbering{&runtime.world(), {}, 0, given.numbering->options});
  const pregel::TableRows rows = operate(runtime, *given.numbering, [&](core::ThreadTeam& team) {
    const pregel::VertexTable table = given.table(team);
    const pregel::VertexTable totals =
        pregel::detail::totals_of_groups(table, group_keys(table, keys), has_vertices, {mean, distinct}, left_out);
    groups->naming = totals.naming();
    for (const pregel::GlobalId id : totals.ids())
      if (has_vertices && id != pregel::kNoVertex) groups->largest_id = number(id);
    groups->largest_id = core::all_reduce_value(runtime.world(), groups->largest_id, core::Reduce::max);
    return totals.cells();
  });
  for (const auto& [name, cells, numbering] : keys) {
    if (!has_vertices) groups->largest_id = std::max(groups->largest_id, numbering->largest_id);
    const std::vector<jobs::NamedFile> further = jobs::inputs_of(numbering->options);
    groups->options.other_inputs.insert(groups->options.other_inputs.end(), further.begin(), further.end());
  }
  return py::make_tuple(groups, rows.ids, list_of_columns(rows.columns));
}

pregel::TableColumn ids_of_largest_group(Runtime& runtime, const GivenTable& groups) {
  return operate(runtime, *groups.numbering,
                 [&](core::ThreadTeam& team) { return pregel::largest_group(groups.table(team)).cells().ids; });
}

/// Each of the ids of all ranks once. They may be in any order.
pregel::TableColumn distinct_ids(Runtime& runtime, const Numbering& numbering, const py::object& array) {
  const auto ids = elements_of<const pregel::GlobalId>(array);
  return operate(runtime, numbering, [&](core::ThreadTeam& team) {
    return pregel::detail::counts_of_ids(runtime.world(), team, {}, ids).cells().ids;
  });
}

std::shared_ptr<LocalNames> names_of_ids(Runtime& runtime, Numbering& numbering, const py::object& array) {
  const auto ids = elements_of<const pregel::GlobalId>(array);
  return operate(runtime, numbering, [&](core::ThreadTeam& team) { return numbering.fetch_names(ids, team); });
}

py::object ids_of_names(Runtime& runtime, const Numbering& numbering, const std::vector<std::string>& names) {
  const auto find = [&](core::ThreadTeam&) { return numbering.naming.names->ids_of(runtime.world(), names); };
  return array_of(operate(runtime, numbering, find), "int64");
}

void write_rows(Runtime& runtime, const GivenTable& given, const std::string& path, bool has_vectors,
                std::size_t main_columns, bool carries, bool raw_names) {
  pregel::ResultTable rows = pregel::detail::rows_for_files(given.rows);
  rows.has_vectors = has_vectors;
  rows.main_columns = main_columns;
  (void)operate(runtime, *given.numbering, [&](core::ThreadTeam& team) {
    jobs::PregelOptions options = given.numbering->options;
    options.output = path;
    if (!carries) options.vertex_columns.clear();
    pregel::require_result_name(path);
    jobs::check_pregel_files(runtime.world(), options);
    const pregel::VertexColumns* const carried = carries ? given.numbering->carried_columns(team).get() : nullptr;
    const pregel::VertexNaming& naming = given.numbering->naming;
    write_results(runtime.world(), rows, naming.names.get(), path, {naming.id_type, carried, raw_names, &team});
    return true;
  });
}

/// Returns whether it is stored.
bool save_step(Runtime& runtime, const GivenTable& given, const std::string& directory, const std::string& key,
               const std::string& notes, bool is_required, bool removes_checkpoints) {
  return operate(runtime, *given.numbering, [&](core::ThreadTeam& team) {
    pregel::ResultTable rows = given.table(team).rows();
    std::erase_if(rows.typed, [](const auto& typed) { return typed.second.kind() != pregel::ColumnKind::text; });
    const pregel::detail::StoredStep step(runtime.world(), directory, key);
    const bool is_saved = step.save(rows, notes, is_required);
    if (is_saved && removes_checkpoints) step.remove_checkpoints();
    return is_saved;
  });
}

/// (the rows, the notes), or None. `line` says so.
py::object load_step(Runtime& runtime, Graph& graph, const std::string& directory, const std::string& key,
                     bool of_vertices, const std::string& line) {
  std::optional<NamedRows> rows;
  std::string notes;
  NativeCall().run_interruptibly(runtime.world(), [&] {
    runtime.guarded([&] {
      const pregel::detail::StoredStep step(runtime.world(), directory, key);
      if (!step.exists()) return;
      const Graph::Outline& outline = graph.outline(runtime.session(), pregel::kNeedsOfDeriving);
      std::optional<pregel::detail::FinishedStep> found = step.load(outline.partitioner);
      if (!found) return;
      core::ThreadTeam team(graph.options().threads);
      rows = named_rows(outline.numbering, std::make_shared<const pregel::ResultTable>(std::move(found->rows)),
                        of_vertices && graph.options().carries(), team);
      notes = std::move(found->notes);
      if (runtime.world().rank() != 0) return;
      core::log_info(line);
      core::detail::report_event("resume", {{"text", line}});
    });
  });
  if (!rows) return py::none();
  return py::make_tuple(tuple_of(*rows), notes);
}

std::string content_of_file(Runtime& runtime, const std::string& path) {
  std::string content;
  NativeCall().run_interruptibly(
      runtime.world(), [&] { runtime.guarded([&] { content = core::content_in_words(runtime.world(), path); }); });
  return content;
}

RecordedInputs record_input(Runtime& runtime, const std::string& path) {
  RecordedInputs recorded;
  NativeCall().run_interruptibly(runtime.world(), [&] {
    runtime.guarded([&] { recorded.versions = core::detail::InputScope(runtime.world(), {path}).versions(); });
  });
  return recorded;
}

/// Python's `with` ends it, as the garbage collector may come late.
struct OpenScope {
  std::unique_ptr<core::detail::InputScope> scope;
};

void bind_inputs(py::module_& module) {
  py::class_<RecordedInputs>(module, "RecordedInputs").def("open_scope", [](const RecordedInputs& recorded) {
    return OpenScope{std::make_unique<core::detail::InputScope>(recorded.versions)};
  });
  py::class_<OpenScope>(module, "InputScope").def("close", [](OpenScope& open) { open.scope.reset(); });
  module.def("record_input", &record_input);
}

} // namespace

void bind_vertex_tables(py::module_& module) {
  bind_inputs(module);
  bind_table_arrays(module);
  py::class_<GivenTable>(module, "VertexTable")
      .def(py::init<SharedNumbering, const pregel::TableColumn&, const GivenColumns&, std::string, bool>());
  module.def("columns_by_vertex", &columns_by_vertex);
  module.def("join_on_keys", &join_on_keys);
  module.def("columns_in_file", &columns_in_file);
  module.def("ids_in_file", &ids_in_file);
  module.def("table_in_file", &table_in_file);
  module.def("titles_in_file", &titles_in_file);
  module.def("columns_in_condition", &pregel::detail::columns_in_condition);
  module.def("rows_where", &rows_where);
  module.def("places_of_rows", &places_of_rows);
  module.def("totals_of_rows", &totals_of_rows);
  module.def("ids_of_largest_group", &ids_of_largest_group);
  module.def("distinct_ids", &distinct_ids);
  module.def("names_of_ids", &names_of_ids);
  module.def("ids_of_names", &ids_of_names);
  module.def("is_columnar_output",
             [](const std::string& path) { return tables::columnar_format_of(path).has_value(); });
  module.def("write_rows", &write_rows);
  module.def("save_step", &save_step);
  module.def("load_step", &load_step);
  module.def("content_of_file", &content_of_file);
}

} // namespace python
