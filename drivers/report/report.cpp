// superstep-report: the command line.
#include <cerrno>
#include <filesystem>
#include <fstream>
#include <system_error>

#include <CLI/CLI.hpp>
#include <fmt/format.h>
#include <unistd.h>

#include "help_text.hpp"
#include "page.hpp"

namespace {

constexpr const char* kDescription =
    "Compares runs of pregel and pstrain by their --metrics files, on one HTML page: speed-up and efficiency, where "
    "the time "
    "went, which rank was waited for, the options that differ, and failures.";

/// Complete or absent.
void write_page(const std::string& path, const std::string& html) {
  const bool is_special =
      std::filesystem::exists(path) && !std::filesystem::is_regular_file(std::filesystem::symlink_status(path));
  const std::string written = is_special ? path : fmt::format("{}.tmp-{}", path, getpid());
  std::ofstream file(written);
  file << html;
  file.close();
  if (file && (is_special || std::rename(written.c_str(), path.c_str()) == 0)) return;
  const int reason = errno;
  if (!is_special) unlink(written.c_str());
  throw std::system_error(reason, std::generic_category(), "cannot write " + path);
}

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
  std::vector<report::Run> runs;
  for (const std::string& file : files) {
    for (report::Run& run : report::read_runs(file)) runs.push_back(std::move(run));
    if (std::error_code absent; std::filesystem::equivalent(file, output, absent))
      throw std::runtime_error(fmt::format("--output {} would replace a metrics file", output));
  }
  write_page(output, report::page_of(std::move(runs)));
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
