#include <algorithm>
#include <array>
#include <cmath>
#include <cstring>
#include <limits>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "core/mpi/agreement.hpp"
#include "core/reading/compressed_stream.hpp"
#include "core/reading/table_record.hpp"
#include "data/line_reader.hpp"
#include "data/number_field.hpp"
#include "data/part.hpp"
#include "data/readers.hpp"

namespace ps {
namespace {

constexpr std::string_view kSeparators = ",;\t";
constexpr const char* kUsualLabel = "label";

/// Why a line cannot be taken apart into fields.
const char* why_torn(std::string_view line) {
  return line.find('\0') != std::string_view::npos
             ? "this line holds a zero byte: is this a text file?"
             : "a quote is not closed on this line, or something follows it: a row is one line";
}

/// The one that the line has most of, outside quotes.
char separator_of(std::string_view line) {
  std::array<std::size_t, kSeparators.size()> counts{};
  bool quoted = false;
  for (const char c : line) {
    if (c == '"') quoted = !quoted;
    const std::size_t which = quoted ? std::string_view::npos : kSeparators.find(c);
    if (which != std::string_view::npos) ++counts[which];
  }
  return kSeparators[static_cast<std::size_t>(std::ranges::max_element(counts) - counts.begin())];
}

bool is_number(const std::string& text) {
  double value = 0;
  return read_any_real(text.data(), text.data() + text.size(), value) == text.data() + text.size();
}

/// A number, blanks, and `index:`.
bool begins_like_libsvm(std::string_view line) {
  const std::size_t blank = line.find_first_of(" \t"), index = line.find_first_not_of(" \t", blank);
  const std::size_t colon = line.find_first_not_of("0123456789", index);
  return colon != std::string_view::npos && colon > index && line[colon] == ':' &&
         is_number(std::string(line.substr(0, blank)));
}

template <class T>
class TableParser {
 public:
  /// `header` is line `line` of the file.
  TableParser(const std::string& path, const DataOptions& options, std::string_view header, unsigned long long line)
      : path_(path), options_(options), line_(line), grammar_(separator_of(header), true) {
    auto names = grammar_.split(header);
    if (!names) fail(why_torn(header));
    names_ = std::move(*names);
    if (std::ranges::all_of(names_, is_number))
      fail(fmt::format("{} is no line with the names of columns, which a table begins with", in_quotes(header)));
    find_label();
    find_features();
  }

  /// Appends the row to `share`. A line end follows `text`.
  void parse(std::string_view text, unsigned long long line, Examples<T>& share) {
    line_ = line;
    const std::size_t first = share.dense.size();
    share.dense.resize(first + columns.features.size());
    T label{0};
    const char *p = text.data(), *const end = p + text.size();
    for (std::size_t column = 0; column < names_.size(); ++column) {
      if (column > 0 && *p++ != grammar_.separator())
        fail(fmt::format("{} fields, the first line has {}", column, names_.size()));
      std::string_view field;
      if ((p = grammar_.take_field(p, field, scratch_)) == nullptr) fail(why_torn(text));
      if (column == label_)
        label = label_in(field);
      else if (place_[column] != kLeftOut)
        share.dense[first + place_[column]] = number_in(field, column);
    }
    if (p != end) fail(fmt::format("more than {} fields, as many as the first line has", names_.size()));
    share.labels.push_back(label);
    ++share.rows;
  }

  TableColumns columns;
  LabelRange labels;

 private:
  static constexpr std::size_t kLeftOut = std::numeric_limits<std::size_t>::max();

  [[noreturn]] void fail(const std::string& reason) const {
    throw core::OrderedInputError(fmt::format("{}:{}: {}", path_, line_, reason), line_);
  }

  /// Index of the column of this name, kLeftOut if there is none.
  [[nodiscard]] std::size_t find(const std::string& name) const {
    const auto found = std::ranges::find(names_, name);
    if (found == names_.end()) return kLeftOut;
    if (std::find(found + 1, names_.end(), name) != names_.end()) fail(fmt::format("two columns {}", in_quotes(name)));
    return static_cast<std::size_t>(found - names_.begin());
  }

  void find_label() {
    columns.label = options_.columns.label.empty() ? kUsualLabel : options_.columns.label;
    label_ = find(columns.label);
    if (label_ != kLeftOut) return;
    if (!options_.unknown_labels)
      fail(fmt::format("no column {} for the labels; there are {}", in_quotes(columns.label), list_of_names()));
    labels.unknown = true;
  }

  void find_features() {
    place_.assign(names_.size(), kLeftOut);
    columns.features = options_.columns.features;
    if (columns.features.empty()) {
      for (std::size_t column = 0; column < names_.size(); ++column)
        if (column != label_ && !names_[column].empty()) columns.features.push_back(names_[column]);
    }
    if (options_.features != 0 && columns.features.size() != options_.features)
      fail(fmt::format("{} columns of features, the model has {}", columns.features.size(), options_.features));
    for (std::size_t feature = 0; feature < columns.features.size(); ++feature) {
      const std::size_t column = find(columns.features[feature]);
      if (column == kLeftOut)
        fail(fmt::format("no column {}, which the model needs", in_quotes(columns.features[feature])));
      place_[column] = feature;
    }
  }

  [[nodiscard]] std::string list_of_names() const {
    constexpr std::size_t kMostShown = 10;
    std::vector<std::string> shown;
    for (const std::string& name : names_)
      if (shown.size() < kMostShown) shown.push_back(in_quotes(name));
    return fmt::format("{}{}", fmt::join(shown, ", "), names_.size() > kMostShown ? ", …" : "");
  }

  [[nodiscard]] T number_in(std::string_view field, std::size_t column) const {
    field = core::trimmed(field); // what stands in quotes may have blanks, too
    if (field.empty()) fail(fmt::format("column {}: the field is empty", in_quotes(names_[column])));
    double value = 0;
    const char* const end = field.data() + field.size();
    if (read_real(field.data(), end, value) != end)
      fail(fmt::format("column {}: {}", in_quotes(names_[column]), why_not_a_number(field)));
    if (std::abs(value) > static_cast<double>(std::numeric_limits<T>::max()))
      fail(fmt::format("column {}: {} is too large for single precision", in_quotes(names_[column]), in_quotes(field)));
    return static_cast<T>(value);
  }

  T label_in(std::string_view field) {
    if (options_.unknown_labels && core::trimmed(field).empty()) {
      labels.unknown = true;
      return T{0};
    }
    const auto label = static_cast<T>(clamp_label(static_cast<double>(number_in(field, label_)), options_, labels));
    const std::string reason = check_label(static_cast<double>(label), options_, line_, labels);
    if (!reason.empty()) fail(reason);
    return label;
  }

  const std::string& path_;
  const DataOptions& options_;
  unsigned long long line_;
  core::RecordGrammar grammar_;
  std::string scratch_; // of a field in quotes
  std::vector<std::string> names_;
  std::vector<std::size_t> place_; // of each column among the features
  std::size_t label_ = kLeftOut;
};

} // namespace

bool looks_like_table(const std::string& path) {
  std::string name = name_of(path);
  std::ranges::transform(name, name.begin(), [](char c) { return c >= 'A' && c <= 'Z' ? char(c - 'A' + 'a') : c; });
  const std::string_view plain = core::unpacked_name(name);
  const bool by_name = plain.ends_with(".csv") || plain.ends_with(".tsv");
  std::string head(std::size_t{1} << 16, '\0');
  try {
    head.resize(ByteSource(path).read(head));
  } catch (const core::InputError&) {
    return by_name; // the reader meets the damage again, and knows the line
  }
  for (std::string_view rest = head; !rest.empty();) {
    std::string_view line = rest.substr(0, rest.find('\n'));
    rest.remove_prefix(std::min(line.size() + 1, rest.size()));
    line = line.substr(0, line.find('#')); // where libsvm text has a comment
    while (!line.empty() && std::strchr(" \t\r", line.back()) != nullptr) line.remove_suffix(1);
    line = core::trimmed(line);
    if (line.empty() || line == core::kByteOrderMark) continue;
    if (by_name) return !begins_like_libsvm(line);
    return line.find(':') == std::string_view::npos && line.find_first_of(kSeparators) != std::string_view::npos;
  }
  return by_name;
}

template <class T>
Part<T> read_table(const std::string& path, const DataOptions& options, const WorkerRows& rows) {
  ByteSource source(path);
  LineReader lines(source);
  const auto next_row = [&lines](std::string_view& line) {
    while (lines.next(line))
      if (!core::trimmed(line).empty()) return true;
    return false;
  };
  Part<T> part;
  part.name = name_of(path);
  part.shares.resize(rows.shares());
  std::string_view line;
  if (!next_row(line)) return part;
  TableParser<T> parser(path, options, line, lines.number());
  while ((options.max_rows == 0 || part.rows < options.max_rows) && next_row(line)) {
    const std::size_t share = rows.share_of(part.rows++);
    if (share == WorkerRows::kNotMine) continue;
    parser.parse(line, lines.number(), part.shares[share]);
    part.spiller.added(part.shares, share, options.memory_limit);
  }
  part.features = parser.columns.features.size();
  part.columns = parser.columns;
  part.labels = parser.labels;
  return part;
}

template Part<float> read_table(const std::string&, const DataOptions&, const WorkerRows&);
template Part<double> read_table(const std::string&, const DataOptions&, const WorkerRows&);

} // namespace ps
