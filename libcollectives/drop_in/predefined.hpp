// MPI's predefined types and operations, as far as libcollectives has them.
#pragma once

#include <optional>

#include <mpi.h>

#include "collectives/element.hpp"
#include "collectives/operation.hpp"

namespace collectives::drop_in {

/// Of the integers and reals of C and Fortran, up to 8 bytes. Local.
[[nodiscard]] inline std::optional<ElementType> element_type_for(MPI_Datatype type) {
  if (type == MPI_DOUBLE) return ElementType::f64;
  if (type == MPI_FLOAT) return ElementType::f32;
  if (type == MPI_DATATYPE_NULL) return std::nullopt; // which are also the types that this MPI lacks
  const auto is_one_of = [type](auto... types) { return ((type == types) || ...); };
  const auto of_its_size = [type](std::initializer_list<ElementType> elements) -> std::optional<ElementType> {
    int bytes = 0;
    PMPI_Type_size(type, &bytes);
    for (const ElementType element : elements)
      if (element_bytes(element) == static_cast<std::size_t>(bytes)) return element;
    return std::nullopt;
  };
  using enum ElementType;
  if (is_one_of(MPI_INT, MPI_LONG, MPI_LONG_LONG, MPI_SHORT, MPI_SIGNED_CHAR, MPI_INT8_T, MPI_INT16_T, MPI_INT32_T,
                MPI_INT64_T, MPI_INTEGER, MPI_INTEGER4, MPI_INTEGER8))
    return of_its_size({i8, i16, i32, i64});
  if (is_one_of(MPI_UNSIGNED, MPI_UNSIGNED_LONG, MPI_UNSIGNED_LONG_LONG, MPI_UNSIGNED_SHORT, MPI_UNSIGNED_CHAR,
                MPI_UINT8_T, MPI_UINT16_T, MPI_UINT32_T, MPI_UINT64_T))
    return of_its_size({u8, u16, u32, u64});
  if (is_one_of(MPI_REAL, MPI_DOUBLE_PRECISION, MPI_REAL4, MPI_REAL8)) return of_its_size({f32, f64});
  return std::nullopt;
}

/// Local.
[[nodiscard]] inline std::optional<Operation> operation_for(MPI_Op op, ElementType type) {
  if (op == MPI_SUM) return Operation::sum;
  if (op == MPI_MAX) return Operation::max;
  if (op == MPI_MIN) return Operation::min;
  if (op == MPI_PROD) return Operation::product;
  if (op == MPI_BAND && !is_floating(type)) return Operation::bit_and;
  if (op == MPI_BOR && !is_floating(type)) return Operation::bit_or;
  return std::nullopt;
}

} // namespace collectives::drop_in
