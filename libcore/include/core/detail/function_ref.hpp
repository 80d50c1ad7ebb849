// A reference to a callable, for parameters: std::function_ref of C++26. It allocates nothing, and costs the compiler one
// small function where std::function costs a dozen.
#pragma once

#include <type_traits>

namespace core {

template <class Signature>
class FunctionRef;

/// Calls something that must outlive it.
template <class Result, class... Arguments>
class FunctionRef<Result(Arguments...)> {
 public:
  /// Refers to a lambda, a std::function or any other callable object.
  template <class Callable>
  requires(!std::is_same_v<Callable, FunctionRef>) FunctionRef(const Callable& callable)
  noexcept : callable_(&callable), call_(&call<Callable>) {}

  /// Calls it.
  Result operator()(Arguments... arguments) const { return call_(callable_, static_cast<Arguments&&>(arguments)...); }

 private:
  template <class Callable>
  static Result call(const void* callable, Arguments... arguments) {
    return static_cast<Result>((*static_cast<const Callable*>(callable))(static_cast<Arguments&&>(arguments)...));
  }

  const void* callable_;
  Result (*call_)(const void*, Arguments...);
};

} // namespace core
