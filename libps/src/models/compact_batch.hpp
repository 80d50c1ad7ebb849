// A batch as a SparseModel takes it (ps/models/sparse_model.hpp), with the keys whose rows it needs.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "core/key_numbering.hpp"
#include "ps/detail/data/examples.hpp"
#include "ps/error.hpp"
#include "ps/models/sparse_model.hpp"

namespace ps {

/// All functions are local.
template <class T>
class CompactBatch {
 public:
  /// Copies the rows, dense or sparse, and makes room for the model's parameters.
  void take(const Batch<T>& batch, const SparseModel<T>& model) {
    const std::size_t last_keys = model.common_rows() + 1;
    rows_.rows = batch.rows;
    rows_.labels.assign(batch.labels.begin(), batch.labels.end());
    rows_.weights.assign(batch.weights.begin(), batch.weights.end());
    if (batch.is_sparse())
      take_sparse(batch, last_keys);
    else
      take_dense(batch, last_keys);
    rows_.features = numbering_.keys().size();
    for (std::size_t below_bias = last_keys; below_bias-- > 0;) (void)numbering_.number_of(kBiasKey - below_bias);
    if (keys().size() != rows_.features + last_keys) throw PsError("a feature has the key of a common row or the bias");
    parameters.resize(keys().size() * model.width());
  }

  [[nodiscard]] Batch<T> rows() const noexcept { return rows_.view(); }
  /// In the order in which they occur, then those of the common rows and the bias.
  [[nodiscard]] std::span<const std::uint64_t> keys() const noexcept { return numbering_.keys(); }

  std::vector<T> parameters; ///< the rows of keys()

 private:
  void take_sparse(const Batch<T>& batch, std::size_t last_keys) {
    const std::size_t first = batch.row_begin.front(), entries = batch.row_begin[batch.rows] - first;
    rows_.row_begin.resize(batch.rows + 1);
    for (std::size_t r = 0; r <= batch.rows; ++r) rows_.row_begin[r] = batch.row_begin[r] - first;
    rows_.values.assign(batch.values.data() + first, batch.values.data() + first + entries);
    rows_.keys.resize(entries);
    numbering_.reset(entries + last_keys);
    numbering_.number(batch.keys.subspan(first, entries), rows_.keys.data());
  }

  void take_dense(const Batch<T>& batch, std::size_t last_keys) {
    rows_.row_begin.assign(1, 0);
    rows_.keys.clear();
    rows_.values.clear();
    numbering_.reset(batch.features + last_keys);
    for (std::size_t r = 0; r < batch.rows; ++r) {
      for (std::size_t c = 0; c < batch.features; ++c) {
        if (batch.dense[r * batch.features + c] == 0) continue;
        rows_.keys.push_back(numbering_.number_of(c));
        rows_.values.push_back(batch.dense[r * batch.features + c]);
      }
      rows_.row_begin.push_back(rows_.keys.size());
    }
  }

  Examples<T> rows_;
  core::detail::KeyNumbering numbering_;
};

} // namespace ps
