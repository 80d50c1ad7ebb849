#include "results.hpp"

#include <algorithm>
#include <cmath>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <limits>
#include <set>
#include <sstream>
#include <vector>

#include <fmt/format.h>

#include "core/error.hpp"
#include "core/files/checksum.hpp"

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

std::vector<std::string> fields_of(std::string line) {
  std::ranges::replace(line, ',', ' ');
  std::istringstream stream(line);
  std::vector<std::string> fields;
  for (std::string field; stream >> field;) fields.push_back(field);
  return fields;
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

} // namespace

std::string checksum_of_result(const std::string& path) {
  if (!std::filesystem::is_directory(path)) return std::filesystem::exists(path) ? checksum_of_file(path) : "";
  std::set<std::string> files;
  for (const auto& entry : std::filesystem::recursive_directory_iterator(path))
    if (entry.is_regular_file()) files.insert(entry.path());
  std::string sums;
  for (const std::string& file : files)
    sums += fmt::format("{} {}\n", file.substr(path.size()), checksum_of_file(file));
  return sums;
}

double largest_difference(const std::string& first_path, const std::string& second_path) {
  std::ifstream first(first_path), second(second_path);
  double largest = 0;
  std::string first_line, second_line;
  while (std::getline(first, first_line)) {
    if (!std::getline(second, second_line)) return kUnlike;
    const std::vector<std::string> ours = fields_of(first_line), theirs = fields_of(second_line);
    if (ours.size() != theirs.size()) return kUnlike;
    for (std::size_t i = 0; i < ours.size(); ++i) largest = std::max(largest, difference_of(ours[i], theirs[i]));
  }
  return first.eof() && !std::getline(second, second_line) ? largest : kUnlike;
}

} // namespace command
