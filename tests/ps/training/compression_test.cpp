// Compressors by themselves, and in training.
#include <cmath>
#include <numeric>

#include "core/random.hpp"
#include "strategies/compression/compressor.hpp"
#include "training_testing.hpp"

namespace ps {
namespace {

using namespace testing_support;

using Numbers = std::vector<double>;

Numbers normal_numbers(std::size_t count) {
  core::CounterRandom random(3);
  Numbers numbers(count);
  for (double& x : numbers) x = random.normal();
  return numbers;
}

/// The mean of what arrives when the same block is sent again and again.
Numbers mean_received(const Compressor<double>& compressor, const Numbers& block, std::uint64_t rounds = 1) {
  Numbers state(compressor.state_size()), decoded(block.size()), mean(block.size());
  std::vector<std::byte> message(compressor.bytes());
  for (std::uint64_t round = 0; round < rounds; ++round) {
    compressor.encode(block, {0, round, state}, message);
    EXPECT_TRUE(compressor.decode(message, decoded));
    for (std::size_t i = 0; i < block.size(); ++i) mean[i] += decoded[i] / static_cast<double>(rounds);
  }
  return mean;
}

double relative_error(const Numbers& found, const Numbers& exact) {
  double squares = 0;
  for (std::size_t i = 0; i < exact.size(); ++i) squares += (found[i] - exact[i]) * (found[i] - exact[i]);
  return std::sqrt(squares / std::inner_product(exact.begin(), exact.end(), exact.begin(), 0.0));
}

TEST(Compressors, GiveWhatTheirDefinitionsGive) {
  const auto through = [](const char* scheme, const Numbers& block) {
    return mean_received(*make_compressor<double>(scheme, {.rows = block.size()}), block);
  };
  EXPECT_EQ(through("sign", {1, -2, 3, -6}), (Numbers{2, -4, 2, -4}));
  EXPECT_EQ(through("topk:0.25", {1, -9, 3, -6, 0, 2, 7, 1}), (Numbers{0, -9, 0, 0, 0, 0, 7, 0}));
  EXPECT_EQ(through("terngrad", {5, 0, -5}), (Numbers{5, 0, -5}));
  EXPECT_EQ(through("qsgd", {2, -3, 6}), (Numbers{2, -3, 6})) << "seven levels of the norm 7";
  EXPECT_EQ(through("f16", {2049, 257}), (Numbers{2048, 257}));
  EXPECT_EQ(through("bf16", {2049, 257}), (Numbers{2048, 256}));
  EXPECT_EQ(std::ranges::count(through("randomk", Numbers(50, 1)), 1), 5);
  Numbers of_rank_two;
  for (int i = 0; i < 600; ++i) of_rank_two.push_back(i / 20 - i % 20);
  const auto low_rank = make_compressor<double>("powersgd:3", {.rows = 30, .columns = 20});
  EXPECT_EQ(low_rank->bytes(), 3 * 50 * sizeof(float));
  EXPECT_LT(relative_error(mean_received(*low_rank, of_rank_two), of_rank_two), 1e-6);
}

TEST(Compressors, RandomRoundingIsUnbiased) {
  const Numbers block = normal_numbers(100);
  for (const char* const scheme : {"terngrad", "qsgd:2", "qsgd:8"}) {
    const auto compressor = make_compressor<double>(scheme, {.rows = 100, .unbiased = true});
    EXPECT_LT(relative_error(mean_received(*compressor, block, 4000), block), 0.06) << scheme;
  }
}

TEST(Compressors, LoseNothingInTheLongRunWithErrorFeedback) {
  for (const CompressorInfo& info : compressors()) {
    for (const CompressorOptions shape : {CompressorOptions{1, 1}, {9, 1}, {27, 19}}) {
      const auto compressor = with_error_feedback(make_compressor<double>(info.name, shape), shape.count());
      const Numbers block = normal_numbers(shape.count()), zeros(shape.count());
      EXPECT_LT(relative_error(mean_received(*compressor, block, 2000), block), 0.06) << info.name << shape.rows;
      EXPECT_EQ(mean_received(*compressor, zeros, 2), zeros) << info.name;
      const Numbers diverged = mean_received(*compressor, Numbers(shape.count(), std::nan("")));
      EXPECT_TRUE(std::isnan(std::reduce(diverged.begin(), diverged.end()))) << info.name;
    }
  }
}

TEST(Compressors, AChecksumFindsEveryFlippedBit) {
  for (const CompressorInfo& info : compressors()) {
    const auto compressor = with_checksum(make_compressor<double>(info.name, {.rows = 9, .columns = 7}));
    Numbers block = normal_numbers(63), state(compressor->state_size());
    std::vector<std::byte> sound(compressor->bytes());
    compressor->encode(block, {0, 0, state}, sound);
    EXPECT_TRUE(compressor->decode(sound, block));
    for (std::size_t bit = 0; bit < 8 * sound.size(); ++bit) {
      std::vector<std::byte> message = sound;
      message[bit / 8] ^= std::byte{1} << bit % 8;
      ASSERT_FALSE(compressor->decode(message, block)) << info.name << " " << bit;
    }
  }
}

TEST(CompressedTraining, HasTheSameBitsOnAnyServersAndAfterACheckpoint) {
  for (const char* const strategy : {"sync", "allreduce"}) {
    TrainingOptions options = small_run(strategy);
    options.compression = "terngrad"; // random numbers, and a residual
    const Directory directory;
    TrainingCheckpoints first({.directory = directory.path(), .every = 16}, kIdentity);
    first.prepare(world());
    const Trained whole = train(options, server_choices(strategy).front(), &first);
    EXPECT_LT(whole.loss, whole.report.curve.front().loss / 4);
    TrainingCheckpoints second({.directory = directory.path(), .resume = true}, kIdentity);
    EXPECT_EQ(train(options, server_choices(strategy).back(), &second).parameters, whole.parameters) << strategy;
  }
}

TEST(CompressedTraining, CountsTheBytesOfItsMessages) {
  for (const char* const strategy : {"sync", "async"}) {
    TrainingOptions options = small_run(strategy);
    options.compression = "topk:0.5"; // three weights and the bias
    const Measurements measured = train(options, world().size() == 1 ? "all" : "1").report.measured;
    EXPECT_EQ(measured.bytes_pushed, measured.gradients * 4 * 6);
  }
}

} // namespace
} // namespace ps
