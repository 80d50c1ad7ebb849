// Names that are kept as integers behave as their texts do, on any ranks and threads.
#include <algorithm>
#include <array>
#include <functional>
#include <limits>
#include <string>
#include <vector>

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "columns/names/fetched_names.hpp"
#include "core/mpi/collectives.hpp"
#include "core/random.hpp"
#include "core/threads/little_room.hpp"
#include "pregel/graph/name_directory.hpp"

namespace pregel {
namespace {

constexpr std::size_t kNamesOfAForm = 3000;

std::string name_in_form(NameForm form, std::uint64_t number) {
  const std::uint64_t high = core::mix64(number), low = core::mix64(high);
  if (form == NameForm::signed_number) return std::to_string(static_cast<std::int64_t>(high) >> number % 64);
  std::string name = form == NameForm::uuid || form == NameForm::hex ? fmt::format("{:016x}{:016x}", high, low)
                                                                     : fmt::format("{:016X}{:016X}", high, low);
  if (form == NameForm::uuid || form == NameForm::upper_uuid)
    for (const std::size_t place : {8, 13, 18, 23}) name.insert(place, 1, '-');
  return name;
}

class NameForms : public testing::Test {
 protected:
  using NamesOf = std::function<std::vector<std::string>(int rank)>;

  /// names_of(rank) are that rank's. Returns the form in which they are kept, in memory as by way of the disk.
  NameForm expect_as_texts(const NamesOf& names_of, NameOrder order = NameOrder::bytewise) {
    const NameForm form = expect_numbered(names_of, order);
    const core::detail::LittleRoom room(40'000);
    const std::uint64_t written_before = core::detail::bytes_written_to_disk();
    const auto twice = [&](int rank) { // so that a name is in several runs
      std::vector<std::string> names = names_of(rank);
      for (std::string& name : names_of(rank)) names.push_back(std::move(name));
      return names;
    };
    EXPECT_EQ(expect_numbered(twice, order), form);
    EXPECT_GT(core::detail::bytes_written_to_disk(), written_before);
    return form;
  }

  NameForm expect_numbered(const NamesOf& names_of, NameOrder order) {
    std::vector<std::string> all;
    for (int rank = 0; rank < world_.size(); ++rank)
      for (std::string& name : names_of(rank)) all.push_back(std::move(name));
    std::ranges::sort(all, [&](const std::string& a, const std::string& b) {
      return order == NameOrder::bytewise ? a < b : std::stoll(a) < std::stoll(b);
    });
    all.erase(std::unique(all.begin(), all.end()), all.end());

    const std::vector<std::string> mine = names_of(world_.rank());
    std::vector<detail::StringPack> packs(1);
    for (const std::string& name : mine) packs.front().add(name);
    std::vector<GlobalId> ids;
    const NameDirectory directory = NameDirectory::from_packs(world_, std::move(packs), order, team_, ids);
    EXPECT_EQ(directory.size(), all.size());
    for (std::size_t i = 0; i < mine.size(); ++i) EXPECT_EQ(all.at(number(ids[i])), mine[i]);
    EXPECT_EQ(directory.names_of(world_, ids), mine);
    EXPECT_EQ(directory.ids_of(world_, mine), ids);
    EXPECT_EQ(directory.find(world_, all.back()), GlobalId{all.size() - 1});
    const std::uint64_t first = directory.first_ids()[static_cast<std::size_t>(world_.rank())];
    for (std::size_t i = 0; i < directory.local_names().size(); ++i) {
      EXPECT_EQ(directory.local_names()[i], all[first + i]);
      EXPECT_EQ(directory.local_pack()[i], all[first + i]);
    }
    const std::vector<std::string> strangers{"", "x", "0" + all.front(), all.front() + " ", "+5", "-0"};
    EXPECT_EQ(directory.ids_of(world_, strangers), std::vector(strangers.size(), kNoVertex));
    return directory.local_list().form;
  }

  /// Half of them are also those of the next rank.
  static std::vector<std::string> share_in(NameForm form, int rank) {
    std::vector<std::string> names;
    names.reserve(kNamesOfAForm);
    for (std::size_t i = 0; i < kNamesOfAForm; ++i)
      names.push_back(name_in_form(form, static_cast<std::size_t>(rank) * kNamesOfAForm / 2 + i));
    return names;
  }

  core::Communicator world_ = core::Communicator::world();
  core::ThreadTeam team_{3};
};

TEST_F(NameForms, hexadecimal_ones_are_not_kept_as_text) {
  for (const NameForm form : {NameForm::uuid, NameForm::upper_uuid, NameForm::hex, NameForm::upper_hex})
    EXPECT_EQ(expect_as_texts([&](int rank) { return share_in(form, rank); }), form);
  const auto on_the_last_rank = [&](int rank) {
    return rank + 1 == world_.size() ? share_in(NameForm::uuid, 0) : std::vector<std::string>();
  };
  EXPECT_EQ(expect_as_texts(on_the_last_rank), NameForm::uuid);
}

TEST_F(NameForms, signed_ones_are_in_the_order_of_numbers) {
  const auto names_of = [&](int rank) {
    std::vector<std::string> names = share_in(NameForm::signed_number, rank);
    for (const std::int64_t id : {std::numeric_limits<std::int64_t>::min(), std::numeric_limits<std::int64_t>::max()})
      names.push_back(std::to_string(id));
    return names;
  };
  EXPECT_EQ(expect_as_texts(names_of, NameOrder::signed_numbers), NameForm::signed_number);
}

TEST_F(NameForms, one_name_of_another_form_stays_apart) {
  const std::string usual = name_in_form(NameForm::uuid, 0);
  const std::size_t letter = usual.find_first_of("abcdef");
  std::vector<std::string> others{"unknown", name_in_form(NameForm::upper_uuid, 0), name_in_form(NameForm::hex, 0)};
  for (const char c : {'g', '`', ':', '/', '-', 'A', '\xe1'}) others.emplace_back(usual)[letter] = c;
  others.emplace_back(usual)[13] = '0';
  for (const std::string& other : others) {
    const auto names_of = [&](int rank) {
      std::vector<std::string> names = share_in(NameForm::uuid, rank);
      if (rank + 1 == world_.size()) names.insert(names.begin() + 2500, other);
      return names;
    };
    EXPECT_EQ(expect_as_texts(names_of), NameForm::text) << other;
  }
}

TEST_F(NameForms, may_differ_between_ranks) {
  const auto names_of = [&](int rank) {
    std::vector<std::string> names = share_in(rank % 2 == 0 ? NameForm::uuid : NameForm::upper_uuid, rank);
    names.emplace_back("12345678-1234-1234-1234-123456789012"); // has both forms
    return names;
  };
  expect_as_texts(names_of);
}

TEST_F(NameForms, a_name_travels_to_a_rank_once) {
  std::vector<GlobalId> ids;
  const std::vector<std::string> mine = share_in(NameForm::uuid, 0);
  const NameDirectory directory = NameDirectory::build(world_, mine, ids);
  const std::vector<GlobalId> labels(100'000, ids[7]);
  const FetchedNames fetched(world_, directory, std::array{std::span<const GlobalId>(labels)}, team_);
  EXPECT_EQ(fetched.list().size(), world_.size() == 1 ? mine.size() : 1U); // a single rank copies nothing
  detail::StringPack names;
  fetched.copy_names(labels, names);
  EXPECT_EQ(names[labels.size() - 1], mine[7]);
}

} // namespace
} // namespace pregel
