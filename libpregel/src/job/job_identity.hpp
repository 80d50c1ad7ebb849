// Whether a stored job is the running one. Both are flat objects of option and value. An option that names a file has a
// second entry, with the file's checksum, which decides instead of the path. All functions are local.
#pragma once

#include <map>
#include <string>

#include <nlohmann/json.hpp>

namespace pregel {

struct GraphSource;

/// For a job without an identity: the build of the executable, and its arguments but `--resume`. As JSON text.
[[nodiscard]] std::string identity_of_process();

/// All that decides which graph `source` gives, but its files.
[[nodiscard]] nlohmann::json options_of(const GraphSource& source);

/// Those that `source` names.
[[nodiscard]] std::map<std::string, std::string> files_of(const GraphSource& source);

/// The key of the checksum of the file that `option` names.
[[nodiscard]] inline std::string content_key(const std::string& option) {
  return "the content of " + option;
}

/// Whether `option` has a text that is not empty.
[[nodiscard]] inline bool has_text(const nlohmann::json& options, const std::string& option) {
  return options.contains(option) && options.at(option).is_string() && options.at(option) != "";
}

/// What has to be equal of `wanted`: no path of the `files` that both jobs name, and checksums only if `saved` has any.
[[nodiscard]] inline nlohmann::json compared_options(nlohmann::json wanted, const nlohmann::json& saved,
                                                     const std::map<std::string, std::string>& files,
                                                     bool has_checksums) {
  for (const auto& [option, path] : files) {
    if (has_text(saved, option)) wanted.erase(option);
    if (!has_checksums) wanted.erase(content_key(option));
  }
  return wanted;
}

} // namespace pregel
