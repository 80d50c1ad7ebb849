// A vertex program whose functions work on arrays of all vertices of a rank. It runs as a part program, and so has
// the engine's checkpoints, recoveries and observers. Every vertex computes and sends in every superstep.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "dataframes/numbering.hpp"
#include "fold.hpp"
#include "pregel/detail/engine/program/algorithm.hpp"
#include "pregel/detail/io/stored/stored_graph.hpp"

namespace python {

/// The name under which such programs are in the table of algorithms, for the options and the reports of a run.
inline constexpr const char* kArrayProgram = "vertex-program";

/// What the vertices of a rank have done in a superstep. The memory is the program's, until its next call.
struct ArrayStep {
  Messages messages;                        ///< a row a vertex; not looked at in the last superstep
  std::vector<std::span<const double>> fed; ///< for each aggregator
  std::string layout;                       ///< types and widths of values and messages; must be equal on all ranks
  bool changed = false;                     ///< another superstep is wanted
  bool last = false;                        ///< the same on all ranks
};

/// All functions are local and may throw. Rows are those of this rank's vertices in ascending order of id.
class ArrayProgram {
 public:
  virtual ~ArrayProgram() = default;

  /// An attempt begins. `names` is null without names.
  virtual void begin(const pregel::DistributedGraph& graph, const std::vector<pregel::GlobalId>& ids,
                     const std::shared_ptr<LocalNames>& names) = 0;
  /// Room for the folded messages of the next step().
  [[nodiscard]] virtual std::span<std::byte> inbox() = 0;
  /// `aggregates`: of the superstep before; none in superstep 0.
  [[nodiscard]] virtual ArrayStep step(std::uint64_t superstep, const std::vector<double>& aggregates) = 0;
  /// Whether the run ends with these aggregates. Only called if `has_end`.
  [[nodiscard]] virtual bool ends(std::uint64_t superstep, const std::vector<double>& aggregates) = 0;
  /// Values and messages of each vertex as a row of row_bytes(layout), for a checkpoint.
  [[nodiscard]] virtual std::span<const std::byte> save() = 0;
  /// At least 1; the layout is empty before superstep 0.
  [[nodiscard]] virtual std::size_t row_bytes(const std::string& layout) = 0;
  /// The reverse of save(). Returns the messages.
  [[nodiscard]] virtual Messages restore(const std::string& layout, std::span<const std::byte> rows) = 0;

  Fold fold = Fold::sum;
  Along along = Along::nothing;
  bool both_ways = false;                                ///< messages also travel against the edges
  bool has_end = false;                                  ///< see ends()
  std::vector<std::pair<std::string, Fold>> aggregators; ///< name, and sum, min or max
};

/// Adds kArrayProgram to the table of algorithms. Once, before the table is used. Local.
void add_array_programs_to_table();

/// The values stay with the program: the result has ids only. `names` are those of this rank's vertices. Collective.
[[nodiscard]] pregel::AlgorithmRun run_array_program(ArrayProgram& program, const pregel::LoadedGraph& loaded,
                                                     const std::shared_ptr<LocalNames>& names, core::ThreadTeam& team,
                                                     const pregel::RunOptions& options);

} // namespace python
