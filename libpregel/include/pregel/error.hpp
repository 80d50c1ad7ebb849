// Errors of the graph library.
#pragma once

#include <string>

#include "core/error.hpp"
#include "core/mpi/agreement.hpp"
#include "tables/detail/error.hpp"

namespace pregel {

/// A run that failed inside the engine or the loader.
class GraphError : public core::Error {
 public:
  using core::Error::Error;
};

using tables::FileError;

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
