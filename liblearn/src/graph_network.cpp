#include "graph_network.hpp"

#include <algorithm>
#include <cmath>

#include "algorithms/graph_convolution.hpp"
#include "core/error.hpp"
#include "core/random.hpp"

namespace learn {

std::vector<float> NetworkShape::start_parameters() const {
  std::vector<float> parameters;
  for (std::size_t layer = 0; layer < layers(); ++layer) {
    for (const double weight : pregel::drawn_weights(seed, layer, widths[layer], columns(layer)))
      parameters.push_back(static_cast<float>(weight));
    parameters.resize(offset(layer + 1));
  }
  return parameters;
}

GraphNetwork::GraphNetwork(pregel::GraphPart& part, const NetworkShape& shape, const LabelledVertices& vertices)
    : graph_(part.graph()), shape_(shape), vertices_(vertices), outputs_(shape.layers()) {
  const pregel::Rows<pregel::Slot>& arcs = graph_.in_arcs;
  for (std::size_t v = 0; v < graph_.local_count; ++v) {
    double degree = 0;
    for (std::uint64_t arc = arcs.offsets[v]; arc < arcs.offsets[v + 1]; ++arc) {
      if (arcs.weights[arc] < 0) throw core::InputError("classify needs weights that are not negative");
      degree += arcs.weights[arc];
    }
    factors_.push_back(static_cast<float>(!shape.is_sage ? 1 / std::sqrt(1 + degree) : degree > 0 ? 1 / degree : 0));
  }
  part.together([&] { reducer_.emplace(*graph_.comm); });
}

template <class Body>
void GraphNetwork::for_each_vertex(pregel::GraphPart& part, const Body& body) const {
  part.for_blocks(graph_.local_count, 256, [&](int thread, std::size_t begin, std::size_t end) {
    for (std::size_t v = begin; v < end; ++v) body(static_cast<std::size_t>(thread), v);
  });
}

/// Calls visit(column, value, what dropout has multiplied it by) for the inputs that are neither zero nor dropped.
template <class Visit>
void GraphNetwork::for_each_input(std::size_t layer, std::size_t v, const Visit& visit) const {
  const double dropout = epoch_ ? shape_.dropout : 0;
  const auto scale = static_cast<float>(1 / (1 - dropout));
  core::CounterRandom random(shape_.seed, number(graph_.slot_ids[v]), epoch_.value_or(0) * shape_.layers() + layer);
  const auto offer = [&](std::size_t column, float value) {
    if (value != 0 && (dropout == 0 || random.uniform() >= dropout)) visit(column, value * scale, scale);
  };
  const std::size_t width = shape_.widths[layer];
  for (std::size_t column = 0; layer > 0 && column < width; ++column)
    offer(column, outputs_[layer - 1][v * width + column]);
  const VertexRows<float>& inputs = vertices_.inputs;
  for (std::size_t e = inputs.row_begin[v]; layer == 0 && e < inputs.row_begin[v + 1]; ++e)
    offer(inputs.entries[e].column, inputs.entries[e].value);
}

void GraphNetwork::propagate(pregel::GraphPart& part, std::size_t width, std::span<const float> factors) {
  part.update_mirrors(messages_, nullptr, width);
  part.count_all_arcs();
  sums_.assign(graph_.local_count * width, 0);
  const pregel::Rows<pregel::Slot>& arcs = graph_.in_arcs;
  for_each_vertex(part, [&](std::size_t, std::size_t v) {
    float* __restrict const sum = &sums_[v * width];
    if (!shape_.is_sage) std::copy_n(&messages_[v * width], width, sum);
    for (std::uint64_t arc = arcs.offsets[v]; arc < arcs.offsets[v + 1]; ++arc) {
      const float* const message = &messages_[index(arcs.entries[arc]) * width];
      const auto weight = static_cast<float>(arcs.weights[arc]);
      for (std::size_t c = 0; c < width; ++c) sum[c] += weight * message[c];
    }
    for (std::size_t c = 0; !factors.empty() && c < width; ++c) sum[c] *= factors[v];
  });
}

void GraphNetwork::forward(pregel::GraphPart& part, std::size_t layer, std::span<const float> parameters,
                           std::optional<std::uint64_t> epoch) {
  epoch_ = epoch;
  const std::size_t width = shape_.widths[layer + 1], columns = shape_.columns(layer);
  const float* const weights = &parameters[shape_.offset(layer)];
  const float* const bias = weights + shape_.widths[layer] * columns;
  products_.assign(graph_.local_count * columns, 0);
  messages_.resize(graph_.slot_count() * width);
  for_each_vertex(part, [&](std::size_t, std::size_t v) {
    float* __restrict const product = &products_[v * columns];
    for_each_input(layer, v, [&](std::size_t input, float x, float) {
      for (std::size_t c = 0; c < columns; ++c) product[c] += x * weights[input * columns + c];
    });
    for (std::size_t c = 0; c < width; ++c)
      messages_[v * width + c] = shape_.is_sage ? product[width + c] : factors_[v] * product[c];
  });
  propagate(part, width, factors_);
  outputs_[layer].resize(sums_.size());
  for_each_vertex(part, [&](std::size_t, std::size_t v) {
    const std::span<float> output = std::span(outputs_[layer]).subspan(v * width, width);
    for (std::size_t c = 0; c < width; ++c)
      output[c] = sums_[v * width + c] + bias[c] + (shape_.is_sage ? products_[v * columns + c] : 0);
    if (layer + 1 < shape_.layers()) {
      for (float& x : output) x = std::max(x, 0.0F);
      return;
    }
    const float largest = std::ranges::max(output);
    float sum = 0;
    for (float& x : output) sum += x = std::exp(x - largest);
    for (float& x : output) x /= sum;
  });
}

void GraphNetwork::backward(pregel::GraphPart& part, std::size_t layer, std::span<const float> parameters,
                            std::span<double> gradient) {
  const std::size_t width = shape_.widths[layer + 1], columns = shape_.columns(layer), inputs = shape_.widths[layer];
  if (layer + 1 == shape_.layers()) {
    errors_.assign(graph_.local_count * width, 0);
    for_each_vertex(part, [&](std::size_t, std::size_t v) {
      if (vertices_.splits[v] != Split::train) return;
      std::ranges::copy(probabilities(v), &errors_[v * width]);
      errors_[v * width + static_cast<std::size_t>(vertices_.labels[v])] -= 1;
    });
  }
  messages_.resize(graph_.slot_count() * width);
  for_each_vertex(part, [&](std::size_t, std::size_t v) {
    for (std::size_t c = 0; c < width; ++c) messages_[v * width + c] = factors_[v] * errors_[v * width + c];
  });
  propagate(part, width, shape_.is_sage ? std::span<const float>() : factors_);
  products_.resize(graph_.local_count * columns);
  for_each_vertex(part, [&](std::size_t, std::size_t v) {
    if (shape_.is_sage) std::copy_n(&errors_[v * width], width, &products_[v * columns]);
    std::copy_n(&sums_[v * width], width, &products_[(v + 1) * columns - width]);
  });
  sum_gradient(part, layer, gradient.subspan(shape_.offset(layer), (inputs + 1) * columns));
  if (layer == 0) return;
  const float* const weights = &parameters[shape_.offset(layer)];
  errors_.assign(graph_.local_count * inputs, 0);
  for_each_vertex(part, [&](std::size_t, std::size_t v) {
    for_each_input(layer, v, [&](std::size_t input, float, float scale) {
      float sum = 0;
      for (std::size_t c = 0; c < columns; ++c) sum += weights[input * columns + c] * products_[v * columns + c];
      errors_[v * inputs + input] = scale * sum;
    });
  });
}

void GraphNetwork::sum_gradient(pregel::GraphPart& part, std::size_t layer, std::span<double> gradient) {
  const std::size_t width = shape_.widths[layer + 1], columns = shape_.columns(layer);
  const auto threads = static_cast<std::size_t>(part.team().size());
  constexpr std::size_t kApart = 16; // doubles, so that threads write different cache lines
  std::vector<double> bounds(threads * kApart);
  for_each_vertex(part, [&](std::size_t thread, std::size_t v) {
    float input = 1, error = 0;
    for (std::size_t c = 0; c < columns; ++c)
      error = std::max({error, std::abs(products_[v * columns + c]), std::abs(errors_[v * width + c % width])});
    if (error != 0)
      for_each_input(layer, v, [&](std::size_t, float x, float) { input = std::max(input, std::abs(x)); });
    bounds[thread * kApart] = std::max(bounds[thread * kApart], static_cast<double>(input) * error);
  });
  // Adding and subtracting this number rounds to its last bit, of which all sums are multiples below 2^53.
  const double largest_sum =
      part.reduce(std::ranges::max(bounds), core::Reduce::max) * static_cast<double>(graph_.vertex_count);
  const double rounder =
      largest_sum > 0 && std::isfinite(largest_sum) ? std::ldexp(1.5, std::ilogb(largest_sum) + 2) : 0;
  std::vector<std::vector<double>> sums(threads, std::vector<double>(gradient.size()));
  for_each_vertex(part, [&](std::size_t thread, std::size_t v) {
    const auto add = [&](std::size_t row, double x, const float* errors, std::size_t count) {
      double* __restrict const sum = &sums[thread][row * columns];
      for (std::size_t c = 0; c < count; ++c) sum[c] += (x * errors[c] + rounder) - rounder;
    };
    const std::span<const float> errors(&products_[v * columns], columns);
    if (std::ranges::any_of(errors, [](float error) { return error != 0; }))
      for_each_input(layer, v, [&](std::size_t input, float x, float) { add(input, x, errors.data(), columns); });
    add(shape_.widths[layer], 1, &errors_[v * width], width);
  });
  std::ranges::fill(gradient, 0);
  for (const std::vector<double>& sum : sums) std::ranges::transform(gradient, sum, gradient.begin(), std::plus());
  part.together([&] { reducer_.value().all_reduce(gradient); });
}

} // namespace learn
