// libcore's atomic writes and its proof of which files are Superstep's, for the files of superstep.torch.
#include <string>
#include <string_view>

#include "core/files/atomic_file.hpp"
#include "core/files/own_files.hpp"
#include "core/run/supervision.hpp"
#include "interpreter.hpp"

namespace python {

void bind_files(py::module_& module) {
  py::class_<core::AtomicFile>(module, "AtomicFile")
      .def(py::init<const std::string&>())
      .def("write",
           [](core::AtomicFile& file, const py::object& data) {
             constexpr std::size_t kPieceBytes = std::size_t{1} << 20; // the file copies what it is given
             const std::span<const char> bytes = elements_of<const char>(data);
             const py::gil_scoped_release unlocked;
             const std::string_view all(bytes.data(), bytes.size());
             for (std::size_t done = 0; done < all.size(); done += kPieceBytes)
               file.write(all.substr(done, kPieceBytes));
             return all.size();
           })
      .def("commit", &core::AtomicFile::commit, py::call_guard<py::gil_scoped_release>());
  module.def("require_writable_target", &core::require_writable_target);
  module.def("write_completion_file", &core::write_completion_file);
  module.def("claim_file", &core::claim_file);
  module.def("adopt_file", &core::adopt_file);
  module.def("has_own_files", [](const std::string& folder) { return core::folder_content(folder).has_own(); });
  module.def("remove_own_file", [](const std::string& path) { return core::remove_own_file(path).value(); });
  module.def("remove_own_files", [](const std::string& folder) { return core::remove_own_files(folder).value(); });
}

} // namespace python
