#include "core/fixed_file_list.hpp"

#include <mutex>
#include <utility>

namespace core::detail {
namespace {

std::mutex fixed_lists_mutex;
std::vector<const FixedFileList*> fixed_lists;

} // namespace

FixedFileList::FixedFileList(std::string name, std::vector<std::string> files)
    : name_(std::move(name)), files_(std::move(files)) {
  const std::scoped_lock lock(fixed_lists_mutex);
  fixed_lists.push_back(this);
}

FixedFileList::~FixedFileList() {
  const std::scoped_lock lock(fixed_lists_mutex);
  std::erase(fixed_lists, this);
}

std::vector<std::string> FixedFileList::files_of(const std::string& name) {
  const std::scoped_lock lock(fixed_lists_mutex);
  for (const FixedFileList* list : fixed_lists)
    if (list->name_ == name) return list->files_;
  return {};
}

} // namespace core::detail
