// An algorithm that brings its result up to date after a batch. A new one is a file here, named in the algorithm's row.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "dynamic_graph.hpp"
#include "pregel/detail/engine/program/algorithm.hpp"

namespace pregel {

/// A word for each vertex: the bits of its value.
using Words = std::vector<std::uint64_t>;

/// For KnownVertices::tell(): nothing but the vertex.
struct Mention {
  std::uint32_t vertex;
};

/// Members are collective unless marked.
class IncrementalAlgorithm {
 public:
  /// `graph` must outlive it. Local.
  explicit IncrementalAlgorithm(const DynamicGraph& graph) : graph_(graph) {}
  virtual ~IncrementalAlgorithm() = default;

  /// Goes on from the result on the graph as it is, by number.
  virtual void begin(Words result) = 0;
  /// See DynamicGraph::apply(). Local.
  virtual void before_edge(const ArcChange& /*edge*/) {}
  /// After these changes; the graph may have more vertices.
  virtual void update(std::span<const ArcChange> changes) = 0;
  /// For DynamicGraph::owned_by_id(). Local.
  [[nodiscard]] virtual Words result() const = 0;
  /// Of the result. Local.
  [[nodiscard]] virtual std::vector<std::pair<std::string, double>> aggregates() const { return {}; }

  /// What a checkpoint keeps, for DynamicGraph::owned_by_id(). Local.
  [[nodiscard]] virtual Words state() const { return result(); }
  /// Instead of begin(): goes on from the states of the known vertices, by number, with the same bits as without a failure.
  virtual void restore(Words state) { begin(std::move(state)); }
  /// State that belongs to no vertex, the same on all ranks. Local.
  [[nodiscard]] virtual std::uint64_t common_state() const { return 0; }
  /// After restore(). Local.
  virtual void restore_common(std::uint64_t /*word*/) {}

 protected:
  /// word_of(v) for this rank's vertices. Local.
  template <class WordOf>
  [[nodiscard]] Words for_owned(WordOf word_of) const {
    Words words(graph_.owned().size());
    graph_.in_parallel(words.size(), [&](std::size_t i) { words[i] = word_of(graph_.owned_by_id()[i]); });
    return words;
  }

  /// Tells the ranks that know them of these vertices of this rank.
  [[nodiscard]] KnownVertices::News<Mention> mention(std::span<const std::uint32_t> vertices) const {
    std::vector<Mention> mentions(vertices.size());
    std::ranges::transform(vertices, mentions.begin(), [](std::uint32_t v) { return Mention{v}; });
    return graph_.known().tell(std::move(mentions));
  }

  const DynamicGraph& graph_;
};

/// Vertices that are to be looked at, each once. All members are local.
class Worklist {
 public:
  void resize(std::size_t vertices) { is_listed_.resize(vertices); }
  [[nodiscard]] bool contains(std::uint32_t v) const { return is_listed_[v]; }
  void add(std::uint32_t v) {
    if (is_listed_[v]) return;
    is_listed_[v] = true;
    list_.push_back(v);
  }
  /// Empties the list.
  [[nodiscard]] std::vector<std::uint32_t> take() {
    for (const std::uint32_t v : list_) is_listed_[v] = false;
    return std::exchange(list_, {});
  }

 private:
  std::vector<bool> is_listed_;
  std::vector<std::uint32_t> list_;
};

/// Of Capabilities::incremental_form.
struct IncrementalForm {
  GraphView view;
  NamedColumn column; ///< name and type of the result, without rows
  std::unique_ptr<IncrementalAlgorithm> (*make)(const DynamicGraph&, const AlgorithmOptions&);
};

} // namespace pregel
