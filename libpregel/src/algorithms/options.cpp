// Declaring and reading the options of algorithms.
#include <algorithm>

#include <fmt/format.h>

#include "pregel/algorithms/algorithm.hpp"

namespace pregel {
namespace {

/// AlgorithmOptions::numbers are doubles, which hold no larger whole number exactly.
constexpr double kLargestWholeOption = 0x1p53 - 1;

/// 1e-9, not 1e-09.
std::string default_as_text(double value) {
  std::string text = fmt::format("{:.15g}", value);
  if (const std::size_t exponent = text.find("e-0"); exponent != std::string::npos) text.erase(exponent + 2, 1);
  return text;
}

} // namespace

double AlgorithmOptions::number(const std::string& name, double usual) const {
  return numbers.contains(name) ? numbers.at(name) : usual;
}

std::string AlgorithmOptions::text(const std::string& name, const std::string& usual) const {
  return texts.contains(name) ? texts.at(name) : usual;
}

template <class T>
T AlgorithmOptions::operator[](const KernelOption<T>& option) const {
  const std::string name(option.name);
  if constexpr (std::is_same_v<T, std::string_view>)
    return texts.contains(name) ? std::string_view(texts.at(name)) : option.default_value;
  else
    return numbers.contains(name) ? static_cast<T>(numbers.at(name)) : option.default_value;
}

template <class T>
KernelOption<T>::operator Parameter() const {
  Parameter parameter{.name = name, .member = {}, .help = help, .least = least, .most = most, .variant = variant};
  if constexpr (std::is_same_v<T, std::string_view>) {
    parameter.type = Parameter::Type::text;
    parameter.default_text = default_value;
  } else if constexpr (std::is_same_v<T, std::uint64_t>) {
    parameter.type = Parameter::Type::whole;
    parameter.most = std::min(most, kLargestWholeOption);
    parameter.default_text = std::to_string(default_value);
  } else {
    parameter.default_text = default_as_text(default_value);
  }
  return parameter;
}

template struct KernelOption<double>;
template struct KernelOption<std::uint64_t>;
template struct KernelOption<std::string_view>;
template double AlgorithmOptions::operator[](const KernelOption<double>&) const;
template std::uint64_t AlgorithmOptions::operator[](const KernelOption<std::uint64_t>&) const;
template std::string_view AlgorithmOptions::operator[](const KernelOption<std::string_view>&) const;

std::string Parameter::full_help() const {
  return default_text.empty() ? std::string(help) : fmt::format("{} (default: {})", help, default_text);
}

Parameter with_member_default(Parameter parameter) {
  const AlgorithmOptions defaults;
  if (const auto* const real = std::get_if<double AlgorithmOptions::*>(&parameter.member))
    parameter.default_text = default_as_text(defaults.**real);
  if (const auto* const whole = std::get_if<std::uint64_t AlgorithmOptions::*>(&parameter.member))
    parameter.default_text = std::to_string(defaults.**whole);
  return parameter;
}

} // namespace pregel
