#include "core/run/started_alike.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <set>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <link.h>
#include <nlohmann/json.hpp>

#include "core/error.hpp"
#include "core/mpi/collectives.hpp"
#include "core/parse_integer.hpp"
#include "core/random.hpp"
#include "core/run/metrics.hpp"

namespace core {
namespace {

constexpr std::size_t kMostShown = 4; // settings, values of one of them, and ranks that have the same

std::uint64_t hash_of(std::string_view text) {
  std::uint64_t hash = text.size(); // of our own, as ranks may have other standard libraries
  for (const char c : text) hash = mix64(hash ^ static_cast<unsigned char>(c));
  return hash;
}

/// Settings as bytes that travel, and back. Names and values come from command lines and hold no zero byte.
std::string pack(const Settings& settings) {
  std::string text;
  for (const auto& [name, value] : settings) text.append(name).append(1, '\0').append(value).append(1, '\0');
  return text;
}

Settings unpack(std::string_view text) {
  const auto next = [&text] {
    const std::size_t end = text.find('\0');
    std::string word(text.substr(0, end));
    text.remove_prefix(end + 1);
    return word;
  };
  Settings settings;
  while (!text.empty()) {
    std::string name = next();
    settings[std::move(name)] = next();
  }
  return settings;
}

/// "a, b and c"; of many the first ones and how many there are besides.
std::string list_of(std::vector<std::string> parts, const char* others) {
  const std::size_t hidden = parts.size() > kMostShown ? parts.size() - kMostShown + 1 : 0;
  parts.resize(parts.size() - hidden);
  if (hidden > 0) parts.push_back(fmt::format("{} other {}", hidden, others));
  const std::string last = std::exchange(parts.back(), {});
  parts.pop_back();
  return parts.empty() ? last : fmt::format("{} and {}", fmt::join(parts, ", "), last);
}

std::string ranks_in_words(const std::vector<std::size_t>& ranks) {
  std::vector<std::string> numbers;
  for (const std::size_t rank : ranks) numbers.push_back(std::to_string(rank));
  return fmt::format("{} {}", ranks.size() == 1 ? "rank" : "ranks", list_of(std::move(numbers), "ones"));
}

/// Of one setting; nothing if the ranks agree on it.
std::optional<std::string> difference_in(const std::string& name, std::span<const Settings> ranks) {
  std::vector<std::pair<std::string, std::vector<std::size_t>>> groups; // in the order of their first ranks
  for (std::size_t rank = 0; rank < ranks.size(); ++rank) {
    const auto found = ranks[rank].find(name);
    const std::string value = found == ranks[rank].end() ? "not given" : found->second;
    auto group = std::ranges::find(groups, value, &decltype(groups)::value_type::first);
    if (group == groups.end()) group = groups.insert(groups.end(), {value, {}});
    group->second.push_back(rank);
  }
  if (groups.size() < 2) return std::nullopt;
  std::vector<std::string> values;
  for (const auto& [value, having] : groups) values.push_back(fmt::format("{} on {}", value, ranks_in_words(having)));
  return fmt::format("{} is {}", name, list_of(std::move(values), "values"));
}

/// The note that `ld --build-id` writes: a hash of the whole program. Empty without one.
std::string linker_build_id() {
  std::string id;
  // The first object is the program itself.
  dl_iterate_phdr(
      [](dl_phdr_info* object, std::size_t, void* result) {
        for (std::size_t i = 0; i < object->dlpi_phnum; ++i) {
          const auto& segment = object->dlpi_phdr[i];
          if (segment.p_type != PT_NOTE) continue;
          const auto* const notes = reinterpret_cast<const char*>(object->dlpi_addr + segment.p_vaddr);
          const auto padded = [](std::size_t bytes) { return (bytes + 3) / 4 * 4; };
          for (std::size_t at = 0; at + sizeof(ElfW(Nhdr)) <= segment.p_memsz;) {
            ElfW(Nhdr) note;
            std::memcpy(&note, notes + at, sizeof note);
            const char* const name = notes + at + sizeof note;
            const char* const content = name + padded(note.n_namesz);
            if (note.n_type == NT_GNU_BUILD_ID && std::string_view(name, note.n_namesz) == std::string_view("GNU\0", 4))
              for (std::size_t byte = 0; byte < note.n_descsz; ++byte)
                *static_cast<std::string*>(result) += fmt::format("{:02x}", static_cast<unsigned char>(content[byte]));
            at += sizeof note + padded(note.n_namesz) + padded(note.n_descsz);
          }
        }
        return 1;
      },
      &id);
  return id;
}

std::optional<int> number_in(const char* text) {
  if (text == nullptr) return std::nullopt;
  return parse_integer<int>(text);
}

} // namespace

std::optional<std::string> difference_of(std::span<const Settings> ranks) {
  std::set<std::string> names;
  for (const Settings& settings : ranks)
    for (const auto& [name, value] : settings) names.insert(name);
  std::vector<std::string> differences;
  for (const std::string& name : names)
    if (auto difference = difference_in(name, ranks)) differences.push_back(std::move(*difference));
  if (differences.empty()) return std::nullopt;
  const std::size_t hidden = differences.size() - std::min(differences.size(), kMostShown);
  differences.resize(differences.size() - hidden);
  return fmt::format("{}{}", fmt::join(differences, "; "), hidden == 0 ? "" : fmt::format("; and {} more", hidden));
}

void require_same_settings(const Communicator& comm, const Settings& settings) {
  if (comm.size() == 1) return;
  const std::string mine = pack(settings);
  // The least hash, and the complement of the greatest.
  std::array<std::uint64_t, 2> range{hash_of(mine), ~hash_of(mine)};
  all_reduce(comm, std::span<std::uint64_t>(range), Reduce::min);
  if (range[0] == ~range[1]) return;

  std::vector<std::size_t> lengths;
  const std::vector<char> all = gather_varying(comm, std::span(mine.data(), mine.size()), 0, &lengths);
  std::string difference;
  if (comm.rank() == 0) {
    std::vector<Settings> ranks;
    const char* next = all.data();
    for (const std::size_t length : lengths) {
      ranks.push_back(unpack({next, length}));
      next += length;
    }
    difference = difference_of(ranks).value_or("their settings differ");
  }
  InputError error("ranks were not started alike: " + broadcast_string(comm, difference, 0));
  error.set_rank(0); // known to all
  throw error;
}

std::string build_identity() {
  const nlohmann::json stamp = build_stamp();
  const auto word = [&stamp](const char* key) { return stamp.at(key).get<std::string>(); };
  std::string id = linker_build_id();
  if (id.empty()) id = fmt::format("{} {}", word("compiler"), word("build_flags"));
  return fmt::format("{} (commit {}, build {})", word("version"), word("commit"), id.substr(0, id.find('\0')));
}

std::optional<std::string> warning_of_separate_jobs(int ranks, const char* (*variable)(const char* name)) {
  struct Launcher {
    const char* size;
    const char* rank;
  };
  // The innermost launcher counts: an mpirun within a job of Slurm sets its own variables. SLURM_NTASKS states how many
  // tasks a job may have, and stands also in the environment of what is started alone; SLURM_STEP_NUM_TASKS is of one
  // srun.
  constexpr Launcher kLaunchers[] = {{"OMPI_COMM_WORLD_SIZE", "OMPI_COMM_WORLD_RANK"},
                                     {"PMI_SIZE", "PMI_RANK"},
                                     {"SLURM_STEP_NUM_TASKS", "SLURM_PROCID"}};
  if (ranks != 1) return std::nullopt;
  for (const auto& [size_name, rank_name] : kLaunchers) {
    const std::optional<int> size = number_in(variable(size_name));
    if (!size) continue;
    if (*size <= 1 || number_in(variable(rank_name)).value_or(0) != 0) return std::nullopt;
    return fmt::format(
        "warning: the launcher has started {} processes ({}), but MPI knows of one: each runs the whole job by itself "
        "and writes the same files. Start them with the mpirun of the MPI that the program was built with, or with "
        "srun and its plugin pmix",
        *size, size_name);
  }
  return std::nullopt;
}

} // namespace core
