#include "forged_state.hpp"

#include <cstring>
#include <iterator>
#include <utility>

#include "core/detail/checkpoint/table.hpp"
#include "core/error.hpp"

namespace pregel::testing_support {
namespace {

using core::checkpoint::Column;
using core::checkpoint::ElementKind;
using core::checkpoint::Part;
using core::checkpoint::Table;

/// Small numbers, which may be ids or positions, the limits of types, and anything.
std::uint64_t odd_number(core::CounterRandom& random) {
  switch (random.below(4)) {
    case 0: return random.below(200);
    case 1: return ~std::uint64_t{0} - random.below(2);
    case 2: return std::uint64_t{1} << random.below(64);
    default: return random.next();
  }
}

void change_element(Column& column, core::CounterRandom& random) {
  if (column.data.empty()) return;
  const std::size_t bytes = column.type.bytes;
  const std::uint64_t number = odd_number(random);
  std::byte* const element = &column.data[random.below(column.data.size() / bytes) * bytes];
  std::memcpy(element, &number, std::min(bytes, sizeof number));
}

/// The column as another kind of column, with as many rows.
void change_kind(Column& column, std::size_t rows, core::CounterRandom& random) {
  switch (random.below(3)) {
    case 0: // the first row has all entries of lists
      if (column.is_list && rows > 0) {
        column.counts.assign(rows, 0);
        column.counts[0] = column.elements();
      }
      break;
    case 1: // lists without entries
      column.is_list = true;
      column.counts.assign(rows, 0);
      column.data.clear();
      break;
    default: // bytes
      column.is_list = false;
      column.counts.clear();
      column.type = {ElementKind::unsigned_integer, 1};
      column.data.assign(rows, std::byte{1});
  }
}

} // namespace

Table forge(const Table& table, core::CounterRandom& random) {
  const std::size_t victim = table.columns().empty() ? 0 : random.below(table.columns().size());
  const bool leave_out = random.below(10) == 0, other_kind = random.below(5) == 0;
  Table forged(table.name(), table.rows());
  for (std::size_t i = 0; i < table.columns().size(); ++i) {
    Column column = table.columns()[i];
    if (i == victim && leave_out) continue;
    if (i == victim) other_kind ? change_kind(column, table.rows(), random) : change_element(column, random);
    forged.add_column(std::move(column));
  }
  return forged;
}

void change_one_leaf(nlohmann::json& json, core::CounterRandom& random) {
  if (json.is_structured() && !json.empty()) {
    auto child = json.begin();
    std::advance(child, static_cast<std::ptrdiff_t>(random.below(json.size())));
    return change_one_leaf(*child, random);
  }
  switch (random.below(6)) {
    case 0: json = nullptr; break;
    case 1: json = "text"; break;
    case 2: json = random.below(256); break; // a byte of a program's own state
    default: json = odd_number(random);
  }
}

KeptState forge(const KeptState& state, core::CounterRandom& random) {
  KeptState forged = state;
  for (std::uint64_t changes = 1 + random.below(3); changes > 0; --changes) {
    if (random.below(3) == 0) {
      change_one_leaf(forged.shared, random);
      continue;
    }
    core::checkpoint::Bytes& packed = forged.parts[random.below(forged.parts.size())];
    Part part = core::checkpoint::unpack(packed);
    Table& table = part[random.below(part.size())];
    table = forge(table, random);
    packed = core::checkpoint::pack(part);
  }
  return forged;
}

} // namespace pregel::testing_support
