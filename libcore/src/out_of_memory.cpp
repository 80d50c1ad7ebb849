#include "core/detail/out_of_memory.hpp"

#include <atomic>
#include <cmath>

#include <fmt/format.h>

#include "core/memory_advice.hpp"

namespace core {
namespace {

std::atomic<std::string (*)()> phase_source{[] { return std::string(); }};
std::atomic<const char*> memory_advice{nullptr};

} // namespace

void detail::set_memory_advice(const char* advice) noexcept {
  memory_advice = advice;
}

void detail::set_phase_source(std::string (*phase)()) noexcept {
  phase_source = phase;
}

std::string detail::present_phase() {
  return phase_source.load()();
}

std::string bytes_text(std::uint64_t bytes) {
  const double x = static_cast<double>(bytes);
  if (bytes != 0 && x < 1e6) return fmt::format("{:.0f} kB", std::ceil(x / 1e3));
  return x < 1e9 ? fmt::format("{:.0f} MB", x / 1e6) : fmt::format("{:.1f} GB", x / 1e9);
}

std::string describe_out_of_memory(const std::bad_alloc& error) {
  if (dynamic_cast<const OverLimit*>(&error) != nullptr) return error.what();
  std::string text = "out of memory";
  if (const std::string phase = detail::present_phase(); !phase.empty()) text += fmt::format(" ({})", phase);
  const auto* const known = dynamic_cast<const OutOfMemory*>(&error);
  constexpr std::size_t kSmall = 1'000'000;
  if (known != nullptr && known->bytes() == OutOfMemory::kAbsurd)
    return text + ": more was asked for than any machine has";
  if (known != nullptr)
    text += fmt::format(": {} were asked for",
                        known->bytes() < kSmall ? fmt::format("{} bytes", known->bytes()) : bytes_text(known->bytes()));
  const char* const advice = memory_advice;
  return advice != nullptr ? text + "; " + advice : text;
}

} // namespace core
