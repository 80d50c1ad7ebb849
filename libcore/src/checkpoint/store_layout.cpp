// Directories and their names.
#include "store_layout.hpp"

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <filesystem>
#include <optional>
#include <string_view>
#include <system_error>

#include <fmt/format.h>
#include <unistd.h>

#include "core/error.hpp"
#include "core/files/file_system.hpp"
#include "core/files/own_files.hpp"
#include "files/file_calls.hpp"
#include "files/retries.hpp"
#include "index_file.hpp"
#include "new_file.hpp"
#include "part_file.hpp"

namespace core::checkpoint {
namespace {

std::string name_of(const std::string& prefix, std::uint64_t number) {
  return fmt::format("{}-{:012}", prefix, number);
}

/// The number in a checkpoint's name; nothing for other names.
std::optional<std::uint64_t> number_in(std::string_view name, const std::string& prefix) {
  if (!name.starts_with(prefix) || name.size() <= prefix.size() + 1) return std::nullopt;
  const std::string_view digits = name.substr(prefix.size() + 1);
  std::uint64_t number = 0;
  const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), number);
  if (error != std::errc() || end != digits.data() + digits.size() || name != name_of(prefix, number))
    return std::nullopt;
  return number;
}

/// A folder that this user may not read is another user's.
bool has_own_files(const std::string& folder) {
  if (retry_access(folder, R_OK) != 0 && errno == EACCES) return false;
  return folder_content(folder).has_own();
}

} // namespace

std::string StoreLayout::directory_of(std::uint64_t number) const {
  return directory_ + '/' + name_of(prefix_, number);
}

std::string StoreLayout::index_of(std::uint64_t number) const {
  return directory_of(number) + '/' + (other_ != nullptr ? other_->index_name : kIndexName);
}

StoreLayout::Listing StoreLayout::list() const {
  Listing listing;
  for (const std::string& name : directory_entries(directory_)) {
    const std::optional<std::uint64_t> number = number_in(name, prefix_);
    if (!number) continue;
    if (path_exists(index_of(*number)))
      listing.committed.push_back(*number);
    else if (has_own_files(directory_of(*number)))
      listing.incomplete.push_back(*number);
  }
  std::ranges::sort(listing.committed);
  std::ranges::sort(listing.incomplete);
  return listing;
}

std::vector<std::uint64_t> StoreLayout::superfluous_after(std::uint64_t number, int keep) const {
  std::vector<std::uint64_t> kept = list().committed;
  const auto greater = std::ranges::upper_bound(kept, number);
  std::vector<std::uint64_t> superfluous(greater, kept.end());
  kept.erase(greater, kept.end());
  if (keep > 0 && kept.size() > static_cast<std::size_t>(keep))
    superfluous.insert(superfluous.end(), kept.begin(), kept.end() - keep);
  return superfluous;
}

void StoreLayout::prepare(std::uint64_t number) const {
  const std::string path = directory_of(number);
  about_to_write(directory_);
  if (const std::error_code error = make_directories(directory_)) throw_system("create", directory_, error.value());
  for (const std::uint64_t left : list().incomplete) (void)remove(left); // of no use, and no harm if it stays
  if (other_ == nullptr) require_known_index(path);
  if (const std::string reason = remove(number); !reason.empty())
    throw Error(fmt::format("cannot replace {}: {}", path, reason));
  about_to_write(path);
  if (const std::error_code error = make_directories(path)) throw_system("create", path, error.value());
  if (std::error_code unknown; std::filesystem::is_symlink(path, unknown))
    throw Error(fmt::format("cannot replace {}: it is a link; move or remove it", path));
  claim_file(index_of(number));
}

bool StoreLayout::take_ownership(std::uint64_t number) const {
  const std::string folder = directory_of(number);
  const FolderContent content = folder_content(folder);
  if (other_ != nullptr)
    return std::ranges::count(content.foreign, other_->index_name) == 0 ? content.has_own() : other_->adopt(number);
  if (std::ranges::count(content.foreign, kIndexName) == 0) return content.has_own();
  Index index;
  try {
    index = read_index(folder);
  } catch (const UnreadableError&) {
    throw;
  } catch (const Error&) { // another program's file, or too damaged to prove anything
    return false;
  }
  if (index.number != number) return false; // the user's copy
  for (int part = 0; part < std::ssize(index.parts); ++part) adopt_file(folder + '/' + part_name(part));
  adopt_file(index_of(number));
  return true;
}

std::string StoreLayout::remove(std::uint64_t number) const {
  try {
    if (!remove_index(number)) return {};
  } catch (const Error& error) {
    return error.what();
  }
  for (const std::string& name : other_ != nullptr ? other_->subfolders : std::vector<std::string>()) {
    if (const std::error_code error = remove_own_files(directory_of(number) + '/' + name)) return error.message();
  }
  const std::error_code error = remove_own_files(directory_of(number));
  return error ? error.message() : std::string();
}

bool StoreLayout::remove_index(std::uint64_t number) const {
  if (other_ == nullptr) require_known_index(directory_of(number));
  if (!take_ownership(number)) return false;
  const std::error_code error = remove_own_file(index_of(number));
  if (error && error != std::errc::no_such_file_or_directory) throw_system("remove", index_of(number), error.value());
  return true;
}

bool StoreLayout::remove_part(std::uint64_t number, int part) const {
  return !remove_own_file(directory_of(number) + '/' + part_name(part));
}

void StoreLayout::sync(std::uint64_t number) const {
  sync_directory(directory_of(number));
  sync_directory(directory_);
}

} // namespace core::checkpoint
