// What the bindings share: NumPy arrays by the buffer protocol, which is the same in all versions of NumPy, and the way
// of Python's exceptions through C++.
#pragma once

#include <cstring>
#include <exception>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <pybind11/pybind11.h>
#include <pybind11/stl.h>

#include "core/detail/clock.hpp"
#include "core/error.hpp"
#include "core/threads/interruption.hpp"
#include "runtime.hpp"

namespace python {

namespace py = pybind11;

/// The elements of a C-contiguous array, which must outlive them. The package has checked their type.
template <class T>
[[nodiscard]] std::span<T> elements_of(const py::handle& array) {
  Py_buffer view;
  if (PyObject_GetBuffer(array.ptr(), &view, PyBUF_C_CONTIGUOUS | (std::is_const_v<T> ? 0 : PyBUF_WRITABLE)) != 0)
    throw py::error_already_set();
  const std::span<T> elements(static_cast<T*>(view.buf), static_cast<std::size_t>(view.len) / sizeof(T));
  PyBuffer_Release(&view);
  return elements;
}

/// A copy of them.
template <class T>
[[nodiscard]] std::vector<T> vector_of(const py::handle& array) {
  const std::span<const T> elements = elements_of<const T>(array);
  return {elements.begin(), elements.end()};
}

/// A new array of NumPy's type `dtype`.
template <class T>
[[nodiscard]] py::object array_of(const std::vector<T>& elements, const char* dtype) {
  py::object array = py::module_::import("numpy").attr("empty")(elements.size(), dtype);
  if (!elements.empty()) std::memcpy(elements_of<T>(array).data(), elements.data(), elements.size() * sizeof(T));
  return array;
}

/// Bytes that are no UTF-8 become surrogates, as in the names of files.
[[nodiscard]] inline py::object string_of(std::string_view bytes) {
  PyObject* const text = PyUnicode_DecodeUTF8(bytes.data(), static_cast<Py_ssize_t>(bytes.size()), "surrogateescape");
  if (text == nullptr) throw py::error_already_set();
  return py::reinterpret_steal<py::object>(text);
}

/// A list of string_of() each.
[[nodiscard]] inline py::list strings_of(const std::vector<std::string>& all) {
  py::list list;
  for (const std::string& bytes : all) list.append(string_of(bytes));
  return list;
}

/// A long call of C++, without the interpreter's lock, that calls back. An exception of Python travels to the other
/// ranks as one line; this rank raises the original.
class NativeCall {
 public:
  /// To be called with the lock.
  template <class F>
  auto run(F&& work) {
    try {
      const py::gil_scoped_release unlocked;
      return work();
    } catch (...) {
      if (raised_) std::rethrow_exception(raised_);
      throw;
    }
  }

  /// The same for work that Ctrl-C ends at once, if `comm` has one rank. Several ranks must agree on where they stop.
  template <class F>
  auto run_interruptibly(const core::Communicator& comm, F&& work) {
    std::optional<core::Interruptible> interruptible;
    if (comm.size() == 1) interruptible.emplace(interrupt_check());
    return run(work);
  }

  /// To be called from `work`.
  template <class F>
  auto call_back(F&& function) {
    const py::gil_scoped_acquire locked;
    try {
      return function();
    } catch (const py::error_already_set& error) {
      raised_ = std::current_exception();
      throw core::Error(py::str("{}: {}").format(error.type().attr("__name__"), error.value()).cast<std::string>());
    }
  }

  /// What call_back() has raised was only the sign of another rank's death.
  void forget_exception() noexcept { raised_ = nullptr; }

  /// Runs Python's signal handlers; that of Ctrl-C raises. Seldom, as a busy thread of Python keeps the lock for 5 ms.
  [[nodiscard]] InterruptCheck interrupt_check() {
    return [this] {
      if (since_check_.seconds() < 0.05) return;
      call_back([] {
        if (PyErr_CheckSignals() != 0) throw py::error_already_set();
      });
      since_check_.lap();
    };
  }

 private:
  std::exception_ptr raised_;
  core::Stopwatch since_check_;
};

/// What Python has of a Shared. The garbage collector must not destroy that, as this is collective.
template <class S>
class Handle {
 public:
  Handle(Runtime& runtime, const std::shared_ptr<S>& shared) : runtime_(&runtime), shared_(shared) {
    runtime.open(shared);
  }

  [[nodiscard]] S& get() const { return *held(); }
  /// For a call during which another thread may close it.
  [[nodiscard]] std::shared_ptr<S> held() const {
    if (is_closed()) throw core::InputError("this was closed, or was made before a rank died");
    return shared_.lock();
  }
  [[nodiscard]] bool is_closed() const noexcept { return shared_.expired(); }
  void close() const {
    if (!is_closed()) runtime_->close(&get());
  }

 private:
  Runtime* runtime_;
  std::weak_ptr<S> shared_;
};

/// The class of a Handle, with `closed` and close().
template <class S>
py::class_<Handle<S>> bind_handle(py::module_& module, const char* name) {
  return py::class_<Handle<S>>(module, name)
      .def_property_readonly("closed", &Handle<S>::is_closed)
      .def("close", &Handle<S>::close, py::call_guard<py::gil_scoped_release>());
}

/// Adds the collectives of a group of ranks, on memory that is given by its address.
void bind_groups(py::module_& module);
/// Adds the exchange of gradients, and tables of rows.
void bind_exchanges(py::module_& module);
/// Adds what a training loop in Python needs to survive and to be watched.
void bind_jobs(py::module_& module);
/// Adds libcore's ways to write and remove files.
void bind_files(py::module_& module);
/// Adds the numbering of names in columns.
void bind_names(py::module_& module);
/// Adds tables of vertices, and the operations between the steps of a job.
void bind_vertex_tables(py::module_& module);
/// Adds graphs and their runs to the module.
void bind_frames(py::module_& module);
void bind_models(py::module_& module);
void bind_estimators(py::module_& module);
void bind_graphs(py::module_& module);

} // namespace python
