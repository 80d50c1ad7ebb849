#include "id_rows.hpp"

#include <array>
#include <deque>
#include <exception>
#include <limits>

#include "core/mpi/agreement.hpp"
#include "core/phases.hpp"
#include "io/text/id_cells.hpp"

namespace pregel {
namespace {

/// The ids of one batch on one thread. Members are local.
class BatchIds {
 public:
  void clear() {
    integers_.clear();
    names_.clear();
    scratch_.clear();
    too_large_.clear();
  }

  /// Throws a tables::Fault for a cell that is no id.
  void add(const tables::Batch& batch, std::size_t row, std::size_t column, const NameDirectory* names) {
    if (has_text_ids(names))
      return names_.push_back(
          name_at(batch, row, column, batch.at(row, column).is_text() ? unused_ : scratch_.emplace_back()));
    const tables::Integer id = number_at(batch, row, column, names != nullptr);
    if (id > std::numeric_limits<std::int64_t>::max()) too_large_.push_back(integers_.size());
    integers_.push_back(static_cast<std::int64_t>(id));
  }

  void append_to(std::vector<GlobalId>& ids) const {
    for (const std::int64_t id : integers_) ids.push_back(GlobalId{static_cast<std::uint64_t>(id)});
  }
  /// Their provisional numbers.
  void append_to(std::vector<std::uint32_t>& numbers, IdCollector& collector, int thread) const {
    const std::size_t before = numbers.size();
    numbers.resize(before + names_.size() + integers_.size());
    std::uint32_t* const added = numbers.data() + before;
    collector.add_names(thread, names_, added);
    if (!integers_.empty()) collector.add_signed(thread, integers_, added);
    for (const std::size_t i : too_large_) { // as names, they are in no directory of signed numbers
      const std::string name = std::to_string(static_cast<std::uint64_t>(integers_[i]));
      collector.add_names(thread, std::array{std::string_view(name)}, added + i);
    }
  }

 private:
  std::vector<std::int64_t> integers_;
  std::vector<std::size_t> too_large_;
  std::vector<std::string_view> names_;
  std::deque<std::string> scratch_;
  std::string unused_;
};

struct ThreadScratch {
  BatchIds ids;
  std::vector<std::uint32_t> rows;
  std::vector<IdRows::Run> runs;
};

} // namespace

bool lacks_id(const tables::Cell& cell, const NameDirectory* names) noexcept {
  return has_text_ids(names) ? is_missing(cell) : is_missing_number(cell);
}

IdRows::IdRows(const core::Communicator& comm, const tables::Table& table, const IdScan& request,
               const NameDirectory* names, core::ThreadTeam& team) {
  const core::detail::InPhase phase(core::detail::Phase::columns);
  if (names != nullptr) collector_ = std::make_unique<IdCollector>(team.size(), *names);
  PerThread<ThreadScratch> scratches(team.size());
  PerThread<std::vector<GlobalId>> plain_ids(team.size());
  PerThread<std::vector<std::uint32_t>> numbers(team.size());
  PerThread<std::vector<tables::Place>> found_places(team.size());

  tables::Scan scan = request.scan;
  scan.any_order = true;
  scan.take = [&](int thread, const tables::Batch& batch) {
    auto& [batch_ids, rows, runs] = scratches[thread];
    batch_ids.clear();
    rows.clear();
    std::exception_ptr bad_id;
    try {
      for (std::uint32_t row = 0; row < batch.size(); ++row) {
        if (request.skips && request.skips(batch, row)) continue;
        for (std::size_t key = 0; key < request.keys; ++key) batch_ids.add(batch, row, key, names);
        rows.push_back(row);
      }
    } catch (const tables::Fault&) { // a row before it may have a fault too
      bad_id = std::current_exception();
    }
    if (request.take) request.take(thread, batch, rows);
    if (bad_id) std::rethrow_exception(bad_id);
    if (rows.empty()) return;
    runs.push_back({thread, found_places[thread].size(), rows.size()});
    for (const std::uint32_t row : rows) found_places[thread].push_back(batch.places[row]);
    if (collector_)
      batch_ids.append_to(numbers[thread], *collector_, thread);
    else
      batch_ids.append_to(plain_ids[thread]);
  };
  plan = table.scan(team, scan).plan;

  core::agree(comm, [&] {
    for (int thread = 0; thread < team.size(); ++thread)
      runs_.insert(runs_.end(), scratches[thread].runs.begin(), scratches[thread].runs.end());
    std::ranges::sort(runs_, {}, [&](const Run& run) { return found_places[run.thread][run.first_of_thread]; });
    for (std::size_t r = 1; r < runs_.size(); ++r) runs_[r].first = runs_[r - 1].first + runs_[r - 1].count;
    places = in_order(std::move(found_places), 1, team);
    if (collector_) numbers_ = in_order(std::move(numbers), request.keys, team);
    ids = collector_ ? std::vector<GlobalId>(numbers_.size()) : in_order(std::move(plain_ids), request.keys, team);
  });
  if (names == nullptr) return;
  const IdsOfNumbers known = collector_->look_up(comm, *names, team);
  team.for_blocks(ids.size(), std::size_t{1} << 14, [&](int, std::size_t begin, std::size_t end) {
    for (std::size_t i = begin; i < end; ++i) ids[i] = known[numbers_[i]];
  });
}

std::string IdRows::word(std::size_t i) const {
  return collector_ ? collector_->name_of_number(numbers_[i]) : std::to_string(number(ids[i]));
}

} // namespace pregel
