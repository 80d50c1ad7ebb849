// Finds out what kind of source it is, has every rank read its part, and agrees on what all must know.
#include <sstream>
#include <string>
#include <string_view>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "core/files/input_files.hpp"
#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"
#include "core/run/option_name.hpp"
#include "data/label_split.hpp"
#include "data/part.hpp"
#include "data/readers.hpp"
#include "data/synthetic.hpp"
#include "ps/data/dataset.hpp"

namespace ps {
namespace {

constexpr std::string_view kSynthetic = "synthetic:";

/// Rows without names fit the columns of a model by their order.
void refuse_label_column(const DataOptions& options, const std::string& path) {
  if (!options.columns.label.empty() && options.columns.features.empty())
    throw core::InputError(fmt::format("{}: not a table, so it has no column '{}'", path, options.columns.label));
}

template <class T>
Part<T> read_part(const DataOptions& options, const std::string& path, const WorkerRows& rows) {
  if (path.starts_with(kSynthetic)) {
    refuse_label_column(options, path);
    return make_synthetic<T>(parse_synthetic(path), options, rows);
  }
  if (rows.shares() == 0) return {}; // a server: nothing to read, and the file need not be there
  const bool idx = looks_like_idx(path), table = !idx && looks_like_table(path);
  if (!table) refuse_label_column(options, path);
  if (idx) return read_idx<T>(path, options, rows);
  if (options.test_part)
    throw core::InputError(fmt::format("{}: a {} has no held-out part", path, table ? "table" : "libsvm file"));
  return table ? read_table<T>(path, options, rows) : read_libsvm<T>(path, options, rows);
}

/// The same on all ranks, of which `reader` knows them.
TableColumns agreed(const core::Communicator& comm, const TableColumns& columns, int reader) {
  const std::string mine = fmt::format("{}\n{}", columns.label, fmt::join(columns.features, "\n"));
  std::istringstream lines(core::broadcast_string(comm, mine, reader)); // a name has no line break
  TableColumns all;
  std::getline(lines, all.label);
  for (std::string name; std::getline(lines, name);) all.features.push_back(name);
  return all;
}

/// Rank 0 looks for the digits, so that all ranks read the same ones.
std::string resolve(const core::Communicator& comm, const std::string& source) {
  if (source != "digits") return source;
  const std::string mine = core::agree(comm, [&] { return comm.rank() == 0 ? find_digits() : std::string(); });
  return core::broadcast_string(comm, mine, 0);
}

std::string describe(const std::string& name, const DataShape& shape, bool sparse) {
  std::string text = fmt::format("{}: {} rows, ", name, shape.rows);
  if (shape.image_rows != 0)
    text += fmt::format("{} x {} pixels", shape.image_rows, shape.image_columns);
  else if (shape.tokens != 0)
    text += fmt::format("sequences of {} tokens", shape.features);
  else
    text += fmt::format("{} features, {}", shape.features, sparse ? "sparse" : "dense");
  if (shape.classes != 0) text += fmt::format(", {} classes", shape.classes);
  return text;
}

/// Greatest over the ranks; those that read nothing hold 0.
std::size_t agreed(const core::Communicator& comm, std::size_t value) {
  return core::all_reduce_value(comm, value, core::Reduce::max);
}

/// The ranks that read see the same file, and the same labels beside images. Collective.
void require_same_files(const core::Communicator& comm, const std::string& path, bool reads) {
  core::require_same_file(comm, path, reads);
  const std::string labels = reads && looks_like_idx(path) ? labels_beside(path) : "";
  if (agreed(comm, labels.empty() ? 0 : 1) != 0) core::require_same_file(comm, labels, !labels.empty());
}

} // namespace

template <class T>
Dataset<T> load_dataset(const core::Communicator& comm, const DataOptions& options,
                        std::span<const std::size_t> my_workers, std::size_t workers) {
  if (options.alpha != 0) return load_by_label<T>(comm, options, my_workers, workers);
  const std::string path = resolve(comm, options.source);
  Part<T> part = core::agree(comm, [&] {
    Part<T> mine = read_part<T>(options, path, WorkerRows(my_workers, workers));
    mine.spiller.finish(mine.shares);
    return mine;
  });
  if (!path.starts_with(kSynthetic)) require_same_files(comm, path, !my_workers.empty());
  Dataset<T> data;
  data.shape.rows = agreed(comm, part.rows);
  if (data.shape.rows == 0) throw core::InputError(fmt::format("{}: no rows", path));
  if (data.shape.rows < workers && !options.empty_shares) {
    throw core::InputError(
        fmt::format("{}: {} rows for {} workers; each needs at least one", path, data.shape.rows, workers));
  }
  data.shape.features = options.features != 0 ? options.features : agreed(comm, part.features);
  data.shape.image_rows = agreed(comm, part.image_rows);
  data.shape.image_columns = agreed(comm, part.image_columns);
  data.shape.channels = agreed(comm, part.channels);
  data.shape.tokens = agreed(comm, part.tokens);
  data.shape.classes = settle_labels(comm, options, path, part);
  const bool sparse = agreed(comm, !part.shares.empty() && part.shares.front().is_sparse() ? 1 : 0) != 0;
  const bool has_pixels = agreed(comm, part.has_pixels ? 1 : 0) != 0;
  if (options.pixel_max != 0 && !has_pixels)
    throw core::InputError(fmt::format("{}: {} is for IDX files", path, core::option_name("pixel-max")));
  if (!path.starts_with(kSynthetic)) { // a generator's arguments, like the header of dense rows, are no rows
    if (sparse && options.features == 0) data.inferred.emplace_back("features");
    if (options.labels == LabelKind::classes && options.classes == 0) data.inferred.emplace_back("classes");
    if (has_pixels && options.pixel_max == 0) data.inferred.emplace_back("pixel-max");
  }
  data.clamped = agreed(comm, part.labels.clamped || part.dropped_features ? 1 : 0) != 0;
  // Some rank has read something and knows what it was; the others learn it.
  const int reader = core::all_reduce_value(comm, part.name.empty() ? 0 : comm.rank(), core::Reduce::max);
  data.description = describe(core::broadcast_string(comm, part.name, reader), data.shape, sparse);
  data.columns = agreed(comm, part.columns, reader);
  data.labels_known = agreed(comm, part.labels.unknown ? 1 : 0) == 0;
  data.shares = std::move(part.shares);
  for (Examples<T>& share : data.shares) share.features = data.shape.features;
  data.optimum = std::move(part.optimum);
  return data;
}

template Dataset<float> load_dataset(const core::Communicator&, const DataOptions&, std::span<const std::size_t>,
                                     std::size_t);
template Dataset<double> load_dataset(const core::Communicator&, const DataOptions&, std::span<const std::size_t>,
                                      std::size_t);

} // namespace ps
