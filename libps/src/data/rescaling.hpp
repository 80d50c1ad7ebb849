// What is done to the numbers of a source once all its rows have been seen. All functions are local.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <unordered_map>
#include <vector>

#include "ps/detail/data/dataset.hpp"

namespace ps {

/// By hashed key, the input of a dense model that each of TableColumns::values has. They follow those of the columns.
using OneHotInputs = std::unordered_map<std::uint64_t, std::uint64_t>;
[[nodiscard]] OneHotInputs one_hot_inputs(const TableColumns& columns);

/// The number of all inputs.
[[nodiscard]] std::size_t one_hot_width(const TableColumns& columns);

class Rescaling {
 public:
  /// Changes nothing.
  Rescaling() = default;
  /// `lacks_origins`: the reader has subtracted TableColumns::origins.
  Rescaling(const TableColumns& columns, bool lacks_origins, double weight_factor);

  /// To the rows from `first` on.
  template <class T>
  void apply(Examples<T>& rows, std::size_t first) const;

 private:
  template <class T>
  void store_zeros_of_centred(Examples<T>& rows, std::size_t first) const;

  std::vector<double> centres_, factors_; // by column, which is the key of a number in a sparse row
  std::vector<std::uint64_t> centred_;    // the keys that a sparse row needs even where it has a zero
  std::shared_ptr<const OneHotInputs> inputs_;
  double weight_factor_ = 1;
};

} // namespace ps
