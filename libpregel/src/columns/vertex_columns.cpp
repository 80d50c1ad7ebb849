// A packed row has for each column the length of its value plus one, or 0 for a null, and then the value.
#include "pregel/detail/columns/vertex_columns.hpp"

#include <algorithm>
#include <cstring>
#include <functional>
#include <numeric>

#include "core/detail/threads/disk_memory.hpp"
#include "core/random.hpp"
#include "exchange/string_exchange.hpp"

namespace pregel {
namespace {

/// Near ids share a rank, so that the rows of a result are found in order.
int rank_with_row(GlobalId id, const core::Communicator& comm) noexcept {
  return static_cast<int>(core::mix64(number(id) >> 8U) % static_cast<std::uint64_t>(comm.size()));
}

/// Copies strings that lie all over an array on disk, which is read once, from front to back.
StringPack pack_from_disk(std::span<const std::string_view> strings) {
  StringPack pack;
  for (const std::string_view text : strings) pack.offsets.push_back(pack.offsets.back() + text.size());
  pack.bytes.resize(pack.offsets.back());
  std::vector<std::size_t> order(strings.size());
  std::iota(order.begin(), order.end(), std::size_t{0});
  std::ranges::sort(order, std::less(), [&](std::size_t i) { return strings[i].data(); });
  for (const std::size_t i : order) {
    core::keep_memory_limit();
    std::ranges::copy(strings[i], pack.bytes.data() + pack.offsets[i]);
  }
  return pack;
}

} // namespace

void VertexColumns::append_value(std::string& row, std::optional<std::string_view> value) {
  const auto length = static_cast<std::uint32_t>(value ? value->size() + 1 : 0);
  row.append(reinterpret_cast<const char*>(&length), sizeof length).append(value.value_or(""));
}

std::optional<std::string_view> VertexColumns::Rows::value(std::size_t row, std::size_t column) const noexcept {
  for (std::string_view rest = rows_[row]; !rest.empty(); --column) {
    std::uint32_t length = 0;
    std::memcpy(&length, rest.data(), sizeof length);
    rest.remove_prefix(sizeof length);
    if (column == 0) return length == 0 ? std::nullopt : std::optional(rest.substr(0, length - 1));
    rest.remove_prefix(std::max(length, 1U) - 1);
  }
  return std::nullopt;
}

VertexColumns::VertexColumns(const core::Communicator& comm, std::vector<Column> columns, std::span<const GlobalId> ids,
                             const StringPack& rows)
    : columns_(std::move(columns)) {
  ItemExchange exchange(comm);
  // Rows without a vertex, of which a subgraph has many, stay where they are and lose their values.
  Requests requests(exchange, ids.size(),
                    [&](std::size_t i) { return ids[i] == kNoVertex ? comm.rank() : rank_with_row(ids[i], comm); });
  core::ThreadTeam alone(1);
  const auto row_at = [&](std::size_t i) { return ids[i] == kNoVertex ? std::string_view() : rows[i]; };
  {
    const core::detail::OnDiskIfShort on_disk;
    rows_ = exchange_strings(comm, strings_by_rank(requests, alone, row_at), requests.counts()).strings;
  }
  core::detail::allow_on_disk(rows_.bytes);
  const std::span<const GlobalId> arrived = requests.send([&](std::size_t i) { return ids[i]; });
  index_ = core::reserved_on_huge_pages<std::pair<GlobalId, std::size_t>>(arrived.size());
  for (const GlobalId id : arrived) index_.emplace_back(id, index_.size());
  std::ranges::sort(index_);
  const auto twice = std::ranges::adjacent_find(index_, {}, &std::pair<GlobalId, std::size_t>::first);
  repeated_ = GlobalId{
      core::all_reduce_value(comm, number(twice == index_.end() ? kNoVertex : twice->first), core::Reduce::min)};
}

VertexColumns::Rows VertexColumns::rows_of(const core::Communicator& comm, std::span<const GlobalId> ids,
                                           core::ThreadTeam& team) const {
  const auto row_of = [&](GlobalId id) {
    const auto found = std::ranges::lower_bound(index_, id, {}, &std::pair<GlobalId, std::size_t>::first);
    return found != index_.end() && found->first == id ? rows_[found->second] : "";
  };
  ItemExchange exchange(comm);
  Requests requests(exchange, ids.size(), [&](std::size_t i) { return rank_with_row(ids[i], comm); });
  const std::span<const GlobalId> asked = requests.send([&](std::size_t i) { return ids[i]; });
  StringPack answers;
  if (core::detail::is_short_of_memory()) {
    std::vector<std::string_view> rows(asked.size());
    std::ranges::transform(asked, rows.begin(), row_of);
    answers = pack_from_disk(rows);
  } else {
    answers = StringPack::of(asked.size(), team, [&](std::size_t i) { return row_of(asked[i]); });
  }
  return Rows({exchange_strings(comm, std::move(answers), requests.arrivals()).strings,
               {requests.places().begin(), requests.places().end()}});
}

} // namespace pregel
