// A new folder for all files of one check or drill.
#pragma once

#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <string>

#include "core/error.hpp"
#include "core/files/file_system.hpp"

namespace command {

/// All functions are local.
class OwnFolder {
 public:
  /// In `directory`, with a name that begins with `name`. InputError if it cannot be made.
  OwnFolder(const std::string& directory, const std::string& name) : path_(directory + '/' + name + "-XXXXXX") {
    if (mkdtemp(path_.data()) == nullptr)
      throw core::InputError("--dir: cannot write in " + directory + ": " + std::strerror(errno));
  }
  OwnFolder(const OwnFolder&) = delete;
  OwnFolder& operator=(const OwnFolder&) = delete;
  ~OwnFolder() {
    if (!is_kept_) remove();
  }

  void keep() noexcept { is_kept_ = true; }
  void remove() const {
    if (core::remove_tree(path_)) (void)std::fprintf(stderr, "superstep: warning: cannot remove %s\n", path_.c_str());
  }
  [[nodiscard]] const std::string& path() const noexcept { return path_; }

 private:
  std::string path_;
  bool is_kept_ = false;
};

} // namespace command
