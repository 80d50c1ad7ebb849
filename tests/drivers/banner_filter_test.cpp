// The launcher's banners of a death are left out, and not a byte of anything else.
#include "supervise/banner_filter.hpp"

#include <string>
#include <string_view>

#include <gtest/gtest.h>

#include "supervise/completion.hpp"

namespace {

using supervise::BannerFilter;

const std::string kRule = std::string(74, '-') + "\n";
const std::string kDeath =
    kRule + "mpirun noticed that process rank 2 with PID 0 on node n exited on signal 9.\n" + kRule;
const std::string kExit =
    kRule + "mpirun detected that one or more processes exited with non-zero status\n\n  Exit code: 3\n" + kRule;
const std::string kAdvice = kRule + "There are not enough slots available in the system\n" + kRule;

std::string filtered(std::string_view text, std::size_t piece) {
  BannerFilter filter;
  std::string out;
  for (std::size_t at = 0; at < text.size(); at += piece) out += filter.pass(text.substr(at, piece));
  return out + filter.finish();
}

void expect(const std::string& text, const std::string& wanted) {
  for (const std::size_t piece : {1, 7, 100000}) EXPECT_EQ(filtered(text, piece), wanted) << "cut every " << piece;
}

TEST(ReportFilter, PassesOnWhatOnlyBeginsLikeAnEvent) {
  const std::string text =
      "a < b<superstep: {\"kind\":\"start\",\"rank\":0}>\n\n<super\n<superstep: {\"kind\":\"success\",\"rank\":0}>\n<s";
  for (std::size_t cut = 0; cut <= text.size(); ++cut) {
    supervise::RankReports reports;
    supervise::ReportFilter filter([&](const supervise::Event& event) { reports.take(event); });
    std::string passed = filter.pass(text.substr(0, cut));
    EXPECT_EQ(reports.succeeded, cut + 2 >= text.size());
    passed += filter.pass(text.substr(cut));
    EXPECT_EQ(passed + filter.finish(), "a < b\n<super\n<s");
    EXPECT_TRUE(reports.has_events() && reports.succeeded);
  }
}

TEST(ReportFilter, TakesEventsOutWhereverTheStreamIsCut) {
  const std::string others =
      "<superstep: {\"kind\":7}>\n<superstep: {\"kind\":\"stop\",\"rank\":\"x\"}>\n<superstep: {\"kind\":\"stop\"}>\n";
  const std::string text = "half <superstep: {\"kind\":\"start\",\"rank\":2,\"host\":\"<n>\"}>\r\n" + others;
  for (std::size_t cut = 0; cut <= text.size(); ++cut) {
    supervise::RankReports reports;
    supervise::ReportFilter filter([&](const supervise::Event& event) { reports.take(event); });
    std::string passed = filter.pass(text.substr(0, cut));
    passed += filter.pass(text.substr(cut));
    EXPECT_EQ(passed, "half " + others);
    EXPECT_EQ(reports.hosts.at(2), "<n>");
    EXPECT_FALSE(reports.stopped);
  }
}

TEST(BannerFilter, LeavesOutHowRanksEnded) {
  expect(kDeath, "");
  expect("a\n" + kDeath + kExit + "b", "a\nb");
  expect(kAdvice + kDeath, kAdvice);
  expect("a\n\n" + kExit + kAdvice + "\n- b\n", "a\n\n" + kAdvice + "\n- b\n");
}

TEST(BannerFilter, PassesAllElse) {
  for (const std::string& text : {std::string("half a line"), std::string("-"), std::string("--\n-- a\n\r\n"), kRule,
                                  kRule + kRule, "x" + kDeath, kRule + "mpirun noticed that", std::string(100000, '-'),
                                  kRule + "MPI_ABORT was invoked on rank\n" + std::string(10000, 'x') + "\n"})
    expect(text, text);
}

TEST(BannerFilter, HoldsNothingBackThatIsNoBanner) {
  BannerFilter filter;
  EXPECT_EQ(filter.pass("superstep 1"), "superstep 1");
  EXPECT_EQ(filter.pass("2\nhalf"), "2\nhalf");
  EXPECT_EQ(filter.pass("\n---"), "\n");
  EXPECT_EQ(filter.pass(" a"), "--- a");
}

} // namespace
