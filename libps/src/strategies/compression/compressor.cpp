#include "strategies/compression/compressor.hpp"

#include <charconv>
#include <type_traits>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "core/error.hpp"
#include "core/run/option_name.hpp"

namespace ps {

// clang-format off
/// The row that `NAME_compressor()` of its own file returns.
#define COMPRESSOR(name) [] { extern CompressorInfo name##_compressor(); return name##_compressor(); }()
const std::vector<CompressorInfo>& compressors() {
  static const std::vector<CompressorInfo> all{
      COMPRESSOR(none),
      COMPRESSOR(f16),
      COMPRESSOR(bf16),
      COMPRESSOR(sign),
      COMPRESSOR(terngrad),
      COMPRESSOR(qsgd),
      COMPRESSOR(topk),
      COMPRESSOR(randomk),
      COMPRESSOR(powersgd),
  };
  return all;
}
#undef COMPRESSOR
// clang-format on

namespace {

/// The row of the table, and the amount.
std::pair<const CompressorInfo*, double> parse_scheme(std::string_view scheme) {
  const auto refusal = [scheme](const std::string& reason) {
    return core::InputError(fmt::format("{} {}: {}", core::option_name("compress"), scheme, reason));
  };
  const std::string_view name = scheme.substr(0, scheme.find(':'));
  std::vector<std::string_view> names;
  for (const CompressorInfo& info : compressors()) {
    names.push_back(info.name);
    if (info.name != name) continue;
    if (name == scheme) return {&info, info.usual_amount};
    if (info.amount.empty()) throw refusal(fmt::format("{} takes no number", name));
    double amount = 0;
    const char* const last = scheme.data() + scheme.size();
    const auto [end, error] = std::from_chars(scheme.data() + name.size() + 1, last, amount);
    if (error != std::errc{} || end != last || !info.accepts(amount))
      throw refusal(fmt::format("the number is {}", info.amount));
    return {&info, amount};
  }
  throw refusal(fmt::format("one of {}", fmt::join(names, ", ")));
}

} // namespace

std::string full_scheme_name(std::string_view scheme) {
  const auto [info, amount] = parse_scheme(scheme);
  return info->amount.empty() ? std::string(info->name) : fmt::format("{}:{}", info->name, amount);
}

template <class T>
std::unique_ptr<Compressor<T>> make_compressor(std::string_view scheme, CompressorOptions options) {
  if (options.count() == 0 || options.count() > kLargestBlock)
    throw core::InputError(fmt::format("a block has 1 to {} elements, not {}", kLargestBlock, options.count()));
  const auto [info, amount] = parse_scheme(scheme);
  options.amount = amount;
  if constexpr (std::is_same_v<T, float>)
    return info->make_float(options);
  else
    return info->make_double(options);
}

template std::unique_ptr<Compressor<float>> make_compressor(std::string_view, CompressorOptions);
template std::unique_ptr<Compressor<double>> make_compressor(std::string_view, CompressorOptions);

} // namespace ps
