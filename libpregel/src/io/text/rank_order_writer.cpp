#include "rank_order_writer.hpp"

namespace pregel {

std::uint64_t write_sections_in_rank_order(const core::Communicator& comm, const std::string& path,
                                           std::span<const TextSection> sections) {
  TextBuffer text;
  const auto format = [&](const TextSection& section, std::size_t batch,
                          core::FunctionRef<void(std::string_view)> take) {
    if (section.fetch) section.fetch(batch);
    core::agree(comm, [&] {
      text.clear();
      section.append_lines(batch, text, {text, take});
      take(text.view());
    });
  };
  std::vector<std::uint64_t> places;
  std::uint64_t total = 0;
  for (const TextSection& section : sections) {
    std::uint64_t length = 0;
    for (std::size_t batch = 0; batch < section.batches; ++batch)
      format(section, batch, [&](std::string_view chunk) { length += chunk.size(); });
    places.push_back(total + core::exclusive_scan_sum(comm, length));
    total += core::all_reduce_value(comm, length, core::Reduce::sum);
  }
  core::SharedAtomicFile file(comm, path);
  for (std::size_t s = 0; s < sections.size(); ++s) {
    for (std::size_t batch = 0; batch < sections[s].batches; ++batch) {
      format(sections[s], batch, [&](std::string_view chunk) {
        file.write_at(std::as_bytes(std::span(chunk)), places[s]);
        places[s] += chunk.size();
      });
      file.flush(); // without a shared folder, ranks keep their bytes until then
    }
  }
  file.commit();
  return total;
}

} // namespace pregel
