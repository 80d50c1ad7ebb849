#include "identity.hpp"

#include <fmt/format.h>

#include "core/files/atomic_file.hpp"
#include "core/files/input_files.hpp"
#include "core/reading/compressed_stream.hpp"

namespace drivers {

pregel::AlgorithmOptions algorithm_options_of(const AlgorithmChoice& o) {
  pregel::AlgorithmOptions options;
  options.variant = o.variant;
  options.iterations = o.iterations;
  options.damping = o.damping.value_or(options.damping);
  options.tolerance = o.tolerance.value_or(options.tolerance);
  options.single_precision = o.precision == "float";
  options.parents = o.parents || !o.target.empty(); // a path is read off the tree
  options.walk_p = o.walk_p.value_or(options.walk_p);
  options.walk_q = o.walk_q.value_or(options.walk_q);
  options.resolution = o.resolution.value_or(options.resolution);
  options.layers = o.layers.value_or(options.layers);
  options.width = o.width.value_or(options.width);
  options.sample = o.sample.value_or(options.sample);
  return options;
}

nlohmann::json identity_of(const PregelOptions& o) {
  const pregel::AlgorithmOptions a = algorithm_options_of(o);
  // Null is what checkpoints of older versions have for later options.
  const auto if_given = [](bool given, const nlohmann::json& value) { return given ? value : nlohmann::json(); };
  const ChangeOptions& c = o.changes;
  const ModeOptions& m = o.modes;
  return {{"algorithm", o.algorithm},
          {"--variant", o.variant},
          {"--source", o.source},
          {"--iterations", a.iterations ? nlohmann::json(*a.iterations) : nlohmann::json("not given")},
          {"--damping", a.damping},
          {"--tolerance", o.tolerance.value_or(1e-9)}, // the default of a large graph only makes its run longer
          {"--precision", o.precision == "double" ? "" : o.precision}, // as checkpoints of older versions have it
          {"--parents", a.parents},
          {"--p", a.walk_p},
          {"--q", a.walk_q},
          {"--layers", a.layers},
          {"--width", a.width},
          {"--sample", a.sample},
          {"--values", o.values_file},
          {"--resolution", if_given(a.resolution != 1, a.resolution)},
          {"--unknown-target", if_given(o.unknown_target != "error", o.unknown_target)},
          {"--delta", if_given(!c.delta.empty(), "given")},
          {"--watch", if_given(!c.watch.empty(), "given")},
          {"--from", if_given(!c.from.empty(), "given")},
          {"--recompute", if_given(c.recompute, "given")},
          {"--window", if_given(c.window.has_value(), c.window.value_or(0))},
          {"--slide", if_given(c.slide.has_value(), c.slide.value_or(0))},
          {"--mode", if_given(possible_form(o, o) != nullptr, m.mode == "auto" ? "auto" : "async, adaptive or block")},
          {"--not-serialisable", if_given(m.not_serialisable, "given")},
          {"--fixed-threshold", if_given(m.fixed_threshold, "given")},
          {"--temperature", if_given(m.temperature.has_value(), m.temperature.value_or(0))},
          {"--combiner", o.combiner},
          {"--seed", o.seed_or_usual()}};
}

nlohmann::json graph_identity_of(const PregelOptions& o) {
  if (o.graph.empty() && o.generate.empty()) return nlohmann::json::object();
  const std::string graph = o.graph.empty() || o.graph == core::kStandardInput ? o.graph : core::file_identity(o.graph);
  return {{"--graph", graph},
          {"--vertices", o.vertices.empty() ? "" : core::file_identity(o.vertices)},
          {"--generate", o.generate},
          {"--format", o.format},
          {"--columns", o.columns},
          {"--header", o.header},
          {"--separator", o.separator},
          {"--ids", o.ids},
          {"--directed", o.directed},
          {"--undirected", o.undirected},
          {"--weighted", o.weighted},
          {"--self-loops", o.self_loops},
          {"--multi-edges", o.multi_edges},
          {"--symmetrise", o.symmetrise},
          {"--largest-component", o.largest_component},
          {"--relabel", o.relabel}};
}

std::map<std::string, std::string> graph_files_of(const PregelOptions& o) {
  std::map<std::string, std::string> files;
  if (!o.graph.empty()) files["--graph"] = o.graph;
  if (!o.vertices.empty()) files["--vertices"] = o.vertices;
  const std::string vertices = vertex_file_beside(o.graph);
  if (vertices.empty()) return files;
  // Whether they exist is not asked here: ranks that see different files would go on with different lists.
  if (o.vertices.empty()) {
    files["the vertices of --graph"] = vertices;
    for (const std::string_view packed : core::compression_endings())
      files[fmt::format("the vertices of --graph, {}", packed)] = fmt::format("{}{}", vertices, packed);
  }
  if (!o.asked_direction()) files["the properties of --graph"] = properties_beside(o.graph);
  return files;
}

std::map<std::string, std::string> job_files_of(const PregelOptions& o) {
  if (!o.changes.delta.empty()) return {{"--delta", o.changes.delta}};
  if (o.values_file.empty()) return {};
  return {{"--values", o.values_file}};
}

} // namespace drivers
