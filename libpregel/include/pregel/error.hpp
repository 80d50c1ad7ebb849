// Errors of the graph library.
#pragma once

#include <string>

#include "core/error.hpp"
#include "core/mpi/agreement.hpp"

namespace pregel {

/// A run that failed inside the engine or the loader.
class GraphError : public core::Error {
 public:
  using core::Error::Error;
};

/// "FILE:LINE: reason" in an input file. Ranks agree on the smallest line (core/mpi/agreement.hpp).
class FileError : public core::OrderedInputError {
 public:
  /// `line` counts from 1.
  FileError(const std::string& file, unsigned long long line, const std::string& reason)
      : core::OrderedInputError(file + ":" + std::to_string(line) + ": " + reason, line) {}
};

/// Throws an error that every rank throws, because all see the same. Local.
template <class Error>
[[noreturn]] void throw_on_all_ranks(Error error) {
  error.set_rank(0);
  throw error;
}
/// The same for an InputError.
[[noreturn]] inline void refuse_on_all_ranks(const std::string& message) {
  throw_on_all_ranks(core::InputError(message));
}

} // namespace pregel
