// The files that a check, a drill or a study leaves.
#pragma once

#include <string>

#include <nlohmann/json.hpp>

#include "core/files/atomic_file.hpp"

namespace command {

/// Whole or not at all. "-" is standard output.
inline void write_text(const std::string& path, const std::string& text) {
  core::AtomicFile file(path == "-" ? "/dev/stdout" : path);
  file.write(text);
  file.commit();
}

inline void write_json(const std::string& path, const nlohmann::json& document) {
  write_text(path, document.dump(2, ' ', false, nlohmann::json::error_handler_t::replace) + '\n');
}

} // namespace command
