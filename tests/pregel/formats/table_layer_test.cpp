// The parsers of the table layer by themselves: times, conditions, the order of parts and of names; and mutated parts,
// which all ranks and threads together read or refuse as one alone does.
#include <algorithm>
#include <mutex>

#include <gtest/gtest.h>

#include "algorithms/incremental/batches.hpp"
#include "core/error.hpp"
#include "core/files/file_list.hpp"
#include "core/mpi/collectives.hpp"
#include "pregel/graph/name_directory.hpp"
#include "reader_testing.hpp"
#include "tables/condition.hpp"
#include "tables/table.hpp"

namespace pregel {
namespace {

using tables::Cell;

std::optional<double> seconds_in(std::string_view text) {
  const std::optional<tables::Ticks> ticks = time_in(Cell::of_text(text));
  if (!ticks) return std::nullopt;
  const tables::Ticks milliseconds = *ticks / 1'000'000;
  return static_cast<double>(milliseconds) / 1000;
}

TEST(TableCells, times_of_iso_8601) {
  EXPECT_EQ(seconds_in("1970-01-02"), 86400);
  EXPECT_EQ(seconds_in("2024-02-29T12:00:01.25Z"), 1709208001.25);
  EXPECT_EQ(seconds_in("2024-02-29 17:30+05:30"), 1709208000);
  EXPECT_EQ(seconds_in("1969-12-31T23:00:00-0100"), 0);
  EXPECT_EQ(seconds_in(" -1.5e3"), -1500);
  for (const char* const text :
       {"2023-02-29", "01/02/2024", "2024-01-01T25:00", "2024-01-01T", "2024-1-1", "1e28", "inf", ""})
    EXPECT_EQ(seconds_in(text), std::nullopt) << text;
}

TEST(TableCells, utf8) {
  for (const char* const text : {"", "plain", "ä€\xf0\x9f\x98\x80"}) EXPECT_TRUE(tables::is_utf8(text)) << text;
  for (const char* const text : {"\xe4", "\xc0\x80", "\xed\xa0\x80", "\x80", "\xf4\x90\x80\x80"})
    EXPECT_FALSE(tables::is_utf8(text));
}

TEST(TableParts, are_in_natural_order) {
  const std::vector<std::string> wanted{"a", "a01", "a1", "a2", "a2b", "a10", "b", "b-9.csv", "b-10.csv"};
  std::vector<std::string> names(wanted.rbegin(), wanted.rend());
  std::ranges::sort(names, core::precedes_naturally);
  EXPECT_EQ(names, wanted);
}

TEST(SortedNames, have_the_order_of_strings) {
  const core::Communicator world = core::Communicator::world();
  core::CounterRandom random(5, 0);
  std::vector<std::string> names(150'000); // with long common beginnings, zeros and repeats
  for (std::string& name : names) {
    name.assign(random.below(3) == 0 ? random.below(30) : 20, 'u');
    for (std::uint64_t more = random.below(12); more > 0; --more) name += "\0a\xff"[random.below(3)];
  }
  std::vector<detail::StringPack> packs(2);
  for (std::size_t i = 0; i < names.size() && world.rank() < 2; ++i) packs[2 * i / names.size()].add(names[i]);
  core::ThreadTeam team(2);
  std::vector<GlobalId> ids;
  const NameDirectory directory = NameDirectory::from_packs(world, std::move(packs), NameOrder::bytewise, team, ids);
  std::vector<std::string> sorted = names;
  std::ranges::sort(sorted);
  sorted.erase(std::unique(sorted.begin(), sorted.end()), sorted.end());
  ASSERT_EQ(directory.size(), sorted.size());
  for (std::size_t i = 0; i < ids.size(); ++i) ASSERT_EQ(sorted[number(ids[i])], names[i]);
}

/// The rows of a table with their places, or why there are none. Collective.
std::string rows_told(const core::Communicator& comm, const tables::Source& source, const std::string& where,
                      int threads, bool in_rounds) {
  std::mutex mutex;
  std::vector<std::array<std::uint64_t, 2>> rows;
  tables::Scan scan{.columns = {0, 1}, .roles = {"a", "b"}, .where = where};
  scan.take = [&](int, const tables::Batch& batch) {
    const std::lock_guard lock(mutex);
    for (std::size_t row = 0; row < batch.size(); ++row) {
      std::string scratch;
      rows.push_back({batch.places[row], std::hash<std::string_view>()(text_of(batch.at(row, 0), scratch)) ^
                                             static_cast<std::uint64_t>(batch.time(row, 1))});
    }
  };
  if (in_rounds) scan.after_round = [] { return true; };
  try {
    core::ThreadTeam team(threads);
    tables::Table(comm, source).scan(team, scan);
  } catch (const core::InputError& error) {
    return error.what();
  }
  rows = core::all_gather_varying<std::array<std::uint64_t, 2>>(comm, rows);
  std::ranges::sort(rows);
  return "rows " + testing::PrintToString(rows);
}

class TableFuzz : public testing::Test {
 protected:
  core::Communicator world_ = core::Communicator::world(), alone_ = world_.split(world_.rank(), 0);
  testing_support::ScratchDirectory directory_{world_};
};

TEST_F(TableFuzz, random_parts_and_conditions) {
  const testing_support::FuzzBudget budget(world_, 150);
  std::uint64_t loaded = 0, round = 0;
  for (; budget.allows(round); ++round) {
    core::CounterRandom random(77, round);
    const std::string separator(1, ",;\t "[random.below(4)]), ending = random.below(2) == 0 ? ".csv" : ".txt";
    tables::Source source{.name = "", .keys = 1, .names = true};
    std::string trace;
    for (std::uint64_t part = random.below(3); part < 3; ++part) {
      std::string text = "id" + separator + "t\n";
      for (std::uint64_t row = random.below(8); row > 0; --row)
        text += std::array{"ann", "\"b \"\"c\"", "7"}[random.below(3)] + separator +
                std::array{"2024-01-31T12:30:00.5+01:00\n", "2024-02-01\r\n"}[random.below(2)];
      if (random.below(4) == 0) text = testing_support::mutated(text, random);
      trace += text + "--\n";
      source.name +=
          directory_.write(std::to_string(part) + ending, random.below(3) == 0 ? testing_support::gzip(text) : text) +
          ',';
    }
    std::string where = "t >= 2024-01-31 and id != 'b \"c'";
    if (random.below(4) == 0) where = testing_support::mutated(where, random);
    SCOPED_TRACE(testing::Message() << "round " << round << ":\n" << trace << where);
    const std::string told = rows_told(alone_, source, where, 1, false);
    source.limits.block_bytes = 1 + random.below(60);
    ASSERT_EQ(rows_told(world_, source, where, 1 + static_cast<int>(random.below(3)), random.below(2) == 0), told);
    loaded += told.starts_with("rows ") ? 1 : 0;
  }
  EXPECT_GT(loaded, round / 8) << "too few tables are valid for the fuzzer to reach the rows";
  EXPECT_LT(loaded, round) << "nothing was ever refused";
}

TEST_F(TableFuzz, random_conditions) {
  const testing_support::FuzzBudget budget(world_, 600);
  const std::vector<std::string> words{
      "id",   "t",    "n",    "\"n\"", "'b'", "7", "-1e3", "2024-02-01", "date",    "'2024-02-01'", "::text", "null",
      "true", "=",    "!=",   "<=",    ">",   "(", ")",    ",",          "and",     "or",           "not",    "in",
      "is",   "like", "'%_'", "'",     "`",   "1", "from", "::date",     "between", "distinct"};
  const std::vector<std::string> valid{"n > 1 and (id in ('b', 7) or not t >= '2024-02-01')",
                                       "id like '%_' or n is not null",
                                       "t between date '2024-01-01' and 2024-03-01 and n::text is distinct from id"};
  const tables::Source source{.name = directory_.write("t.csv", "id,t,n\nb,2024-01-31,1\n7,2024-02-01T09:00+01:00,\n")};
  std::uint64_t loaded = 0, round = 0;
  for (; budget.allows(round); ++round) {
    core::CounterRandom random(79, round);
    std::string where = round % 2 == 0 ? testing_support::mutated(valid[random.below(valid.size())], random) : "";
    for (std::uint64_t count = round % 2 == 0 ? 0 : 1 + random.below(8); count > 0; --count)
      where += words[random.below(words.size())] + ' ';
    const std::string told = rows_told(alone_, source, where, 1, false);
    ASSERT_EQ(rows_told(world_, source, where, 2, false), told) << where;
    loaded += told.starts_with("rows ") ? 1 : 0;
  }
  EXPECT_GT(loaded, round / 100) << "too few conditions are valid for the fuzzer to reach the rows";
}

TEST_F(TableFuzz, long_lists_mean_what_their_comparisons_mean) {
  const testing_support::FuzzBudget budget(world_, 400);
  const std::vector<std::vector<std::string>> kinds{
      {"1", "1.0", "-0", "0", "007", "7", "1e2", "100", "9007199254740993", "9007199254740992", "0.5", "NA"},
      {"2024-02-01", "2024-02-01T00:00Z", "2024-02-01T01:00+01:00", "2024-02-01T01:00", "31.01.2024", "2024-01-31"},
      {"ann", "bob", "Ann", "t", "7", "null"},
      {"true", "FALSE", "1", "0", "True"},
      {"8:15", "08:15:00", "25:10", "9:00"}};
  std::uint64_t loaded = 0, round = 0;
  for (; budget.allows(round); ++round) {
    core::CounterRandom random(81, round);
    const std::size_t usual = random.below(kinds.size());
    const auto word = [&] {
      const std::vector<std::string>& kind = kinds[random.below(16) == 0 ? random.below(kinds.size()) : usual];
      return kind[random.below(kind.size())];
    };
    std::string text = "id,t,x\n", list, unequal, pairs;
    for (int row = 0; row < 8; ++row) text += "a," + std::to_string(row) + ',' + (row == 5 ? "" : word()) + '\n';
    const std::string quote = random.below(2) == 0 ? "'" : "";
    const std::size_t values = 5 + random.below(4);
    for (std::size_t i = 0; i < values; ++i) {
      const std::string value = std::string(quote).append(word()).append(quote);
      list += (i == 0 ? "" : ",") + value;
      unequal += (i == 0 ? "x != " : " and x != ") + value;
      pairs += (i == 0 ? "(x in (" : " or (x in (") + value + ")"; // too few terms for a set
    }
    pairs.append(values, ')');
    const tables::Source source{.name = directory_.write("t.csv", text)};
    const auto told = [&](const std::string& where) { return rows_told(alone_, source, where, 1, false); };
    ASSERT_EQ(told("x in (" + list + ")"), told(pairs)) << text << list;
    const std::string outside = told("not " + pairs);
    ASSERT_EQ(told("x not in (" + list + ")"), outside) << text << list;
    if (!outside.starts_with("rows ")) continue;
    ++loaded;
    if (!list.contains("null")) {
      ASSERT_EQ(told(unequal), outside) << text << list;
    }
  }
  EXPECT_GT(loaded, round / 4) << "too few lists are valid for the fuzzer to reach the rows";
}

// A rank that is short of memory reads with fewer threads than the others.
TEST_F(TableFuzz, ranks_may_have_different_numbers_of_threads) {
  std::string text = "id,t\n";
  for (int row = 0; row < 24; ++row) {
    text += "a," + std::to_string(row) + '\n';
    const std::string packed = directory_.write("1.csv.gz", testing_support::gzip(text)) + ',' +
                               directory_.write("2.csv.gz", testing_support::gzip(text)) + ',' +
                               directory_.write("3.csv.gz", testing_support::gzip(text));
    for (const std::string& name : {directory_.write("t.csv", text), packed}) {
      const tables::Source source{.name = name, .limits = {.block_bytes = 4}};
      EXPECT_EQ(rows_told(world_, source, "", world_.rank() == 0 ? 1 : 5, row % 2 == 0),
                rows_told(alone_, source, "", 1, false));
    }
  }
}

TEST(TableConditions, have_a_nesting_limit) {
  const auto nested = [](int depth) {
    return std::string(static_cast<std::size_t>(depth), '(') + "a" + std::string(static_cast<std::size_t>(depth), ')');
  };
  EXPECT_NO_THROW((void)tables::parse_condition(nested(tables::kDeepestCondition)));
  for (const int depth : {tables::kDeepestCondition + 1, 1'000'000})
    EXPECT_THROW((void)tables::parse_condition(nested(depth)), core::InputError);
}

TEST_F(TableFuzz, random_line_breaks_in_quotes) {
  const testing_support::FuzzBudget budget(world_, 200);
  const std::vector<std::string> pieces{"\n", "\r\n", ",", "\"\"", "x", "# y", "7,8,z\n", " "};
  for (std::uint64_t round = 0; budget.allows(round); ++round) {
    core::CounterRandom random(80, round);
    std::string text = "id,t,note\n";
    const std::uint64_t rows = 1 + random.below(12);
    for (std::uint64_t row = 0; row < rows; ++row) {
      std::string note = "\"";
      for (std::uint64_t count = random.below(6); count > 0; --count) note += pieces[random.below(pieces.size())];
      text += "a," + std::to_string(row) + ',' + (random.below(5) == 0 ? "5\"" : note + '"') + '\n';
    }
    tables::Source source{.name = directory_.write("q.csv", random.below(3) == 0 ? testing_support::gzip(text) : text)};
    const std::string told = rows_told(alone_, source, "", 1, false);
    ASSERT_EQ(static_cast<std::uint64_t>(std::ranges::count(told, '{')), rows + 1) << text << told;
    source.limits.block_bytes = 1 + random.below(60);
    ASSERT_EQ(rows_told(world_, source, "", 1 + static_cast<int>(random.below(3)), random.below(2) == 0), told) << text;
  }
}

TEST_F(TableFuzz, random_batches) {
  const testing_support::FuzzBudget budget(world_, 100);
  const auto told = [](const core::Communicator& comm, const std::string& path, bool weighted) {
    std::string text;
    try {
      for (const EdgeChange& change : read_batch(comm, path, weighted).changes)
        text += testing::PrintToString(
            std::tuple(change.inserts, number(change.edge.source), number(change.edge.target), change.weight));
    } catch (const core::InputError& error) {
      text = error.what();
    }
    return text;
  };
  for (std::uint64_t round = 0; budget.allows(round); ++round) {
    core::CounterRandom random(78, round);
    const std::string text = testing_support::mutated(
        round % 2 == 0 ? "+ 1 2 0.5\n- 3 4 # gone\n+ 5 6 7\n" : "op,from,to,weight\nadd,1,2,3\n-,4,5,\n", random);
    const std::string path = directory_.write(round % 2 == 0 ? "d.txt" : "d.csv", text);
    const bool weighted = random.below(2) == 0;
    ASSERT_EQ(told(world_, path, weighted), told(alone_, path, weighted)) << text;
  }
}

} // namespace
} // namespace pregel
