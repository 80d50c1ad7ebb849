#include "rank_order_writer.hpp"

namespace pregel {

std::uint64_t write_sections_in_rank_order(
    const core::Communicator& comm, const std::string& path, std::size_t sections,
    core::FunctionRef<void(std::size_t, TextBuffer&, const LineDone&)> append_lines) {
  const auto format = [&](std::size_t section, core::FunctionRef<void(std::string_view)> take) {
    core::agree(comm, [&] {
      TextBuffer text;
      append_lines(section, text, {text, take});
      take(text.view());
    });
  };
  std::vector<std::uint64_t> places(sections);
  std::uint64_t total = 0;
  for (std::size_t section = 0; section < sections; ++section) {
    std::uint64_t length = 0;
    format(section, [&](std::string_view chunk) { length += chunk.size(); });
    places[section] = total + core::exclusive_scan_sum(comm, length);
    total += core::all_reduce_value(comm, length, core::Reduce::sum);
  }
  core::SharedAtomicFile file(comm, path);
  for (std::size_t section = 0; section < sections; ++section) {
    format(section, [&](std::string_view chunk) {
      file.write_at(std::as_bytes(std::span(chunk)), places[section]);
      places[section] += chunk.size();
    });
  }
  file.commit();
  return total;
}

} // namespace pregel
