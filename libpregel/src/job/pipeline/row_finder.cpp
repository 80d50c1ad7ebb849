#include "row_finder.hpp"

#include <algorithm>
#include <numeric>

#include "core/mpi/collectives.hpp"
#include "exchange/string_exchange.hpp"
#include "numberings.hpp"
#include "pregel/error.hpp"
#include "rows_by_key.hpp"
#include "tables/fields.hpp"

namespace pregel::detail {

RowFinder::RowFinder(const VertexTable& table, std::span<const GlobalId> wanted, const NameDirectory* names)
    : exchange_(table.comm()), wanted_count_(wanted.size()) {
  const auto on_all_ranks = [&](bool holds) {
    return core::all_reduce_value(table.comm(), holds ? 1 : 0, core::Reduce::min) != 0;
  };
  const std::vector<GlobalId>& ids = table.rows().ids;
  is_aligned_ = on_all_ranks(table.naming().names.get() == names && std::ranges::equal(ids, wanted) &&
                             std::ranges::adjacent_find(ids) == ids.end());
  if (is_aligned_) {
    found_.resize(wanted.size());
    std::iota(found_.begin(), found_.end(), std::size_t{0});
    has_found_all_ = true;
    return;
  }
  const std::vector<Place> places = places_of(table, wanted, names);
  for (std::size_t i = 0; i < places.size(); ++i)
    if (places[i].rank >= 0) found_.push_back(i);
  requests_.address(found_.size(), [&](std::size_t i) { return places[found_[i]].rank; });
  asked_ = requests_.send([&](std::size_t i) { return places[found_[i]].row; });
  has_found_all_ = on_all_ranks(found_.size() == wanted.size());
}

std::vector<RowFinder::Place> RowFinder::places_of(const VertexTable& table, std::span<const GlobalId> wanted,
                                                   const NameDirectory* names) {
  struct Announcement {
    GlobalId id;
    Place place;
  };
  const core::Communicator& comm = table.comm();
  const std::vector<GlobalId> ids =
      translated_ids(comm, table.rows().ids, table.naming().names.get(), names, table.team());
  const auto keeper = [&](GlobalId id) { return id == kNoVertex ? comm.rank() : keeper_of(id, comm); };
  Requests announcements(exchange_, ids.size(), [&](std::size_t row) { return keeper(ids[row]); });
  const std::span<const Announcement> announced = announcements.send([&](std::size_t row) {
    return Announcement{ids[row], {comm.rank(), static_cast<std::uint32_t>(row)}};
  });

  std::uint64_t largest = 0;
  for (const Announcement& row : announced) largest = row.id == kNoVertex ? largest : std::max(largest, number(row.id));
  IdIndex index(largest, announced.size());
  for (const Announcement& row : announced)
    if (row.id != kNoVertex) index.insert(number(row.id));
  std::vector<Place> known(index.finish(table.team()).size());
  GlobalId repeated = kNoVertex;
  for (const Announcement& row : announced) {
    if (row.id == kNoVertex) continue;
    Place& place = known[index.ordinal(number(row.id))];
    if (place.rank >= 0) repeated = std::min(repeated, row.id);
    place = row.place;
  }
  repeated = GlobalId{core::all_reduce_value(comm, number(repeated), core::Reduce::min)};
  if (repeated != kNoVertex) {
    const std::string word(words_of(comm, {&repeated, 1}, names, table.team())[0]);
    refuse_on_all_ranks("the table has several rows for the vertex " + tables::in_quotes(word));
  }

  Requests questions(exchange_, wanted.size(), [&](std::size_t i) { return keeper(wanted[i]); });
  const std::span<const GlobalId> asked = questions.send([&](std::size_t i) { return wanted[i]; });
  const auto place_of = [&](std::size_t j) {
    const std::optional<std::uint32_t> ordinal = asked[j] == kNoVertex ? std::nullopt : index.find(number(asked[j]));
    return ordinal ? known[*ordinal] : Place();
  };
  std::vector<Place> places(wanted.size());
  questions.reply(place_of, [&](std::size_t i, Place place) { places[i] = place; });
  return places;
}

std::vector<std::string> RowFinder::fetch(const std::vector<std::string>& column) {
  if (is_aligned_) return column;
  StringPack answers;
  for (const std::uint32_t row : asked_) answers.add(column[row]);
  answers = exchange_strings(exchange_.comm(), std::move(answers), requests_.arrivals()).strings;
  std::vector<std::string> cells(wanted_count_);
  for (std::size_t i = 0; i < found_.size(); ++i) cells[found_[i]] = answers[requests_.places()[i]];
  return cells;
}

} // namespace pregel::detail
