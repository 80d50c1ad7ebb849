#include "strategies/passes/feature_basis.hpp"

#include <algorithm>
#include <cmath>

#include <Eigen/Eigenvalues>
#include <Eigen/LU>

#include "models/layers/products.hpp"

namespace ps::detail {
namespace {

/// Of a variance that is computed from sums of squares, relative to these.
constexpr double kRoundingOfVariance = 1e-12;

double usable_variance(double mean, double mean_square) {
  return mean_square > 0 ? std::max(mean_square - mean * mean, kRoundingOfVariance * mean_square) : 1;
}

using Eigen::Index, Eigen::MatrixXd, Eigen::VectorXd;

VectorXd vector_of(std::span<const double> numbers) {
  return Eigen::Map<const VectorXd>(numbers.data(), std::ssize(numbers));
}

/// Of so many features, from the products of these and of a last one that is 1.
struct Moments {
  Moments(std::span<const double> products, Index count) {
    const Eigen::Map<const MatrixXd> sums(products.data(), count + 1, count + 1);
    const double rows = sums(count, count);
    means = sums.col(count).head(count) / rows;
    covariance = sums.topLeftCorner(count, count) / rows - means.lazyProduct(means.transpose());
    for (Index i = 0; i < count; ++i) covariance(i, i) = usable_variance(means[i], sums(i, i) / rows);
  }

  VectorXd means;
  MatrixXd covariance;
};

/// The first eigenvectors turn the sum of covariance and penalty into the identity, and the second ones, which keep that,
/// make the penalty diagonal. Each column is a combination.
MatrixXd diagonalise(const MatrixXd& covariance, const MatrixXd& penalty) {
  const VectorXd units = (covariance + penalty).diagonal().cwiseSqrt().cwiseInverse();
  Eigen::SelfAdjointEigenSolver<MatrixXd> solver(
      MatrixXd(units.asDiagonal() * (covariance + penalty) * units.asDiagonal()));
  const VectorXd lengths = solver.eigenvalues().cwiseAbs().cwiseMax(kRoundingOfVariance).cwiseSqrt().cwiseInverse();
  MatrixXd combinations = units.asDiagonal() * solver.eigenvectors() * lengths.asDiagonal();
  if (penalty.isZero(0)) return combinations;
  const MatrixXd penalised = penalty.lazyProduct(combinations);
  solver.compute(MatrixXd(combinations.transpose().lazyProduct(penalised)));
  return combinations.lazyProduct(solver.eigenvectors());
}

/// The second derivatives of the prior, if each feature by itself has these precisions.
MatrixXd hessian_of(const PriorOfFeatures& prior, const VectorXd& precisions) {
  const MatrixXd covariance = Moments(prior.products, precisions.size()).covariance;
  const VectorXd factors = precisions.cwiseQuotient(covariance.diagonal()).cwiseSqrt();
  MatrixXd hessian = factors.asDiagonal() * covariance * factors.asDiagonal();
  hessian.diagonal() += vector_of(prior.penalties);
  return hessian;
}

/// Features x outputs.
MatrixXd matrix_of(std::span<const double> numbers, std::size_t outputs) {
  const auto columns = static_cast<Index>(outputs);
  return Eigen::Map<const MatrixXd>(numbers.data(), columns, std::ssize(numbers) / columns).transpose();
}

} // namespace

FeatureStatistics FeatureStatistics::of(double mean, double mean_square, double penalty_factor) {
  return {mean, static_cast<float>(std::sqrt(usable_variance(mean, mean_square))), static_cast<float>(penalty_factor)};
}

FeatureBasis FeatureBasis::find(std::span<const double> products, std::span<const double> penalty_factors, double l2) {
  const VectorXd factors = vector_of(penalty_factors);
  const Moments moments(products, factors.size());
  const MatrixXd combinations = diagonalise(moments.covariance, MatrixXd((l2 * factors.cwiseAbs2()).asDiagonal()));
  FeatureBasis basis{.features = penalty_factors.size()};
  for (Index i = 0; i < factors.size(); ++i) {
    const VectorXd shares = combinations.col(i);
    const double penalty = shares.cwiseProduct(factors).squaredNorm();
    const double variance = std::max(1 - l2 * penalty, kRoundingOfVariance);
    basis.numbers.insert(basis.numbers.end(), shares.data(), shares.data() + shares.size());
    basis.numbers.insert(basis.numbers.end(), {shares.dot(moments.means), std::sqrt(variance), std::sqrt(penalty)});
  }
  return basis;
}

FeatureBasis FeatureBasis::find(std::span<const double> products, const PriorOfFeatures& prior) {
  const VectorXd centres = vector_of(prior.centres);
  const Moments moments(products, centres.size());
  const VectorXd shift = moments.means - centres;
  const MatrixXd squares = moments.covariance + shift.lazyProduct(shift.transpose());
  const MatrixXd hessian = hessian_of(prior, matrix_of(prior.precisions, prior.outputs).rowwise().mean());
  const MatrixXd combinations = diagonalise(squares, hessian / prior.curvature);
  FeatureBasis basis{.features = prior.centres.size()};
  for (Index i = 0; i < centres.size(); ++i) {
    const VectorXd shares = combinations.col(i);
    const double variance = std::max(shares.dot(squares.lazyProduct(shares)), kRoundingOfVariance);
    basis.numbers.insert(basis.numbers.end(), shares.data(), shares.data() + shares.size());
    basis.numbers.insert(basis.numbers.end(), {shares.dot(centres), std::sqrt(variance), 0.0});
  }
  return basis;
}

Prior FeatureBasis::combine(const PriorOfFeatures& prior) const {
  const auto count = static_cast<Index>(features);
  const MatrixXd combinations = Eigen::Map<const MatrixXd>(numbers.data(), count + Index{kExtra}, count).topRows(count);
  const MatrixXd weights = matrix_of(prior.weights, prior.outputs),
                 precisions = matrix_of(prior.precisions, prior.outputs);
  const VectorXd units = combinations.rowwise().norm().cwiseInverse(); // features may differ widely in size
  const MatrixXd start =
      MatrixXd(units.asDiagonal() * combinations).partialPivLu().solve(MatrixXd(units.asDiagonal() * weights));
  const MatrixXd pulled = (prior.new_share_of_penalty * vector_of(prior.penalties)).asDiagonal() * weights;
  const MatrixXd slopes = combinations.transpose().lazyProduct(pulled);
  const std::size_t size = features * prior.outputs;
  Prior combined{core::UntouchedVector<double>(size), core::UntouchedVector<float>(size),
                 core::UntouchedVector<float>(size)};
  for (Index c = 0; c < weights.cols(); ++c) {
    const MatrixXd curved = hessian_of(prior, precisions.col(c)).lazyProduct(combinations);
    for (Index i = 0; i < count; ++i) {
      const auto place = static_cast<std::size_t>(i * weights.cols() + c);
      combined.start[place] = start(i, c);
      combined.slope[place] = static_cast<float>(slopes(i, c));
      combined.precision[place] = static_cast<float>(std::max(0.0, combinations.col(i).dot(curved.col(i))));
    }
  }
  return combined;
}

FeatureStatistics FeatureBasis::statistics_of(std::size_t combination) const {
  const double* const extra = &numbers[combination * (features + kExtra) + features];
  return {extra[0], static_cast<float>(extra[1]), static_cast<float>(extra[2])};
}

void FeatureBasis::convert(std::span<double> values, RowLayout layout, std::size_t to_stride,
                           std::size_t from_stride) const {
  std::vector<double> converted(features * layout.width);
  for (std::size_t from = 0; from < features; ++from) {
    for (std::size_t to = 0; to < features; ++to)
      add_multiple(layout.width, numbers[to * to_stride + from * from_stride], &values[from * layout.stride],
                   &converted[to * layout.width]);
  }
  for (std::size_t to = 0; to < features; ++to)
    std::copy_n(&converted[to * layout.width], layout.width, &values[to * layout.stride]);
}

} // namespace ps::detail
