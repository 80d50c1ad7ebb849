// superstep-report: the command line.
#include <filesystem>
#include <system_error>

#include <CLI/CLI.hpp>
#include <fmt/format.h>

#include "core/files/atomic_file.hpp"
#include "help_text.hpp"
#include "page.hpp"

namespace {

constexpr const char* kDescription =
    "Compares runs of pregel and pstrain by their --metrics files, on one HTML page: speed-up and efficiency, where "
    "the time "
    "went, which rank was waited for, the options that differ, and failures.";

void run(int argc, char** argv) {
  std::vector<std::string> files;
  std::string output = "report.html";
  CLI::App app(kDescription, "superstep-report");
  drivers::add_help_all(app);
  app.add_option("METRICS", files,
                 "metrics files; runs of one algorithm or model are compared with the first that has the fewest cores")
      ->required();
  app.add_option("--output", output, "the page")->option_text("FILE")->capture_default_str();
  try {
    app.parse(argc, argv);
  } catch (const CLI::Success&) {
    return fmt::print("{}", drivers::full_help(app, "METRICS... [--output FILE]"));
  }
  core::require_writable_target(output);
  std::vector<report::Run> runs;
  for (const std::string& file : files) {
    for (report::Run& run : report::read_runs(file)) runs.push_back(std::move(run));
    if (std::error_code absent; std::filesystem::equivalent(file, output, absent))
      throw std::runtime_error(fmt::format("--output {} would replace a metrics file", output));
  }
  core::AtomicFile page(output);
  page.write(report::page_of(std::move(runs)));
  page.commit();
}

} // namespace

int main(int argc, char** argv) {
  try {
    run(argc, argv);
    return 0;
  } catch (const std::exception& error) {
    (void)std::fprintf(stderr, "superstep-report: error: %.2000s\n", error.what());
    return 2;
  }
}
