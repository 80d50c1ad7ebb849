// Writing and reading the index, and the virtual datasets that show the parts as one.
#include "index_file.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <charconv>
#include <cmath>
#include <cstdint>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "core/detail/checkpoint/table.hpp"
#include "core/error.hpp"
#include "core/files/file_system.hpp"
#include "core/files/hdf5.hpp"
#include "core/files/stored_version.hpp"
#include "core/parse_json.hpp"
#include "files/file_calls.hpp"
#include "new_file.hpp"
#include "part_file.hpp"

namespace core::checkpoint {
namespace {

/// Raised when a reader of the older format would misunderstand the newer one.
constexpr std::uint32_t kFormatVersion = 1;

constexpr std::size_t kHeadBytes = 512;
constexpr std::string_view kTitle = "Superstep checkpoint index, format ";

const char* byte_order() noexcept {
  return std::endian::native == std::endian::little ? "little" : "big";
}

/// The user block of an index whose other bytes are `rest`.
std::string head_of(std::span<const std::byte> rest) {
  Checksum checksum;
  checksum.add(rest);
  std::string head = fmt::format("{}{}\nHDF5 follows: {} bytes from byte {} on, CRC-32 {:08x}\n", kTitle,
                                 kFormatVersion, rest.size(), kHeadBytes, checksum.value());
  head.resize(kHeadBytes, '\n');
  return head;
}

std::vector<std::byte> build(const Index& index, const std::string& path) {
  hdf5::File file = hdf5::File::create_in_memory(path, kHeadBytes);
  hdf5::write_attribute(file, "/", "format_version", kFormatVersion);
  hdf5::write_attribute(file, "/", "number", index.number);
  hdf5::write_string_attribute(file, "/", "byte_order", byte_order());
  hdf5::write_string_attribute(file, "/", "checksum", "CRC-32");
  hdf5::write_string_attribute(file, "/", "meta", index.meta.dump());
  hdf5::write_string_attribute(file, "/", "parts", nlohmann::json(index.parts).dump());
  create_views(file, index.parts);
  std::vector<std::byte> image = file.image();
  const std::string head = head_of(std::span(image).subspan(kHeadBytes));
  std::ranges::copy(std::as_bytes(std::span(head)), image.begin());
  return image;
}

/// The format's version, or zero if the block has none. Throws NewerVersionError.
std::uint32_t version_in(std::string_view head, const std::string& path) {
  std::uint32_t version = 0;
  if (head.starts_with(kTitle)) std::from_chars(head.data() + kTitle.size(), head.data() + head.size(), version);
  require_known_version(path, "checkpoint index", version, kFormatVersion);
  return version;
}

/// Throws unless `image` is what build() made.
void verify(std::span<const std::byte> image, const std::string& path) {
  if (image.size() < kHeadBytes) throw Error(fmt::format("{} is damaged (it has only {} bytes)", path, image.size()));
  const std::string_view head(reinterpret_cast<const char*>(image.data()), kHeadBytes);
  if (version_in(head, path) == 0) throw Error(path + " is damaged (it does not begin as an index does)");
  if (head != head_of(image.subspan(kHeadBytes))) throw Error(path + " is damaged (its checksum does not match)");
}

Index parse(std::span<const std::byte> image, const std::string& path) {
  const hdf5::File file = hdf5::File::open_image(path, image);
  if (const std::string order = hdf5::read_string_attribute(file, "/", "byte_order"); order != byte_order())
    throw Error(fmt::format("{} was written on a machine of {}-endian byte order", path, order));
  Index index;
  try {
    index = {hdf5::read_attribute<std::uint64_t>(file, "/", "number"),
             core::detail::parse_json(hdf5::read_string_attribute(file, "/", "meta")),
             core::detail::parse_json(hdf5::read_string_attribute(file, "/", "parts")).get<std::vector<PartRecord>>()};
  } catch (const nlohmann::json::exception& error) {
    throw Error(fmt::format("cannot read {}: {}", path, error.what()));
  }
  for (std::size_t part = 0; part < index.parts.size(); ++part)
    if (index.parts[part].file != part_name(static_cast<int>(part))) // or any file of the machine would be opened
      throw Error(fmt::format("{} names '{}' as its part {}", path, index.parts[part].file, part));
  return index;
}

bool all_finite(const nlohmann::json& json) {
  if (json.is_structured()) return std::ranges::all_of(json, all_finite);
  return !json.is_number_float() || std::isfinite(json.get<double>());
}

} // namespace

std::string index_to_text(const Index& index) {
  return nlohmann::json{{"number", index.number}, {"meta", index.meta}, {"parts", index.parts}}.dump();
}

Index index_from_text(const std::string& text) {
  nlohmann::json json = core::detail::parse_json(text);
  return {json.at("number"), std::move(json.at("meta")), json.at("parts").get<std::vector<PartRecord>>()};
}

void require_storable(const nlohmann::json& meta) {
  if (!all_finite(meta)) throw Error("the metadata of a checkpoint has a float that is not finite");
  try {
    (void)meta.dump();
  } catch (const nlohmann::json::exception& error) {
    throw Error(fmt::format("the metadata of a checkpoint cannot be stored: {}", error.what()));
  }
}

std::uint64_t write_index(const std::string& directory, const Index& index) {
  const std::string path = directory + '/' + kIndexName;
  const std::vector<std::byte> image = build(index, path);
  NewFile file(path);
  file.write_at(image, 0);
  file.commit();
  return image.size();
}

void require_known_index(const std::string& directory) {
  const std::string path = directory + '/' + kIndexName;
  if (!path_exists(path) || is_directory(path)) return;
  const OldFile file(path);
  std::string head(std::min<std::uint64_t>(file.size(), kHeadBytes), '\0');
  file.read_at(std::as_writable_bytes(std::span(head)), 0);
  (void)version_in(head, path);
}

Index read_index(const std::string& directory) {
  const std::string path = directory + '/' + kIndexName;
  const OldFile file(path);
  std::vector<std::byte> image(file.size());
  file.read_at(image, 0);
  verify(image, path);
  return parse(image, path);
}

namespace {

struct Source {
  const std::string* file;
  std::uint64_t elements;
};

/// One array over all parts that have it.
struct View {
  std::string path;
  ElementType type;
  std::uint64_t elements = 0;
  std::vector<Source> sources;
};

/// The views of all columns, in the order in which parts first name them.
class Views {
 public:
  void add(const std::string& path, const ElementType& type, const std::string& file, std::uint64_t elements) {
    const auto [found, is_new] = places_.try_emplace(path, views_.size());
    if (is_new) views_.push_back({path, type, 0, {}});
    View& view = views_[found->second];
    if (view.type != type)
      throw Error(fmt::format("ranks disagree on {}: {} in one part, {} in {}", path, describe(view.type),
                              describe(type), file));
    view.elements += elements;
    if (elements > 0) view.sources.push_back({&file, elements});
  }
  [[nodiscard]] const std::vector<View>& all() const noexcept { return views_; }

 private:
  std::vector<View> views_;
  std::unordered_map<std::string, std::size_t> places_;
};

Views views_over(std::span<const PartRecord> parts) {
  Views views;
  for (const PartRecord& part : parts)
    for (const TableRecord& table : part.tables)
      for (const ColumnRecord& column : table.columns) {
        views.add(values_path(table, column), column.type, part.file, column.values.elements);
        if (column.is_list)
          views.add(counts_path(table, column), element_type<std::uint64_t>(), part.file, column.counts.elements);
      }
  return views;
}

/// NaN for reals (all bits set), the largest integer, bytes of 0xff.
std::vector<std::byte> fill_value(const ElementType& type) {
  std::vector<std::byte> fill(type.bytes, std::byte{0xff});
  if (type.kind == ElementKind::signed_integer) {
    // The largest one has all bits but the sign's; which byte that is in determines the machine's byte order.
    const bool little = std::endian::native == std::endian::little;
    fill[little ? type.bytes - 1 : 0] = std::byte{0x7f};
  }
  return fill;
}

/// HDF5 reads "%b" in a name as the number of a block.
std::string without_patterns(const std::string& path) {
  std::string escaped;
  for (const char c : path) escaped.append(c == '%' ? 2 : 1, c);
  return escaped;
}

hdf5::Dataspace array_of(std::uint64_t elements) {
  const hsize_t length = elements;
  return hdf5::own<hdf5::Dataspace>(H5Screate_simple(1, &length, nullptr), "create a dataspace");
}

void map_sources(const View& view, hid_t creation, const hdf5::Dataspace& whole, const std::string& action) {
  const std::string source_path = without_patterns(view.path);
  hsize_t first = 0;
  for (const Source& source : view.sources) {
    const hsize_t extent = source.elements;
    hdf5::check(H5Sselect_hyperslab(whole.id(), H5S_SELECT_SET, &first, nullptr, &extent, nullptr), action);
    const hdf5::Dataspace there = array_of(source.elements);
    hdf5::check(H5Pset_virtual(creation, whole.id(), source.file->c_str(), source_path.c_str(), there.id()), action);
    first += extent;
  }
}

void create_view(const hdf5::File& index, const View& view) {
  const hdf5::Datatype type = hdf5_type(view.type);
  if (view.sources.empty()) {
    (void)hdf5::create_contiguous_dataset(index, view.path, type.id(), 0);
    return;
  }
  const std::string action = fmt::format("create dataset {} in {}", view.path, index.path());
  const auto creation = hdf5::own<hdf5::PropertyList>(H5Pcreate(H5P_DATASET_CREATE), action);
  hdf5::check(H5Pset_obj_track_times(creation.id(), false), action);
  const std::vector<std::byte> fill = fill_value(view.type);
  hdf5::check(H5Pset_fill_value(creation.id(), type.id(), fill.data()), action);
  const hdf5::Dataspace whole = array_of(view.elements);
  map_sources(view, creation.id(), whole, action);
  hdf5::check(H5Sselect_all(whole.id()), action);
  const auto links = hdf5::own<hdf5::PropertyList>(H5Pcreate(H5P_LINK_CREATE), action);
  hdf5::check(H5Pset_create_intermediate_group(links.id(), 1), action);
  (void)hdf5::own<hdf5::Dataset>(
      H5Dcreate2(index.id(), view.path.c_str(), type.id(), whole.id(), links.id(), creation.id(), H5P_DEFAULT), action);
}

} // namespace

void create_views(const hdf5::File& index, std::span<const PartRecord> parts) {
  const Views views = views_over(parts);
  for (const View& view : views.all()) create_view(index, view);
}

} // namespace core::checkpoint
