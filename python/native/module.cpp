// The module superstep._native: the session, all-reduce, tables and training. It is thin; the package around it checks
// arguments, and lets one thread in at a time.
#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <memory>
#include <mutex>

#include <unistd.h>

#include "core/detail/out_of_memory.hpp"
#include "core/run/log.hpp"
#include "core/run/option_name.hpp"
#include "core/run/option_setting.hpp"
#include "core/run/watchdog.hpp"
#include "core/ucx_defaults.hpp"
#include "interpreter.hpp"
#include "training.hpp"

namespace python {
namespace {

using Unlocked = py::call_guard<py::gil_scoped_release>;

/// What the libraries have warned of, until the package issues it as Python's warnings.
struct Warnings {
  static inline std::mutex mutex;
  static inline std::vector<std::string> lines;

  static void add(std::string_view line) {
    const std::lock_guard lock(mutex);
    lines.emplace_back(line);
  }
  static py::object take() {
    const std::lock_guard lock(mutex);
    return strings_of(std::exchange(lines, {}));
  }
};

/// `status` is what the process is about to exit with.
void end_runtime(Runtime& runtime, int exit_code, int status) {
  static bool has_ended = false;
  if (std::exchange(has_ended, true)) return;
  exit_code = runtime.leave(exit_code);
  runtime.end(exit_code);
  if (exit_code == status) return;
  std::fflush(nullptr);
  _exit(exit_code);
}

/// MPI ends after all else, so that other modules can use it while the interpreter ends. `known_code` is that of an
/// exception. That of sys.exit() only exit() tells, which comes too late where mpi4py ends MPI.
void end_at_exit(Runtime& runtime, int known_code) {
  static Runtime* ending = nullptr;
  static int code = 0;
  ending = &runtime;
  code = known_code;
  if (known_code != 0) {
    (void)Py_AtExit([] { end_runtime(*ending, code, 0); });
    return;
  }
  (void)on_exit([](int status, void*) { end_runtime(*ending, status, status); }, nullptr);
  int finalized = 0;
  MPI_Finalized(&finalized);
  if (runtime.owns_mpi() || finalized != 0) return;
  // MPI_Finalize begins by deleting this attribute; `python -m mpi4py` may abort the job instead.
  const auto at_finalize = [](MPI_Comm, int, void*, void*) {
    end_runtime(*ending, 0, 0);
    return MPI_SUCCESS;
  };
  int key = MPI_KEYVAL_INVALID;
  core::check_mpi(MPI_Comm_create_keyval(MPI_COMM_NULL_COPY_FN, at_finalize, &key, nullptr), "MPI_Comm_create_keyval");
  core::check_mpi(MPI_Comm_set_attr(MPI_COMM_SELF, key, nullptr), "MPI_Comm_set_attr");
}

void reduce_in_place(Runtime& runtime, const py::object& array, const std::string& type, const std::string& operation,
                     const std::string& algorithm, bool reproducible, bool exact) {
  const std::span<std::byte> bytes = elements_of<std::byte>(array);
  const py::gil_scoped_release unlocked;
  const collectives::ElementType element = collectives::element_type_named(type);
  const collectives::Operation how = collectives::operation_named(operation);
  // After an error a reducer refuses all calls.
  if (!collectives::is_defined(how, element)) throw core::InputError(operation + " is for integers, not for " + type);
  runtime.guarded([&] {
    runtime.reducer(algorithm, reproducible, exact)
        .all_reduce_erased(bytes.data(), bytes.data(), bytes.size() / collectives::element_bytes(element), element,
                           how);
  });
}

void bind_runtime(py::module_& module) {
  module.attr("communicator_bytes") = sizeof(MPI_Comm);
  py::class_<Runtime, std::unique_ptr<Runtime, py::nodelete>>(module, "Runtime")
      .def(py::init([] {
        auto* const runtime = new Runtime();
        core::redirect_warnings(Warnings::add);
        return runtime;
      }))
      .def("rank", [](const Runtime& runtime) { return runtime.world().rank(); })
      .def("size", [](const Runtime& runtime) { return runtime.world().size(); })
      .def("has_lost_ranks", [](Runtime& runtime) { return runtime.session().has_lost_ranks(); })
      .def("fortran_handle", [](const Runtime& runtime) { return MPI_Comm_c2f(runtime.world().native()); })
      .def("meet", &Runtime::meet, Unlocked())
      .def(
          "serve",
          [](Runtime& runtime) {
            runtime.serve();
            return runtime.has_servers();
          },
          Unlocked())
      .def("owns_mpi", &Runtime::owns_mpi)
      .def("end_at_exit", &end_at_exit)
      .def("all_gather",
           [](Runtime& runtime, const std::string& mine) {
             py::list all;
             for (const std::string& part : NativeCall().run([&] { return runtime.all_gather(mine); }))
               all.append(py::bytes(part));
             return all;
           })
      .def("all_reduce", &reduce_in_place);
}

/// Freeing a table is collective, so the garbage collector must not do it.
void bind_table(py::module_& module) {
  py::class_<ParameterTable, std::unique_ptr<ParameterTable, py::nodelete>>(module, "Table")
      .def(py::init([](Runtime& runtime, std::size_t size) { return new ParameterTable(runtime.world(), size); }))
      .def("free", [](ParameterTable* table) { delete table; })
      .def("pull",
           [](ParameterTable& table, std::size_t first, const py::object& array) {
             const std::span<double> values = elements_of<double>(array);
             NativeCall().run([&] { table.values.pull(first, values); });
           })
      .def("push",
           [](ParameterTable& table, std::size_t first, const py::object& array) {
             const std::span<const double> addend = elements_of<const double>(array);
             NativeCall().run([&] { table.values.push(first, addend); });
           })
      .def(
          "advance",
          [](ParameterTable& table, std::int64_t rounds) {
            table.clocks.advance(static_cast<std::size_t>(table.comm.rank()), rounds);
          },
          Unlocked())
      .def(
          "clocks", [](ParameterTable& table) { return table.clocks.all(); }, Unlocked());
}

/// As a keyword argument.
std::string setting_in_python(std::string_view name, std::string_view value) {
  if (name == "undirected" || name == "unweighted") return std::string(name.substr(2)) + "=False";
  std::string keyword(name);
  std::ranges::replace(keyword, '-', '_');
  if (value.empty() || value == "yes") return keyword + "=True";
  return keyword + (value == "no" ? "=False" : "=\"" + std::string(value) + '"');
}

void raise_error(const char* line, core::ExitCode code) {
  const py::object made =
      py::module_::import("superstep._runtime").attr("error_of")(string_of(line), static_cast<int>(code));
  PyErr_SetObject(reinterpret_cast<PyObject*>(Py_TYPE(made.ptr())), made.ptr());
}

void translate_error(std::exception_ptr thrown) { // NOLINT(performance-unnecessary-value-param): pybind11's signature
  try {
    std::rethrow_exception(thrown);
  } catch (const core::Error& error) {
    if (dynamic_cast<const core::MpiError*>(&error) != nullptr) Runtime::note_mpi_error(thrown);
    raise_error(error.what(), error.exit_code());
  } catch (const core::OverLimit& error) {
    raise_error(error.what(), core::ExitCode::bad_input);
  }
}

} // namespace
} // namespace python

PYBIND11_MODULE(_native, module) {
  core::detail::take_sighup_from_ucx();
  core::set_option_prefix("--"); // the package turns options into keywords
  core::set_setting_writer(&python::setting_in_python);
  pybind11::register_local_exception_translator(&python::translate_error);
  module.def("take_warnings", &python::Warnings::take);
  module.def("set_guard_command", &core::set_guard_command);
  module.def("run_as_guard", [](std::vector<std::string> words) {
    std::vector<char*> pointers;
    for (std::string& word : words) pointers.push_back(word.data());
    return core::run_as_guard(static_cast<int>(pointers.size()), pointers.data());
  });
  python::bind_runtime(module);
  python::bind_table(module);
  python::bind_groups(module);
  python::bind_exchanges(module);
  python::bind_jobs(module);
  python::bind_files(module);
  python::bind_frames(module);
  python::bind_names(module);
  python::bind_models(module);
  python::bind_estimators(module);
  python::bind_vertex_tables(module);
  python::bind_graphs(module);
}
