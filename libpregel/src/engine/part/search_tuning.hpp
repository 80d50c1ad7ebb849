// The numbers of priority_schedule.hpp. No result depends on them. Those between hosts come from 16 simulated hosts with 5 us
// and 2.5 Gbit/s, where a round takes about 0.1 ms, or as long as 4,000 arcs.
#pragma once

#include <cstdint>

namespace pregel::detail {

struct SearchTuning {
  /// On one host, before any looking ahead. A graph with hubs is searched within them.
  std::uint64_t plain_supersteps = 16;
  /// The barrier of a superstep costs about two rounds, so it then takes 3 % of the time.
  std::uint64_t rounds_of_a_superstep = 64;
  /// A bucket with this share of a rank's arcs may be worth going bottom-up.
  std::uint64_t share_of_a_large_bucket = 16;
  std::uint64_t least_large_bucket_between_hosts = 65536;

  // Arcs that a rank follows in a round beyond those that are due.
  std::uint64_t lookahead_alone = 1 << 20;    ///< some milliseconds, between two looks at interruptions
  std::uint64_t lookahead_on_one_host = 1536; ///< about as long as a round in shared memory
  /// sssp on hashed roads takes 0.94, 1, 1.01 and 1.42 times as long with 128, 256, 1,024 and 4,096 for 200,000 vertices, and
  /// 1.04, 1 and 1.39 times with 128, 256 and 640 for 1.2 million.
  std::uint64_t lookahead_without_locality = 256;
  std::uint64_t lookahead_with_hubs = 8192;     ///< two rounds, as such a graph has short paths
  std::uint64_t lookahead_with_locality = 4096; ///< one round, and up to eight by the next member
  std::uint64_t share_with_locality = 16;       ///< of a rank's arcs
  /// sssp on a web crawl takes more than twice as long with a third of it, and a little longer with twice as much.
  std::uint64_t lookahead_with_locality_and_hubs = 196608;

  /// For each vertex that was reached. Beyond that, a search on one host stops looking ahead.
  std::uint64_t most_visits_on_one_host = 3;
  std::uint64_t degree_of_a_hub = 128;
  /// These take about as long as waking the threads.
  std::uint64_t arcs_worth_spinning_threads = 1024, arcs_worth_sleeping_threads = 32768;
  /// An atomic operation takes as long as about so many plain ones.
  std::uint64_t threads_that_share_marking = 8;
  /// A bucket with one of so many vertices has one for each word of the bitmap that sorts them.
  std::uint64_t share_worth_sorting = 64;
};

inline constexpr SearchTuning kSearchTuning;

} // namespace pregel::detail
