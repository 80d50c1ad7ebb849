#include "predefined.hpp"

#include <algorithm>
#include <cstddef>
#include <initializer_list>
#include <vector>

namespace collectives::drop_in {
namespace {

/// The operations that a type has (MPI 3.1, section 5.9.2), as bits.
enum Group : unsigned { kSum = 1, kArithmetic = 2, kBitwise = 4, kLogical = 8 };

struct PredefinedType {
  MPI_Datatype handle;
  ElementType type;
  unsigned groups;
  std::uint8_t elements;
  int bytes;
};

/// The most used come first. Sizes are asked of MPI, because those of Fortran's types depend on its compiler.
std::vector<PredefinedType> predefined_types() {
  std::vector<PredefinedType> types;
  const auto add = [&](std::initializer_list<MPI_Datatype> handles, std::initializer_list<ElementType> candidates,
                       unsigned groups, std::uint8_t elements = 1) {
    for (MPI_Datatype handle : handles) {
      int bytes = 0;
      if (handle != MPI_DATATYPE_NULL) PMPI_Type_size(handle, &bytes); // null: this MPI lacks it
      for (const ElementType type : candidates) {
        if (elements * element_bytes(type) == static_cast<std::size_t>(bytes))
          types.push_back({handle, type, groups, elements, bytes});
      }
    }
  };
  using enum ElementType;
  constexpr unsigned kNumber = kSum | kArithmetic;
  add({MPI_DOUBLE, MPI_FLOAT, MPI_DOUBLE_PRECISION, MPI_REAL, MPI_REAL4, MPI_REAL8}, {f32, f64}, kNumber);
  add({MPI_BYTE}, {u8}, kBitwise);
  add({MPI_CHAR}, {u8}, 0);
  add({MPI_INT, MPI_LONG, MPI_LONG_LONG, MPI_SHORT, MPI_SIGNED_CHAR, MPI_INT8_T, MPI_INT16_T, MPI_INT32_T, MPI_INT64_T},
      {i8, i16, i32, i64}, kNumber | kBitwise | kLogical);
  add({MPI_INTEGER, MPI_INTEGER4, MPI_INTEGER8, MPI_AINT, MPI_OFFSET, MPI_COUNT}, {i32, i64}, kNumber | kBitwise);
  add({MPI_UNSIGNED, MPI_UNSIGNED_LONG, MPI_UNSIGNED_LONG_LONG, MPI_UNSIGNED_SHORT, MPI_UNSIGNED_CHAR, MPI_UINT8_T,
       MPI_UINT16_T, MPI_UINT32_T, MPI_UINT64_T},
      {u8, u16, u32, u64}, kNumber | kBitwise | kLogical);
  add({MPI_C_BOOL, MPI_CXX_BOOL}, {u8}, kLogical);
  add({MPI_C_FLOAT_COMPLEX, MPI_C_DOUBLE_COMPLEX, MPI_CXX_FLOAT_COMPLEX, MPI_CXX_DOUBLE_COMPLEX, MPI_COMPLEX,
       MPI_DOUBLE_COMPLEX},
      {f32, f64}, kSum, 2);
  return types;
}

/// Null for other types.
const PredefinedType* find_type(MPI_Datatype type) {
  static const auto& types = *new std::vector(predefined_types()); // never destroyed: handlers of exit() may reduce
  const auto found = std::ranges::find(types, type, &PredefinedType::handle);
  return found != types.end() ? &*found : nullptr;
}

template <class T, Logic kLogic>
void apply(void* into, const void* from, std::size_t count) {
  T* const a = static_cast<T*>(into);
  const T* const b = static_cast<const T*>(from);
  for (std::size_t i = 0; i < count; ++i) {
    if constexpr (kLogic == Logic::bit_xor) a[i] = static_cast<T>(a[i] ^ b[i]);
    if constexpr (kLogic == Logic::logical_and) a[i] = static_cast<T>((a[i] != 0) & (b[i] != 0));
    if constexpr (kLogic == Logic::logical_or) a[i] = static_cast<T>((a[i] | b[i]) != 0);
    if constexpr (kLogic == Logic::logical_xor) a[i] = static_cast<T>((a[i] != 0) != (b[i] != 0));
  }
}

template <class T>
UserFunction function_for(Logic logic) {
  if (logic == Logic::bit_xor) return apply<T, Logic::bit_xor>;
  if (logic == Logic::logical_and) return apply<T, Logic::logical_and>;
  return logic == Logic::logical_or ? apply<T, Logic::logical_or> : apply<T, Logic::logical_xor>;
}

} // namespace

std::optional<Kernel> kernel_for(MPI_Datatype type, MPI_Op op) {
  const PredefinedType* const found = find_type(type);
  if (found == nullptr) return std::nullopt;
  const auto kernel = [&](Group group, Operation operation, Logic logic = Logic::none) -> std::optional<Kernel> {
    if ((found->groups & group) == 0) return std::nullopt;
    return Kernel{found->type, operation, logic, found->elements};
  };
  if (op == MPI_SUM) return kernel(kSum, Operation::sum);
  if (op == MPI_MAX) return kernel(kArithmetic, Operation::max);
  if (op == MPI_MIN) return kernel(kArithmetic, Operation::min);
  if (op == MPI_PROD) return kernel(kArithmetic, Operation::product);
  if (op == MPI_BAND) return kernel(kBitwise, Operation::bit_and);
  if (op == MPI_BOR) return kernel(kBitwise, Operation::bit_or);
  if (op == MPI_BXOR) return kernel(kBitwise, Operation::user, Logic::bit_xor);
  if (op == MPI_LAND) return kernel(kLogical, Operation::user, Logic::logical_and);
  if (op == MPI_LOR) return kernel(kLogical, Operation::user, Logic::logical_or);
  if (op == MPI_LXOR) return kernel(kLogical, Operation::user, Logic::logical_xor);
  return std::nullopt;
}

bool has_unique_result(const Kernel& kernel, std::size_t ranks) noexcept {
  using enum ElementType;
  const ElementType type = kernel.type;
  switch (kernel.operation) {
    case Operation::sum: // Open MPI's vector kernels saturate short integers
      return is_floating(type) ? ranks == 2 : element_bytes(type) > 2;
    case Operation::product: return !is_floating(type) || ranks == 2;
    case Operation::min:
    case Operation::max: // reals have NaN and two zeros; several MPIs compare unsigned integers as signed
      return type == i8 || type == i16 || type == i32 || type == i64;
    default: return true;
  }
}

UserFunction function_of(const Kernel& kernel) {
  switch (element_bytes(kernel.type)) {
    case 1: return function_for<std::uint8_t>(kernel.logic);
    case 2: return function_for<std::uint16_t>(kernel.logic);
    case 4: return function_for<std::uint32_t>(kernel.logic);
    default: return function_for<std::uint64_t>(kernel.logic);
  }
}

std::size_t bytes_of(int count, MPI_Datatype type) {
  if (count <= 0 || type == MPI_DATATYPE_NULL) return 0;
  int bytes = 0;
  if (const PredefinedType* const found = find_type(type)) // a call of MPI would be felt in a short broadcast
    bytes = found->bytes;
  else if (PMPI_Type_size(type, &bytes) != MPI_SUCCESS || bytes < 0)
    return 0;
  return static_cast<std::size_t>(count) * static_cast<std::size_t>(bytes);
}

bool is_plain(MPI_Datatype type) {
  if (find_type(type) != nullptr) return true;
  // By name: in MPI 4 it is an error to call MPI_Type_get_envelope on a type that was made with large counts.
  return type == MPI_PACKED || type == MPI_CHARACTER || type == MPI_LOGICAL || type == MPI_WCHAR || type == MPI_2INT ||
         type == MPI_LONG_DOUBLE;
}

} // namespace collectives::drop_in
