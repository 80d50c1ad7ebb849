#include <algorithm>
#include <cmath>
#include <cstring>
#include <iterator>
#include <limits>
#include <set>
#include <sstream>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"
#include "core/parse_integer.hpp"
#include "core/reading/table_record.hpp"
#include "core/run/log.hpp"
#include "core/run/option_name.hpp"
#include "data/byte_source.hpp"
#include "data/columns/hashed_columns.hpp"
#include "data/columns/kept_columns.hpp"
#include "data/columns/row_encoder.hpp"
#include "data/columns/table_plan.hpp"
#include "data/columns/vector_columns.hpp"
#include "data/number_field.hpp"
#include "data/readers.hpp"
#include "data/row_dealer.hpp"
#include "tables/table.hpp"

namespace ps {
namespace {

constexpr std::string_view kSeparators = ",;\t";
constexpr const char* kUsualLabel = "label";
constexpr double kBytesOfFewCategories = 2 << 20; // these fit into the reserve of any memory limit

using tables::Cell, tables::Content;

bool is_number(std::string_view text) {
  return number_in(Cell::of_text(text)).has_value();
}

bool is_frame_index(const tables::Column& column) {
  return column.name.empty() || column.is_range || column.name.starts_with("__index_level_");
}

/// A number, blanks, and `index:`.
bool begins_like_libsvm(std::string_view line) {
  const std::size_t blank = line.find_first_of(" \t"), index = line.find_first_not_of(" \t", blank);
  const std::size_t colon = line.find_first_not_of("0123456789", index);
  return colon != std::string_view::npos && colon > index && line[colon] == ':' && is_number(line.substr(0, blank));
}

/// Functions are collective unless marked Local.
template <class T>
class TrainingTable {
 public:
  TrainingTable(const core::Communicator& comm, const std::string& path, const DataOptions& options, Part<T>& part)
      : comm_(comm),
        options_(options),
        part_(part),
        table_(comm,
               {.name = path,
                .dialect = tables::Dialect::delimited,
                .header = options.columns.has_header ? tables::TableHeader::automatic : tables::TableHeader::no,
                .names = true},
               part.reads),
        all_(table_.layout().columns) {
    part.columns = options.columns;
    for (const tables::Column& column : all_) positions_.emplace(column.name, positions_.size());
    if (table_.layout().has_header && std::ranges::all_of(all_, is_number, &tables::Column::name) &&
        !table_.layout().is_columnar)
      table_.refuse("the first line has numbers, not the names of columns; if it is a row, give " +
                    core::option_name("header") + " no");
    find_label();
    find_weight();
    find_features();
    choose_hashing();
    if (finds_classes()) find_classes();
    if (finds_classes() && options.tolerant) find_truth_values();
    index_classes();
    part.plan = plan_of_training_table(table_.layout(), options, part.columns, label_.has_value());
  }

  void read(const WorkerRows& rows) {
    part_.lacks_origins = true;
    RowDealer<T> dealer(comm_, options_, rows, part_.columns.hashed, part_);
    RowEncoder<T> encoder(part_.columns, trains() ? &options_ : nullptr);
    core::ExactSum weights;
    std::uint64_t rows_with_weight = 0;
    std::uint64_t unlabelled = 0;
    bool needs_hashing = false;
    std::vector<ColumnPlace> places = features_;
    if (label_) places.push_back({*label_});
    const std::size_t weight_place = places.size();
    if (weight_) places.push_back({*weight_});
    const std::size_t first_carried = places.size(), carried = part_.sink != nullptr ? part_.sink->carried.size() : 0;
    for (std::size_t c = 0; c < carried; ++c) places.push_back({part_.sink->carried[c]});
    const VectorElements elements(table_.layout(), places);
    const std::function<void(const tables::Batch&)> take = [&](const tables::Batch& batch) {
      for (std::size_t row = 0; row < batch.size(); ++row) {
        Examples<T>& parsed = dealer.next_row();
        if (label_ && lacks_label(batch.at(row, features_.size()))) {
          ++unlabelled;
          continue;
        }
        const T weight = weight_ ? weight_at(batch, row, weight_place) : T{1};
        encoder.encode(batch, row, weight, parsed);
        parsed.labels.push_back(label_ ? label_at(batch, row) : T{0});
        if (weight_) weights.add(parsed.weights.emplace_back(weight));
        rows_with_weight += weight > 0 ? 1U : 0U;
        ++parsed.rows;
        if (carried != 0) dealer.carry({&batch.at(row, first_carried), carried});
      }
      (void)dealer.next_row(); // what follows enough rows may be wrong
    };
    tables::Scan scan{.columns = elements.columns()};
    scan.take = [&](int, const tables::Batch& batch) {
      elements.expand(batch, take);
      keep_room_for(encoder.vocabularies());
    };
    scan.after_round = [&] {
      needs_hashing = core::all_reduce_value(comm_, encoder.needs_hashing() ? 1 : 0, core::Reduce::max) != 0;
      return !needs_hashing && dealer.end_round();
    };
    core::ThreadTeam team(1);
    const tables::ScanResult found = table_.scan(team, scan);
    if (needs_hashing) {
      part_.columns.hashed = true;
      part_.rows = 0;
      part_.spiller = {};
      return read(rows);
    }
    if (core::all_reduce_value(comm_, has_negative_label_ ? 1 : 0, core::Reduce::max) != 0 && name_negative_classes()) {
      part_.rows = 0;
      part_.spiller = {};
      part_.labels = {};
      return read(rows);
    }
    part_.plan.append(found.plan);
    part_.counts = found.rows;
    report_unlabelled(core::all_reduce_value(comm_, unlabelled, core::Reduce::sum));
    if (trains())
      finish_columns(encoder);
    else
      report_unseen(encoder.unseen());
    const double total = weight_ ? core::sum_over_ranks(comm_, weights) : static_cast<double>(part_.rows);
    if (total == 0 && part_.rows != 0 && options_.max_rows == 0)
      table_.refuse(fmt::format("all weights in column {} are 0", in_quotes(part_.columns.weight)));
    if (total != 0) part_.weight_factor = static_cast<double>(part_.rows) / total;
    if (weight_)
      part_.observations =
          std::max(total, static_cast<double>(core::all_reduce_value(comm_, rows_with_weight, core::Reduce::sum)));
  }

 private:
  void report_unlabelled(std::uint64_t rows) {
    if (rows == 0) return;
    part_.counts.value().with_null += rows;
    const std::string remedy =
        finds_classes() ? "; " + core::option_name("keep-labels") + " keeps such a label as a class" : "";
    part_.plan.warnings.push_back(
        fmt::format("{} row{} skipped, as the label {} is missing (empty, NA, NaN, null, None or ?){}", rows,
                    rows == 1 ? " is" : "s are", in_quotes(part_.columns.label), remedy));
  }

  void report_unseen(std::vector<std::uint64_t> unseen) {
    core::all_reduce(comm_, std::span(unseen), core::Reduce::sum);
    for (std::string& warning : warnings_of_unseen(part_.columns, unseen, part_.rows))
      part_.plan.warnings.push_back(std::move(warning));
  }

  /// The rows give way first. Then categories are only counted, so that the job learns what it would need. Local.
  void keep_room_for(std::span<Vocabulary> columns) {
    double bytes = 0;
    for (const Vocabulary& column : columns) bytes += column.bytes();
    if (bytes < kBytesOfFewCategories || part_.spiller.make_room(part_.shares, static_cast<std::uint64_t>(bytes / 2)))
      return;
    for (Vocabulary& column : columns) column.save_memory();
  }

  /// If there is none, Part::lacking_bytes says how much they need.
  bool make_room_for_lists(std::span<const Vocabulary> columns) {
    const Vocabulary::Forecast all = Vocabulary::forecast(comm_, columns);
    const bool fits = core::agree(comm_, [&] {
      return all.bytes_of_lists < kBytesOfFewCategories ||
             part_.spiller.make_room(part_.shares, static_cast<std::uint64_t>(all.bytes_of_lists));
    });
    if (core::all_reduce_value(comm_, fits && !all.lacks_texts ? 1 : 0, core::Reduce::min) != 0) return true;
    part_.lacking_bytes = 1.5 * all.bytes_to_collect + all.bytes_of_lists;
    part_.lacking_inputs = options_.one_hot ? static_cast<std::size_t>(all.texts) : 0;
    return false;
  }

  void finish_columns(RowEncoder<T>& encoder) {
    TableColumns& columns = part_.columns;
    const bool has_lists = make_room_for_lists(encoder.vocabularies());
    if (!has_lists) encoder.vocabularies().clear();
    for (std::string& warning : encoder.finish(comm_, columns)) part_.plan.warnings.push_back(std::move(warning));
    columns.one_hot = columns.hashed && options_.one_hot && has_lists;
    if (!has_lists) return;
    if (options_.continues) keep_columns_of_model(options_, columns);
    const std::vector<char> is_category = which_are_categories(columns);
    for (std::size_t c = 0; columns.one_hot && part_.rows != 0 && c < columns.features.size(); ++c) {
      if (!columns.values.at(c).empty() || is_category[c] == 0) continue;
      table_.refuse(
          fmt::format("column {} has more than {} categories, which only a sparse table can hold; {} leaves it out",
                      in_quotes(columns.features[c]), options_.most_categories, core::option_name("ignore")));
    }
    if (options_.continues)
      report_other_columns();
    else
      report_names_of_rows();
  }

  /// A model cannot gain a column.
  void report_other_columns() {
    std::set<std::size_t> known;
    for (const ColumnPlace& feature : features_) known.insert(feature.column);
    for (const std::string& name : options_.columns.ignored) {
      if (const std::optional<std::size_t> column = table_.find(name)) known.insert(*column);
      if (const std::optional<std::size_t> number = core::parse_integer<std::size_t>(name)) known.insert(*number - 1);
    }
    for (std::size_t i = 0; i < all_.size(); ++i) {
      if (i == label_ || i == weight_ || is_frame_index(all_[i]) || known.contains(i)) continue;
      part_.plan.warnings.push_back(
          fmt::format("column {} is left out, as the model has no such feature; {} confirms that",
                      in_quotes(all_[i].name), core::option_name("ignore")));
    }
  }

  /// Names, dates and amounts with a unit look like categories, but no other row has the same.
  void report_names_of_rows() {
    constexpr std::size_t kFewestRows = 50;
    const TableColumns& columns = part_.columns;
    for (std::size_t c = 0; part_.rows >= kFewestRows && c < columns.values.size(); ++c) {
      if (10 * columns.values[c].size() <= 9 * part_.rows) continue;
      part_.plan.warnings.push_back(fmt::format(
          "column {} has {} categories in {} rows, so it is unlikely to generalise; {} leaves it out",
          in_quotes(columns.features[c]), columns.values[c].size(), part_.rows, core::option_name("ignore")));
    }
  }

  /// They are those of a model, or of the training data. Local, as the next four.
  [[nodiscard]] bool knows_columns() const noexcept { return !options_.columns.features.empty(); }
  [[nodiscard]] bool trains() const noexcept { return !knows_columns() || options_.continues; }

  [[nodiscard]] std::optional<std::size_t> find(const std::string& name) const {
    if (positions_.count(name) > 1) table_.refuse("two columns " + in_quotes(name));
    const auto found = positions_.find(name);
    return found == positions_.end() ? std::nullopt : std::optional(found->second);
  }

  void find_label() {
    std::string& name = part_.columns.label;
    if (name.empty()) name = kUsualLabel;
    label_ = find(name);
    const auto differs_in_case = [&](const tables::Column& column) {
      return tables::lower_case(column.name) == tables::lower_case(name);
    };
    if (!label_ && options_.columns.features.empty() && (is_number(name) || std::ranges::any_of(all_, differs_in_case)))
      name = all_[label_.emplace(table_.position_of(name))].name;
    if (label_)
      return table_.require_content(*label_, {Content::integer, Content::real, Content::boolean, Content::text},
                                    "a label");
    part_.labels.unknown = true;
    if (options_.unknown_labels) return;
    constexpr std::size_t kMostShown = 10;
    std::vector<std::string> shown;
    for (const tables::Column& column : std::span(all_).first(std::min(all_.size(), kMostShown)))
      shown.push_back(in_quotes(column.name));
    table_.refuse(fmt::format("no column {} for the labels; there are {}{}", in_quotes(name), fmt::join(shown, ", "),
                              all_.size() > kMostShown ? ", …" : ""));
  }

  /// Rows to test on need no weights.
  void find_weight() {
    std::string& name = part_.columns.weight;
    if (name.empty()) return;
    weight_ = trains() ? table_.position_of(name) : find(name);
    name = weight_ ? all_[*weight_].name : "";
    if (!weight_) return;
    if (weight_ == label_) table_.refuse(fmt::format("column {} cannot be both label and weight", in_quotes(name)));
    table_.require_content(*weight_, {Content::integer, Content::real, Content::text}, "a weight");
  }

  void find_features() {
    std::vector<std::string>& names = part_.columns.features;
    std::set<std::size_t> ignored;
    for (const std::string& name :
         options_.columns.features.empty() ? options_.columns.ignored : std::vector<std::string>())
      ignored.insert(table_.position_of(name));
    for (std::size_t i = 0; options_.columns.features.empty() && i < all_.size(); ++i) {
      if (i == label_ || i == weight_ || is_frame_index(all_[i]) || ignored.contains(i)) continue;
      if (all_[i].holds_vectors) {
        const bool needs_elements = options_.one_hot || options_.hashing == Hashing::never;
        std::ranges::move(features_of_vectors(comm_, table_, i, needs_elements), std::back_inserter(names));
      } else {
        names.push_back(all_[i].name);
      }
    }
    if (options_.features != 0 && !options_.columns.one_hot && names.size() != options_.features)
      table_.refuse(fmt::format("{} columns of features, the model has {}", names.size(), options_.features));
    for (const std::string& name : names) features_.push_back(place_of_feature(name));
    part_.features = names.size();
  }

  /// Of the next feature. Local.
  [[nodiscard]] ColumnPlace place_of_feature(const std::string& name) const {
    const std::optional<std::size_t> column = find(name);
    if (!column) {
      const std::optional<ColumnPlace> element = find_element(table_, name);
      if (!element) table_.refuse(fmt::format("no column {}, which the model needs", in_quotes(name)));
      table_.require_content(element->column, {Content::unsupported}, "a vector");
      return *element;
    }
    const TableColumns& known = options_.columns; // which give a column of long vectors no value of its own
    const bool takes_vectors =
        !knows_columns() || (known.hashed && !known.one_hot && known.factors.at(features_.size()) == 0);
    if (all_[*column].holds_vectors && takes_vectors)
      table_.require_content(*column, {Content::unsupported}, "a vector");
    else
      table_.require_content(*column, {Content::integer, Content::real, Content::boolean, Content::text},
                             "a feature; " + core::option_name("ignore") + " leaves it out");
    return {*column};
  }

  /// Which features are categories, by their stored types and their first values. Sets the origins.
  [[nodiscard]] std::vector<char> look_at_features() {
    std::vector<std::size_t> plain_features, plain_columns;
    for (std::size_t c = 0; c < features_.size(); ++c) {
      if (all_[features_[c].column].holds_vectors) continue;
      plain_features.push_back(c);
      plain_columns.push_back(features_[c].column);
    }
    const FirstValues first = look_at_first_values(comm_, table_, plain_columns, options_.tolerant,
                                                   options_.standardise ? weight_ : std::nullopt);
    std::vector<char> is_category(features_.size());
    if (options_.standardise) part_.columns.origins.assign(features_.size(), 0);
    for (std::size_t i = 0; i < plain_features.size(); ++i) {
      const bool is_stored_so = options_.takes_dictionaries && all_[plain_columns[i]].is_dictionary;
      is_category[plain_features[i]] = static_cast<char>(first.is_category[i] != 0 || is_stored_so);
      if (options_.standardise) part_.columns.origins[plain_features[i]] = first.numbers[i];
    }
    return is_category;
  }

  void choose_hashing() {
    TableColumns& columns = part_.columns;
    const bool may_hash = !knows_columns() && options_.hashing != Hashing::never;
    std::vector<char> is_category(features_.size());
    if (!knows_columns() && (may_hash || options_.standardise)) {
      std::vector<char> found = look_at_features();
      if (may_hash) is_category = std::move(found);
      columns.unifies = options_.tolerant;
    }
    std::unordered_map<std::size_t, std::size_t> places; // of the features, by column
    for (std::size_t c = 0; c < features_.size(); ++c) places.emplace(features_[c].column, c);
    for (const std::string& name : std::exchange(columns.categories, {})) {
      const auto feature = places.find(table_.position_of(name));
      if (feature == places.end() || all_[feature->first].holds_vectors || !(may_hash || columns.hashed))
        table_.refuse(fmt::format("column {} is no feature that can hold categories", in_quotes(name)));
      is_category[feature->second] = 1;
    }
    for (std::size_t c = 0; c < features_.size(); ++c)
      if (is_category[c] != 0) columns.categories.push_back(columns.features[c]);
    const bool has_long_vectors = std::ranges::any_of(features_, [&](const ColumnPlace& place) {
      return all_[place.column].holds_vectors && place.element == ColumnPlace::kWhole;
    });
    if (may_hash)
      columns.hashed = options_.hashing == Hashing::always || !columns.categories.empty() || has_long_vectors;
  }

  [[nodiscard]] bool finds_classes() const noexcept {
    return label_ && options_.labels != LabelKind::real && !knows_columns() && options_.columns.classes.empty();
  }

  void index_classes() {
    numbered_ = NumberedClasses(part_.columns.classes);
    for (const std::string& name : part_.columns.classes) classes_.emplace(name, classes_.size());
  }

  /// Booleans count as 0 and 1, and are predicted as the table spells them.
  void find_truth_values() {
    if (!part_.columns.classes.empty()) return;
    for (const std::string& text : table_.first_values(label_.value())) {
      if (!truth_in(Cell::of_text(text))) continue;
      const bool shouts = text.back() == 'E', has_capital = text.front() == 'T' || text.front() == 'F';
      part_.columns.two_labels = {shouts        ? "FALSE"
                                  : has_capital ? "False"
                                                : "false",
                                  shouts        ? "TRUE"
                                  : has_capital ? "True"
                                                : "true"};
      return;
    }
  }

  /// Whole numbers that cannot number their own classes become names, unless they are -1 and +1. True if they have.
  bool name_negative_classes() {
    has_negative_label_ = false;
    std::set<double> mine;
    const auto take = [&](int, const tables::Batch& batch) {
      for (const Cell& cell : batch.cells)
        if (const std::optional<double> label = number_in(cell); label && mine.size() <= kMostClasses)
          mine.insert(*label);
    };
    core::ThreadTeam team(1);
    table_.scan(team, {.columns = {label_.value()}, .take = take});
    const std::vector<double> all = core::all_gather_varying<double>(comm_, std::vector(mine.begin(), mine.end()));
    const std::set<double> labels(all.begin(), all.end());
    if (std::ranges::all_of(labels, [](double label) { return std::abs(label) == 1; })) return false;
    if (labels.size() > kMostClasses)
      table_.refuse(
          fmt::format("column {} has more than {} different labels", in_quotes(part_.columns.label), kMostClasses));
    for (const double label : labels) part_.columns.classes.push_back(fmt::to_string(label));
    index_classes();
    return true;
  }

  /// Labels that are words are numbered in their bytewise order.
  void find_classes() {
    const std::size_t label = label_.value();
    const std::span<const std::vector<std::string>> sample = table_.layout().first_rows();
    const auto has_number = [&](const std::vector<std::string>& record) {
      return label < record.size() && is_number(record[label]);
    };
    const bool keeps_words = options_.kept_labels && !options_.kept_labels->empty();
    if ((all_[label].content != Content::text && all_[label].content != Content::unknown) ||
        (!keeps_words && std::ranges::any_of(sample, has_number)))
      return;
    constexpr std::size_t kMostWords = 2 * kMostClasses; // some may stand for a missing label
    std::set<std::string, std::less<>> words;
    const auto take = [&](int, const tables::Batch& batch) {
      for (std::size_t row = 0; row < batch.size() && words.size() <= kMostWords; ++row) {
        const Cell& cell = batch.at(row, 0);
        if (!cell.is_text() || cell.size == 0 || words.contains(cell.text())) continue;
        if (options_.tolerant && core::trimmed(cell.text()).empty()) continue;
        if (cell.text().find_first_of(std::string_view("\0\n", 2)) != std::string_view::npos)
          batch.refuse(row, 0, "a label holds a line break or a zero byte");
        words.emplace(cell.text());
      }
    };
    core::ThreadTeam team(1);
    table_.scan(team, {.columns = {label}, .sample_rows = options_.is_sample ? options_.max_rows : 0, .take = take});
    const std::string mine = words.empty() ? "" : fmt::format("{}\n", fmt::join(words, "\n"));
    const std::vector<char> bytes = core::all_gather_varying<char>(comm_, mine);
    std::istringstream lines(std::string(bytes.begin(), bytes.end()));
    for (std::string word; std::getline(lines, word);) words.insert(word);
    const std::size_t most = options_.labels == LabelKind::binary ? 2
                             : options_.classes != 0              ? options_.classes
                                                                  : kMostClasses;
    if (options_.tolerant) drop_missing_labels(words, most);
    if (std::ranges::all_of(words, is_number)) return;
    if (words.size() > most)
      table_.refuse(fmt::format("column {} has more than {} different labels", in_quotes(all_[label].name), most));
    part_.columns.classes.assign(words.begin(), words.end());
    std::set<std::string> folded;
    const auto recurs = [&](const std::string& word) { return !folded.insert(tables::lower_case(word)).second; };
    if (const auto word = std::ranges::find_if(words, recurs); word != words.end() && comm_.rank() == 0)
      core::log_warning(fmt::format("warning: {}: the label {} also comes in another case, which is another class",
                                    table_.source().name, in_quotes(*word)));
  }

  /// Nothing can be learnt from a single class, so NA beside it is a second one. Local.
  void drop_missing_labels(std::set<std::string, std::less<>>& words, std::size_t most) const {
    const std::vector<std::string> missing = words_for_gaps({words.begin(), words.end()});
    const bool leaves_one_word = words.size() == missing.size() + 1 && std::ranges::none_of(words, is_number);
    if (!options_.kept_labels && leaves_one_word && words.size() <= most) return;
    for (const std::string& word : missing)
      if (!options_.kept_labels || std::ranges::count(*options_.kept_labels, word) == 0) words.erase(word);
  }

  /// Whether a row is to be skipped for it. Local, as the next two.
  [[nodiscard]] bool lacks_label(const Cell& cell) const {
    if (!options_.tolerant || options_.unknown_labels || !is_missing(cell)) return false;
    return !cell.is_text() || !classes_.contains(cell.text());
  }

  [[nodiscard]] T weight_at(const tables::Batch& batch, std::size_t row, std::size_t column) {
    const auto weight = static_cast<T>(checked_number<T>(batch, row, column));
    if (weight < 0) batch.refuse(row, column, fmt::format("the weight {} is negative", weight));
    return weight;
  }

  T label_at(const tables::Batch& batch, std::size_t row) {
    const std::size_t column = features_.size();
    std::string scratch;
    const Cell& cell = batch.at(row, column);
    std::optional<double> known = number_in(cell);
    if (!classes_.empty()) {
      const auto named = classes_.find(text_of(cell, scratch));
      known = named != classes_.end() ? static_cast<double>(named->second) : known ? numbered_.class_of(*known) : known;
    }
    part_.labels.unknown |= !known && options_.unknown_labels;
    if (!known && options_.unknown_labels) return T{0};
    if (!known && !classes_.empty() && !cell.is_null())
      batch.refuse(row, column, in_quotes(text_of(cell, scratch)) + " is no class of the training data");
    const double value = known && !classes_.empty() ? *known : static_cast<T>(checked_number<T>(batch, row, column));
    const bool may_be_negative = options_.tolerant && options_.labels == LabelKind::classes && options_.classes == 0;
    const bool is_code = options_.standardise && value >= kMostClasses && value < 0x1p53;
    if ((value < 0 || is_code) && value == std::floor(value) && may_be_negative && finds_classes()) {
      has_negative_label_ = true;
      if (value != -1) return T{0}; // all rows are read again
    }
    const auto label = static_cast<T>(clamp_label(value, options_, part_.labels));
    const std::string reason = check_label(static_cast<double>(label), options_, batch.places[row], part_.labels);
    if (!reason.empty()) throw tables::Fault{batch.places[row], reason};
    return label;
  }

  const core::Communicator& comm_;
  const DataOptions& options_;
  Part<T>& part_;
  tables::Table table_;
  const std::vector<tables::Column>& all_;
  std::unordered_multimap<std::string_view, std::size_t> positions_;
  std::optional<std::size_t> label_, weight_;
  std::vector<ColumnPlace> features_;
  NumberedClasses numbered_;
  bool has_negative_label_ = false;
  std::unordered_map<std::string_view, std::size_t> classes_;
};

} // namespace

bool looks_like_table(const std::string& path) {
  const bool by_name = tables::has_ending(path, ".csv") || tables::has_ending(path, ".tsv");
  std::string head(std::size_t{1} << 16, '\0');
  try {
    head.resize(ByteSource(path).read(head));
  } catch (const core::InputError&) {
    return by_name; // the reader meets the damage again, and knows the line
  }
  if (tables::begins_parquet(head) || tables::begins_arrow(head)) return true;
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
void read_table(const core::Communicator& comm, const std::string& path, const DataOptions& options,
                const WorkerRows& rows, Part<T>& part) {
  TrainingTable<T>(comm, path, options, part).read(rows);
}

template void read_table(const core::Communicator&, const std::string&, const DataOptions&, const WorkerRows&,
                         Part<float>&);
template void read_table(const core::Communicator&, const std::string&, const DataOptions&, const WorkerRows&,
                         Part<double>&);

} // namespace ps
