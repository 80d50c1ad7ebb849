#include "xml_census.hpp"

#include <algorithm>
#include <string_view>

#include <fmt/format.h>

#include "core/detail/out_of_memory.hpp"
#include "core/threads/interruption.hpp"
#include "core/threads/memory.hpp"
#include "io/text/text_head.hpp"
#include "pregel/error.hpp"

namespace pregel {
namespace {

/// Up to eight letters as a number.
constexpr std::uint64_t packed_letters(std::string_view name) {
  std::uint64_t word = 0;
  for (const char letter : name) word = word << 8U | static_cast<unsigned char>(letter);
  return word;
}

class XmlCounter {
 public:
  XmlCensus census;

  void add(std::string_view text) {
    census.bytes += text.size();
    while (!text.empty()) {
      if (state_ == State::name) {
        take_letter(text.front());
        text.remove_prefix(1);
        continue;
      }
      const std::string_view run = text.substr(0, text.find(state_ == State::text ? '<' : '>'));
      if (state_ == State::tag) census.attributes += static_cast<std::uint64_t>(std::ranges::count(run, '='));
      if (state_ == State::tag && !run.empty()) is_open_ = is_open_ && run.back() != '/';
      has_text_ = has_text_ || (state_ == State::text && run.find_first_not_of(" \t\r\n") != std::string_view::npos);
      if (run.size() == text.size()) return;
      text.remove_prefix(run.size() + 1);
      state_ = state_ == State::text ? State::name : State::text;
    }
  }

 private:
  enum class State : std::uint8_t { text, name, tag };

  void take_letter(char letter) {
    if (static_cast<unsigned char>(letter) > ' ' && letter != '/' && letter != '>') {
      name_ = letter == ':' ? 0 : name_ << 8U | static_cast<unsigned char>(letter);
      return;
    }
    const bool closes = name_ == 0 && letter == '/';
    // Blanks are kept only if they are all that an element has.
    census.tree_nodes += (has_text_ || (closes && is_open_) ? 1 : 0) + (closes ? 0 : 1);
    census.nodes += name_ == packed_letters("node") ? 1 : 0;
    census.edges += name_ == packed_letters("edge") ? 1 : 0;
    census.data += name_ == packed_letters("data") ? 1 : 0;
    is_open_ = letter != '/';
    has_text_ = false;
    name_ = 0;
    state_ = letter == '>' ? State::text : State::tag;
  }

  State state_ = State::text;
  std::uint64_t name_ = 0; // without its prefix
  bool is_open_ = false;   // the last tag has begun an element, and not ended it
  bool has_text_ = false;  // since that tag
};

} // namespace

// pugixml parses a copy of the text. Its nodes have eight words, and its attributes five.
std::uint64_t XmlCensus::document_bytes() const noexcept {
  return 2 * bytes + sizeof(void*) * (8 * tree_nodes + 5 * attributes);
}

XmlCensus take_xml_census(const std::string& path) {
  const std::uint64_t most = core::machine_bytes();
  XmlCounter counter;
  TextHead(path).read_pieces([&](std::string_view piece) {
    core::interruption_point();
    counter.add(piece);
    if (counter.census.document_bytes() > most)
      throw FileError(path, 1,
                      fmt::format("XML is read into memory as a whole, and this takes more than the machine's {}",
                                  core::bytes_text(most)));
  });
  return counter.census;
}

} // namespace pregel
