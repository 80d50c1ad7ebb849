#include "core/error.hpp"

namespace core {

Error::Error(const std::string& message, ExitCode code) : std::runtime_error(message), exit_code_(code) {}

InputError::InputError(const std::string& message) : Error(message, ExitCode::bad_input) {}

} // namespace core
