// The code that is written with Highway gives the same results on every target: hosts may have different processors.
#include <algorithm>
#include <array>
#include <cstring>

#include <gtest/gtest.h>

#include "core/random.hpp"
#include "exchange/group_packing.hpp"
#include "instruction_sets.hpp"
#include "io/text/plain_lines.hpp"
#include "tables/fields.hpp"

namespace pregel {
namespace {

using Words = std::vector<std::uint64_t>;
using Code = std::vector<std::uint8_t>;

Code packed(const Words& words) {
  Code code(10 * words.size() + kPackingPadding);
  auto* const begin = reinterpret_cast<std::byte*>(code.data());
  code.resize(pack_words<std::uint64_t>(std::as_bytes(std::span(words)).data(), words.size(), begin) - begin);
  return code;
}

Words unpacked(const Code& code, std::size_t count) {
  std::vector<std::byte> padded(code.size() + kPackingPadding, std::byte{0xff});
  std::memcpy(padded.data(), code.data(), code.size());
  Words words(count);
  unpack_words<std::uint64_t>(padded.data(), count, std::as_writable_bytes(std::span(words)).data());
  return words;
}

TEST(GroupPacking, WritesTheWireFormat) {
  for (const auto& set : testing_support::highway_sets()) {
    set.select();
    EXPECT_EQ(packed({0x100, 0, -0x100ULL, 0, 0, 0, 0, 0x8000}), (Code{0x85, 0x12, 2, 0, 1, 0, 0, 1})) << set.name;
  }
}

/// Two whole groups and a part of one, for all numbers of leading and trailing zeros.
TEST(GroupPacking, IsTheSameWithEveryInstructionSet) {
  const auto sets = testing_support::highway_sets();
  core::CounterRandom random(2);
  for (unsigned high = 0; high < 64; ++high) {
    for (unsigned low = 0; low < 64; ++low) {
      Words words(19);
      for (std::uint64_t& word : words) {
        const std::uint64_t size = random.below(4) == 0 ? 0 : random.next() >> high << low;
        word = random.below(2) == 0 ? size : -size;
      }
      sets.front().select();
      const Code scalar = packed(words);
      for (const auto& set : sets) {
        set.select();
        ASSERT_EQ(packed(words), scalar) << set.name << ", " << high << ", " << low;
        ASSERT_EQ(unpacked(scalar, words.size()), words) << set.name << ", " << high << ", " << low;
      }
    }
  }
}

/// The numbers that are read, and the bytes that are left.
template <std::size_t kColumns>
std::pair<Words, std::size_t> parsed(const std::string& text) {
  std::vector<char> block(text.size() + tables::kFieldPadding, '1');
  std::ranges::copy(text, block.begin());
  std::string_view lines(block.data(), text.size());
  Words numbers(20);
  numbers.resize(kColumns * take_plain_lines<kColumns>(lines, numbers));
  return {numbers, lines.size()};
}

/// Plain lines, and the same with one byte replaced by each possible value.
template <std::size_t kColumns>
void expect_equal_parsing() {
  const auto sets = testing_support::highway_sets();
  core::CounterRandom random(kColumns);
  for (int trial = 0; trial < 16 * 256; ++trial) {
    Words numbers;
    std::string text;
    for (std::size_t field = 1; field <= 3 * kColumns; ++field) {
      numbers.push_back(random.below(tables::detail::kPowersOfTen[1 + random.below(8)]));
      text += std::to_string(numbers.back());
      text += field % kColumns == 0 ? '\n' : " \t"[random.below(2)];
    }
    std::string damaged = text;
    damaged[random.below(text.size() - 1)] = static_cast<char>(trial);
    sets.front().select();
    const auto scalar = parsed<kColumns>(damaged);
    for (const auto& set : sets) {
      set.select();
      ASSERT_EQ(parsed<kColumns>(text).first, numbers) << set.name;
      ASSERT_EQ(parsed<kColumns>(damaged), scalar) << set.name << ": " << damaged;
    }
  }
}

TEST(PlainLines, AreTheSameWithEveryInstructionSet) {
  expect_equal_parsing<2>();
  expect_equal_parsing<3>();
}

} // namespace
} // namespace pregel
