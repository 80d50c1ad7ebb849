#include "thread_share.hpp"

#include <array>
#include <utility>

#include "core/threads/interruption.hpp"

namespace pregel {

template <class Id>
void ThreadShare::append_edges(std::span<const Id> ends, std::span<const double> weights) {
  batch_.resize(ends.size() / 2);
  for (std::size_t i = 0; i < batch_.size(); ++i)
    batch_[i] = {GlobalId{static_cast<std::uint64_t>(ends[2 * i])},
                 GlobalId{static_cast<std::uint64_t>(ends[2 * i + 1])}};
  edges.append(batch_, weights);
}

void ThreadShare::flush() {
  if (waiting_ends_.empty() && waiting_vertices_.empty()) return;
  add_edges(waiting_ends_, waiting_weights_);
  numbers_.resize(waiting_vertices_.size());
  collector->add_names(thread_, waiting_vertices_, numbers_.data());
  for (const std::uint32_t number : numbers_) add_vertex(number);
  discard();
}

void ThreadShare::discard() noexcept {
  waiting_ends_.clear();
  waiting_weights_.clear();
  waiting_vertices_.clear();
}

void ThreadShare::add_edges(std::span<const std::string_view> ends, std::span<const double> weights) {
  numbers_.resize(ends.size());
  collector->add_names(thread_, ends, numbers_.data());
  append_edges<std::uint32_t>(numbers_, weights);
}

void ThreadShare::add_edges(std::span<const std::int64_t> ends, std::span<const double> weights) {
  if (!has_signed_ids_) return append_edges(ends, weights);
  numbers_.resize(ends.size());
  collector->add_signed(thread_, ends, numbers_.data());
  append_edges<std::uint32_t>(numbers_, weights);
}

void ThreadShare::add_vertices(std::span<const std::int64_t> ids) {
  numbers_.resize(ids.size());
  if (has_signed_ids_) collector->add_signed(thread_, ids, numbers_.data());
  for (std::size_t i = 0; i < ids.size(); ++i)
    add_vertex(has_signed_ids_ ? numbers_[i] : static_cast<std::uint64_t>(ids[i]));
}

void ThreadShare::use_signed_ids() {
  if (std::exchange(has_signed_ids_, true)) return;
  std::vector<std::int64_t> ids;
  std::vector<double> weights;
  const auto keep = [&](Edge edge, double weight) {
    ids.push_back(static_cast<std::int64_t>(number(edge.source)));
    ids.push_back(static_cast<std::int64_t>(number(edge.target)));
    weights.push_back(weight);
  };
  for (EdgeBlocks plain = std::exchange(edges, EdgeBlocks(edges.weighted())); plain.size() != 0;) {
    core::interruption_point();
    plain.consume(kEdgesAtATime, keep);
    add_edges(ids, weights);
    ids.clear();
    weights.clear();
  }
  const std::vector<GlobalId> plain = std::exchange(vertices, {});
  for (std::size_t i = 0; i < plain.size(); ++i) {
    ids.push_back(static_cast<std::int64_t>(number(plain[i])));
    if (ids.size() == kEdgesAtATime || i + 1 == plain.size()) add_vertices(std::exchange(ids, {}));
  }
}

void ThreadShare::use_ids(std::span<const GlobalId> ids) {
  for (GlobalId& vertex : vertices) vertex = ids[number(vertex)];
  edges.transform([ids](Edge edge) { return Edge{ids[number(edge.source)], ids[number(edge.target)]}; });
}

void ThreadShare::use_ids(std::span<const std::uint32_t> ids) {
  for (GlobalId& vertex : vertices) vertex = GlobalId{ids[number(vertex)]};
  edges.replace_ids(ids);
}

} // namespace pregel
