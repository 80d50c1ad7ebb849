#include "scale.hpp"

#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <regex>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/run/metrics.hpp"
#include "core/threads/binding.hpp"
#include "documents.hpp"
#include "job_run.hpp"
#include "own_folder.hpp"
#include "report/run.hpp"
#include "scaled_job.hpp"
#include "study.hpp"

namespace command {
namespace {

using nlohmann::json;

constexpr int kStudyVersion = 1;

std::vector<Sample> samples_of(const UserJob& job, const json& metrics, bool is_weak, int ranks) {
  std::vector<Sample> samples;
  if (job.kind() == UserJob::Kind::collectives) {
    for (const json& row : metrics.at("results")) {
      const auto bytes = row.at("bytes").get<std::int64_t>();
      const std::string name =
          fmt::format("{} with {} bytes of {}{}", row.at("algorithm").get<std::string>(),
                      is_weak ? bytes / ranks : bytes, row.at("type").get<std::string>(), is_weak ? " per rank" : "");
      samples.push_back({name, ranks, static_cast<double>(ranks), row.at("seconds_median"), row.at("busbw"), {}});
    }
    return samples;
  }
  const report::Run run = report::runs_of(metrics).front();
  const double rate = job.kind() == UserJob::Kind::training ? metrics.at("samples_per_second").get<double>()
                                                            : (is_weak ? run.size : 1) / run.seconds;
  return {{run.task, ranks, run.cores, run.seconds, rate, {run.phases.begin(), run.phases.end()}}};
}

/// A sentence if the ranks were simulated, or had fewer processors than threads.
std::string caveat_of(const json& metrics, int ranks) {
  if (metrics.value("stamp", json::object()).value("mpi", "").find("SMPI") != std::string::npos)
    return "The hosts and their times are simulated.";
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

bool is_program(const std::string& word) {
  std::error_code no_such_file;
  return std::filesystem::is_regular_file(word, no_such_file) &&
         (word.ends_with(".sh") || access(word.c_str(), X_OK) == 0);
}

/// So that a study does not go on with other data, or another program or wrapper script.
json sizes_and_times_of_inputs(const std::vector<UserJob>& jobs) {
  json inputs = json::object();
  for (const UserJob& job : jobs) {
    Words files{job.option("--graph"), job.option("--data"), job.option("--config")};
    std::ranges::copy_if(job.words(), std::back_inserter(files), is_program);
    for (const std::string& file : files) {
      struct stat status {};
      if (stat(file.c_str(), &status) == 0)
        inputs[file] = {status.st_size, status.st_mtim.tv_sec, status.st_mtim.tv_nsec};
    }
  }
  return inputs;
}

/// The variables by which users choose transports, binding and threads.
std::set<std::string> settings_in_environment() {
  // Not those of directories, which may be new for each job.
  static const std::regex setting(
      "(?![^=]*(dir|DIR)(ectory)?=)((OMPI|PRTE)_MCA_(btl|pml|mtl|osc|coll|mpi|hwloc|rmaps)|UCX|FI|MPICH|"
      "MPIR_CVAR|I_MPI|OMP|SUPERSTEP_ALLREDUCE|SUPERSTEP_WINDOWS|LD_PRELOAD)[_=]");
  std::set<std::string> settings;
  for (char** entry = environ; *entry != nullptr; ++entry)
    if (std::regex_search(*entry, setting, std::regex_constants::match_continuous)) settings.insert(*entry);
  return settings;
}

std::set<std::string> hosts_of(const json& metrics) {
  std::set<std::string> hosts;
  for (const json& binding : metrics.value("bindings", json::array()))
    hosts.insert(binding.at("host").get<std::string>());
  return hosts;
}

/// Sentences on what makes the runs hard to compare.
std::set<std::string> warnings_of(const json& runs, bool is_weak) {
  constexpr double kNotableRatio = 1.25;
  std::set<std::string> warnings;
  std::set<double> supersteps, edges_per_rank, threads;
  std::map<int, json> hosts;
  for (const json& run : runs) {
    const int ranks = run.at("ranks");
    warnings.insert(run.at("warning").get<std::string>());
    supersteps.insert(run.at("supersteps").get<double>());
    edges_per_rank.insert(run.at("edges").get<double>() / ranks);
    threads.insert(run.at("samples").at(0).at("cores").get<double>() / run.at("working_ranks").get<int>());
    hosts.emplace(ranks, run.at("hosts"));
    if (hosts.at(ranks) != run.at("hosts")) warnings.insert("Runs on the same number of ranks had different hosts.");
  }
  for (const auto& [name, values] : {std::pair{"supersteps", supersteps}, {"edges per rank", edges_per_rank}}) {
    if (is_weak && *values.rbegin() > kNotableRatio * *values.begin())
      warnings.insert(fmt::format("The runs had {:.0f} to {:.0f} {}, so the work per rank may differ.", *values.begin(),
                                  *values.rbegin(), name));
  }
  if (threads.size() > 1)
    warnings.insert(
        fmt::format("Both the ranks and their threads grew, these from {} to {}; the efficiency is per thread.",
                    *threads.begin(), *threads.rbegin()));
  warnings.erase("");
  return warnings;
}

/// The runs so far, which study.json has after each of them.
class Study {
 public:
  Study(const ScaleOptions& options, const Words& job, const json& inputs) : directory_(options.directory) {
    const json subject{{"kind", options.is_weak ? "weak" : "strong"},
                       {"command", job},
                       {"input", inputs},
                       {"environment", settings_in_environment()},
                       {"ranks", options.ranks},
                       {"directory", std::filesystem::current_path().string()},
                       {"commit", core::build_stamp().at("commit")}};
    if (const std::error_code error = core::make_directories(directory_))
      throw core::InputError(fmt::format("--dir: cannot make {}: {}", directory_, error.message()));
    if (!core::path_exists(path_of("study.json"))) {
      for (const char* const name : {"scaling.csv", "scaling.html", "metrics"})
        if (core::path_exists(path_of(name)))
          throw core::InputError(path_of(name) + " is not of this study; give another --dir");
      document_ = {{"study_version", kStudyVersion}, {"subject", subject}, {"runs", json::array()}};
      return;
    }
    document_ = json::parse(std::ifstream(path_of("study.json")), nullptr, false);
    if (!document_.is_object() || document_["study_version"] != kStudyVersion || !document_["subject"].is_object())
      throw core::InputError(path_of("study.json") + " is no study of this release; give another --dir");
    for (const auto& [key, value] : subject.items()) {
      const json& before = document_["subject"][key];
      if (before != value)
        throw core::InputError(fmt::format("{} has another study, with the {} {} instead of {}; give another --dir",
                                           directory_, key, before.dump(), value.dump()));
    }
  }

  [[nodiscard]] std::string path_of(const char* name) const { return directory_ + '/' + name; }
  [[nodiscard]] const json& runs() const { return document_.at("runs"); }
  [[nodiscard]] bool has(int round, int ranks) const {
    return std::any_of(runs().begin(), runs().end(),
                       [&](const json& run) { return run.at("round") == round && run.at("ranks") == ranks; });
  }
  void add(const json& run, const json& metrics) {
    document_["runs"].push_back(run);
    write_json(path_of("study.json"), document_);
    std::filesystem::create_directories(path_of("metrics"));
    write_json(fmt::format("{}/ranks{}-run{}.json", path_of("metrics"), run.at("ranks").get<int>(),
                           run.at("round").get<int>()),
               metrics);
  }

 private:
  std::string directory_;
  json document_;
};

/// Returns the exit code.
int conclude(const ScaleOptions& options, const UserJob& job, const Study& study) {
  std::vector<Sample> samples;
  std::set<std::string> checksums;
  for (const json& run : study.runs()) {
    for (const json& sample : run.at("samples")) samples.push_back(sample);
    checksums.insert(run.at("checksum").get<std::string>());
  }
  checksums.erase("");
  const std::set<std::string> warnings = warnings_of(study.runs(), options.is_weak);
  const bool is_bandwidth = job.kind() == UserJob::Kind::collectives;
  std::vector<std::string> notes{fmt::format("{}", fmt::join(study.runs().back().at("command").get<Words>(), " "))};
  notes.emplace_back(is_bandwidth ? "Speed-up and efficiency are the ratio of bus bandwidths."
                     : job.kind() == UserJob::Kind::training ? "Speed-up is the ratio of samples per second."
                     : options.is_weak ? "Speed-up is the ratio of edges per second, without loading and output."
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

void measure(const ScaleOptions& options, const UserJob& job, int round, bool compares, Study& study) {
  const OwnFolder folder(std::filesystem::absolute(options.directory), "run");
  const JobRun run = run_job(job, {.folder = folder.path(), .compares = compares, .seconds = options.timeout});
  const std::string ranks = fmt::format("{} rank{}", job.ranks(), job.ranks() == 1 ? "" : "s");
  if (!run.failure.empty()) {
    fmt::print(stderr, "{}", run.outcome.last_lines());
    throw core::Error(fmt::format("the job fails on {}: {}", ranks, run.failure));
  }
  const int ranks_found =
      (job.kind() == UserJob::Kind::collectives ? run.metrics.at("topology") : run.metrics).at("ranks");
  if (!run.metrics.value("recoveries", json::array()).empty())
    throw core::Error(fmt::format("the job on {} has lost a rank, so its time does not count", ranks));
  if (ranks_found != job.working_ranks())
    throw core::Error(
        fmt::format("the job was started on {}, but MPI knows of {}; see `superstep check`", ranks, ranks_found));
  study.add({{"round", round},
             {"ranks", job.ranks()},
             {"working_ranks", job.working_ranks()},
             {"command", job.words()},
             {"checksum", run.checksum},
             {"hosts", hosts_of(run.metrics)},
             {"edges", run.metrics.value("edges", 0.0)},
             {"supersteps", run.metrics.value("supersteps", 0)},
             {"warning", caveat_of(run.metrics, job.ranks())},
             {"samples", samples_of(job, run.metrics, options.is_weak, job.ranks())}},
            run.metrics);
  fmt::print(stderr, "run {} of {} on {}: {:.2f} s\n", round, options.runs, ranks, run.outcome.seconds);
}

} // namespace

int scale(const ScaleOptions& options, const Words& words) {
  const std::vector<UserJob> jobs = scaled_jobs(words, options.is_weak, options.ranks);
  Study study(options, words, sizes_and_times_of_inputs(jobs));
  if (!study.runs().empty())
    fmt::print(stderr, "going on with the {} runs in {}\n", study.runs().size(), options.directory);
  for (const UserJob& job : jobs) fmt::print("{}\n", fmt::join(job.words(), " "));
  (void)std::fflush(stdout);
  const bool compares = !options.is_weak && promise_equal_results(jobs);
  for (int round = 1; round <= options.runs; ++round) { // so that a slow minute meets all sizes
    for (const UserJob& job : jobs)
      if (!study.has(round, job.ranks())) measure(options, job, round, compares, study);
  }
  return conclude(options, jobs.front(), study);
}

} // namespace command
