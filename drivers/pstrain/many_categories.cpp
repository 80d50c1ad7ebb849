#include "many_categories.hpp"

#include <algorithm>
#include <bitset>

#include <fmt/format.h>

#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"
#include "core/run/log.hpp"
#include "data/columns/hashed_columns.hpp"
#include "strategies/training/worker.hpp"

namespace drivers {
namespace {

/// The categories of some rows in one column, and how many training rows have each. A hashed row has a key for each column.
class CategorySample {
 public:
  /// Collective.
  template <class T>
  CategorySample(const core::Communicator& comm, const ps::Dataset<T>& data, std::size_t position, bool is_of_test)
      : column(position), of_test(is_of_test) {
    constexpr std::size_t kSampledRows = 256;
    core::agree(comm, [&] {
      ps::BatchBuilder<T> builder;
      for (const ps::Examples<T>& share : data.shares) {
        for (std::size_t row = 0; row < share.rows; row += data.shape.rows / kSampledRows + 1) {
          const ps::Batch<T> one = builder.range(share, row, 1);
          keys_.push_back(one.keys[one.row_begin[0] + column]);
        }
      }
    });
    keys_ = core::all_gather_varying<std::uint64_t>(comm, keys_);
    std::ranges::sort(keys_);
    rows_.resize(keys_.size());
    for (const std::uint64_t key : keys_) may_have_.set(key % may_have_.size());
  }

  /// Counts training rows. Local.
  template <class T>
  void count(const ps::Batch<T>& rows) {
    for (std::size_t r = 0; r < rows.rows; ++r) {
      const std::uint64_t key = rows.keys[rows.row_begin[r] + column];
      if (!may_have_[key % may_have_.size()]) continue;
      for (auto same = std::ranges::lower_bound(keys_, key); same != keys_.end() && *same == key; ++same)
        ++rows_[static_cast<std::size_t>(same - keys_.begin())];
    }
  }
  /// Collective.
  void add_other_ranks(const core::Communicator& comm) { core::all_reduce(comm, std::span(rows_), core::Reduce::sum); }
  /// By the rows that were counted. Local.
  [[nodiscard]] bool deserves_warning() const {
    const auto alone = std::ranges::count_if(rows_, [&](std::uint64_t rows) { return rows <= (of_test ? 0U : 1U); });
    return static_cast<double>(alone) > (of_test ? 0.5 : 0.85) * static_cast<double>(rows_.size());
  }

  std::size_t column;
  bool of_test;

 private:
  std::vector<std::uint64_t> keys_, rows_;
  std::bitset<std::size_t{1} << 15> may_have_;
};

} // namespace

template <class T>
void warn_of_many_categories(const core::Communicator& comm, const PstrainOptions& o, const Data<T>& data) {
  constexpr std::size_t kAtATime = 1024;
  const ps::TableColumns& columns = data.train.columns;
  const std::vector<char> is_category = ps::which_are_categories(columns);
  std::vector<CategorySample> samples;
  for (std::size_t c = 0; c < columns.values.size(); ++c) {
    if (!columns.values[c].empty() || is_category[c] == 0) continue;
    samples.emplace_back(comm, data.train, c, false);
    if (data.test && data.test->columns.hashed) samples.emplace_back(comm, *data.test, c, true);
  }
  core::agree(comm, [&] {
    ps::BatchBuilder<T> builder;
    for (const ps::Examples<T>& share : data.train.shares) {
      for (std::size_t row = 0; row < share.rows && std::ranges::any_of(samples, &CategorySample::deserves_warning);
           row += kAtATime) {
        const ps::Batch<T> rows = builder.range(share, row, std::min(kAtATime, share.rows - row));
        for (CategorySample& sample : samples)
          if (sample.deserves_warning()) sample.count(rows);
      }
    }
  });
  for (CategorySample& sample : samples) {
    sample.add_other_ranks(comm);
    if (!sample.deserves_warning() || comm.rank() != 0) continue;
    const std::string& name = columns.features[sample.column];
    if (sample.of_test)
      core::log_warning(
          fmt::format("warning: {}: column '{}': most rows have a category that training has not seen", o.test, name));
    else
      core::log_warning(
          fmt::format("warning: {}: column '{}' has nearly as many categories as rows, so it is unlikely to "
                      "generalise; --ignore leaves it out",
                      o.data, name));
  }
}

template void warn_of_many_categories(const core::Communicator&, const PstrainOptions&, const Data<float>&);
template void warn_of_many_categories(const core::Communicator&, const PstrainOptions&, const Data<double>&);

} // namespace drivers
