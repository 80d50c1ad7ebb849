#include "name_columns.hpp"

#include <functional>

#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"
#include "core/phases.hpp"

namespace python {

using pregel::NameForm, pregel::detail::NameList;

namespace {

constexpr std::size_t kNamesOfABatch = 2048;

int threads_for_names(std::size_t names, int threads) {
  constexpr std::size_t kNamesOfAThread = 32768;
  return static_cast<int>(std::min(names / kNamesOfAThread + 1, static_cast<std::size_t>(threads)));
}

std::uint64_t big_endian_word(const unsigned char* bytes) {
  std::uint64_t word = 0;
  for (std::size_t i = 0; i < sizeof word; ++i) word = word << 8U | bytes[i];
  return word;
}

} // namespace

NameColumns::NameColumns(std::span<std::uint32_t> positions, pregel::NameOrder order, int threads)
    : positions_(positions),
      order_(order),
      team_(threads_for_names(positions.size(), threads)),
      collector_(team_.size(), order) {}

template <class Add>
void NameColumns::in_batches(std::size_t count, const Add& add) {
  if (count > positions_.size() - count_) throw core::Error("a column has grown while it was read");
  std::uint32_t* const numbers = positions_.data() + count_;
  team_.for_blocks(count, kNamesOfABatch,
                   [&](int thread, std::size_t begin, std::size_t end) { add(thread, begin, end, numbers + begin); });
  count_ += count;
}

void NameColumns::add_signed(std::span<const std::int64_t> ids) {
  in_batches(ids.size(), [&](int thread, std::size_t begin, std::size_t end, std::uint32_t* numbers) {
    collector_.add_signed(thread, ids.subspan(begin, end - begin), numbers);
  });
}

void NameColumns::add_strings(std::span<const std::int64_t> offsets, const char* bytes) {
  in_batches(offsets.size() - 1, [&](int thread, std::size_t begin, std::size_t end, std::uint32_t* numbers) {
    std::vector<std::string_view> names(end - begin);
    for (std::size_t i = begin; i < end; ++i) names[i - begin] = {bytes + offsets[i], bytes + offsets[i + 1]};
    collector_.add_names(thread, names, numbers);
  });
}

void NameColumns::add_uuids(std::span<const unsigned char> bytes) {
  constexpr std::size_t kBytes = sizeof(pregel::WideKey);
  in_batches(bytes.size() / kBytes, [&](int thread, std::size_t begin, std::size_t end, std::uint32_t* numbers) {
    std::vector<pregel::NameBuffer> buffers(end - begin);
    std::vector<std::string_view> names(end - begin);
    for (std::size_t i = 0; i < names.size(); ++i) {
      const unsigned char* const uuid = &bytes[(begin + i) * kBytes];
      const pregel::WideKey key{big_endian_word(uuid), big_endian_word(uuid + kBytes / 2)};
      names[i] = name_of(key, NameForm::uuid, buffers[i]);
    }
    collector_.add_names(thread, names, numbers);
  });
}

void NameColumns::add_names(std::span<const std::string_view> names) {
  in_batches(names.size(), [&](int thread, std::size_t begin, std::size_t end, std::uint32_t* numbers) {
    collector_.add_names(thread, names.subspan(begin, end - begin), numbers);
  });
}

SortedNames NameColumns::finish() {
  if (count_ != positions_.size()) throw core::Error("a column has shrunk while it was read");
  core::UntouchedVector<std::uint32_t> found;
  auto names = std::make_shared<const NameList>(collector_.sort_locally(order_, team_, found));
  team_.for_blocks(count_, 8 * kNamesOfABatch, [&](int, std::size_t begin, std::size_t end) {
    for (std::uint32_t& position : positions_.subspan(begin, end - begin)) position = found[position];
  });
  return names;
}

std::uint64_t checksum_of(const NameList& names) {
  std::uint64_t sum = names.size();
  pregel::NameBuffer buffer{};
  for (std::size_t i = 0; i < names.size(); ++i)
    sum = core::mix64(sum ^ std::hash<std::string_view>()(names.name_at(i, buffer)));
  return sum;
}

pregel::NameDirectory directory_of(const core::Communicator& comm, const NameList& names, pregel::NameOrder order,
                                   bool the_same, core::ThreadTeam& team, std::vector<pregel::GlobalId>& ids) {
  const core::detail::InPhase phase(core::detail::Phase::numbering);
  const NameForm form = order == pregel::NameOrder::signed_numbers ? NameForm::signed_number : names.form;
  const auto first_of = [&](int rank) {
    return names.size() * static_cast<std::size_t>(rank) / static_cast<std::size_t>(comm.size());
  };
  const auto own_range = [&]<class Key>(Key) {
    const std::size_t first = first_of(comm.rank());
    const auto key_at = [&](std::size_t i) { return names.key_at<Key>(first + i); };
    return NameList::of(form, first_of(comm.rank() + 1) - first, key_at, team);
  };
  // The first names of a rank choose its form, so even the same names may have two.
  const std::vector<NameForm> forms = core::all_gather(comm, form);
  if ((the_same || comm.size() == 1) && std::ranges::count(forms, form) == comm.size())
    return {comm, core::agree(comm, [&] { return with_key_of(form, own_range); })};
  std::vector<pregel::detail::StringPack> packs(1);
  core::agree(comm, [&] { packs.front() = names.all_names(team); });
  return pregel::NameDirectory::from_packs(comm, std::move(packs), order, team, ids);
}

} // namespace python
