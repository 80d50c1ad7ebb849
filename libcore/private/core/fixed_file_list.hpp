// Lets a job read the same parts each time, whatever has been written beside them since.
#pragma once

#include <string>
#include <vector>

namespace core::detail {

/// While it lives, files_named(name) returns `files` in this process. Local.
class FixedFileList {
 public:
  FixedFileList(std::string name, std::vector<std::string> files);
  ~FixedFileList();
  FixedFileList(const FixedFileList&) = delete;
  FixedFileList& operator=(const FixedFileList&) = delete;

  /// Empty unless a list of this name lives.
  [[nodiscard]] static std::vector<std::string> files_of(const std::string& name);

 private:
  std::string name_;
  std::vector<std::string> files_;
};

} // namespace core::detail
