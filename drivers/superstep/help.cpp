#include "help.hpp"

#include <string>
#include <string_view>
#include <vector>

#include <fmt/format.h>

#include "options/help_text.hpp"

namespace command {
namespace {

struct HelpPage {
  std::string name, summary, description, usage, example;
  std::vector<std::string_view> options;
};

constexpr const char* kOverallUsage = "check|drill|scale [strong|weak] [OPTIONS] [-- mpirun -n P [PROGRAM ARGS...]]";
constexpr const char* kCommonHelp =
    "After --, give the launcher with its flags, and then the job. For a launcher other than mpirun and srun, write "
    "{ranks} in place of the number of ranks, and give --ranks. Without a launcher, mpirun starts one rank per task of "
    "the Slurm job, or two ranks outside Slurm.\n\n"
    "The exit code is 1 if something has failed, and 2 for a wrong command.";

std::vector<HelpPage> help_pages() {
  const HelpPage check{
      .name = "check",
      .summary = "test whether an allocation is ready for jobs",
      .description =
          "`superstep check` is a short test of an allocation (the nodes given to a job). It checks "
          "that all nodes have the same build, how ranks are bound to cores, latency and bandwidth, the "
          "memory and the temporary folder of each node, a file that all ranks write, checkpoint speed, one-sided "
          "communication, a small training job, and whether a job "
          "survives a killed rank and a lost node. Each warning or failure names its remedy. If you "
          "start the check itself with mpirun, it skips the training job and the tests that kill ranks.",
      .usage = "check --dir DIR [OPTIONS] [-- mpirun -n P]",
      .example = "superstep check --dir . -- mpirun -n 2",
      .options = {"dir", "json", "timeout", "ranks"}};
  const HelpPage drill{
      .name = "drill",
      .summary = "kill ranks of your own job, and compare the results",
      .description =
          "`superstep drill` runs your own job without faults, and then once for each fault: a killed rank, a frozen "
          "rank or a lost node. It compares the results, and prints a timeline with the time lost. If the job is a "
          "script, write {output} in place of its result file.",
      .usage = "drill [OPTIONS] -- mpirun -n P PROGRAM ARGS...",
      .example = "superstep drill -- mpirun -n 2 pregel pagerank --generate kron:scale=14 --checkpoint-dir ck",
      .options = {"kills", "freezes", "lost-nodes", "victims", "between", "seed", "tolerance", "keep", "dir", "json",
                  "timeout", "ranks"}};
  const HelpPage scale{
      .name = "scale",
      .summary = "measure how your own job scales with the number of ranks",
      .description =
          "`superstep scale strong` or `weak` runs your own job of pregel, pstrain or ringbench on each number of "
          "--ranks in turn, and writes scaling.csv and scaling.html. In the job, {ranks} stands for the number of "
          "ranks. "
          "Repeat the command to continue an interrupted study. Without a job, it writes the report of the study in "
          "--dir.",
      .usage = "scale strong|weak --ranks N,N,... [OPTIONS] -- mpirun PROGRAM ARGS...",
      .example = "superstep scale strong --ranks 1,2 -- mpirun pregel pagerank --generate kron:scale=14",
      .options = {"ranks", "runs", "dir", "timeout"}};
  return {check, drill, scale};
}

std::string overview_page() {
  std::vector<jobs::HelpEntry> commands;
  for (const HelpPage& page : help_pages()) commands.push_back({page.name, page.summary});
  return jobs::help_header("Tests an allocation, and the recovery and scaling of your own job.",
                           fmt::format("superstep {}", kOverallUsage)) +
         jobs::help_list("Commands", commands) +
         jobs::help_paragraphs(
             "\n`superstep COMMAND --help` shows a command's options and an example, --help-all shows all.");
}

std::string help_page_of(const CLI::App& app, const std::string& subject) {
  const std::vector<std::string> subjects{"check", "drill", "scale"};
  for (const HelpPage& page : help_pages()) {
    if (page.name != subject) continue;
    return jobs::help_header(page.description, "superstep " + page.usage) +
           jobs::help_list("Example", {jobs::HelpEntry{page.example}}) +
           jobs::help_list("Options", jobs::option_entries(app, page.options, subject, subjects)) + "\n" +
           jobs::help_paragraphs(kCommonHelp);
  }
  return overview_page();
}

} // namespace

jobs::TableCommand superstep_command() {
  std::string description;
  std::vector<jobs::HelpEntry> examples;
  for (const HelpPage& page : help_pages()) {
    description += page.description + "\n\n";
    examples.push_back({page.example});
  }
  return {.name = "superstep",
          .description = description + kCommonHelp,
          .footer = jobs::help_list("Examples", examples),
          .syntax = {kOverallUsage, help_page_of}};
}

} // namespace command
