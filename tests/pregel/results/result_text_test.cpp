// The spelling of numbers and names.
#include <algorithm>
#include <bit>
#include <cmath>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <limits>
#include <string>
#include <string_view>
#include <utility>

#include <gtest/gtest.h>

#include "core/random.hpp"
#include "io/text/text_buffer.hpp"

namespace pregel {
namespace {

template <class T>
std::string spelled(T value) {
  TextBuffer text;
  text.append_number(value);
  return std::string(text.view());
}

/// Significant digits of a number's spelling, which are its digits without zeros at both ends.
std::size_t digits_of(std::string text) {
  text.resize(std::min(text.find('e'), text.size()));
  std::erase_if(text, [](char c) { return c < '0' || c > '9'; });
  const std::size_t first = text.find_first_not_of('0');
  return first == std::string::npos ? 0 : text.find_last_not_of('0') + 1 - first;
}

/// The fewest digits that printf needs to give the same double back.
std::size_t fewest_digits(double value) {
  char text[64];
  for (int digits = 1;; ++digits) {
    std::snprintf(text, sizeof text, "%.*e", digits - 1, value);
    if (std::strtod(text, nullptr) == value) return digits_of(text);
  }
}

TEST(ResultText, reals_look_as_people_write_them) {
  using Limits = std::numeric_limits<double>;
  const std::pair<double, const char*> expected[] = {{905.68, "905.68"},
                                                     {0.0, "0"},
                                                     {-0.0, "-0"},
                                                     {1.0, "1"},
                                                     {0.1, "0.1"},
                                                     {100000.0, "100000"},
                                                     {1e15, "1000000000000000"},
                                                     {1e16, "1e+16"},
                                                     {9007199254740992.0, "9007199254740992"},
                                                     {1e-4, "0.0001"},
                                                     {1e-5, "1e-05"},
                                                     {1.0 / 3, "0.3333333333333333"},
                                                     {1e23, "1e+23"},
                                                     {Limits::max(), "1.7976931348623157e+308"},
                                                     {-Limits::min(), "-2.2250738585072014e-308"},
                                                     {Limits::denorm_min(), "5e-324"}};
  for (const auto& [value, text] : expected) EXPECT_EQ(spelled(value), text);
}

TEST(ResultText, random_doubles_read_back_and_none_is_shorter) {
  core::CounterRandom random(1);
  for (int i = 0; i < 50000; ++i) {
    std::uint64_t bits = random.next();
    if (i % 4 == 0) bits &= 0x800fffffffffffffULL;                                            // subnormal
    if (i % 4 == 1) bits = std::bit_cast<std::uint64_t>(static_cast<double>(bits) * 0x1p-64); // in [0, 1]
    if (i % 4 == 2) bits = std::bit_cast<std::uint64_t>(static_cast<double>(bits % 1000000) / 100);
    const double value = std::bit_cast<double>(bits);
    if (!std::isfinite(value)) continue;
    const std::string text = spelled(value);
    ASSERT_EQ(std::bit_cast<std::uint64_t>(std::strtod(text.c_str(), nullptr)), bits) << text;
    ASSERT_EQ(digits_of(text), fewest_digits(value)) << text;
  }
}

TEST(ResultText, quotes_stand_where_a_reader_of_tables_needs_them) {
  const auto quoted = [](std::string_view field) {
    TextBuffer text;
    text.append_quoted(field);
    return std::string(text.view());
  };
  for (const char* plain : {"ann", "ann lee", "a#b", "a%b", "7", "'a'"}) EXPECT_EQ(quoted(plain), plain);
  EXPECT_EQ(quoted("a\"b"), "\"a\"\"b\"");
  for (const std::string field : {"", "#a", "%a", " a", "a ", "a,b", "a;b", "a\tb"})
    EXPECT_EQ(quoted(field), '"' + field + '"');
}

TEST(ResultText, what_is_no_number_has_a_word) {
  const double infinity = std::numeric_limits<double>::infinity();
  EXPECT_EQ(spelled(infinity), "infinity");
  EXPECT_EQ(spelled(-infinity), "-infinity");
  EXPECT_EQ(spelled(std::numeric_limits<double>::quiet_NaN()), "nan");
  EXPECT_EQ(spelled(-std::numeric_limits<double>::quiet_NaN()), "nan");
}

TEST(ResultText, integers_and_ids) {
  EXPECT_EQ(spelled(~std::uint64_t{0}), "18446744073709551615");
  EXPECT_EQ(spelled(std::numeric_limits<std::int64_t>::min()), "-9223372036854775808");
  EXPECT_EQ(spelled(std::numeric_limits<std::int64_t>::max()), "9223372036854775807");
  EXPECT_EQ(spelled(GlobalId{0}), "0");
  EXPECT_EQ(spelled(kNoVertex), "-1");
  EXPECT_EQ(spelled(GlobalId{~std::uint64_t{1}}), "18446744073709551614");
}

TEST(ResultText, a_buffer_keeps_what_it_has_while_it_grows) {
  TextBuffer text;
  std::string expected;
  for (std::uint64_t i = 0; i < 5000; ++i) {
    text.append_number(i);
    text.append(' ');
    text.append(std::string_view("word"));
    expected += std::to_string(i) + " word";
  }
  EXPECT_EQ(text.view(), expected);
}

} // namespace
} // namespace pregel
