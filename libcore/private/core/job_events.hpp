// The events that a rank reports to supervise (rank_reports.hpp). All functions are local, and report nothing unless
// supervise has started the job. What concerns the whole job is reported by one rank.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <nlohmann/json.hpp>

namespace core::detail {

/// The node's name in a Slurm job, and otherwise the host name.
[[nodiscard]] std::string name_of_node();
/// The rank that the launcher has given this process, before MPI can tell.
[[nodiscard]] int rank_by_launcher();

/// Adds the kind, the rank and the host to `fields`.
void report_event(std::string_view kind, nlohmann::json fields = nlohmann::json::object());
/// MPI has started, and has given this process its rank.
void report_ready(int rank, int ranks);
/// A checkpoint in `directory` is complete.
void report_checkpoint(const std::string& directory, std::uint64_t step);
/// The job goes on from the checkpoint of an earlier launch. Also logs that; `unit` is "step" or "superstep".
void announce_resume(std::string_view unit, std::uint64_t step);
/// The survivors of the `lost` ranks go on from `step`, or else from the start.
void report_recovery(const std::vector<int>& lost, std::optional<std::uint64_t> step, const std::string& text);
/// The error that ends this rank. `culprit` is the rank that caused it, unless all ranks did.
void report_error(const std::string& message, std::optional<int> culprit);
/// Returns `message`. If it ends the job, supervise is told that another launch would end alike.
std::string permanent_error(std::string message);
/// A signal ends this rank before the work has begun. Async-signal-safe.
void report_early_stop(int signal) noexcept;
/// In the process of a watchdog, which is about to kill its rank.
void report_silent_rank(const std::string& text);

} // namespace core::detail
