// Rows on disk are the rows in memory, in every format; and the order of a large share.
#include <fstream>
#include <numeric>
#include <set>

#include "strategies/training/worker.hpp"
#include "training_testing.hpp"

namespace ps {
namespace {

using namespace testing_support;

void write_three_formats(const std::string& directory) {
  std::filesystem::create_directories(directory);
  std::ofstream text(directory + "/rows.svm"), table(directory + "/rows.csv");
  std::ofstream images(directory + "/images-idx3-ubyte"), labels(directory + "/labels-idx1-ubyte");
  table << "a,label,b\n";
  images.write("\0\0\x08\x03\0\0\0\x64\0\0\0\x01\0\0\0\x02", 16);
  labels.write("\0\0\x08\x01\0\0\0\x64", 8);
  for (int row = 0; row < 100; ++row) {
    text << (row % 3 == 0 ? "-1" : "+1");
    for (int key = 1; key <= row % 4; ++key) text << ' ' << key * 2 << ':' << row * 0.37;
    text << '\n';
    table << row * 0.1 << ',' << row % 3 << ',' << -row << '\n';
    images << static_cast<char>(row) << static_cast<char>(row / 2);
    labels << static_cast<char>(row % 5);
  }
}

TEST(StreamedRows, AreThoseInMemory) {
  const Directory directory;
  if (world().rank() == 0) write_three_formats(directory.path());
  core::barrier(world());
  const std::vector<std::size_t> mine = Roles::dedicated(world().size(), 3, 0).workers_of(world().rank());
  const std::string files = directory.path();
  for (const std::string& source : {files + "/rows.svm", files + "/rows.csv", files + "/images-idx3-ubyte",
                                    std::string("synthetic:sequences,rows=50")}) {
    for (const double alpha : {0.0, 50.0}) {
      DataOptions options{.source = source, .labels = LabelKind::classes, .alpha = alpha};
      const Dataset<float> in_memory = load_dataset<float>(world(), options, mine, 3);
      options.memory_limit = 200;
      const Dataset<float> on_disk = load_dataset<float>(world(), options, mine, 3);
      EXPECT_EQ(fingerprint<float>(world(), on_disk.shares, mine, 3),
                fingerprint<float>(world(), in_memory.shares, mine, 3));
      for (std::size_t i = 0; i < mine.size(); ++i) {
        EXPECT_TRUE(on_disk.shares[i].file && on_disk.shares[i].labels.empty() && !in_memory.shares[i].file) << source;
        Worker<float> a(mine[i], in_memory.shares[i], small_run("sync")),
            b(mine[i], on_disk.shares[i], small_run("sync"));
        const Batch<float> x = a.batch(5), y = b.batch(5);
        using std::ranges::equal;
        EXPECT_TRUE(equal(x.labels, y.labels) && equal(x.dense, y.dense) && equal(x.row_begin, y.row_begin) &&
                    equal(x.keys, y.keys) && equal(x.values, y.values))
            << source;
      }
    }
  }
}

TEST(StreamedRows, ALargeShareIsShuffledByBlocks) {
  constexpr std::size_t kBlock = BatchSchedule::kBlockRows, kWindow = 64 * kBlock;
  constexpr std::size_t kShare = 3 * kWindow + 100;
  BatchSchedule schedule(kShare, batches_of(1, 7), 2);
  std::vector<std::size_t> all(kShare), before;
  std::iota(all.begin(), all.end(), std::size_t{0});
  for (std::size_t epoch = 0; epoch < 2; ++epoch) {
    std::vector<std::size_t> order;
    for (std::size_t i = 0; i < kShare; ++i) order.push_back(schedule.rows_of(epoch * kShare + i).front());
    EXPECT_EQ(BatchSchedule(kShare, batches_of(1, 7), 2).rows_of(epoch * kShare + 40000).front(), order[40000])
        << "as if resumed";
    std::set<std::size_t> of_window, of_batch;
    for (std::size_t i = 0; i < kWindow; ++i) of_window.insert(order[kWindow + i] / kBlock);
    for (std::size_t i = 0; i < 32; ++i) of_batch.insert(order[i] / kBlock);
    EXPECT_LE(of_window.size(), kWindow / kBlock + 1);
    EXPECT_GT(*of_window.rbegin() - *of_window.begin(), 2 * kWindow / kBlock) << "from all over the share";
    EXPECT_GT(of_batch.size(), 16U);
    EXPECT_TRUE(order != before);
    before = order;
    std::ranges::sort(order);
    EXPECT_TRUE(order == all);
  }
}

} // namespace
} // namespace ps
