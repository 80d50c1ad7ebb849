#include "tables/text_head.hpp"

#include <algorithm>
#include <filesystem>

#include <fmt/format.h>

#include "core/files/conversions.hpp"
#include "core/files/file_list.hpp"
#include "core/files/file_system.hpp"
#include "core/files/input_files.hpp"
#include "core/reading/compressed_stream.hpp"
#include "tables/detail/error.hpp"
#include "tables/fields.hpp"
#include "tables/table.hpp"
#include "text_file.hpp"

namespace tables {
namespace {

constexpr std::size_t kFirstStep = 4096;
constexpr std::size_t kLongestHead = std::size_t{64} << 20;

} // namespace

TextHead::TextHead(const std::string& path) : file_(path), stream_(open_text(file_)) {
  while (text_.size() < core::kByteOrderMark.size() && read_more()) {
  }
  if (text_.starts_with(core::kByteOrderMark)) begin_ = core::kByteOrderMark.size();
}

bool TextHead::read_more() {
  const std::size_t old = text_.size();
  text_.resize(old + std::max(kFirstStep, old));
  const std::size_t count = stream_->read(text_.data() + old, text_.size() - old);
  text_.resize(old + count);
  return count > 0;
}

std::string TextHead::first_bytes(std::size_t count) {
  const std::size_t begin = text_.starts_with(core::kByteOrderMark) ? core::kByteOrderMark.size() : 0;
  while (text_.size() < begin + count && read_more()) {
  }
  return text_.substr(begin, count);
}

void TextHead::read_pieces(core::FunctionRef<void(std::string_view)> take) && {
  constexpr std::size_t kPiece = std::size_t{256} << 10;
  if (text_.starts_with(core::kByteOrderMark)) text_.erase(0, core::kByteOrderMark.size());
  std::uint64_t line = 1;
  while (!text_.empty()) {
    take(text_);
    line += static_cast<std::uint64_t>(std::ranges::count(text_, '\n'));
    text_.resize(kPiece);
    text_.resize(stream_->read(text_.data(), kPiece));
  }
  if (!stream_->failure().empty()) throw FileError(file_.path(), line, stream_->failure());
}

std::string TextHead::complete_line(std::size_t& end) {
  end = text_.find('\n', begin_);
  while (end == std::string::npos) {
    const std::size_t searched = text_.size();
    if (searched - begin_ > kLongestHead) return "this line has no end: is this a text file?";
    if (!read_more()) return stream_->failure();
    end = text_.find('\n', searched);
  }
  return {};
}

std::optional<HeadLine> TextHead::take_line(std::size_t end) {
  if (end == std::string::npos && begin_ == text_.size()) return std::nullopt;
  HeadLine line;
  line.text = text_.substr(begin_, std::min(end, text_.size()) - begin_);
  line.number = ++number_;
  begin_ = end == std::string::npos ? text_.size() : end + 1;
  line.end = begin_;
  while (line.text.ends_with('\r')) line.text.pop_back();
  return line;
}

std::optional<HeadLine> TextHead::next() {
  std::size_t end = 0;
  if (const std::string reason = complete_line(end); !reason.empty())
    throw FileError(file_.path(), number_ + 1, reason);
  return take_line(end);
}

std::optional<HeadLine> TextHead::next_if_sound() {
  std::size_t end = 0;
  return complete_line(end).empty() ? take_line(end) : std::nullopt;
}

namespace {

struct Signature {
  std::string_view bytes;
  const char* reason;
  std::size_t offset = 0;
};

using namespace std::string_view_literals;

constexpr char kUtf16[] = "this is UTF-16 text: convert it (iconv -f UTF-16 -t UTF-8)";

constexpr Signature kBinary[] = {
    {"\x89HDF"sv, "this is an HDF5 file, not a text file"},
    {"\xff\xfe"sv, kUtf16},
    {"\xfe\xff"sv, kUtf16},
    {"%PDF-"sv, "this is a PDF document, not a graph"},
    {"PAR1"sv, "this is a Parquet file, not a text file"},
    {"ARROW1"sv, "this is an Arrow (Feather) file, not a text file"},
    {"FEA1"sv, "this is a Feather file of version 1: write it in version 2, or as Parquet"},
    {"Obj\x01"sv, "this is an Avro file: write it as Parquet or CSV first"},
    {"SQLite format 3"sv, "this is an SQLite database: write the table of edges as CSV first"},
    {"\x93NUMPY"sv, "this is a NumPy array: write it as text first (numpy.savetxt)"},
    {"\x80\x04\x95"sv, "this is a Python pickle: write the graph as text first"},
    {"\x80\x05\x95"sv, "this is a Python pickle: write the graph as text first"},
    {"\x7f"
     "ELF"sv,
     "this is a program, not a graph"},
    {"\x89PNG"sv, "this is a picture (PNG), not a graph"},
    {"MATLAB 5.0"sv, "this is a MATLAB file: write the matrix in Matrix Market's format first"},
    {"ustar"sv, "this is a tar archive: unpack it first, and give the file with the edges", 257},
};

[[nodiscard]] std::string_view without_space(std::string_view text) {
  return text.substr(std::min(text.find_first_not_of(" \t\r\n"), text.size()));
}

/// Takes the word that begins `text`, and the space behind it.
[[nodiscard]] std::string_view take_word(std::string_view& text) {
  const std::string_view word = text.substr(0, text.find_first_of(" \t\r\n[{"));
  text = without_space(text.substr(word.size()));
  return word;
}

/// What a graph in DOT or GML looks like: `graph [`, `strict digraph NAME {`.
[[nodiscard]] std::string graph_of_words(std::string_view text) {
  std::string_view word = take_word(text);
  if (word == "creator" || word == "version") { // GML's remarks
    const std::size_t graph = text.find("\ngraph");
    if (graph == std::string_view::npos) return {};
    text.remove_prefix(graph + 1);
    word = take_word(text);
  }
  if (word == "graph" && text.starts_with('[')) return "GML";
  if (word == "strict") word = take_word(text);
  if (word != "graph" && word != "digraph") return {};
  const std::string_view line = text.substr(0, text.find('\n'));
  return line.find('{') != std::string_view::npos ? "DOT" : "";
}

/// The name of a text format that holds graphs, or might, and is not read; `text` in small letters, without space
/// before.
[[nodiscard]] std::string unread_text_format(std::string_view text) {
  if (text.starts_with("<!doctype html") || text.starts_with("<html")) return "HTML";
  if (text.starts_with("<?xml") || text.starts_with("<graphml") || text.starts_with("<gexf")) {
    if (text.find("<graphml") != std::string_view::npos) return "GraphML";
    return text.find("<gexf") != std::string_view::npos ? "GEXF" : "XML";
  }
  if (text.starts_with("*vertices") || text.starts_with("*network")) return "Pajek";
  if (text.starts_with('{') || text.starts_with('[')) {
    const std::string_view inner = without_space(text.substr(1));
    const bool begins_value = inner.starts_with('"') || inner.starts_with('{') || inner.starts_with('[');
    if (begins_value || text.starts_with("{\n") || text.starts_with("[\n")) return "JSON";
  }
  return graph_of_words(text);
}

/// A whole object on the first line, and another one below it.
[[nodiscard]] bool is_json_lines(std::string_view head) {
  const std::size_t end = head.find('\n');
  if (!head.starts_with("{\"") || end == std::string_view::npos) return false;
  return head[head.find_last_not_of(" \r", end - 1)] == '}' && without_space(head.substr(end)).starts_with('{');
}

/// Its file has no signature, but a description beside it.
[[nodiscard]] bool is_webgraph(const std::filesystem::path& path) {
  const std::filesystem::path properties = std::filesystem::path(path).replace_extension(".properties");
  return path.extension() == ".graph" && core::path_exists(properties) &&
         core::read_small_file(properties).find("it.unimi.dsi") != std::string::npos;
}

/// For the exports of large systems, with a way to convert them. `name` stands for all parts of the table.
[[nodiscard]] std::string foreign_export(std::string_view head, const std::filesystem::path& path,
                                         const std::string& name) {
  const auto by_arrow = [&](std::string_view title, std::string_view format) {
    const bool is_one = name == path || core::is_folder(name);
    const char* const files =
        is_one ? "sys.argv[1]" : "[f for p in sys.argv[1].split(',') for f in glob.glob(p, recursive=True)]";
    const std::string dataset = fmt::format("d.dataset({}, format='{}', partitioning='hive')", files, format);
    return fmt::format("this is {}, which is not read: convert it with {}", title,
                       core::detail::conversion_by_arrow(dataset, name, is_one ? "" : ", glob"));
  };
  const bool is_binary = head.find('\0') != std::string_view::npos;
  if (head.starts_with("ORC") && is_binary) return by_arrow("an ORC file", "orc");
  if (head.starts_with('{') && (is_json_lines(head) || has_ending(path.native(), ".jsonl") ||
                                has_ending(path.native(), ".ndjson") || (name != path && head.starts_with("{\""))))
    return by_arrow("JSON Lines", "json");
  if (is_webgraph(path)) {
    return fmt::format(
        "this is a graph of WebGraph, which is not read: convert it with that project's program, "
        "webgraph to arcs {} > converted.tsv",
        core::detail::shell_word((path.parent_path() / path.stem()).native()));
  }
  // Hadoop's codecs write no signature, but a length, or zlib's header.
  const std::string ending = path.extension();
  const bool is_zlib =
      head.starts_with('x') && head.size() > 1 && (0x7800 + static_cast<unsigned char>(head[1])) % 31 == 0;
  if ((ending == ".deflate" && is_zlib) ||
      (is_binary && (ending == ".snappy" || ending == ".lz4" || ending.starts_with(".lzo")))) {
    return fmt::format(
        "this file is compressed with Hadoop's codec {}, which is not read: write it with gzip or bzip2, "
        "or unpack it with hadoop fs -text",
        ending.substr(1));
  }
  return {};
}

} // namespace

bool is_matrix_market(std::string_view head) {
  constexpr std::string_view kBanner = "%%matrixmarket";
  return lower_case(without_space(head).substr(0, kBanner.size())) == kBanner;
}

std::string foreign_format(std::string_view head) {
  for (const Signature& signature : kBinary) {
    if (head.size() > signature.offset && head.substr(signature.offset).starts_with(signature.bytes))
      return signature.reason;
  }
  if (const std::string_view compression = core::compression_in(head); !compression.empty())
    return fmt::format("the compressed data hold {} data again: decompress the file once", compression);
  if (is_matrix_market(head)) return "this is a Matrix Market file: its line of sizes would be taken for data";
  const std::string format = unread_text_format(lower_case(without_space(head.substr(0, kSignatureBytes))));
  if (format.empty()) return {};
  if (format == "HTML") return "this is a web page (HTML), not a graph: was it downloaded through a link to a page?";
  return "this is a " + format + " file, which is not read: write the graph as an edge list or CSV first";
}

void require_text(TextHead& head, const std::string& path, const std::string& name) {
  const std::string bytes = head.first_bytes(kSignatureBytes);
  std::string reason = foreign_export(bytes, path, name.empty() ? path : name);
  if (reason.empty()) reason = foreign_format(bytes);
  if (!reason.empty()) throw FileError(path, 1, reason);
}

} // namespace tables
