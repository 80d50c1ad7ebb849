#include "strategies/decentralised/topology.hpp"

#include <algorithm>
#include <cmath>
#include <optional>
#include <sstream>
#include <string_view>

#include <fmt/format.h>

#include "core/error.hpp"
#include "core/files/input_files.hpp"
#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"
#include "core/parse_integer.hpp"
#include "core/run/option_name.hpp"
#include "ps/detail/strategies/training/training_checkpoints.hpp"

namespace ps {
namespace {

using Adjacent = std::vector<std::vector<std::size_t>>;

void join(Adjacent& adjacent, std::size_t a, std::size_t b) {
  if (a == b) return;
  adjacent[a].push_back(b);
  adjacent[b].push_back(a);
}

/// The next word of a line is a worker.
std::size_t read_worker(std::istringstream& words, const std::string& where, std::size_t workers) {
  std::string word;
  words >> word;
  const auto worker = core::parse_integer<std::size_t>(word);
  if (!worker) throw core::InputError(fmt::format("{}: '{}' is not a worker: a line has two of them", where, word));
  if (*worker >= workers)
    throw core::InputError(fmt::format("{}: there is no worker {}: they are 0 to {}", where, *worker, workers - 1));
  return *worker;
}

/// The first worker that cannot be reached from worker 0 along these lists, if any.
std::optional<std::size_t> first_unreached(const Adjacent& adjacent) {
  std::vector<bool> reached(adjacent.size());
  std::vector<std::size_t> next{0};
  reached[0] = true;
  while (!next.empty()) {
    const std::size_t worker = next.back();
    next.pop_back();
    for (const std::size_t other : adjacent[worker]) {
      if (!reached[other]) next.push_back(other);
      reached[other] = true;
    }
  }
  const auto lost = std::ranges::find(reached, false);
  return lost == reached.end() ? std::nullopt : std::optional(static_cast<std::size_t>(lost - reached.begin()));
}

std::string read_file(const std::string& path) {
  try {
    return core::read_small_file(path);
  } catch (const core::InputError& error) {
    throw core::InputError(
        fmt::format("{} {}: neither ring, torus, complete, exponential nor a file that can be read: {}",
                    core::option_name("topology"), path, error.what()));
  }
}

} // namespace

Topology::Topology(Adjacent adjacent, bool directed) : neighbours_(adjacent.size()), listeners_(adjacent.size()) {
  for (std::size_t worker = 0; worker < adjacent.size(); ++worker) {
    std::vector<std::size_t>& others = adjacent[worker];
    others.push_back(worker);
    std::ranges::sort(others);
    others.erase(std::ranges::unique(others).begin(), others.end());
  }
  for (std::size_t worker = 0; worker < adjacent.size(); ++worker) {
    double rest = 1;
    for (const std::size_t other : adjacent[worker]) {
      // A list has the worker itself too: its length is 1 + degree.
      const double weight =
          1.0 / static_cast<double>(std::max(adjacent[worker].size(), directed ? 0 : adjacent[other].size()));
      neighbours_[worker].push_back({other, weight});
      if (other == worker) continue;
      rest -= weight;
      ++listeners_[other];
    }
    for (Neighbour& neighbour : neighbours_[worker])
      if (neighbour.worker == worker) neighbour.weight = rest;
  }
}

Topology Topology::ring(std::size_t workers) {
  Adjacent adjacent(workers);
  for (std::size_t worker = 0; worker < workers; ++worker) join(adjacent, worker, (worker + 1) % workers);
  return Topology(std::move(adjacent));
}

Topology Topology::torus(std::size_t workers) {
  std::size_t rows = 1;
  for (std::size_t side = 1; side * side <= workers; ++side)
    if (workers % side == 0) rows = side;
  const std::size_t columns = workers / rows;
  Adjacent adjacent(workers);
  for (std::size_t row = 0; row < rows; ++row) {
    for (std::size_t column = 0; column < columns; ++column) {
      const std::size_t worker = row * columns + column;
      join(adjacent, worker, row * columns + (column + 1) % columns);
      join(adjacent, worker, (row + 1) % rows * columns + column);
    }
  }
  return Topology(std::move(adjacent));
}

Topology Topology::complete(std::size_t workers) {
  Adjacent adjacent(workers);
  for (std::size_t a = 0; a < workers; ++a)
    for (std::size_t b = a + 1; b < workers; ++b) join(adjacent, a, b);
  return Topology(std::move(adjacent));
}

Topology Topology::one_peer(std::size_t workers, std::size_t hop) {
  Adjacent adjacent(workers);
  for (std::size_t worker = 0; worker < workers; ++worker) adjacent[(worker + hop) % workers].push_back(worker);
  return Topology(std::move(adjacent), true);
}

Topology Topology::for_push_sum() const {
  Topology pushing = *this;
  for (std::vector<Neighbour>& heard : pushing.neighbours_)
    for (Neighbour& neighbour : heard) neighbour.weight = 1.0 / static_cast<double>(1 + listeners_[neighbour.worker]);
  return pushing;
}

bool Topology::keeps_sum() const {
  std::vector<double> sums(workers());
  for (const std::vector<Neighbour>& heard : neighbours_)
    for (const Neighbour& neighbour : heard) sums[neighbour.worker] += neighbour.weight;
  return std::ranges::all_of(sums, [](double sum) { return std::abs(sum - 1) < 1e-9; });
}

Topology Topology::parse(const std::string& text, const std::string& name, std::size_t workers) {
  Adjacent adjacent(workers);
  std::istringstream lines(text);
  std::string line;
  bool directed = false;
  for (std::size_t number = 1; std::getline(lines, line); ++number) {
    line.resize(std::min(line.find('#'), line.size()));
    if (line.find_first_not_of(" \t\r") == std::string::npos) continue;
    const std::string where = fmt::format("{}:{}", name, number);
    const std::size_t arrow = line.find("->");
    const bool is_arc = arrow != std::string::npos;
    if (is_arc) line.replace(arrow, 2, " ");
    std::istringstream words(line);
    const std::size_t a = read_worker(words, where, workers);
    const std::size_t b = read_worker(words, where, workers);
    if (std::string more; words >> more)
      throw core::InputError(fmt::format("{}: '{}' is an extra field: a line has two workers", where, more));
    if (is_arc && (line.find_first_not_of(" \t") > arrow || line.find_last_not_of(" \t\r") < arrow))
      throw core::InputError(where + ": an arrow stands between two workers");
    adjacent[b].push_back(a);
    if (!is_arc) adjacent[a].push_back(b);
    directed = directed || is_arc;
  }
  Topology topology(std::move(adjacent), directed);
  topology.has_arcs_of_file_ = directed;
  return topology;
}

bool is_topology_file(const std::string& topology) {
  return topology != "ring" && topology != "torus" && topology != "complete" && topology != "exponential";
}

Topology Topology::named(const core::Communicator& comm, const std::string& word, std::size_t workers) {
  if (word == "ring") return ring(workers);
  if (word == "torus") return torus(workers);
  if (word == "complete") return complete(workers);
  const std::string mine = core::agree(comm, [&] { return comm.rank() == 0 ? read_file(word) : std::string(); });
  const std::string text = core::broadcast_string(comm, mine, 0);
  return core::agree(comm, [&] {
    Topology topology = parse(text, word, workers);
    topology.require_connected(word);
    return topology;
  });
}

void Topology::require_connected(const std::string& name) const {
  Adjacent hears(workers()), tells(workers());
  for (std::size_t worker = 0; worker < workers(); ++worker) {
    for (const Neighbour& neighbour : neighbours_[worker]) {
      hears[worker].push_back(neighbour.worker);
      tells[neighbour.worker].push_back(worker);
    }
  }
  const std::optional<std::size_t> deaf = first_unreached(tells), mute = first_unreached(hears);
  if (!deaf && !mute) return;
  throw core::InputError(
      fmt::format("{} {} is not connected: worker {} cannot be reached from worker {}, so they would learn "
                  "different models",
                  core::option_name("topology"), name, deaf.value_or(0), deaf ? 0 : mute.value_or(0)));
}

} // namespace ps
