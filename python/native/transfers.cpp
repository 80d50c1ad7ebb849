#include "transfers.hpp"

#include <array>
#include <climits>

#include <fmt/format.h>

#include "core/error.hpp"

namespace python {
namespace {

/// So many bytes as a count and a type, also where they are more than an int can count.
class Bytes {
 public:
  explicit Bytes(std::size_t bytes) {
    if (bytes <= INT_MAX) {
      count = static_cast<int>(bytes);
      return;
    }
    constexpr int kBlock = 1 << 30;
    std::array<MPI_Datatype, 2> types{MPI_DATATYPE_NULL, MPI_BYTE};
    core::check_mpi(MPI_Type_contiguous(kBlock, MPI_BYTE, types.data()), "MPI_Type_contiguous");
    const std::array lengths{static_cast<int>(bytes / kBlock), static_cast<int>(bytes % kBlock)};
    const std::array<MPI_Aint, 2> places{0, static_cast<MPI_Aint>(bytes - bytes % kBlock)};
    core::check_mpi(MPI_Type_create_struct(2, lengths.data(), places.data(), types.data(), &type),
                    "MPI_Type_create_struct");
    MPI_Type_free(types.data());
    core::check_mpi(MPI_Type_commit(&type), "MPI_Type_commit");
  }
  Bytes(const Bytes&) = delete;
  Bytes& operator=(const Bytes&) = delete;
  ~Bytes() {
    if (type != MPI_BYTE) MPI_Type_free(&type);
  }

  int count = 1;
  MPI_Datatype type = MPI_BYTE;
};

int largest_tag() {
  int* value = nullptr;
  int found = 0;
  core::check_mpi(MPI_Comm_get_attr(MPI_COMM_WORLD, MPI_TAG_UB, static_cast<void*>(&value), &found),
                  "MPI_Comm_get_attr");
  return found != 0 ? *value : SHRT_MAX;
}

} // namespace

Transfers::~Transfers() {
  for (auto& [number, started] : started_) {
    if (!started.sends) MPI_Cancel(&started.request);
    MPI_Request_free(&started.request);
  }
}

std::uint64_t Transfers::start(bool sends, void* data, std::size_t bytes, int peer, std::int64_t tag) {
  if (peer >= comm_.size() || peer < (sends ? 0 : -1))
    throw core::InputError(fmt::format("a group of {} ranks has no rank {}", comm_.size(), peer));
  if (tag < 0 || tag > largest_tag())
    throw core::InputError(fmt::format("tags are below {} with this MPI", largest_tag()));
  const Bytes message(bytes);
  Started started{MPI_REQUEST_NULL, sends, peer};
  // NOLINTBEGIN(clang-analyzer-optin.mpi.MPI-Checker): test() completes the request
  if (sends) {
    core::check_mpi(
        MPI_Isend(data, message.count, message.type, peer, static_cast<int>(tag), comm_.native(), &started.request),
        "MPI_Isend");
  } else {
    core::check_mpi(MPI_Irecv(data, message.count, message.type, peer < 0 ? MPI_ANY_SOURCE : peer,
                              static_cast<int>(tag), comm_.native(), &started.request),
                    "MPI_Irecv");
  }
  started_.emplace(++count_, started);
  return count_;
  // NOLINTEND(clang-analyzer-optin.mpi.MPI-Checker)
}

std::optional<int> Transfers::test(std::uint64_t number) {
  const auto found = started_.find(number);
  if (found == started_.end()) throw core::Error("this message has failed before");
  int has_ended = 0, kind = MPI_SUCCESS;
  MPI_Status status;
  const int code = MPI_Test(&found->second.request, &has_ended, &status);
  if (code == MPI_SUCCESS && has_ended == 0) return std::nullopt;
  const Started started = found->second;
  if (started.request == MPI_REQUEST_NULL) started_.erase(found);
  if (code != MPI_SUCCESS) MPI_Error_class(code, &kind);
  if (kind == MPI_ERR_TRUNCATE) throw core::InputError("a message is longer than the tensor that receives it");
  core::check_mpi(code, "MPI_Test");
  return started.sends ? started.peer : status.MPI_SOURCE;
}

void Transfers::cancel(std::uint64_t number) {
  const auto found = started_.find(number);
  if (found != started_.end() && !found->second.sends)
    core::check_mpi(MPI_Cancel(&found->second.request), "MPI_Cancel");
}

} // namespace python
