// Comparing the results of two runs.
#pragma once

#include <string>

namespace command {

/// Of a file, or of all files in a folder with their names. Empty if there is no file.
[[nodiscard]] std::string checksum_of_result(const std::string& path);

/// The largest difference between the numbers of two text files; infinity if they differ in anything else.
[[nodiscard]] double largest_difference(const std::string& first_path, const std::string& second_path);

} // namespace command
