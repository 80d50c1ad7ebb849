// Whole passes compute the loss of a linear model themselves, and choose it by the model's name.
#pragma once

#include "ps/models/sparse_model.hpp"

namespace ps::detail {

/// InputError if `model`, whose name is that of a linear model, has another gradient on some trial rows. Local.
template <class T>
void require_built_in_gradient(SparseModel<T>& model);

} // namespace ps::detail
