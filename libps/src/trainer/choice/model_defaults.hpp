// The models that pstrain offers: one table for their defaults, their help pages and the options that they accept.
#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace ps::detail {

/// A model and the settings with which it trains well.
struct ModelDefaults {
  const char* model;
  const char* summary;
  const char* precision;
  const char* rule;
  double learning_rate;
  std::size_t batch;
  double epochs;
  const char* example_data;                   ///< the kind of synthetic data that suits it
  std::vector<std::string_view> options = {}; ///< those that not every model reads, without dashes
};

/// All models, in the order of --help. Local.
[[nodiscard]] std::span<const ModelDefaults> models();

/// The model of that name. InputError if there is none. Local.
[[nodiscard]] const ModelDefaults& defaults_of(const std::string& model);

/// The names of the models that list `option`. Local.
[[nodiscard]] std::vector<std::string_view> models_that_read(std::string_view option);

} // namespace ps::detail
