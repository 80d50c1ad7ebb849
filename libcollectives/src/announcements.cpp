#include "announcements.hpp"

#include <atomic>

#include "messages.hpp"

namespace collectives::detail {

Announcements::~Announcements() {
  int finalized = 0;
  MPI_Finalized(&finalized);
  if (finalized != 0) return;
  forget_complete();
  for (std::unique_ptr<UnderWay>& message : under_way_) {
    for (MPI_Request& request : message->requests) MPI_Request_free(&request);
    keep_until_exit(message.release());
  }
}

void Announcements::keep_until_exit(UnderWay* message) noexcept {
  static std::atomic<UnderWay*> last_kept{nullptr};
  message->kept_before = last_kept.exchange(message);
}

void Announcements::forget_complete() {
  std::erase_if(under_way_, [](const std::unique_ptr<UnderWay>& message) {
    int complete = 0;
    const int result = MPI_Testall(static_cast<int>(message->requests.size()), message->requests.data(), &complete,
                                   MPI_STATUSES_IGNORE);
    return result == MPI_SUCCESS && complete != 0;
  });
}

void Announcements::send(const Announcement& announcement) {
  forget_complete();
  int size = 0, rank = 0;
  if (MPI_Comm_size(comm_, &size) != MPI_SUCCESS || MPI_Comm_rank(comm_, &rank) != MPI_SUCCESS) return;
  auto message = std::make_unique<UnderWay>(UnderWay{announcement, {}});
  for (int peer = 0; peer < size; ++peer) {
    if (peer == rank) continue;
    MPI_Request request = MPI_REQUEST_NULL;
    if (MPI_Isend(&message->words, sizeof(Announcement), MPI_BYTE, peer, kAnnouncementTag, comm_, &request) ==
        MPI_SUCCESS)
      message->requests.push_back(request);
  }
  under_way_.push_back(std::move(message));
}

std::vector<Announcement> Announcements::receive() const {
  std::vector<Announcement> heard;
  for (;;) {
    int arrived = 0;
    MPI_Status status;
    if (MPI_Iprobe(MPI_ANY_SOURCE, kAnnouncementTag, comm_, &arrived, &status) != MPI_SUCCESS || arrived == 0)
      return heard;
    Announcement one;
    if (MPI_Recv(&one, sizeof one, MPI_BYTE, status.MPI_SOURCE, kAnnouncementTag, comm_, &status) != MPI_SUCCESS)
      return heard;
    heard.push_back(one);
  }
}

} // namespace collectives::detail
