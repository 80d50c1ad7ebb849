// Graphs and runs as superstep/graph.py and superstep/program.py call them. Arguments have been checked there.
#include <map>
#include <memory>
#include <optional>
#include <variant>

#include <nlohmann/json.hpp>

#include "dataframes/recorded_inputs.hpp"
#include "dataframes/table_arrays.hpp"
#include "graph_options/default_threads.hpp"
#include "graph_options/stored_job.hpp"
#include "interpreter.hpp"
#include "io/formats/edge_tables/edge_table.hpp"
#include "io/formats/graph_writer.hpp"
#include "io/values/text_type.hpp"
#include "job/prepare/opposite_edges.hpp"
#include "learn/algorithms.hpp"
#include "pregel/detail/job/pipeline/derived_graphs.hpp"
#include "run.hpp"
#include "vertex/bindings.hpp"

namespace python {
namespace {

ArrayView view_of(const py::buffer& array) {
  const py::buffer_info info = array.request();
  return {static_cast<const std::byte*>(info.ptr), info.strides.at(0), static_cast<std::size_t>(info.size),
          static_cast<std::size_t>(info.itemsize)};
}

/// `arrays`: a superstep._edges.Edges, or None.
std::optional<EdgeArrays> edge_arrays_of(const py::object& arrays) {
  if (arrays.is_none()) return std::nullopt;
  EdgeArrays edges;
  edges.source = view_of(arrays.attr("source"));
  edges.target = view_of(arrays.attr("target"));
  edges.vertices = view_of(arrays.attr("vertices"));
  if (!arrays.attr("weight").is_none()) edges.weight = view_of(arrays.attr("weight"));
  if (!arrays.attr("names").is_none()) edges.names = arrays.attr("names").cast<HeldNames>().names;
  edges.contiguous_vertices = arrays.attr("contiguous").cast<std::uint64_t>();
  edges.whole = arrays.attr("whole").cast<bool>();
  edges.is_signed = arrays.attr("signed").cast<bool>();
  edges.id_type = arrays.attr("id_type").cast<std::string>();
  edges.declared_weights = arrays.attr("declared_weights").cast<bool>();
  edges.why_no_weights = arrays.attr("why_no_weights").cast<std::string>();
  edges.weight_column = arrays.attr("weight_column").cast<std::string>();
  edges.unused_numbers = arrays.attr("unused_numbers").cast<std::string>();
  return edges;
}

/// (the rows, metrics, warnings)
py::tuple tuple_of_run(const RunResult& result) {
  return py::make_tuple(tuple_of(result.rows), result.metrics, result.warnings);
}

/// Passes the calls on to a superstep.program._Program.
class PythonProgram final : public ArrayProgram {
 public:
  PythonProgram(py::object program, NativeCall& call) : program_(std::move(program)), call_(call) {
    fold = static_cast<Fold>(program_.attr("fold").cast<int>());
    along = static_cast<Along>(program_.attr("along").cast<int>());
    both_ways = program_.attr("both_ways").cast<bool>();
    has_end = !program_.attr("until").is_none();
    for (const auto& [name, kind] : program_.attr("aggregators").cast<std::vector<std::pair<std::string, int>>>())
      aggregators.emplace_back(name, static_cast<Fold>(kind));
  }

  void begin(const pregel::DistributedGraph& graph, const std::vector<pregel::GlobalId>& ids,
             const std::shared_ptr<LocalNames>& names) override {
    std::vector<std::uint64_t> in_degrees, out_degrees;
    for (const pregel::LocalId v : graph.ascending) {
      in_degrees.push_back(graph.in_arcs.length(index(v)));
      out_degrees.push_back(graph.out_degrees[index(v)]);
    }
    call_.call_back([&] {
      program_.attr("begin")(array_of(ids, dtype_of_ids(graph.largest_id)), names, array_of(in_degrees, "int64"),
                             array_of(out_degrees, "int64"), graph.vertex_count);
    });
  }
  std::span<std::byte> inbox() override {
    return call_.call_back([&] { return elements_of<std::byte>(kept_ = program_.attr("inbox")()); });
  }
  ArrayStep step(std::uint64_t superstep, const std::vector<double>& aggregates) override {
    return call_.call_back([&] {
      kept_ = program_.attr("step")(superstep, aggregates);
      ArrayStep done;
      done.last = kept_.attr("last").cast<bool>();
      if (!done.last) done.messages = messages_of(kept_.attr("messages"));
      for (const py::handle fed : kept_.attr("fed")) done.fed.push_back(elements_of<const double>(fed));
      done.layout = kept_.attr("layout").cast<std::string>();
      done.changed = kept_.attr("changed").cast<bool>();
      return done;
    });
  }
  bool ends(std::uint64_t superstep, const std::vector<double>& aggregates) override {
    return call_.call_back([&] { return program_.attr("ends")(superstep, aggregates).cast<bool>(); });
  }
  std::span<const std::byte> save() override {
    return call_.call_back([&] { return elements_of<const std::byte>(kept_ = program_.attr("save")()); });
  }
  std::size_t row_bytes(const std::string& layout) override {
    return call_.call_back([&] { return program_.attr("row_bytes")(layout).cast<std::size_t>(); });
  }
  Messages restore(const std::string& layout, std::span<const std::byte> rows) override {
    return call_.call_back([&] {
      const py::bytes bytes(reinterpret_cast<const char*>(rows.data()), rows.size());
      return messages_of(kept_ = program_.attr("restore")(layout, bytes));
    });
  }

 private:
  /// Of an array with two dimensions.
  static Messages messages_of(const py::object& array) {
    return {elements_of<const std::byte>(array).data(), array.attr("shape")[py::int_(1)].cast<std::size_t>(),
            array.attr("dtype").attr("kind").cast<std::string>() == "f"};
  }

  py::object program_;
  py::object kept_; // whose memory the last call has returned
  NativeCall& call_;
};

std::unique_ptr<Graph> make_graph(Runtime& runtime, const jobs::OptionValues& options, const py::object& arrays) {
  const std::optional<EdgeArrays> edges = edge_arrays_of(arrays);
  std::unique_ptr<Graph> graph;
  const auto read = [&] {
    std::vector<std::string> none;
    jobs::PregelOptions checked = checked_options(runtime.world(), "pagerank", options, none);
    if (!checked.given_threads) checked.threads = jobs::default_threads(runtime.world()).threads;
    graph = std::make_unique<Graph>(runtime.world(), std::move(checked), edges);
  };
  const auto lost = [&](const core::RankFailure&) {
    if (edges && !edges->whole) throw core::Error("a rank has died, and its share of the edges with it");
  };
  NativeCall().run_interruptibly(runtime.world(), [&] { runtime.session().until_completed(read, lost); });
  return graph;
}

/// Returns work().
template <class Work>
auto with_all_ranks(Runtime& runtime, const Work& work) {
  std::invoke_result_t<Work> done{};
  NativeCall().run_interruptibly(runtime.world(), [&] { runtime.guarded([&] { done = work(); }); });
  return done;
}

std::unique_ptr<Graph> derived_graph(Graph& parent, Runtime& runtime, const jobs::OptionValues& options,
                                     const GivenTable& table, const Graph::Derivation& derive, bool keeps_columns) {
  return with_all_ranks(runtime, [&] {
    if (table.numbering->comm != &runtime.world())
      throw core::Error("a rank has died, and its rows of a result with it");
    std::vector<std::string> none;
    return std::make_unique<Graph>(runtime.session(), checked_options(runtime.world(), "pagerank", options, none),
                                   parent, derive, keeps_columns);
  });
}

std::unique_ptr<Graph> subgraph_of(Graph& parent, Runtime& runtime, const jobs::OptionValues& options,
                                   const GivenTable& kept) {
  const auto derive = [&](const pregel::LoadedGraph& whole, core::ThreadTeam& team) {
    return pregel::induced_subgraph(whole, kept.table(team));
  };
  return derived_graph(parent, runtime, options, kept, derive, true);
}

std::unique_ptr<Graph> contraction_of(Graph& parent, Runtime& runtime, const jobs::OptionValues& options,
                                      const GivenTable& by, bool keeps_loops) {
  const auto derive = [&](const pregel::LoadedGraph& whole, core::ThreadTeam& team) {
    return pregel::contracted_graph(whole, by.table(team),
                                    keeps_loops ? pregel::SelfLoops::keep : pregel::SelfLoops::drop);
  };
  return derived_graph(parent, runtime, options, by, derive, false);
}

/// `edges` are some of the rows of edges_of(parent).
std::unique_ptr<Graph> graph_with_edges(Graph& parent, Runtime& runtime, const jobs::OptionValues& options,
                                        const GivenTable& edges) {
  const auto derive = [&](const pregel::LoadedGraph& whole, core::ThreadTeam& team) {
    const pregel::ResultTable rows = edges.table(team).rows();
    const auto& targets = std::get<std::vector<pregel::GlobalId>>(rows.columns.at(0).values);
    const auto* const weights = std::get_if<std::vector<double>>(&rows.columns.back().values);
    pregel::GraphEdges made;
    made.input.edges = pregel::EdgeBlocks(weights != nullptr);
    for (std::size_t i = 0; i < targets.size(); ++i)
      made.input.edges.append({rows.ids[i], targets[i]}, weights != nullptr ? (*weights)[i] : 1.0);
    made.input.vertices = edges.numbering->vertices;
    made.input.names = whole.names;
    made.input.description = "the graph";
    made.build.directed = whole.graph.directed;
    made.weighted = weights != nullptr;
    made.weights = whole.weights;
    if (whole.weights.origin == pregel::WeightOrigin::lengths)
      made.weights = {.why_no_lengths =
                          "edges_where has left out the lengths; read the graph with weighted=True, or "
                          "count each edge as 1 with weighted=False"};
    made.notes.id_type = whole.id_type;
    return made;
  };
  return derived_graph(parent, runtime, options, edges, derive, true);
}

void check_output_of(Graph& graph, Runtime& runtime, const std::string& path) {
  graph.keep_same_files();
  jobs::PregelOptions options = graph.options();
  options.output = path;
  (void)with_all_ranks(runtime, [&] {
    jobs::check_pregel_files(runtime.world(), options);
    return true;
  });
}

py::tuple own_vertices(Graph& graph, Runtime& runtime) {
  return tuple_of_run(with_all_ranks(runtime, [&] { return vertices_of(graph, runtime.session()); }));
}

/// `table`: a superstep._vertex.columns.Table. Returns (a run, the categories).
py::tuple own_edges(Graph& graph, Runtime& runtime, const py::object& table) {
  pregel::detail::WantedColumns columns = wanted_columns_of(py::list(), table);
  for (pregel::detail::WantedColumn& column : columns.of_edges) column.keeps_empty_texts = true;
  std::vector<std::string> categories;
  const RunResult result =
      with_all_ranks(runtime, [&] { return edges_of(graph, runtime.session(), columns, categories); });
  return py::make_tuple(tuple_of_run(result), strings_of(categories));
}

/// Of these columns of the graph's file, as Arrow calls them; without `reads_rows`, it only refuses one that is missing.
std::vector<std::string> types_of_edge_columns(Graph& graph, Runtime& runtime, const std::vector<std::string>& titles,
                                               bool reads_rows) {
  return with_all_ranks(runtime, [&] {
    const core::detail::InputScope scope(graph.inputs());
    const pregel::ReadOptions options = graph.edge_table();
    pregel::EdgeTable edges = pregel::open_edge_table(runtime.world(), options);
    std::vector<std::size_t> positions;
    positions.reserve(titles.size());
    for (const std::string& title : titles) positions.push_back(edges.table.position_of(title));
    if (!reads_rows) positions.clear();
    core::ThreadTeam team(graph.options().threads);
    std::vector<std::string> types;
    for (const pregel::ColumnType& type : pregel::usual_types(runtime.world(), edges.table, positions, team))
      types.push_back(type.name);
    for (std::size_t c = 0; c < positions.size(); ++c) {
      const std::vector<tables::Column>& columns = edges.table.layout().columns;
      if (positions[c] < columns.size() && columns[positions[c]].type == "float")
        types[c] = "float"; // cells have it unwidened
    }
    return types;
  });
}

py::tuple run_algorithm(Graph& graph, Runtime& runtime, std::string algorithm, jobs::OptionValues options,
                        std::vector<std::string> sources, const py::object& values, std::optional<bool> weighted,
                        std::string identity, const py::object& program, const py::object& pairs,
                        std::map<std::string, std::string> texts, std::vector<double> source_weights,
                        bool stores_graph) {
  NativeCall call;
  RunRequest request{std::move(algorithm), std::move(options), std::move(sources), {}, weighted, std::move(identity)};
  if (!values.is_none()) { // (ids, rows)
    const py::object rows = values[py::int_(1)];
    request.values = {rows.attr("shape")[py::int_(1)].cast<std::size_t>(),
                      vector_of<pregel::GlobalId>(values[py::int_(0)]), vector_of<double>(rows)};
  }
  request.texts = std::move(texts);
  request.source_weights = std::move(source_weights);
  request.stores_graph = stores_graph;
  if (py::isinstance<py::list>(pairs))
    request.pairs = pairs.cast<std::vector<std::string>>();
  else if (!pairs.is_none())
    request.pairs = vector_of<pregel::GlobalId>(pairs);
  std::optional<PythonProgram> on_arrays;
  if (request.algorithm == kArrayProgram) request.program = &on_arrays.emplace(program, call);
  if (request.algorithm == kVertexProgram) request.vertex_program = vertex_program_of(program, call);
  return tuple_of_run(call.run_interruptibly(
      runtime.world(), [&] { return run_on(graph, runtime.session(), request, call.interrupt_check()); }));
}

/// As JSON.
std::string stored_classify_job(Runtime& runtime, const std::string& directory) {
  std::string job;
  NativeCall().run_interruptibly(
      runtime.world(), [&] { runtime.guarded([&] { job = jobs::stored_job(runtime.world(), directory).dump(); }); });
  return job;
}

void write_graph(Graph& graph, Runtime& runtime, const std::string& path, const GivenTable& given) {
  const pregel::ResultTable table = pregel::detail::rows_for_files(given.rows);
  NativeCall().run_interruptibly(
      runtime.world(), [&] { runtime.guarded([&] { write_with_results(graph, runtime.session(), table, path); }); });
}

} // namespace

void bind_graphs(py::module_& module) {
  module.def("copy_short_ids", [](const py::buffer& ids, const py::object& to, int threads) {
    return copy_short_ids(view_of(ids), elements_of<std::int32_t>(to), threads);
  });
  pregel::add_algorithms(learn::algorithms());
  add_array_programs_to_table();
  bind_vertex_programs(module);

  module.attr("ARRAY_PROGRAM") = kArrayProgram;
  module.def("stored_classify_job", &stored_classify_job);
  module.def("is_prepared_graph", [](const std::string& path) { return pregel::is_prepared_graph(path); });
  module.def("registries", &describe_registries);
  py::class_<Graph>(module, "Graph")
      .def(py::init(&make_graph), py::keep_alive<1, 4>())
      .def("facts",
           [](const Graph& graph) {
             return py::make_tuple(graph.directed(), graph.weighted(), string_of(graph.description()));
           })
      .def("threads", [](const Graph& graph) { return graph.options().threads; })
      .def("weight_origin",
           [](const Graph& graph) {
             return pregel::weight_origin_name(graph.options().weighted ? pregel::WeightOrigin::requested
                                                                        : graph.weights().origin);
           })
      .def("has_unread_lengths", [](const Graph& graph) { return graph.weights().has_lengths; })
      .def("has_some_merged_rows",
           [](const Graph& graph) { return pregel::detail::has_some_merged_rows(graph.notes()); })
      .def("has_exact_ties", &Graph::has_exact_ties)
      .def("has_signed_ids", &Graph::has_signed_ids)
      .def("use_exact_ties", &Graph::use_exact_ties)
      .def("digest",
           [](Graph& graph, Runtime& runtime) {
             return with_all_ranks(runtime, [&] { return graph.digest(runtime.world()); });
           })
      .def("inputs", [](const Graph& graph) { return RecordedInputs{graph.inputs()}; })
      .def("check_output", &check_output_of)
      .def("edge_file", [](Graph& graph) { return py::bytes(graph.edge_table().graph_file); })
      .def("vertex_file",
           [](Graph& graph) {
             graph.keep_same_files();
             const std::string& columns = graph.options().vertex_columns;
             return py::make_tuple(py::bytes(graph.options().vertices),
                                   py::bytes(columns.substr(0, columns.find(','))));
           })
      .def("vertices", &own_vertices)
      .def("edges", &own_edges)
      .def("types_of_edge_columns", &types_of_edge_columns)
      .def("subgraph", &subgraph_of)
      .def("contract", &contraction_of)
      .def("with_edges", &graph_with_edges)
      .def("save",
           [](Graph& graph, Runtime& runtime, const std::string& directory) {
             NativeCall().run_interruptibly(
                 runtime.world(), [&] { runtime.guarded([&] { (void)graph.save(runtime.session(), directory); }); });
           })
      .def("write", &write_graph)
      .def("run", &run_algorithm);
}

} // namespace python
