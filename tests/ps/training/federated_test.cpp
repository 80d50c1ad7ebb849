// Federated training: the methods against their definitions, secure aggregation, the accountant, and unequal shares.
#include <cmath>
#include <cstdio>
#include <numeric>

#include "core/random.hpp"
#include "data/label_split.hpp"
#include "ps/federated/accountant.hpp"
#include "strategies/federated/participation.hpp"
#include "strategies/federated/secure_aggregation.hpp"
#include "strategies/training/worker.hpp"
#include "training_testing.hpp"

namespace ps {
namespace {

using namespace testing_support;

double distance_between(const std::vector<double>& a, const std::vector<double>& b) {
  double squares = 0;
  for (std::size_t i = 0; i < a.size(); ++i) squares += (a[i] - b[i]) * (a[i] - b[i]);
  return std::sqrt(squares);
}

/// The papers' pseudo-code, without MPI and fixed point, on the problem of train() with 10 rows for 4 workers.
std::vector<double> federated_by_definition(const TrainingOptions& options) {
  const FederatedOptions& f = options.federated;
  const std::vector<std::size_t> all{0, 1, 2, 3};
  const auto data = load_dataset<double>(world(), {"synthetic:ridge,rows=10,features=6,noise=0.1,seed=5"}, all, 4);
  const auto model = make_model<double>({"ridge", data.shape});
  const std::size_t count = model->parameter_count();
  std::vector<double> x(count), gradient(count), first(count), second(count);
  for (std::uint64_t round = 0; round * options.local_steps < options.gradients; ++round) {
    const std::vector<std::size_t> members = choose_members(f, 4, options.seed, round);
    std::vector<double> sum(count);
    double rows = 0;
    for (const std::size_t k : members) {
      if (std::ranges::count(choose_drop_outs(f, members, options.seed, round), k) != 0) continue;
      Worker<double> worker(k, data.shares[k], options);
      std::vector<double> y = x;
      for (std::size_t h = 0; h < options.local_steps; ++h) {
        (void)worker.gradient(*model, y, round * options.local_steps + h, gradient);
        for (std::size_t i = 0; i < count; ++i)
          y[i] -= 0.05 * (gradient[i] + (f.method == FederatedMethod::fedprox ? f.proximal * (y[i] - x[i]) : 0));
      }
      const auto share = static_cast<double>(data.shares[k].rows);
      const double clipping = f.privacy.clip > 0 ? std::min(1.0, f.privacy.clip / distance_between(x, y)) : 1;
      for (std::size_t i = 0; i < count; ++i) sum[i] += share * clipping * (y[i] - x[i]);
      rows += share;
    }
    for (std::size_t i = 0; i < count; ++i) {
      const double mean = sum[i] / rows, t = static_cast<double>(round + 1);
      first[i] = 0.9 * first[i] + 0.1 * mean;
      second[i] = 0.99 * second[i] + 0.01 * mean * mean;
      const double adam = first[i] / (1 - std::pow(0.9, t)) / (std::sqrt(second[i] / (1 - std::pow(0.99, t))) + 1e-3);
      x[i] += f.method == FederatedMethod::fedadam ? 0.01 * adam : mean;
    }
  }
  return x;
}

TEST(Federated, MethodsAreTheirDefinitions) {
  for (const auto method : {FederatedMethod::fedavg, FederatedMethod::fedprox, FederatedMethod::fedadam}) {
    for (const double clip : {0.0, 0.1}) {
      TrainingOptions options = small_run("federated");
      options.federated = {.method = method, .participation = 0.75, .drop_outs = 1, .proximal = 2, .privacy = {clip}};
      const Trained trained = train(options, server_choices("federated").back(), nullptr, 4, {}, 10);
      EXPECT_LT(distance_between(trained.parameters, federated_by_definition(options)), 1e-8);
      EXPECT_EQ(trained.report.measured.gradients, 2 * options.gradients);
    }
  }
}

TEST(Federated, NoiseHasItsDeviationAndIsSecret) {
  TrainingOptions options = small_run("federated");
  options.gradients = options.local_steps; // one round from zero, in which the noise is far above the updates
  options.federated = {.participation = 0.5, .privacy = {.clip = 0.002, .noise_multiplier = 1000}};
  EXPECT_NE(train(options, "all").parameters, train(options, "all").parameters);
  if (world().size() > 1) return; // many runs, with the same bits as on one rank
  double squares = 0;
  for (std::uint64_t seed = 0; seed < 30; ++seed) {
    options.federated.privacy.noise_seed = seed;
    for (const double x : train(options, "all").parameters) squares += x * x;
  }
  EXPECT_NEAR(std::sqrt(squares / (30 * (kFeatures + 1))), 1000 * 0.002 / (0.5 * kWorkers), 0.15);
}

TEST(Federated, SecretDropOutsDoNotDependOnWhoElseWasAsked) {
  const FederatedOptions options{.drop_out_rate = 0.3};
  std::vector<std::size_t> members(1000);
  std::iota(members.begin(), members.end(), std::size_t{0});
  std::vector<std::size_t> gone = choose_drop_outs_secretly(options, members, {1}, 0);
  EXPECT_NEAR(static_cast<double>(gone.size()), 300, 60);
  EXPECT_NE(choose_drop_outs_secretly(options, members, {2}, 0), gone);
  EXPECT_NE(choose_drop_outs_secretly(options, members, {1}, 1), gone);
  for (auto* const workers : {&members, &gone}) std::erase_if(*workers, [](std::size_t w) { return w % 3 == 0; });
  EXPECT_EQ(choose_drop_outs_secretly(options, members, {1}, 0), gone);
}

TEST(SecureAggregation, ChanceOfWithheldUpdates) {
  // Of at most three members two must answer, so updates are withheld if exactly one worker is asked and stays.
  EXPECT_NEAR(chance_of_withheld_updates({.participation = 0.5, .drop_out_rate = 0.2}, 3), 3 * 0.4 * 0.6 * 0.6, 1e-12);
}

TEST(SecureAggregation, ChangesNoBitOfARun) {
  for (const std::size_t drop_outs : {0, 3}) {
    TrainingOptions options = small_run("federated");
    options.gradients = 8;
    options.federated.drop_outs = drop_outs;
    const Trained plain = train(options, "all", nullptr, 10);
    options.federated.secure = true;
    EXPECT_EQ(train(options, server_choices("federated").back(), nullptr, 10).parameters, plain.parameters);
    EXPECT_LT(plain.loss, plain.report.curve.front().loss);
  }
}

TEST(SecureAggregation, HidesVectorsAndRevealsTheirSum) {
  std::vector<SecureMember> members;
  std::vector<Advertisement> advertised;
  for (std::size_t i = 0; i < 10; ++i) advertised.push_back(members.emplace_back(i).advertise());
  std::vector<std::vector<SealedShares>> inboxes(10);
  for (SecureMember& member : members) {
    const std::vector<SealedShares> messages = member.share_keys(advertised);
    for (std::size_t i = 0; i < 10; ++i) inboxes[i].push_back(messages[i]);
  }
  inboxes[0][4].back() ^= 1;
  EXPECT_NE(error_of([&] { members[0].take_shares(inboxes[0]); }).find("changed"), std::string::npos);

  const std::vector<std::size_t> survivors{1, 2, 3, 5, 6, 7, 8};
  std::vector<std::uint64_t> sum(2500), expected(sum.size());
  std::vector<KeyShare> revealed;
  for (const std::size_t i : survivors) {
    members[i].take_shares(inboxes[i]);
    std::vector<std::uint64_t> words(sum.size());
    members[i].mask(words);
    std::vector<std::uint64_t> mask = words;
    std::ranges::sort(mask);
    EXPECT_TRUE(std::ranges::adjacent_find(mask) == mask.end()) << "no word of a mask comes again";
    core::CounterRandom random(i);
    for (std::size_t w = 0; w < sum.size(); ++w) {
      const std::uint64_t value = random.next();
      expected[w] += value;
      sum[w] += words[w] + value;
    }
    EXPECT_NE(error_of([&] { (void)members[i].reveal(std::span(survivors).first(5)); }).find("too few"),
              std::string::npos);
    for (const KeyShare& share : members[i].reveal(survivors)) revealed.push_back(share);
    EXPECT_NE(error_of([&] { (void)members[i].reveal(survivors); }).find("only once"), std::string::npos);
  }
  EXPECT_NE(sum, expected);
  unmask_sum(advertised, survivors, revealed, sum);
  EXPECT_EQ(sum, expected);
}

TEST(SecureAggregation, AKeyNeedsItsThreshold) {
  cryptography::Key key{};
  cryptography::fill_randomly(key);
  const std::vector<KeyShare> shares = share_key(key, 6, 3);
  EXPECT_EQ(KeyJoiner(std::vector<std::size_t>{5, 0, 3}).join(std::vector{shares[5], shares[0], shares[3]}), key);
  EXPECT_NE(KeyJoiner(std::vector<std::size_t>{5, 0}).join(std::vector{shares[5], shares[0]}), key);
}

/// TensorFlow Privacy (github.com/tensorflow/privacy): the table of tutorials/README.md, for 60,000 rows in batches of
/// 256; and tensorflow_privacy/privacy/analysis/compute_dp_sgd_privacy_test.py, which has the newer conversion.
TEST(Accountant, AgreesWithPublishedValues) {
  const auto epsilon = [](double rows, double batch, double noise, double epochs, double delta, RenyiConversion how) {
    return privacy_epsilon(batch / rows, noise, static_cast<std::uint64_t>(std::ceil(epochs * rows / batch)), delta,
                           how);
  };
  constexpr auto kClassic = RenyiConversion::classic, kTight = RenyiConversion::tight;
  const std::pair<double, double> rows[] = {{epsilon(6e4, 256, 1.3, 15, 1e-5, kClassic), 1.19},
                                            {epsilon(6e4, 256, 1.1, 60, 1e-5, kClassic), 3.01},
                                            {epsilon(6e4, 256, 0.7, 45, 1e-5, kClassic), 7.10},
                                            {epsilon(6e4, 150, 1.3, 15, 1e-5, kTight), 0.7242234},
                                            {epsilon(1e5, 100, 1.0, 30, 1e-7, kTight), 1.4154988}};
  for (const auto& [ours, published] : rows) {
    if (world().rank() == 0) std::printf("epsilon %.5f, published %g\n", ours, published);
    EXPECT_NEAR(ours / published, 1, 0.02);
  }
  EXPECT_NEAR(renyi_divergence(0.1, 0.8, 3 + 1e-9), renyi_divergence(0.1, 0.8, 3), 1e-7) << "integral and sum";
  EXPECT_NEAR(renyi_divergence(1 - 1e-9, 2, 5), renyi_divergence(1, 2, 5), 1e-7);
}

/// The proportions p of a symmetric Dirichlet distribution have E[Σ p²] = (alpha + 1) / (W · alpha + 1).
TEST(LabelSplit, HasTheMomentsOfDirichlet) {
  constexpr std::size_t kClasses = 400, kOfAClass = 200;
  std::vector<std::size_t> classes(kClasses * kOfAClass);
  for (std::size_t row = 0; row < classes.size(); ++row) classes[row] = row % kClasses;
  for (const double alpha : {0.1, 1.0, 100.0}) {
    double squares = 0;
    std::vector<int> times_dealt(classes.size());
    for (const std::vector<std::size_t>& rows : split_by_label(classes, 10, alpha, 1)) {
      std::vector<double> parts(kClasses);
      for (const std::size_t row : rows) {
        parts[classes[row]] += 1.0 / kOfAClass;
        ++times_dealt[row];
      }
      squares += std::inner_product(parts.begin(), parts.end(), parts.begin(), 0.0) / kClasses;
    }
    EXPECT_NEAR(squares / ((alpha + 1) / (10 * alpha + 1)), 1, 0.06) << alpha;
    EXPECT_EQ(times_dealt, std::vector(classes.size(), 1));
  }
  for (const auto& rows : split_by_label(std::vector<std::size_t>(5), 5, 1e-6, 1)) EXPECT_EQ(rows.size(), 1U);
}

} // namespace
} // namespace ps
