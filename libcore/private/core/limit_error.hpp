// The refusal of a memory limit that all ranks know of.
#pragma once

#include "core/error.hpp"

namespace core::detail {

/// What OverLimit becomes once the ranks have agreed on it.
class LimitError : public InputError {
 public:
  using InputError::InputError;
};

} // namespace core::detail
