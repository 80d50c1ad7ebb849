// A graph of the Python package. Algorithms need their arcs in different forms (GraphNeeds), so it keeps its edges and
// builds each form when it is first asked for.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/detail/run/session.hpp"
#include "core/input_versions.hpp"
#include "core/threads/thread_team.hpp"
#include "dataframes/numbering.hpp"
#include "edges.hpp"
#include "graph_options/input.hpp"
#include "graph_options/options.hpp"
#include "pregel/detail/job/prepare/graph_source.hpp"

namespace python {

/// The checked options of a job; those without effect are added to `warnings`. InputError as in pregel. Collective.
[[nodiscard]] jobs::PregelOptions checked_options(const core::Communicator& comm, const std::string& algorithm,
                                                  const jobs::OptionValues& values, std::vector<std::string>& warnings,
                                                  std::vector<jobs::NamedFile> other_inputs = {});

/// Functions are collective unless marked Local.
class Graph {
 public:
  /// What all forms have in common.
  struct Outline {
    std::shared_ptr<Numbering> numbering;
    pregel::Partitioner partitioner;
    std::uint64_t vertex_count, edge_count;
  };
  using Derivation = std::function<pregel::GraphEdges(const pregel::LoadedGraph&, core::ThreadTeam&)>;

  /// Reads or generates the edges that `options` name; with `arrays`, takes these.
  Graph(const core::Communicator& comm, jobs::PregelOptions options, std::optional<EdgeArrays> arrays);
  /// Takes the edges that `derive` makes of `parent`, in a form with pregel::kNeedsOfDeriving. If it `keeps_columns`, these
  /// are still found in the tables of `parent`.
  Graph(core::Session& session, jobs::PregelOptions options, Graph& parent, const Derivation& derive,
        bool keeps_columns);

  /// The graph as `user` needs it; valid until the next call. `form`: the options of `placement` that make it differ
  /// from others, as text. After the death of a rank the edges are read again: Error if that rank alone had them.
  [[nodiscard]] const pregel::LoadedGraph& built_for(const core::Communicator& comm, const jobs::GraphUser& user,
                                                     bool with_weights, pregel::Placement placement,
                                                     const std::string& form, core::ThreadTeam& team);
  /// The same input as release 0.6.0 read it, for a job that resumes from its checkpoint. Not for a derived graph.
  [[nodiscard]] Graph with_old_defaults(const core::Communicator& comm) const;
  /// This rank's edges as the arrays have them, for checking the ids. The first form is built from these.
  [[nodiscard]] const pregel::GraphInput& share_of_arrays(const core::Communicator& comm, core::ThreadTeam& team);
  /// If the working directory has changed, makes the names of the graph's files absolute. Local.
  void keep_same_files();
  /// Betweenness on this graph breaks ties as NetworkX does (pregel::BcOptions::exact_ties). Local.
  void use_exact_ties() { has_exact_ties_ = true; }
  /// Frees all forms. Local.
  void forget_forms() { forms_.clear(); }
  /// The options of a run, with this graph as their input, for a forecast.
  [[nodiscard]] jobs::PregelOptions as_input_of(const core::Communicator& comm, jobs::PregelOptions run) const;
  /// If no form has been built yet, it builds one with these needs, or else that of pagerank.
  [[nodiscard]] const Outline& outline(core::Session& session, const std::optional<pregel::GraphNeeds>& needs = {});
  /// Of a form, or of a graph that a job has restored or changed, with the `names` that it has now. Local.
  [[nodiscard]] std::shared_ptr<Numbering> numbering_of(const pregel::LoadedGraph& loaded,
                                                        const pregel::NameDirectory* names);
  /// Of the edges and names, for any number of ranks.
  [[nodiscard]] std::uint64_t digest(const core::Communicator& comm);
  /// Where the columns of the edges are; without a file if there is none. Local.
  [[nodiscard]] pregel::ReadOptions edge_table();
  /// A form that has its out-edges.
  [[nodiscard]] const pregel::LoadedGraph& form_with_edges(core::Session& session);
  /// With its weights and out-edges, as the writers of graphs need it. It is not kept.
  [[nodiscard]] pregel::LoadedGraph in_ranges(const core::Communicator& comm, core::ThreadTeam& team);
  /// As a prepared graph. Returns the bytes of its files.
  std::uint64_t save(core::Session& session, const std::string& directory);

  [[nodiscard]] bool directed() const noexcept { return build_.directed; } ///< Local, as all below.
  [[nodiscard]] bool weighted() const noexcept {
    return weights_.origin != pregel::WeightOrigin::none && weights_.origin != pregel::WeightOrigin::lengths;
  }                                                                                      ///< Beyond lengths.
  [[nodiscard]] const std::string& description() const noexcept { return description_; } ///< For messages.
  [[nodiscard]] double read_seconds() const noexcept { return read_seconds_; }           ///< Of the slowest rank.
  [[nodiscard]] const jobs::PregelOptions& options() const noexcept { return options_; } ///< That it was made with.
  [[nodiscard]] const pregel::EdgeWeights& weights() const noexcept { return weights_; } ///< What they are.
  [[nodiscard]] bool is_derived() const noexcept { return derived_.has_value(); }        ///< From another graph.
  [[nodiscard]] bool has_signed_ids() const noexcept { return is_signed_; }        ///< Known once a form is built.
  [[nodiscard]] bool has_exact_ties() const noexcept { return has_exact_ties_; }   ///< See use_exact_ties().
  [[nodiscard]] const pregel::ReadNotes& notes() const noexcept { return notes_; } ///< Of its reader.
  /// Of its files when it was made. Who reads them does so in a scope with these.
  [[nodiscard]] const core::detail::InputVersions& inputs() const noexcept { return inputs_; }

 private:
  struct FormFacts {
    std::string name;
    pregel::GraphNeeds needs;
    pregel::HubSplit split;
    bool spans_hosts;
  };
  struct Form : FormFacts {
    bool was_needed_again;
    pregel::LoadedGraph loaded;
  };
  struct Derived {
    std::uint64_t vertices = 0, edges = 0; // of all ranks
    pregel::ReadOptions edge_table{};
  };
  [[nodiscard]] pregel::GraphSource source();
  /// Local.
  [[nodiscard]] jobs::PregelOptions with_absolute_paths() const;
  /// Forgets what was dealt to other ranks. Local.
  void move_to(const core::Communicator& comm);
  /// With `unconfirmed_pairs`, a few opposite edges of arrays may stay; see pregel::detail::merge_opposite_edges().
  [[nodiscard]] pregel::GraphInput input(const core::Communicator& comm, core::ThreadTeam& team,
                                         std::optional<std::uint64_t>* unconfirmed_pairs = nullptr);
  void read(const core::Communicator& comm, core::ThreadTeam& team);
  /// Local.
  void take_weights_of(const core::Communicator& comm, EdgeArrays& arrays);
  /// Whether the arrays give other edges or counts with their lengths than without. Collective.
  [[nodiscard]] bool lengths_change_graph(const core::Communicator& comm);
  /// Without reading the edges.
  void find_weights(const core::Communicator& comm);
  [[nodiscard]] pregel::LoadedGraph build(const core::Communicator& comm, const pregel::GraphNeeds& needs,
                                          const pregel::Placement& placement, core::ThreadTeam& team);
  [[nodiscard]] const pregel::LoadedGraph& in_own_placement(core::Session& session, const jobs::GraphUser& user,
                                                            bool with_lengths = false);

  jobs::PregelOptions options_;
  std::string directory_; // the working directory in which the options were given
  core::detail::InputVersions inputs_;
  std::optional<EdgeArrays> arrays_;
  int first_ranks_;                         // that have brought the arrays
  const core::Communicator* comm_;          // of what follows
  std::optional<pregel::GraphInput> edges_; // unless arrays or a prepared graph have them as they are needed
  std::optional<pregel::GraphInput> share_; // see share_of_arrays()
  std::list<Form> forms_;
  std::vector<FormFacts> built_;   // also those that are gone
  std::optional<Outline> outline_; // from the first form on
  std::optional<Derived> derived_; // then edges_ are nowhere else
  std::optional<std::uint64_t> digest_;
  pregel::BuildOptions build_;
  pregel::EdgeWeights weights_;
  std::string description_;
  double read_seconds_ = 0;
  pregel::ReadNotes notes_;
  bool is_signed_ = false;
  bool has_exact_ties_ = false;
};

} // namespace python
