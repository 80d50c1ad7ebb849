// The page of a scaling study.
#include <algorithm>
#include <cmath>
#include <numeric>

#include <fmt/format.h>

#include "report/html.hpp"
#include "study.hpp"

namespace command {
namespace {

/// Efficiency against the logarithm of the ranks, with a bar from the slowest run to the fastest.
std::string chart_of(const Series& series) {
  constexpr double kLeft = 60, kRight = 460, kTop = 15, kBottom = 195;
  double highest = 1;
  for (const Point& point : series.points) highest = std::max(highest, point.efficiency().most);
  const double first = std::log(series.points.front().ranks), width = std::log(series.points.back().ranks) - first;
  const auto y_of = [&](double efficiency) { return kBottom - (kBottom - kTop) * efficiency / highest; };
  std::string svg =
      R"(<svg viewBox="0 0 480 240" style="max-width:30rem" role="img" aria-label="efficiency against ranks" font-size="12" fill="currentColor">)"
      R"(<text x="260" y="234" text-anchor="middle">ranks</text>)"
      R"svg(<text transform="translate(12 105) rotate(-90)" text-anchor="middle">efficiency</text>)svg";
  for (const double level : {0.0, 0.5, 1.0}) {
    svg += fmt::format(
        R"(<path d="M{0} {1:.1f}H{2}" stroke="#8886"/><text x="{3}" y="{4:.1f}" text-anchor="end">{5}</text>)",
        kLeft - 10, y_of(level), kRight + 10, kLeft - 16, y_of(level) + 4, level);
  }
  std::string line;
  for (const Point& point : series.points) {
    const double x = kLeft + (width == 0 ? 0 : (kRight - kLeft) * (std::log(point.ranks) - first) / width);
    const Spread efficiency = point.efficiency();
    line += fmt::format("{:.1f},{:.1f} ", x, y_of(efficiency.median));
    svg += fmt::format(
        R"(<path d="M{0:.1f} {1:.1f}V{2:.1f}" stroke="#0072b2" stroke-width="2"/>)"
        R"(<circle cx="{0:.1f}" cy="{3:.1f}" r="4" fill="#0072b2"/><text x="{0:.1f}" y="214" text-anchor="middle">{4}</text>)",
        x, y_of(efficiency.least), y_of(efficiency.most), y_of(efficiency.median), point.ranks);
  }
  return svg + fmt::format(R"(<polyline points="{}" fill="none" stroke="#0072b2"/></svg>)", line) + '\n';
}

double total_of(const Point& point) {
  return std::accumulate(point.phases.begin(), point.phases.end(), 0.0,
                         [](double sum, const auto& phase) { return sum + phase.second; });
}

std::string phases_of(const Series& series) {
  double longest = 0;
  for (const Point& point : series.points) longest = std::max(longest, total_of(point));
  if (longest == 0) return "";
  report::Row header{"ranks", ""};
  std::vector<report::Row> rows;
  rows.reserve(series.points.size());
  for (const Point& point : series.points) rows.push_back({std::to_string(point.ranks), R"(<div class="bar">)"});
  for (const auto& [phase, colour] : report::kColours) {
    if (!series.points.front().phases.contains(std::string(phase))) continue;
    header.push_back(fmt::format(R"(<span class="key" style="background:{}"></span>{})", colour, phase));
    for (std::size_t i = 0; i < rows.size(); ++i) {
      const double seconds = series.points[i].phases.at(std::string(phase));
      rows[i][1] +=
          fmt::format(R"(<span style="width:{:.1f}%;background:{}"></span>)", 100 * seconds / longest, colour);
      rows[i].push_back(fmt::format("{:.3g}", seconds));
    }
  }
  for (report::Row& row : rows) row[1] += "</div>";
  return report::table("Where the seconds of the median run went", header, rows);
}

} // namespace

std::string page_of(const std::string& title, const std::vector<std::string>& notes, const std::vector<Series>& all) {
  std::string html = fmt::format("{}<h2>{}</h2>\n", report::kHead, report::escaped(title));
  for (const std::string& note : notes) html += fmt::format("<p>{}</p>\n", report::escaped(note));
  for (const Series& series : all) {
    std::vector<report::Row> rows;
    rows.reserve(series.points.size());
    for (const Point& point : series.points)
      rows.push_back(
          {std::to_string(point.ranks), text_of(point.seconds), text_of(point.speed_up), text_of(point.efficiency())});
    html += fmt::format("<h2>{}</h2>\n<p>{}</p>\n", report::escaped(series.name), series.verdict()) + chart_of(series) +
            report::table("Medians, with the range of the runs", {"ranks", "seconds", "speed-up", "efficiency"}, rows) +
            phases_of(series);
  }
  return html + "</html>\n";
}

} // namespace command
