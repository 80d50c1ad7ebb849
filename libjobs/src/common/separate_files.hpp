// No output may cover an input or another output, by any spelling, pattern or link.
#pragma once

#include <string>
#include <vector>

namespace jobs {

/// An option and what it names; an empty path stands for an option that was not given.
struct NamedFile {
  std::string option;
  std::string path;
};

/// All that a job reads and writes.
struct JobFiles {
  std::vector<NamedFile> inputs{};      ///< files, folders, patterns or lists
  std::vector<NamedFile> outputs{};     ///< files; what is no regular file, such as /dev/null, may be given twice
  std::vector<NamedFile> folders{};     ///< outputs that are replaced as a whole
  std::vector<NamedFile> directories{}; ///< where the job adds files of its own, such as checkpoints
};

/// InputError, naming both options, if one would cover another. Local.
void require_separate_files(const JobFiles& files);
/// InputError unless each of `outputs` can be written, which is tried. Local.
void require_writable_outputs(const JobFiles& files);

} // namespace jobs
