// MPI's predefined types and operations, as far as libcollectives takes them over. All functions are local, and need a
// running MPI.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <optional>

#include <mpi.h>

#include "collectives/detail/element.hpp"
#include "collectives/detail/operation.hpp"

namespace collectives::drop_in {

/// The operations on integers that MPI has beyond those of the library.
enum class Logic : std::uint8_t { none, bit_xor, logical_and, logical_or, logical_xor };

/// How libcollectives does an operation of MPI on a type of MPI.
struct Kernel {
  ElementType type = ElementType::opaque;
  Operation operation = Operation::user; ///< `user`: function_of()
  Logic logic = Logic::none;
  std::uint8_t elements = 1; ///< for one of MPI's: a complex number is two reals
  friend auto operator<=>(const Kernel&, const Kernel&) = default;
};

/// Nothing for what is left to MPI, also for what MPI does not allow.
[[nodiscard]] std::optional<Kernel> kernel_for(MPI_Datatype type, MPI_Op op);
/// Whether MPI and libcollectives give the same bits on so many ranks, in whatever order they combine the elements.
[[nodiscard]] bool has_unique_result(const Kernel& kernel, std::size_t ranks) noexcept;
/// Of a kernel that has a `logic`.
[[nodiscard]] UserFunction function_of(const Kernel& kernel);

/// Of `count` elements of any type; 0 also where the arguments are wrong, or the type has 2 GiB or more.
[[nodiscard]] std::size_t bytes_of(int count, MPI_Datatype type);
/// True for the usual predefined types without gaps, whose elements can be copied as bytes.
[[nodiscard]] bool is_plain(MPI_Datatype type);

} // namespace collectives::drop_in
