#include "saved_result.hpp"

#include <bit>
#include <variant>

#include <nlohmann/json.hpp>

#include "core/checkpoint/store.hpp"
#include "core/files/hdf5.hpp"
#include "core/run/runtime.hpp"
#include "pregel/incremental/follow.hpp"
#include "stored_versions.hpp"

namespace pregel {
namespace {

template <class To, class From>
std::vector<To> same_bits(const std::vector<From>& cells) {
  std::vector<To> converted(cells.size());
  std::ranges::transform(cells, converted.begin(), [](From cell) { return std::bit_cast<To>(cell); });
  return converted;
}

/// Returns the graph's fingerprint.
std::uint64_t check_origin(const core::hdf5::File& file, const std::string& origin) {
  if (core::hdf5::has_attribute(file, "/", "format_version")) // else 1
    kStoredResult.require_known(file.path(), core::hdf5::read_attribute<std::uint32_t>(file, "/", "format_version"));
  if (!core::hdf5::has_attribute(file, "/", "origin")) throw core::InputError("it is not the result of a finished run");
  const auto saved = nlohmann::json::parse(core::hdf5::read_string_attribute(file, "/", "origin"));
  auto wanted = nlohmann::json::parse(origin);
  wanted.erase("graph");
  if (const auto difference = core::checkpoint::first_difference(wanted, saved))
    throw core::InputError("its " + *difference);
  return saved.at("graph").get<std::uint64_t>();
}

ResultTable read_share(const core::Communicator& comm, const core::hdf5::File& file, const NamedColumn& like,
                       std::size_t rows) {
  const auto bound = [&](int rank) {
    return rows * static_cast<std::size_t>(rank) / static_cast<std::size_t>(comm.size());
  };
  const auto read = [&]<class T>(const std::string& name, std::vector<T>& cells) {
    using Stored = std::conditional_t<std::is_enum_v<T>, std::uint64_t, T>;
    const std::size_t first = bound(comm.rank());
    cells = same_bits<T>(core::hdf5::read_dataset<Stored>(file, name, first, bound(comm.rank() + 1) - first));
  };
  ResultTable table{{}, {like}};
  read("id", table.ids);
  std::visit([&](auto& cells) { read(like.name, cells); }, table.columns.front().values);
  return table;
}

} // namespace

std::string origin_of(const Algorithm& algorithm, const AlgorithmOptions& options, std::uint64_t fingerprint) {
  nlohmann::json origin{{"algorithm", algorithm.name}, {"graph", fingerprint}};
  if (options.source) origin["source"] = number(*options.source);
  return origin.dump();
}

Words words_of_result(const DynamicGraph& graph, const ResultTable& result) {
  const Words mine =
      std::visit([](const auto& cells) { return same_bits<std::uint64_t>(cells); }, result.columns.front().values);
  return graph.numbers().gather<std::uint64_t>(graph.comm(), result.ids, mine);
}

ResultTable result_of_words(const DynamicGraph& graph, const IncrementalForm& form, const Words& words) {
  ResultTable table{graph.owned_ids(), {form.column}};
  std::visit([&]<class T>(std::vector<T>& cells) { cells = same_bits<T>(words); }, table.columns.front().values);
  return table;
}

ResultTable read_result(const std::string& path, const DynamicGraph& graph, const IncrementalForm& form,
                        const std::string& origin) {
  const core::Communicator& comm = graph.comm();
  const std::string refusal = "cannot go on from " + path + ": ";
  const auto with_file = [&](auto read) {
    const auto open_and_read = [&] { return read(core::hdf5::File::open(path)); };
    return core::agree(comm, [&] {
      try {
        if (!core::survives(open_and_read)) throw core::InputError("damaged: HDF5 does not survive reading it");
        if (!core::hdf5::is_hdf5_file(path)) throw core::InputError("there is no such HDF5 file");
        return open_and_read();
      } catch (const core::NewerVersionError&) {
        throw;
      } catch (const std::exception& error) {
        throw core::InputError(refusal + error.what());
      }
    });
  };
  if (!graph.may_have(with_file([&](const core::hdf5::File& file) { return check_origin(file, origin); })))
    refuse_on_all_ranks(refusal + "it is the result on another graph, or on this one with other weights or direction");
  return with_file([&](const core::hdf5::File& file) { return read_share(comm, file, form.column, graph.size()); });
}

} // namespace pregel
