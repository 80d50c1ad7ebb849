// Checks that all ranks use the same options and make the same call.
#pragma once

#include <span>
#include <string>

#include "call.hpp"
#include "messages.hpp"
#include "node_memory.hpp"

namespace collectives::detail {

/// Throws core::Error on all ranks when their options differ. Collective.
void require_equal_options(const core::Communicator& comm, const AllReduceOptions& options);

/// What a rank is about to do, in two words (`where` stays 0). `workers`: of a broadcast, its root.
[[nodiscard]] Note call_signature(Kind kind, ElementType type, std::size_t element_bytes, Operation operation,
                                  Algorithm algorithm, std::size_t workers, std::size_t count) noexcept;

/// The note as a number below `marks` (a prime; 0 gives 0). Messages of calls with different marks never meet, so a
/// rank that brings another count cannot write past the end of a buffer, as some MPIs do where a message is longer than
/// the receive. Counts of equal calls have different marks unless their difference is a multiple of `marks`.
[[nodiscard]] int mark_of(const Note& note, std::uint64_t marks) noexcept;

/// Throws core::Error when the notes of all ranks (in their order; `numbers` as in Group) differ: it names each value
/// that differs and the ranks that have it.
void require_equal(std::span<const Note> notes, const std::vector<int>& numbers, std::uint64_t call_number);

/// After a round of the board at which all ranks of the node left the notes of this call.
void require_equal_notes(const Call& call, NodeMemory& node);

/// Each rank sends its note to every other one, so that each finds the same mistakes and knows who is missing.
[[nodiscard]] Task exchange_signatures(Call& call, const Group& group);

} // namespace collectives::detail
