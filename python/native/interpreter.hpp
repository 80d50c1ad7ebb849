// What the bindings share: NumPy arrays by the buffer protocol, which is the same in all versions of NumPy, and the way
// of Python's exceptions through C++.
#pragma once

#include <cstring>
#include <exception>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include <pybind11/pybind11.h>
#include <pybind11/stl.h>

#include "core/clock.hpp"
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
[[nodiscard]] inline py::object string_of(const std::string& bytes) {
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

/// Adds graphs and their runs to the module.
void bind_graphs(py::module_& module);

} // namespace python
