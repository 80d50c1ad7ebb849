#include "parts.hpp"

#include <algorithm>
#include <array>
#include <limits>

#include <fmt/format.h>

#include "column_union.hpp"
#include "columnar_parts.hpp"
#include "core/files/file_list.hpp"
#include "core/files/input_files.hpp"
#include "core/same_copies.hpp"
#include "packing.hpp"
#include "tables/detail/error.hpp"
#include "text/line_blocks.hpp"

namespace tables {
namespace {

Form form_of(const core::InputFile& file, bool as_text) {
  std::array<char, 8> bytes{};
  const std::string_view head(bytes.data(), std::min<std::uint64_t>(bytes.size(), file.size()));
  file.read_at(bytes.data(), head.size(), 0);
  if (head.empty()) return Form::empty;
  if (!as_text && begins_parquet(head)) return Form::parquet;
  if (!as_text && begins_arrow(head)) return head.starts_with('A') ? Form::arrow_file : Form::arrow_stream;
  return core::is_compressed(file) ? Form::compressed : Form::text;
}

} // namespace

bool begins_parquet(std::string_view bytes) {
  return bytes.starts_with("PAR1") && bytes.size() > 4 && static_cast<unsigned char>(bytes[4]) < ' '; // of Thrift
}

bool begins_arrow(std::string_view bytes) {
  return bytes.starts_with(std::string_view("ARROW1\0\0", 8)) || bytes.starts_with("\xff\xff\xff\xff");
}

bool is_plain_text(const std::string& path) {
  return form_of(core::InputFile(path), false) <= Form::text;
}

Parts::Parts(const core::Communicator& comm, bool reads) : comm_(comm) {
  const std::vector<int> reading = core::all_gather(comm, reads ? 1 : 0);
  for (int rank = 0; rank < comm.size(); ++rank) {
    if (rank == comm.rank() && reads) reader_ = readers_.size();
    if (reading[static_cast<std::size_t>(rank)] != 0) readers_.push_back(rank);
  }
  if (readers_.empty()) throw core::Error("no rank reads the table");
}

Parts::Parts(const core::Communicator& comm, const std::string& name, bool reads) : Parts(comm, reads) {
  scope_ = std::make_shared<const core::detail::InputScope>(comm, std::vector{name}, first_reader());
  const std::string listed = core::agree(comm, [&] {
    std::string paths;
    if (comm.rank() != first_reader()) return paths;
    const std::vector<std::string> files = core::files_named(name);
    core::require_no_copies(name, files);
    if (constexpr std::size_t kMost = std::size_t{1} << (63 - kOffsetBits); files.size() > kMost)
      throw core::InputError(
          fmt::format("cannot read {}: {} parts, and a table has {} at most", name, files.size(), kMost));
    for (const std::string& path : files) pack(paths, path);
    return paths;
  });
  const std::string paths = core::broadcast_string(comm, listed, first_reader());
  std::vector<std::string> names;
  for (Unpacker packed(paths); !packed.empty();) names.emplace_back(packed.text());
  if (names.size() > 1) core::detail::require_same_copies(comm, name, names, reads);
  for (std::string& file : names) parts_.push_back({std::move(file)});
  describe(false);
}

Parts Parts::text_file(const core::Communicator& comm, const std::string& path) {
  Parts file(comm, true);
  file.scope_ = std::make_shared<const core::detail::InputScope>(comm, std::vector{path});
  file.parts_.push_back({path});
  file.describe(true);
  return file;
}

std::pair<std::size_t, std::size_t> Parts::share_to_open() const noexcept {
  if (!reader_) return {0, 0};
  const auto first_of = [&](std::size_t reader) {
    return (parts_.size() * reader + readers_.size() - 1) / readers_.size();
  };
  return {first_of(*reader_), first_of(*reader_ + 1)};
}

void Parts::describe(bool as_text) {
  if (parts_.size() == 1) core::require_same_file(comm_, parts_.front().path, reader_.has_value());
  const std::string mine = core::agree(comm_, [&] {
    std::string found, columns_before;
    const auto [first, end] = share_to_open();
    for (std::size_t i = first; i < end; ++i) {
      Part& part = parts_[i];
      const core::InputFile file(part.path);
      part.form = form_of(file, as_text);
      part.bytes = file.size();
      const std::string columns = part.is_columnar() ? packed_columns(describe_columnar(part)) : "";
      pack(found, static_cast<std::uint64_t>(part.form));
      pack(found, part.bytes);
      pack(found,
           std::string_view(reinterpret_cast<const char*>(part.groups.data()), part.groups.size() * sizeof(RowGroup)));
      pack(found, columns == columns_before ? std::string_view() : columns);
      if (!part.groups.empty()) columns_before = columns;
    }
    return found;
  });
  const std::string all = all_gather_bytes(comm_, mine);
  core::agree(comm_, [&] {
    Unpacker packed(all);
    const Part* first = nullptr; // with rows, as an empty part may have any columns
    for (Part& part : parts_) {
      part.form = static_cast<Form>(packed.number());
      part.bytes = packed.number();
      const std::string_view groups = packed.text();
      part.groups.resize(groups.size() / sizeof(RowGroup));
      groups.copy(reinterpret_cast<char*>(part.groups.data()), groups.size());
      const std::vector<Column> columns = unpacked_columns(packed.text());
      if (first == nullptr && !columns.empty()) columns_ = columns;
      if (part.form == Form::empty || (part.is_columnar() && part.groups.empty())) continue;
      if (first == nullptr) first = &part;
      if (part.is_columnar() != first->is_columnar())
        throw core::InputError(fmt::format(
            "{}: this part differs from {}: only one of the two is a Parquet or Arrow file", part.path, first->path));
      if (!columns.empty()) unite_columns(columns_, first->path, columns, part.path);
    }
    if (first != nullptr && !first->is_columnar()) columns_.clear();
  });
}

std::uint64_t Parts::reader_bytes(const ScanPlan& plan) const {
  const std::uint64_t mine = core::agree(comm_, [&]() -> std::uint64_t {
    const auto [first, end] = share_to_open();
    const auto largest_group = [](const Part& part) {
      return std::ranges::max_element(part.groups, {}, &RowGroup::bytes);
    };
    const auto opened = std::span(parts_).subspan(first, end - first);
    const auto part = std::ranges::max_element(
        opened, {}, [&](const Part& one) { return one.groups.empty() ? 0 : largest_group(one)->bytes; });
    if (part == opened.end() || part->groups.empty()) return 0;
    const std::unique_ptr<GroupReader> reader = make_group_reader(plan);
    reader->begin(*part, 0, static_cast<std::size_t>(largest_group(*part) - part->groups.begin()));
    return reader->held_bytes();
  });
  return core::all_reduce_value(comm_, mine, core::Reduce::max);
}

void Parts::refuse_first(const std::optional<Fault>& fault) const {
  constexpr Place kNoFault = std::numeric_limits<Place>::max();
  const Place first = core::all_reduce_value(comm_, fault ? fault->place : kNoFault, core::Reduce::min);
  if (first == kNoFault) return;
  core::agree(comm_, [&] { // only the rank with the first bad line counts the lines before it
    if (!fault || fault->place != first) return;
    const Part& part = parts_[part_at(first)];
    const std::uint64_t offset = first - place_of(part_at(first));
    if (part.is_columnar()) throw core::InputError(fmt::format("{}: row {}: {}", part.path, offset + 1, fault->reason));
    throw FileError(part.path, line_number(part.path, offset), fault->reason);
  });
}

} // namespace tables
