// What a rank that waits long for the others sends them: which call it is in. Small messages that no rank waits for.
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include <mpi.h>

namespace collectives::detail {

struct Announcement {
  std::uint64_t reducer = 0; ///< its identity: a communicator may inherit what was not received on an earlier one
  std::uint64_t call_number = 0, count = 0, what = 0;
  int rank = 0; ///< of the sender
};

/// Functions are local, and do not report errors of MPI: a peer that has died is noticed elsewhere.
class Announcements {
 public:
  explicit Announcements(MPI_Comm comm) : comm_(comm) {}
  /// What is still under way keeps its memory until the process ends.
  ~Announcements();
  Announcements(const Announcements&) = delete;
  Announcements& operator=(const Announcements&) = delete;

  /// Starts to send it to all other ranks.
  void send(const Announcement& announcement);
  /// Those that have arrived.
  [[nodiscard]] std::vector<Announcement> receive() const;

 private:
  /// MPI reads the words until all requests are complete: over some networks that is when the receiver looks.
  struct UnderWay {
    Announcement words;
    std::vector<MPI_Request> requests;
    UnderWay* kept_before = nullptr; ///< see keep_until_exit()
  };
  void forget_complete();
  /// Adds it to a list that is never freed, so that a leak checker still finds it in use.
  static void keep_until_exit(UnderWay* message) noexcept;

  MPI_Comm comm_;
  std::vector<std::unique_ptr<UnderWay>> under_way_;
};

} // namespace collectives::detail
