#include "page.hpp"

#include <algorithm>
#include <set>
#include <span>
#include <string_view>
#include <tuple>

#include <fmt/format.h>

#include "html.hpp"

namespace report {
namespace {

std::string differing_options(std::span<const Run> runs) {
  const auto value = [](const Run& run, const std::string& name) {
    return run.options.contains(name) ? run.options.at(name) : "";
  };
  std::set<std::string> names;
  for (const Run& run : runs) {
    for (const auto& [name, given] : run.options)
      if (std::ranges::any_of(
              runs, [&, name = name, given = given](const Run& other) { return value(other, name) != given; }))
        names.insert(name);
  }
  if (names.empty()) return "";
  Row header{"run"};
  for (const std::string& name : names) header.push_back(escaped(name));
  std::vector<Row> rows;
  for (const Run& run : runs) {
    Row& row = rows.emplace_back(1, escaped(run.file));
    for (const std::string& name : names) row.push_back(escaped(value(run, name)));
  }
  return table("Options that differ", header, rows);
}

/// Against the first run. Graphs of different sizes are compared by edges per second, which gives weak scaling.
std::string speed_ups(std::span<const Run> runs) {
  const Run& base = runs.front();
  std::vector<Row> rows;
  for (const Run& run : runs) {
    const bool compares = run.seconds > 0 && (run.work == base.work || (run.size > 0 && base.size > 0));
    const double speed_up =
        compares ? base.seconds / run.seconds * (run.work == base.work ? 1 : run.size / base.size) : 0;
    rows.push_back({escaped(run.file), escaped(run.work), fmt::format("{}", run.cores),
                    fmt::format("{:.3g}", run.seconds), compares ? fmt::format("{:.2f}", speed_up) : "",
                    compares ? fmt::format("{:.0f} %", 100 * speed_up * base.cores / run.cores) : "",
                    escaped(run.waited_for)});
  }
  return table("Speed-up", {"run", "work", "ranks × threads", "seconds", "speed-up", "efficiency", "waited for"}, rows);
}

std::string phases(std::span<const Run> runs) {
  const auto total = [](const Run& run) {
    double sum = 0;
    for (const auto& [name, seconds] : run.phases) sum += seconds;
    return sum;
  };
  const double longest = std::max(total(*std::ranges::max_element(runs, {}, total)), 1e-12);
  const auto colour = [](std::string_view name) {
    return std::ranges::find(kColours, name, &decltype(kColours)::value_type::first)->second;
  };
  Row header{"run", ""};
  for (const auto& [name, seconds] : runs.front().phases)
    header.push_back(fmt::format(R"(<span class="key" style="background:{}"></span>{})", colour(name), name));
  std::vector<Row> rows;
  for (const Run& run : runs) {
    Row& row = rows.emplace_back(Row{escaped(run.file), R"(<div class="bar">)"});
    for (const auto& [name, seconds] : run.phases) {
      row[1] += fmt::format(R"(<div title="{}" style="width:{:.2f}%;background:{}"></div>)", name,
                            100 * seconds / longest, colour(name));
      row.push_back(fmt::format("{:.3g}", seconds));
    }
    row[1] += "</div>";
  }
  return table("Where the time went, in seconds", header, rows);
}

std::string failures(std::span<const Run> runs) {
  std::vector<Row> rows;
  for (const Run& run : runs)
    for (const std::string& failure : run.failures) rows.push_back({escaped(run.file), escaped(failure)});
  return table("Failures", {"run", "what happened"}, rows);
}

} // namespace

std::string page_of(std::vector<Run> runs) {
  std::ranges::stable_sort(runs, {}, [](const Run& run) { return std::tie(run.task, run.cores); });
  std::string html(kHead);
  for (auto first = runs.begin(); first != runs.end();) {
    const auto end = std::find_if(first, runs.end(), [&](const Run& run) { return run.task != first->task; });
    const std::span<const Run> group(first, end);
    html += fmt::format("<h2>{}</h2>\n{}{}{}{}", escaped(first->task), speed_ups(group), phases(group),
                        differing_options(group), failures(group));
    first = end;
  }
  return html;
}

} // namespace report
