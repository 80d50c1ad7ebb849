#include "scale.hpp"

#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <limits>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "core/files/atomic_file.hpp"
#include "core/run/metrics.hpp"
#include "core/threads/binding.hpp"
#include "own_folder.hpp"
#include "report/run.hpp"
#include "scaled_job.hpp"
#include "study.hpp"

namespace command {
namespace {

using nlohmann::json;

constexpr int kStudyVersion = 1;

void write_text(const std::string& path, const std::string& text) {
  core::AtomicFile file(path);
  file.write(text);
  file.commit();
}

std::vector<Sample> samples_of(const UserJob& job, const json& metrics, bool is_weak, int ranks) {
  std::vector<Sample> samples;
  if (job.kind() == UserJob::Kind::collectives) {
    for (const json& row : metrics.at("results")) {
      const std::string name = fmt::format("{} with {} bytes of {}", row.at("algorithm").get<std::string>(),
                                           row.at("bytes").get<std::uint64_t>(), row.at("type").get<std::string>());
      samples.push_back({name, ranks, static_cast<double>(ranks), row.at("seconds_median"), row.at("busbw"), {}});
    }
    return samples;
  }
  const report::Run run = report::runs_of(metrics).front();
  const double rate = job.kind() == UserJob::Kind::training ? metrics.at("samples_per_second").get<double>()
                                                            : (is_weak ? run.size : 1) / run.seconds;
  return {{run.task, ranks, run.cores, run.seconds, rate, {run.phases.begin(), run.phases.end()}}};
}

/// "4 ranks ran on 1 host with 2 cores", if there are fewer cores than threads.
std::string sharing_of_cores(const json& metrics, int ranks) {
  if (!metrics.contains("bindings")) return "";
  std::set<std::pair<std::string, int>> processors;
  for (const json& binding : metrics.at("bindings"))
    for (const int processor : core::parse_ranges(binding.at("cores")))
      processors.emplace(binding.at("host"), processor);
  const int threads = ranks * metrics.value("threads", 1);
  if (std::ssize(processors) >= threads) return "";
  return fmt::format("With {} ranks, {} threads shared {} processors, so that point says nothing of scaling.", ranks,
                     threads, processors.size());
}

/// The runs so far, which study.json has after each of them.
class Study {
 public:
  Study(const ScaleOptions& options, const Words& job) : directory_(options.directory) {
    const json subject{{"kind", options.is_weak ? "weak" : "strong"},
                       {"command", job},
                       {"ranks", options.ranks},
                       {"directory", std::filesystem::current_path().string()},
                       {"commit", core::build_stamp().at("commit")}};
    if (const std::error_code error = core::make_directories(directory_))
      throw core::InputError(fmt::format("--dir: cannot make {}: {}", directory_, error.message()));
    if (!core::path_exists(path_of("study.json"))) {
      for (const char* const name : {"scaling.csv", "scaling.html"})
        if (core::path_exists(path_of(name)))
          throw core::InputError(path_of(name) + " is not of this study; give another --dir");
      document_ = {{"study_version", kStudyVersion}, {"subject", subject}, {"runs", json::array()}};
      return;
    }
    document_ = json::parse(std::ifstream(path_of("study.json")), nullptr, false);
    if (!document_.is_object() || document_["study_version"] != kStudyVersion || document_["subject"] != subject)
      throw core::InputError(directory_ + " has another study, or one of another build; give another --dir");
  }

  [[nodiscard]] std::string path_of(const char* name) const { return directory_ + '/' + name; }
  [[nodiscard]] const json& runs() const { return document_.at("runs"); }
  [[nodiscard]] bool has(int round, int ranks) const {
    return std::any_of(runs().begin(), runs().end(),
                       [&](const json& run) { return run.at("round") == round && run.at("ranks") == ranks; });
  }
  void add(json run) {
    document_["runs"].push_back(std::move(run));
    write_text(path_of("study.json"), document_.dump(1) + '\n');
  }

 private:
  std::string directory_;
  json document_;
};

/// Returns the exit code.
int conclude(const ScaleOptions& options, const UserJob& job, const Study& study) {
  std::vector<Sample> samples;
  std::set<std::string> checksums, warnings;
  for (const json& run : study.runs()) {
    for (const json& sample : run.at("samples")) samples.push_back(sample);
    checksums.insert(run.at("checksum").get<std::string>());
    warnings.insert(run.at("warning").get<std::string>());
  }
  checksums.erase("");
  warnings.erase("");
  const bool is_bandwidth = job.kind() == UserJob::Kind::collectives;
  std::vector<std::string> notes{fmt::format("{}", fmt::join(study.runs().back().at("command").get<Words>(), " "))};
  notes.emplace_back(is_bandwidth ? "Speed-up and efficiency are the ratio of bus bandwidths."
                     : job.kind() == UserJob::Kind::training ? "Speed-up is the ratio of samples a second."
                     : options.is_weak ? "Speed-up is the ratio of edges a second, without loading and output."
                                       : "Speed-up is the ratio of times, without loading and output.");
  if (!checksums.empty())
    notes.emplace_back(checksums.size() == 1 ? "All numbers of ranks gave the same result."
                                             : "FAILED: the result depends on the number of ranks.");
  notes.insert(notes.end(), warnings.begin(), warnings.end());
  const std::vector<Series> all = series_of(samples, is_bandwidth);
  write_text(study.path_of("scaling.csv"), csv_of(all));
  write_text(study.path_of("scaling.html"), page_of(options.is_weak ? "Weak scaling" : "Strong scaling", notes, all));
  constexpr const char* kLine = "{:>6}  {:<32} {:<24} {}\n";
  for (const Series& series : all) {
    fmt::print("\n{}\n", series.name);
    fmt::print(fmt::runtime(kLine), "ranks", "seconds", "speed-up", "efficiency");
    for (const Point& point : series.points)
      fmt::print(fmt::runtime(kLine), point.ranks, text_of(point.seconds), text_of(point.speed_up),
                 text_of(point.efficiency()));
    fmt::print("{}\n", series.verdict());
  }
  fmt::print("\n{}\nreport: {}\n", fmt::join(std::span(notes).subspan(1), "\n"), study.path_of("scaling.html"));
  return checksums.size() > 1 ? 1 : 0;
}

} // namespace

int scale(const ScaleOptions& options, const Words& words) {
  const UserJob job(words, options.ranks.front());
  if (job.kind() == UserJob::Kind::collectives && options.ranks.front() < 2)
    throw core::InputError("--ranks: a collective needs two ranks at least");
  std::map<int, UserJob> jobs;
  for (const int ranks : options.ranks)
    jobs.emplace(ranks, UserJob(scaled_job(job, options.is_weak, ranks, options.ranks)));
  Study study(options, words);
  if (!study.runs().empty())
    fmt::print(stderr, "going on with the {} runs in {}\n", study.runs().size(), options.directory);
  const bool compares = !options.is_weak && promises_equal_results(job);
  for (int round = 1; round <= options.runs; ++round) { // so that a slow minute meets all sizes
    for (const auto& [ranks, sized] : jobs) {
      if (study.has(round, ranks)) continue;
      const JobRun run =
          sized.run({.folder = std::filesystem::absolute(options.directory),
                     .compares = compares && round == 1,
                     .checkpoint_every = std::strtoull(job.option("--checkpoint-every").c_str(), nullptr, 10),
                     .saves = !job.option("--checkpoint-dir").empty(),
                     .seconds = options.timeout > 0 ? options.timeout : std::numeric_limits<double>::infinity()});
      if (run.metrics.is_null())
        throw core::Error(fmt::format("the job fails on {} rank{}: {}", ranks, ranks == 1 ? "" : "s", run.reason()));
      const auto lost = run.metrics.value("recoveries", json::array());
      if (!lost.empty() || run.metrics.value("ranks", ranks) != sized.working_ranks())
        throw core::Error(fmt::format(
            "the job on {} ranks has lost some, or MPI does not know of all; see `superstep check`", ranks));
      study.add({{"round", round},
                 {"ranks", ranks},
                 {"command", sized.command().words},
                 {"checksum", run.checksum},
                 {"warning", sharing_of_cores(run.metrics, ranks)},
                 {"samples", samples_of(sized, run.metrics, options.is_weak, ranks)}});
      fmt::print(stderr, "run {} of {} on {} rank{}: {:.2f} s\n", round, options.runs, ranks, ranks == 1 ? "" : "s",
                 run.outcome.seconds);
    }
  }
  return conclude(options, job, study);
}

} // namespace command
