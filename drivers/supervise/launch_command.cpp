// The difficulty is to know where the launcher's options end: `--map-by node` takes a value, `--oversubscribe` does
// not, and nothing in the words shows which. The tables below list the options with values of Open MPI 4 and 5 and of
// MPICH's Hydra; for srun they list the long options without one, which are fewer. An option of mpirun that is missing
// here would have its value taken for the program, which does no harm as long as what matters stands behind it.
#include "launch_command.hpp"

#include <algorithm>
#include <optional>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "core/parse_integer.hpp"

namespace supervise {
namespace {

constexpr std::string_view kMpirunNames =
    "mpirun mpiexec orterun prterun mpirun.openmpi mpiexec.openmpi mpirun.mpich mpiexec.mpich mpiexec.hydra";
constexpr std::string_view kMpirunRankOptions = "-n -np --np --n -c";
constexpr std::string_view kSrunName = "srun";

std::string_view base_name(std::string_view word) {
  const std::size_t slash = word.rfind('/');
  return slash == std::string_view::npos ? word : word.substr(slash + 1);
}

// Names of options, one or two dashes left out: of mpirun those with values, of srun the long ones without.
constexpr std::string_view kTwoValues = "mca gmca omca gomca pmca prtemca gprtemca pmixmca gpmixmca env genv";
// Open MPI
constexpr std::string_view kOpenMpiValue =
    "H host hostfile machinefile default-hostfile x map-by rank-by bind-to wdir wd output prefix output-filename "
    "rankfile rf timeout with-ft path preload-files stdin personality N npernode npersocket cpu-set cpu-list "
    "cpus-per-proc cpus-per-rank slot-list tune am report-uri ompi-server display dvm dvm-uri debugger "
    "launch-agent max-vm-size xterm runtime-options pset add-host add-hostfile max-restarts hnp tmpdir "
    "output-directory xml-file";
// MPICH, Intel MPI and Cray's PALS
constexpr std::string_view kHydraValue =
    "f hosts hostlist genvlist envlist ppn perhost rmk launcher launcher-exec bootstrap bootstrap-exec iface "
    "membind topolib usize order-nodes demux outfile-pattern errfile-pattern localhost gpus-per-proc s configfile "
    "prepend-pattern machine grr cpu-bind mem-bind depth";
// Also those whose value is optional and then needs the equals sign.
constexpr std::string_view kSrunAlone =
    "contiguous exclusive exact label no-kill overcommit oversubscribe overlap pty quiet preserve-env multi-prog "
    "kill-on-bad-exit quit-on-interrupt hold help usage spread-job test-only disable-status use-min-nodes "
    "unbuffered verbose reboot version immediate nice propagate bcast compress mem-bind-sort no-allocate "
    "interactive get-user-env whole share requeue no-requeue send-libs treewidth-default";

/// How many words after this option of mpirun belong to it. One dash or two make no difference.
std::size_t mpirun_values(std::string_view option, std::string_view next) {
  const std::string_view name = option.substr(option.starts_with("--") ? 2 : 1);
  if (is_listed(name, "env genv") && next.find('=') != std::string_view::npos) return 1; // -genv A=1
  if (is_listed(name, kTwoValues)) return 2;
  if (is_listed(option, kMpirunRankOptions)) return 1;
  if (name == "d") return leading_number(next) > 0 ? 1 : 0; // the depth for PALS, debugging for Open MPI
  return is_listed(name, kOpenMpiValue) || is_listed(name, kHydraValue) ? 1 : 0;
}

/// The same for srun, whose options are those of getopt: `--name=value` is one word, `-tvalue` too.
std::size_t srun_values(std::string_view option) {
  if (option.starts_with("--"))
    return option.find('=') != std::string_view::npos || is_listed(option.substr(2), kSrunAlone) ? 0 : 1;
  constexpr std::string_view kWithValue = "AaBCcDdeGiJLMmNnoPpqrSTtUWwx";
  return option.size() == 2 && kWithValue.find(option[1]) != std::string_view::npos ? 1 : 0;
}

/// The option that begins at words[at].
LauncherOption read_option(const Words& words, std::size_t at, bool srun) {
  const std::string& word = words[at];
  const std::string next = at + 1 < words.size() ? words[at + 1] : "";
  const std::size_t values = srun ? srun_values(word) : mpirun_values(word, next);
  const std::size_t dashes = word.starts_with("--") ? 2 : 1;
  const bool is_letter = srun && dashes == 1;
  const std::string spelling = word.substr(0, is_letter ? 2 : word.find('='));
  const std::string joined = word.substr(std::min(word.size(), spelling.size() + (is_letter ? 0 : 1)));
  return {spelling.substr(dashes), spelling, values > 0 ? next : joined, at, 1 + values};
}

/// Whether the launcher derives the number of ranks from it.
bool implies_ranks(const LauncherOption& option) {
  return is_listed(option.name, "N nodes npernode npersocket pernode ppn perhost w nodelist H host hosts") ||
         option.name.starts_with("ntasks-per-") || option.name.ends_with("file") || option.value.starts_with("ppr:");
}

bool has_placeholder(const std::string& word) {
  return word.find(kRanksPlaceholder) != std::string::npos;
}

int ranks_for_placeholder(int ranks) {
  if (ranks == 0) throw CommandError("{ranks} needs a number: give --ranks N, or run in a Slurm job");
  return ranks;
}

struct RankOption {
  std::size_t word = 0;
  std::size_t begin = 0;
};

/// Where the number is, if words[at] is the option that gives it.
std::optional<RankOption> rank_option(const Words& words, std::size_t at, bool srun) {
  const std::string& word = words[at];
  if (!srun) return is_listed(word, kMpirunRankOptions) ? std::optional(RankOption{at + 1, 0}) : std::nullopt;
  if (word == "-n" || word == "--ntasks") return RankOption{at + 1, 0};
  constexpr std::string_view kLong = "--ntasks=";
  if (word.starts_with(kLong)) return RankOption{at, kLong.size()};
  if (word.starts_with("-n")) return RankOption{at, 2};
  return std::nullopt;
}

int parse_ranks(std::string_view text) {
  const int ranks = core::parse_integer<int>(text).value_or(0);
  if (ranks < 1) throw CommandError(fmt::format("'{}' is not a number of ranks", text));
  return ranks;
}

/// The first word that names a launcher. Wrappers and their options (timeout -k 5 60, env A=B) come before it.
std::size_t find_launcher(const Words& words) {
  const auto found =
      std::find_if(words.begin(), words.end(), [](const std::string& word) { return is_launcher(word); });
  if (found == words.end())
    throw CommandError(fmt::format("no mpirun, mpiexec or srun in the command, nor another launcher with {{ranks}}: {}",
                                   fmt::join(words, " ")));
  return static_cast<std::size_t>(found - words.begin());
}

bool is_recovery_fault(std::string_view spec) {
  while (!spec.empty()) {
    const std::size_t comma = std::min(spec.find(','), spec.size());
    if (spec.substr(0, comma) == "where=recovery") return true;
    spec.remove_prefix(std::min(comma + 1, spec.size()));
  }
  return false;
}

/// `arguments` without the faults that restart number `restart` must not repeat.
Words without_old_faults(const Words& arguments, int restart) {
  constexpr std::string_view kOption = "--inject";
  constexpr std::string_view kJoined = "--inject=";
  const auto stays = [restart](std::string_view spec) { return restart == 1 && is_recovery_fault(spec); };
  Words kept;
  for (std::size_t at = 0; at < arguments.size(); ++at) {
    const std::string& word = arguments[at];
    if (word.starts_with(kJoined)) {
      if (stays(std::string_view(word).substr(kJoined.size()))) kept.push_back(word);
    } else if (word == kOption && at + 1 < arguments.size()) {
      const std::string& spec = arguments[++at];
      if (stays(spec)) kept.insert(kept.end(), {word, spec});
    } else {
      kept.push_back(word);
    }
  }
  return kept;
}

/// Appends the option if it is not there: the command line overrides a configuration file.
void set_spares(Words& arguments, int spares) {
  const std::string value = std::to_string(spares);
  for (std::size_t at = arguments.size(); at-- > 0;) {
    const bool is_joined = arguments[at].starts_with("--spares=");
    if (!is_joined && (at == 0 || arguments[at - 1] != "--spares")) continue;
    arguments[at] = is_joined ? "--spares=" + value : value;
    return;
  }
  arguments.insert(arguments.end(), {"--spares", value});
}

bool has_argument(const LaunchCommand& command, std::string_view name) {
  const auto arguments_begin = command.words.begin() + static_cast<std::ptrdiff_t>(command.program) + 1;
  return std::any_of(arguments_begin, command.words.end(), [name](const std::string& word) {
    return word.starts_with(name) && (word.size() == name.size() || word[name.size()] == '=');
  });
}

std::string configured_value(const LaunchCommand& command, std::string_view name) {
  for (const jobs::ConfigEntry& entry : command.config)
    if (entry.key == name.substr(2) && !entry.values.empty()) return entry.values.back();
  return {};
}

LaunchCommand parse_known_launcher(Words words, int ranks) {
  LaunchCommand command;
  command.launcher = find_launcher(words);
  const std::string launcher = words[command.launcher];
  const bool srun = base_name(launcher) == kSrunName;
  command.kind = srun ? LauncherKind::srun : LauncherKind::mpirun;
  if (std::find(words.begin() + static_cast<std::ptrdiff_t>(command.launcher), words.end(), ":") != words.end())
    throw CommandError("several programs in one job (:) are not supported");

  // Behind an option that we do not know, the number may stand among what we take for the program's words.
  const auto may_be_count = [](const std::string& word) {
    return has_placeholder(word) || is_listed(word, "-n -np --np");
  };
  bool takes_default = ranks > 0 && std::ranges::none_of(words, may_be_count);
  int nodes = 0, tasks_per_node = 0;
  std::size_t at = command.launcher + 1;
  while (at < words.size() && words[at].size() > 1 && words[at][0] == '-') {
    if (words[at] == "--") {
      ++at;
      break;
    }
    if (const std::optional<RankOption> option = rank_option(words, at, srun)) {
      if (option->word >= words.size()) throw CommandError(fmt::format("{} {} needs a number", launcher, words[at]));
      if (command.ranks > 0) throw CommandError(fmt::format("the number of ranks is given twice to {}", launcher));
      command.rank_word = option->word;
      command.rank_begin = option->begin;
      const std::string_view number = std::string_view(words[option->word]).substr(option->begin);
      command.ranks = number == kRanksPlaceholder ? ranks_for_placeholder(ranks) : parse_ranks(number);
      at = option->word + 1;
    } else {
      const LauncherOption other = read_option(words, at, srun);
      takes_default = takes_default && !implies_ranks(other);
      if (is_listed(other.name, "N nodes")) nodes = leading_number(other.value);
      if (other.name == "ntasks-per-node") tasks_per_node = leading_number(other.value);
      at += other.words;
    }
  }
  if (nodes > 0 && tasks_per_node > 0) {
    ranks = parse_ranks(std::to_string(std::int64_t{nodes} * tasks_per_node));
    takes_default = true;
  }
  if (command.ranks == 0 && takes_default) {
    words.insert(words.begin() + static_cast<std::ptrdiff_t>(command.launcher) + 1, {"-n", std::to_string(ranks)});
    command.rank_word = command.launcher + 2;
    command.ranks = ranks;
    at += 2;
  }
  if (command.ranks == 0)
    throw CommandError(fmt::format("{} is not told the number of ranks (-n N or -n {{ranks}})", launcher));
  if (at >= words.size()) throw CommandError(fmt::format("no program in the command: {}", fmt::join(words, " ")));
  command.program = at;
  command.words = std::move(words);
  return command;
}

/// The program is the first word behind {ranks} that names one of ours or Python, or else any executable file.
LaunchCommand parse_other_launcher(Words words, int ranks) {
  const auto is_known = [](const std::string& word) {
    return is_our_program(word) || base_name(word).starts_with("python");
  };
  const auto is_executable = [](const std::string& word) { return !find_executable(word).empty(); };
  const auto is_of_program = [](const std::string& word) { return word.starts_with("--checkpoint-dir"); };
  const auto count = std::ranges::find_if(words, has_placeholder);
  const auto end = std::find_if(count + 1, words.end(), is_of_program);
  auto program = std::find_if(count + 1, end, is_known);
  if (program == end) program = std::find_if(count + 1, end, is_executable);

  LaunchCommand command;
  command.kind = LauncherKind::other;
  command.ranks = ranks_for_placeholder(ranks);
  command.has_program = program != end;
  command.program = static_cast<std::size_t>((command.has_program ? program : count) - words.begin());
  command.words = std::move(words);
  return command;
}

} // namespace

bool is_our_program(std::string_view word) {
  return word.find('=') == std::string_view::npos &&
         is_listed(base_name(word), "pregel pstrain graphlearn graphgen ringbench");
}

bool is_launcher(std::string_view word) {
  if (word.find('=') != std::string_view::npos) return false; // env MPI=/usr/bin/mpirun
  const std::string_view name = base_name(word);
  return name == kSrunName || is_listed(name, kMpirunNames);
}

LaunchCommand parse_launch_command(Words words, int ranks) {
  try {
    return parse_known_launcher(words, ranks);
  } catch (const CommandError&) {
    if (std::ranges::none_of(words, has_placeholder)) throw;
  }
  return parse_other_launcher(std::move(words), ranks);
}

std::vector<LauncherOption> launcher_options(const LaunchCommand& command) {
  std::vector<LauncherOption> options;
  if (command.kind == LauncherKind::other) return options;
  for (std::size_t at = command.launcher + 1; at < command.program && command.words[at] != "--";) {
    options.push_back(read_option(command.words, at, command.kind == LauncherKind::srun));
    at += options.back().words;
  }
  return options;
}

bool has_launcher_option(const LaunchCommand& command, std::string_view names) {
  return std::ranges::any_of(launcher_options(command),
                             [names](const LauncherOption& option) { return is_listed(option.name, names); });
}

LaunchCommand with_launcher_options(LaunchCommand command, std::string_view dropped, const Words& added) {
  const auto word_at = [&](std::size_t at) { return command.words.begin() + static_cast<std::ptrdiff_t>(at); };
  std::vector<LauncherOption> options = launcher_options(command);
  std::ranges::reverse(options);
  for (const LauncherOption& option : options) {
    if (!is_listed(option.name, dropped)) continue;
    command.words.erase(word_at(option.word), word_at(option.word + option.words));
    command.program -= option.words;
    if (command.rank_word > option.word) command.rank_word -= option.words;
  }
  command.words.insert(word_at(command.launcher + 1), added.begin(), added.end());
  command.program += added.size();
  command.rank_word += added.size();
  return command;
}

Words words_on_ranks(const LaunchCommand& command, int ranks) {
  const auto arguments_begin = command.words.begin() + static_cast<std::ptrdiff_t>(command.program) + 1;
  Words words = replaced({command.words.begin(), arguments_begin}, kRanksPlaceholder, std::to_string(ranks));
  if (command.kind != LauncherKind::other)
    words[command.rank_word].replace(command.rank_begin, std::string::npos, std::to_string(ranks));
  words.insert(words.end(), arguments_begin, command.words.end());
  return words;
}

Words relaunch_words(const LaunchCommand& command, const Relaunch& relaunch) {
  const auto arguments_begin = command.words.begin() + static_cast<std::ptrdiff_t>(command.program) + 1;
  Words result = words_on_ranks(command, relaunch.ranks);
  result.resize(command.program + 1);

  Words arguments = without_old_faults(Words(arguments_begin, command.words.end()), relaunch.restart);
  const int spares = spares_of(command), lost = command.ranks - relaunch.ranks;
  if (spares > 0 && lost > 0) set_spares(arguments, std::max(0, spares - lost));
  result.insert(result.end(), arguments.begin(), arguments.end());
  if (relaunch.resume && !has_argument(command, "--resume")) result.emplace_back("--resume");
  return result;
}

std::string program_option(const LaunchCommand& command, std::string_view name) {
  std::string value = configured_value(command, name);
  for (std::size_t i = command.program + 1; i < command.words.size(); ++i) {
    const std::string& word = command.words[i];
    if (word == name && i + 1 < command.words.size()) value = command.words[i + 1];
    if (word.starts_with(name) && word.size() > name.size() && word[name.size()] == '=')
      value = word.substr(name.size() + 1);
  }
  return value;
}

int spares_of(const LaunchCommand& command) {
  return leading_number(program_option(command, "--spares"));
}

bool tolerates_deaths(const LaunchCommand& command) {
  const auto launcher = command.words.begin() + static_cast<std::ptrdiff_t>(command.launcher);
  const auto program = command.words.begin() + static_cast<std::ptrdiff_t>(command.program);
  return std::any_of(launcher, program, [](const std::string& word) { return word.starts_with("--with-ft"); });
}

bool program_has_option(const LaunchCommand& command, std::string_view name) {
  return has_argument(command, name) || !configured_value(command, name).empty();
}

} // namespace supervise
