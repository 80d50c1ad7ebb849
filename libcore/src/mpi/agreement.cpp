// How one rank's failure becomes the failure of all: a reduction finds the winner, broadcasts carry its words.
#include "core/mpi/agreement.hpp"

#include <algorithm>
#include <cstdint>
#include <limits>
#include <new>
#include <stdexcept>

#include <fmt/format.h>

#include "core/detail/out_of_memory.hpp"
#include "core/limit_error.hpp"
#include "core/mpi/collectives.hpp"

namespace core {

constexpr std::uint64_t kNoFailure = std::numeric_limits<std::uint64_t>::max();
/// Any other error comes first, as more memory would not mend it.
constexpr std::uint64_t kOrderOfLimit = kNoFailure - 1;

LocalFailure describe_current_exception() {
  try {
    throw;
  } catch (const OrderedInputError& error) {
    return {error.what(), error.exit_code(), error.order(), error.rank()};
  } catch (const detail::LimitError& error) {
    return {error.what(), error.exit_code(), kOrderOfLimit, error.rank()};
  } catch (const Error& error) {
    return {error.what(), error.exit_code(), 0, error.rank()};
  } catch (const OverLimit& error) {
    return {error.what(), ExitCode::bad_input, kOrderOfLimit};
  } catch (const std::bad_alloc& error) {
    return {describe_out_of_memory(error)};
  } catch (const std::length_error&) { // of a container
    return {describe_out_of_memory(OutOfMemory(OutOfMemory::kAbsurd))};
  } catch (const std::exception& error) {
    return {error.what()};
  } catch (...) {
    return {"unknown exception"};
  }
}

namespace {

/// What travels beside the message.
struct FailureHeader {
  std::int32_t code;
  std::int32_t rank; // -1: not agreed on before
};

template <class E>
[[noreturn]] void throw_as(E error, int rank) {
  error.set_rank(rank);
  throw error;
}

} // namespace

void agree_on_failure(const Communicator& comm, const std::optional<LocalFailure>& failure) {
  const std::uint64_t order = failure ? std::min<std::uint64_t>(failure->order, kOrderOfLimit) : kNoFailure;
  const std::uint64_t first = all_reduce_value(comm, order, Reduce::min);
  if (first == kNoFailure) return;

  const int winner = all_reduce_value(comm, order == first ? comm.rank() : comm.size(), Reduce::min);
  FailureHeader header{};
  if (failure) header = {static_cast<std::int32_t>(failure->code), failure->rank.value_or(-1)};
  header = broadcast_value(comm, header, winner);
  std::string message = broadcast_string(comm, failure ? failure->message : std::string(), winner);

  const int rank = header.rank >= 0 ? header.rank : winner;
  const auto code = static_cast<ExitCode>(header.code);
  if (first == kOrderOfLimit) throw_as(detail::LimitError(message), rank);
  if (code == ExitCode::bad_input) throw_as(InputError(message), rank);
  if (header.rank < 0 && comm.size() > 1) message += fmt::format(" (on rank {})", winner);
  throw_as(Error(message, code), rank);
}

} // namespace core
