// Directories and their names.
#include "store_layout.hpp"

#include <algorithm>
#include <charconv>
#include <optional>
#include <string_view>
#include <system_error>

#include <fmt/format.h>
#include <unistd.h>

#include "core/error.hpp"
#include "core/files/file_system.hpp"
#include "files/file_calls.hpp"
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

} // namespace

std::string StoreLayout::directory_of(std::uint64_t number) const {
  return directory_ + '/' + name_of(prefix_, number);
}

std::string StoreLayout::index_of(std::uint64_t number) const {
  return directory_of(number) + '/' + kIndexName;
}

StoreLayout::Listing StoreLayout::list() const {
  Listing listing;
  for (const std::string& name : directory_entries(directory_))
    if (const auto number = number_in(name, prefix_))
      (path_exists(index_of(*number)) ? listing.committed : listing.incomplete).push_back(*number);
  std::ranges::sort(listing.committed);
  std::ranges::sort(listing.incomplete);
  return listing;
}

void StoreLayout::prepare(std::uint64_t number) const {
  const std::string path = directory_of(number);
  about_to_write(directory_);
  if (const std::error_code error = make_directories(directory_)) throw_system("create", directory_, error.value());
  for (const std::uint64_t left : list().incomplete) (void)remove(left); // of no use, and no harm if it stays
  require_known_index(path);
  if (const std::string reason = remove(number); !reason.empty())
    throw Error(fmt::format("cannot replace {}: {}", path, reason));
  about_to_write(path);
  if (const std::error_code error = make_directories(path)) throw_system("create", path, error.value());
}

std::string StoreLayout::remove(std::uint64_t number) const {
  std::error_code error = remove_tree(index_of(number));
  if (!error) error = remove_tree(directory_of(number));
  return error ? error.message() : std::string();
}

void StoreLayout::remove_index(std::uint64_t number) const {
  require_known_index(directory_of(number));
  if (const std::error_code error = remove_tree(index_of(number)))
    throw_system("remove", index_of(number), error.value());
}

bool StoreLayout::remove_part(std::uint64_t number, int part) const {
  return unlink((directory_of(number) + '/' + part_name(part)).c_str()) == 0;
}

void StoreLayout::sync(std::uint64_t number) const {
  sync_directory(directory_of(number));
  sync_directory(directory_);
}

} // namespace core::checkpoint
