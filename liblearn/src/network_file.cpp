// The user block of the file holds a CRC-32 of all other bytes, so HDF5 never sees a damaged one.
#include "network_file.hpp"

#include <fmt/format.h>

#include "core/detail/files/checksum.hpp"
#include "core/error.hpp"
#include "core/files/atomic_file.hpp"
#include "core/files/hdf5.hpp"
#include "core/files/stored_version.hpp"
#include "core/mpi/agreement.hpp"
#include "core/reading/input_file.hpp"
#include "core/run/limited_trial.hpp"
#include "data/columns/vocabulary.hpp"

namespace learn {
namespace {

namespace hdf5 = core::hdf5;

constexpr std::uint64_t kVersion = 1;
constexpr std::size_t kHeadBytes = 512;
constexpr std::string_view kFirstLine = "Superstep graph network\n";

std::string head_for(std::span<const std::byte> rest) {
  std::string head = fmt::format("{}HDF5 follows from byte {} on, CRC-32 {:08x}\n", kFirstLine, kHeadBytes,
                                 core::checkpoint::checksum_of(rest));
  head.resize(kHeadBytes, '\n');
  return head;
}

void write_texts(const hdf5::File& file, const std::string& name, const std::vector<std::string>& texts) {
  hdf5::write_dataset<std::uint8_t>(file, name, ps::pack_texts(texts));
}

std::vector<std::string> read_texts(const hdf5::File& file, const std::string& name) {
  return hdf5::has_object(file, name) ? ps::unpack_texts(hdf5::read_dataset<std::uint8_t>(file, name))
                                      : std::vector<std::string>();
}

std::string name_of_categories(std::size_t column) {
  return fmt::format("categories{}", column);
}

std::string read_whole(const std::string& path) {
  const core::InputFile file(path);
  if (!file.starts_with(kFirstLine) || file.size() <= kHeadBytes)
    throw core::InputError(path + ": not a network that classify has saved");
  std::string bytes(file.size(), '\0');
  file.read_at(bytes.data(), bytes.size(), 0);
  if (!bytes.starts_with(head_for(std::as_bytes(std::span(bytes)).subspan(kHeadBytes))))
    throw core::InputError(path + ": a damaged network: its checksum does not match");
  return bytes;
}

StoredNetwork network_in(const std::string& path, const hdf5::File& file) {
  core::require_known_version(path, "graph network", hdf5::read_attribute<std::uint64_t>(file, "/", "version"),
                              kVersion);
  StoredNetwork network;
  network.shape.is_sage = hdf5::read_string_attribute(file, "/", "variant") == "sage";
  network.shape.widths = hdf5::read_dataset<std::size_t>(file, "widths");
  network.parameters = hdf5::read_dataset<float>(file, "parameters");
  network.classes = read_texts(file, "classes");
  network.weighted = hdf5::read_attribute<std::uint64_t>(file, "/", "weighted") != 0;
  FeaturePreparation& preparation = network.preparation;
  preparation.names = read_texts(file, "columns");
  for (std::size_t c = 0; c < preparation.names.size(); ++c)
    preparation.categories.push_back(read_texts(file, name_of_categories(c)));
  preparation.is_count = hdf5::read_dataset<std::uint8_t>(file, "is_count");
  preparation.centres = hdf5::read_dataset<double>(file, "centre");
  preparation.factors = hdf5::read_dataset<double>(file, "factor");
  const NetworkShape& shape = network.shape;
  const bool fits =
      shape.widths.size() >= 2 && shape.widths.front() == preparation.inputs() &&
      shape.widths.back() == network.classes.size() && network.parameters.size() == shape.offset(shape.layers()) &&
      preparation.centres.size() == preparation.names.size() &&
      preparation.factors.size() == preparation.names.size() && preparation.is_count.size() == preparation.names.size();
  if (!fits) throw core::InputError(path + ": a damaged network: its parts do not fit together");
  return network;
}

StoredNetwork network_in_image(const std::string& path, const std::string& bytes) {
  return network_in(path, hdf5::File::open_image(path, std::as_bytes(std::span(bytes))));
}

void try_network(const core::ReadingTrial::Arguments& path_and_bytes) {
  (void)network_in_image(path_and_bytes.at(0), path_and_bytes.at(1));
}

[[gnu::init_priority(core::kTrialPriority)]] const core::ReadingTrial kNetworkTrial("network", try_network);

} // namespace

void write_network(const std::string& path, const StoredNetwork& network) {
  const hdf5::File file = hdf5::File::create_in_memory(path, kHeadBytes);
  const FeaturePreparation& preparation = network.preparation;
  hdf5::write_attribute(file, "/", "version", kVersion);
  hdf5::write_string_attribute(file, "/", "variant", network.shape.is_sage ? "sage" : "standard");
  hdf5::write_attribute(file, "/", "weighted", std::uint64_t{network.weighted ? 1U : 0U});
  hdf5::write_dataset<std::size_t>(file, "widths", network.shape.widths);
  hdf5::write_dataset<float>(file, "parameters", network.parameters);
  write_texts(file, "classes", network.classes);
  write_texts(file, "columns", preparation.names);
  for (std::size_t c = 0; c < preparation.names.size(); ++c)
    if (!preparation.categories[c].empty()) write_texts(file, name_of_categories(c), preparation.categories[c]);
  hdf5::write_dataset<std::uint8_t>(file, "is_count", preparation.is_count);
  hdf5::write_dataset<double>(file, "centre", preparation.centres);
  hdf5::write_dataset<double>(file, "factor", preparation.factors);
  const std::vector<std::byte> image = file.image();
  const std::span<const std::byte> rest = std::span(image).subspan(kHeadBytes);
  core::AtomicFile target(path);
  target.write(head_for(rest));
  target.write({reinterpret_cast<const char*>(rest.data()), rest.size()});
  target.commit();
}

StoredNetwork read_network(const core::Communicator& comm, const std::string& path) {
  const std::string bytes = core::broadcast_string(
      comm, core::agree(comm, [&] { return comm.rank() == 0 ? read_whole(path) : std::string(); }), 0);
  core::agree(comm, [&] {
    if (comm.rank() == 0 && !kNetworkTrial.survives({path, bytes}, bytes.size()))
      throw core::InputError(path + ": a damaged network: reading it crashes or hangs the HDF5 library");
  });
  return core::agree(comm, [&] {
    try {
      return network_in_image(path, bytes);
    } catch (const hdf5::Hdf5Error& error) {
      throw core::InputError(fmt::format("{}: a damaged network: {}", path, error.reason()));
    }
  });
}

} // namespace learn
