#include "tables/output.hpp"

#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <tuple>

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include "core/files/compression.hpp"
#include "core/files/file_system.hpp"
#include "core/mpi/agreement.hpp"
#include "packing.hpp"

namespace tables {
namespace {

std::string without_slashes(const std::string& path) {
  return path.substr(0, path.find_last_not_of('/') + 1);
}

/// As part_name() makes them: "part-00012.csv.gz". Spark's have more between number and ending.
bool is_own_part(std::string_view entry) {
  constexpr std::string_view kPrefix = "part-";
  const std::size_t point = entry.find_first_not_of("0123456789", kPrefix.size());
  return entry.starts_with(kPrefix) && point != std::string_view::npos && point >= kPrefix.size() + 5 &&
         entry[point] == '.';
}

std::string tail_for(const Framing& framing, std::string_view summaries) {
  std::vector<PlacedSummary> pieces;
  for (Unpacker packed(summaries); !packed.empty();) pieces.push_back({packed.number(), packed.text()});
  std::ranges::sort(pieces, {}, &PlacedSummary::offset);
  return framing.tail(pieces);
}

} // namespace

std::string part_name(const std::string& path, int rank) {
  if (!names_folder(path)) return path;
  const std::string folder = without_slashes(path);
  const std::string_view plain = core::without_compression_ending(folder);
  const std::string_view ending = plain.ends_with(".txt") ? ".txt" : core::promised_ending(folder);
  return fmt::format("part-{:05}{}{}", rank, ending.empty() ? ".parquet" : ending, folder.substr(plain.size()));
}

std::optional<ColumnarFormat> columnar_format_of(const std::string& path) {
  const std::string name = part_name(path);
  if (has_ending(name, ".parquet") || has_ending(name, ".pq")) return ColumnarFormat::parquet;
  if (has_ending(name, ".arrow") || has_ending(name, ".feather")) return ColumnarFormat::arrow;
  return std::nullopt;
}

void require_replaceable_folder(const std::string& path) {
  const std::filesystem::path folder = without_slashes(path);
  const auto refuse = [&](const std::string& reason) {
    throw core::InputError("cannot write " + path + ": " + reason);
  };
  if (folder.filename().empty() || folder.filename() == "." || folder.filename() == "..") refuse("name a new folder");
  core::require_writable_target(folder.string() + ".tmp");
  if (!core::path_exists(folder)) return;
  std::error_code error;
  if (!std::filesystem::is_directory(std::filesystem::symlink_status(folder, error)))
    refuse("that is a file or a link, not a folder");
  for (const std::string& entry : core::directory_entries(folder)) {
    if (!is_own_part(entry) && entry != "_SUCCESS")
      refuse("the folder would be replaced, and it holds " + in_quotes(entry) +
             ", which is no part of an earlier result");
  }
}

Output::Output(const core::Communicator& comm, std::string path, const Framing& framing)
    : comm_(comm), path_(std::move(path)), framing_(framing) {
  if (names_folder(path_))
    begin_folder();
  else
    file_.emplace(comm, path_);
  core::agree(comm, [&] {
    const std::string head = framing.head();
    size_ = head.size();
    if (part_) part_->write(head);
    if (file_ && comm.rank() == 0 && !head.empty()) file_->write_at(std::as_bytes(std::span(head)), 0);
  });
}

void Output::begin_folder() {
  const std::filesystem::path folder = without_slashes(path_);
  core::agree(comm_, [&] {
    if (comm_.rank() == 0) require_replaceable_folder(path_);
  });
  core::require_shared_directory(comm_, std::filesystem::absolute(folder).parent_path());
  const std::string temporary = fmt::format("{}.tmp-{}", folder.string(), core::broadcast_value(comm_, getpid(), 0));
  try {
    core::agree(comm_, [&] {
      if (comm_.rank() == 0) std::ignore = core::remove_tree(temporary); // of an attempt in which a rank died
    });
    core::agree(comm_, [&] {
      if (const std::error_code error = core::make_directories(temporary))
        throw core::Error(fmt::format("cannot write {}: {}", path_, error.message()));
      part_.emplace(temporary + '/' + part_name(path_, comm_.rank()));
    });
  } catch (...) {
    std::ignore = core::remove_tree(temporary);
    throw;
  }
  temporary_folder_ = temporary;
}

Output::~Output() {
  part_.reset();
  if (!temporary_folder_.empty()) std::ignore = core::remove_tree(temporary_folder_); // by all, as rank 0 may have died
}

void Output::append(std::span<const Piece> pieces) {
  std::uint64_t length = 0;
  for (const Piece& piece : pieces) length += piece.bytes.size();
  std::uint64_t offset = size_ + (file_ ? core::exclusive_scan_sum(comm_, length) : 0);
  core::agree(comm_, [&] {
    for (const Piece& piece : pieces) {
      if (part_) part_->write(piece.bytes);
      if (file_) file_->write_at(std::as_bytes(std::span(piece.bytes)), offset);
      if (!piece.summary.empty()) {
        pack(summaries_, offset);
        pack(summaries_, piece.summary);
      }
      offset += piece.bytes.size();
    }
  });
  if (file_) file_->flush();
  size_ += file_ ? core::all_reduce_value(comm_, length, core::Reduce::sum) : length;
}

std::uint64_t Output::commit() {
  if (file_) {
    const std::vector<char> summaries = core::gather_varying<char>(comm_, summaries_, 0);
    core::agree(comm_, [&] {
      const std::string tail = comm_.rank() == 0 ? tail_for(framing_, {summaries.data(), summaries.size()}) : "";
      if (!tail.empty()) file_->write_at(std::as_bytes(std::span(tail)), size_);
      size_ += tail.size();
    });
    file_->commit();
    return core::broadcast_value(comm_, size_, 0);
  }
  core::agree(comm_, [&] {
    if (!part_) return;
    const std::string tail = tail_for(framing_, summaries_);
    part_->write(tail);
    part_->commit();
    size_ += tail.size();
  });
  // From here on the folder is rank 0's: another rank that learns of a death must not empty it while it is renamed.
  if (comm_.rank() != 0) temporary_folder_.clear();
  core::barrier(comm_);
  core::agree(comm_, [&] {
    if (comm_.rank() == 0) replace_folder();
  });
  return core::all_reduce_value(comm_, size_, core::Reduce::sum);
}

/// Leaves the earlier folder under the temporary name.
void Output::replace_folder() const {
  core::AtomicFile(temporary_folder_ + "/_SUCCESS").commit();
  require_replaceable_folder(path_);
  const std::string folder = without_slashes(path_), aside = temporary_folder_ + "-old";
  if (renameat2(AT_FDCWD, temporary_folder_.c_str(), AT_FDCWD, folder.c_str(), RENAME_EXCHANGE) == 0) return;
  std::error_code error; // there is no earlier one, or the file system is a network's
  const bool replaces = core::path_exists(folder);
  if (replaces) std::filesystem::rename(folder, aside, error);
  if (!error) std::filesystem::rename(temporary_folder_, folder, error);
  std::error_code ignored;
  if (replaces) std::filesystem::rename(aside, error ? folder : temporary_folder_, ignored);
  if (error) throw core::Error(fmt::format("cannot write {}: {}", path_, error.message()));
}

} // namespace tables
