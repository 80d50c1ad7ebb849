#include "results.hpp"

#include <algorithm>
#include <cmath>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <limits>
#include <set>
#include <string_view>
#include <vector>

#include <fmt/format.h>

#include "core/detail/files/checksum.hpp"
#include "core/error.hpp"
#include "core/random.hpp"
#include "result_lines.hpp"

namespace command {
namespace {

constexpr double kUnlike = std::numeric_limits<double>::infinity();

std::string checksum_of_file(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  std::vector<char> buffer(std::size_t{1} << 20);
  std::uint64_t sum = 0, bytes = 0;
  while (file.read(buffer.data(), std::ssize(buffer)) || file.gcount() > 0) {
    const auto piece = std::span(buffer).first(static_cast<std::size_t>(file.gcount()));
    sum = sum * 0x9e3779b97f4a7c15ULL + core::checkpoint::checksum_of(std::as_bytes(piece));
    bytes += piece.size();
  }
  if (!file.eof()) throw core::Error("cannot read " + path);
  return fmt::format("{:016x} of {} bytes", sum, bytes);
}

std::uint64_t hash_of_line(std::string_view line) {
  // A CRC is linear: without mixing, values that change rows could keep the sum.
  return core::mix64(core::checkpoint::checksum_of(std::as_bytes(std::span(line))) + (line.size() << 32U));
}

std::string checksum_of_parts(const std::string& folder) {
  std::uint64_t sum = 0, lines = 0;
  read_result_lines(folder, [&](std::string_view line) {
    sum += hash_of_line(line);
    ++lines;
  });
  return fmt::format("{:016x} of {} lines", sum, lines);
}

/// Without the files that record what Superstep has written.
std::set<std::string> names_of_results_in(const std::string& folder) {
  std::set<std::string> names;
  for (const auto& entry : std::filesystem::directory_iterator(folder)) {
    const std::string name = entry.path().filename();
    const bool is_folder = entry.is_directory() && !entry.is_symlink();
    if ((is_folder || entry.is_regular_file()) && !name.starts_with(".superstep")) names.insert(name);
  }
  return names;
}

/// Removes the first field from a line of a table or of XML. Empty at the end of the line.
std::string take_field(std::string_view& line) {
  constexpr std::string_view kSeparators = " \t\r\n,\"<>";
  line.remove_prefix(std::min(line.find_first_not_of(kSeparators), line.size()));
  std::string field(line.substr(0, line.find_first_of(kSeparators)));
  line.remove_prefix(field.size());
  return field;
}

/// A long double holds every 64-bit id.
double difference_of(const std::string& first, const std::string& second) {
  if (first == second) return 0;
  char* first_end = nullptr;
  char* second_end = nullptr;
  const long double difference = std::strtold(first.c_str(), &first_end) - std::strtold(second.c_str(), &second_end);
  const bool are_numbers = first_end == first.data() + first.size() && second_end == second.data() + second.size();
  return are_numbers && !std::isnan(difference) ? static_cast<double>(std::abs(difference)) : kUnlike;
}

double difference_of_lines(std::string_view first, std::string_view second) {
  if (first == second) return 0;
  double largest = 0;
  while (!first.empty() || !second.empty()) {
    const std::string ours = take_field(first), theirs = take_field(second);
    if (ours.empty() != theirs.empty()) return kUnlike;
    largest = std::max(largest, difference_of(ours, theirs));
  }
  return largest;
}

double difference_of_texts(const std::string& first_path, const std::string& second_path) {
  std::ifstream first(first_path), second(second_path);
  double largest = 0;
  std::string first_line, second_line;
  while (std::getline(first, first_line)) {
    if (!std::getline(second, second_line)) return kUnlike;
    largest = std::max(largest, difference_of_lines(first_line, second_line));
  }
  return first.eof() && !std::getline(second, second_line) ? largest : kUnlike;
}

/// The lines of a file are dealt to the passes by position. Those of a folder are dealt by their id, and sorted.
std::vector<std::string> lines_of_pass(const std::string& path, std::uint64_t pass, std::uint64_t passes) {
  const bool is_folder = std::filesystem::is_directory(path);
  std::vector<std::string> lines;
  std::uint64_t position = 0;
  read_result_lines(path, [&](std::string_view line) {
    const std::uint64_t key = is_folder ? hash_of_line(line.substr(0, line.find_first_of(" \t,"))) : position;
    ++position;
    if (key % passes == pass) lines.emplace_back(line);
  });
  if (is_folder) std::ranges::sort(lines);
  return lines;
}

/// Reads both results several times if they are too large to be held.
double difference_in_passes(const std::string& first_path, const std::string& second_path) {
  constexpr std::uint64_t kBytesOfPass = std::uint64_t{512} << 20;
  std::uint64_t bytes = 0;
  read_result_lines(first_path, [&](std::string_view line) { bytes += sizeof(std::string) + line.size(); });
  const std::uint64_t passes = bytes / kBytesOfPass + 1;
  double largest = 0;
  for (std::uint64_t pass = 0; pass < passes; ++pass) {
    const std::vector<std::string> ours = lines_of_pass(first_path, pass, passes);
    const std::vector<std::string> theirs = lines_of_pass(second_path, pass, passes);
    if (ours.size() != theirs.size()) return kUnlike;
    for (std::size_t i = 0; i < ours.size(); ++i) largest = std::max(largest, difference_of_lines(ours[i], theirs[i]));
  }
  return largest;
}

} // namespace

std::string result_name_like(const std::string& output) {
  if (output.empty()) return "result.csv";
  const std::string name = std::filesystem::path(output.substr(0, output.find_last_not_of('/') + 1)).filename();
  return "result" + name.substr(std::min(name.find('.'), name.size())) + (output.ends_with('/') ? "/" : "");
}

std::string checksum_of_result(const std::string& path) {
  if (!std::filesystem::is_directory(path)) return std::filesystem::exists(path) ? checksum_of_file(path) : "";
  if (is_folder_of_parts(path)) return checksum_of_parts(path);
  std::string sums;
  for (const std::string& name : names_of_results_in(path)) {
    const std::string sum = checksum_of_result(std::filesystem::path(path) / name);
    if (!sum.empty()) sums += fmt::format("{} ({})\n", name, sum);
  }
  return sums;
}

double largest_difference(const std::string& first_path, const std::string& second_path) {
  const std::filesystem::path first(first_path), second(second_path);
  if (is_regular_file(first) && is_regular_file(second))
    return is_encoded(first) ? difference_in_passes(first, second) : difference_of_texts(first, second);
  if (!is_directory(first) || !is_directory(second)) return kUnlike;
  if (is_folder_of_parts(first) && is_folder_of_parts(second)) return difference_in_passes(first, second);
  const std::set<std::string> names = names_of_results_in(first);
  if (names != names_of_results_in(second)) return kUnlike;
  double largest = 0;
  for (const std::string& name : names) largest = std::max(largest, largest_difference(first / name, second / name));
  return largest;
}

} // namespace command
