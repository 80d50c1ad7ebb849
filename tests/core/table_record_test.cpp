// Records of tables, and the names of compressed files.
#include "core/reading/table_record.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <gtest/gtest.h>

#include "core/files/compression.hpp"
#include "core/reading/compressed_stream.hpp"

namespace core {
namespace {

using namespace std::string_view_literals;
using Fields = std::vector<std::string>;

TEST(TableRecord, QuotesHoldSeparatorsAndQuotes) {
  const RecordGrammar strict(',');
  EXPECT_EQ(strict.split("a, b ,,\"c,\"\"d\"\"\""), (Fields{"a", " b ", "", "c,\"d\""}));
  EXPECT_EQ(strict.split(""), Fields{""});
  EXPECT_EQ(strict.split("a\"b"), Fields{"a\"b"}) << "a quote within a field is a quote";
  for (const std::string_view torn : {"\"a,b"sv, "\"a\"b,c"sv, "a,\""sv, "a\0b"sv})
    EXPECT_EQ(strict.split(torn), std::nullopt) << torn;
}

TEST(TableRecord, BlanksMayBelongToTheLayout) {
  EXPECT_EQ(RecordGrammar(';', true).split(" a b ; \" c \" ;d\t"), (Fields{"a b", " c ", "d"}));
  EXPECT_EQ(RecordGrammar('\t', true).split("a\t\tb"), (Fields{"a", "", "b"}));
  EXPECT_EQ(RecordGrammar(' ').split("  a \t \"b c\"  "), (Fields{"a", "b c"}));
}

TEST(TableRecord, FieldsAreTakenInPlace) {
  const std::string line = "12,\"3\"\r\n";
  const RecordGrammar grammar(',');
  std::string_view field;
  std::string scratch;
  const char* p = grammar.take_field(line.data(), nullptr, field, scratch);
  EXPECT_EQ(field.data(), line.data());
  EXPECT_EQ(field, "12");
  ASSERT_EQ(*p, ',');
  p = grammar.take_field(p + 1, nullptr, field, scratch);
  EXPECT_EQ(field, "3");
  EXPECT_TRUE(ends_line(*p));
}

TEST(CompressedTables, OneTableForReadingAndWriting) {
  EXPECT_EQ(compression_endings(), (std::vector<std::string_view>{".gz", ".zst", ".xz", ".bz2"}));
  EXPECT_EQ(unpacked_name("a.csv.xz"), "a.csv");
  EXPECT_EQ(unpacked_name("a.csv"), "a.csv");
  EXPECT_EQ(compression_of("a.zst"), Compression::zstd);
  EXPECT_EQ(compression_of("a.xz"), Compression::none) << "is read, and not written";
  for (const Compression written : {Compression::gzip, Compression::zstd})
    EXPECT_EQ(compression_in(compressed(written, "text")), written == Compression::gzip ? "gzip" : "zstd");
  EXPECT_EQ(compression_in("BZh91AY&SY"), "bzip2");
  EXPECT_EQ(compression_in("1 2\n"), "");
}

} // namespace
} // namespace core
