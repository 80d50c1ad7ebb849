// Errors and warnings quote bytes of files, and stay text that a terminal shows and a program decodes.
#include <string>
#include <utility>

#include <gtest/gtest.h>

#include "core/error.hpp"
#include "core/run/log.hpp"

namespace {

TEST(MessageText, IsUtf8WithoutControlCharacters) {
  for (const auto& [quoted, shown] : {
           std::pair{"Köln 東京 😀", "Köln 東京 😀"},
           {"K\xf6ln", "K\\xf6ln"},                      // Latin-1
           {"ab\xe6\x9d", "ab\\xe6\\x9d"},               // a character that was cut
           {"\xc0\xaf", "\\xc0\\xaf"},                   // a longer form of '/'
           {"\xed\xa0\x80", "\\xed\\xa0\\x80"},          // a surrogate
           {"\xf4\x90\x80\x80", "\\xf4\\x90\\x80\\x80"}, // after the last character
           {"\x1b[m\xc2\x9b", "\\x1b[m\\xc2\\x9b"},
       }) {
    EXPECT_STREQ(core::InputError(quoted).what(), shown);
    testing::internal::CaptureStderr();
    core::log_warning(quoted);
    EXPECT_TRUE(testing::internal::GetCapturedStderr().ends_with(std::string(shown) + "\n")) << shown;
  }
}

} // namespace
