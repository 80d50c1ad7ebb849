// PowerSGD (Vogels, Karimireddy, Jaggi, NeurIPS 2019, algorithm 1): a matrix M travels as two thin factors, found by
// one step of subspace iteration that starts from the Q of the round before.
//
//   P = orthonormalise(M Q);   Q = Mᵀ P;   decoded: P Qᵀ
//
// Each sender has factors of its own, whereas the paper averages P and Q in two all-reduces: so the scheme serves
// pushes too. A block whose factors would not be smaller, such as a bias, travels whole.
#include <cmath>
#include <numeric>
#include <vector>

#include "core/random.hpp"
#include "strategies/compression/scheme_support.hpp"

namespace ps {
namespace {

template <class T>
class LowRank final : public Compressor<T> {
 public:
  explicit LowRank(const CompressorOptions& options)
      : rows_(options.rows),
        columns_(options.columns),
        rank_(static_cast<std::size_t>(options.amount)),
        seed_(options.seed) {}
  [[nodiscard]] std::size_t bytes() const noexcept override { return rank_ * (rows_ + columns_) * sizeof(float); }
  [[nodiscard]] std::size_t state_size() const noexcept override { return rank_ * columns_; }

  void encode(std::span<const T> block, Sender<T> sender, std::span<std::byte> message) const override {
    core::CounterRandom random(seed_, sender.number, sender.round);
    std::vector<T> all_p(rank_ * rows_); // column by column, as Q is
    std::byte* next = message.data();
    for (std::size_t k = 0; k < rank_; ++k) {
      const std::span<T> p = std::span(all_p).subspan(k * rows_, rows_);
      const std::span<T> q = sender.state.subspan(k * columns_, columns_);
      if (!normalise(q, 0)) std::ranges::generate(q, [&] { return static_cast<T>(random.uniform() - 0.5); });
      for (std::size_t r = 0; r < rows_; ++r) p[r] = dot(block.subspan(r * columns_, columns_), q);
      orthonormalise(p, std::span(all_p).first(k * rows_));
      std::ranges::fill(q, T{0});
      for (std::size_t r = 0; r < rows_; ++r) add_multiple(q, p[r], block.subspan(r * columns_, columns_));
      for (const T x : q) write_next(next, static_cast<float>(x));
      for (const T x : p) write_next(next, static_cast<float>(x));
    }
  }

  [[nodiscard]] bool decode(std::span<const std::byte> message, std::span<T> block) const override {
    std::ranges::fill(block, T{0});
    std::vector<T> q(columns_);
    const std::byte* next = message.data();
    for (std::size_t k = 0; k < rank_; ++k) {
      for (T& x : q) x = static_cast<T>(read_next<float>(next));
      for (std::size_t r = 0; r < rows_; ++r)
        add_multiple(block.subspan(r * columns_, columns_), static_cast<T>(read_next<float>(next)), q);
    }
    return true;
  }

 private:
  static T dot(std::span<const T> a, std::span<const T> b) {
    return std::inner_product(a.begin(), a.end(), b.begin(), T{0});
  }
  static void add_multiple(std::span<T> sum, T factor, std::span<const T> addend) {
    for (std::size_t i = 0; i < sum.size(); ++i) sum[i] += factor * addend[i];
  }
  /// To length 1; false, and to zero, if its squared length is not above `least`.
  static bool normalise(std::span<T> vector, T least) {
    const T squares = dot(vector, vector);
    const T factor = std::isnormal(squares) && squares > least ? 1 / std::sqrt(squares) : 0;
    for (T& x : vector) x *= factor;
    return factor != 0;
  }
  /// Gram-Schmidt. What remains of a column that depends on the earlier ones is rounding error, and is dropped.
  static void orthonormalise(std::span<T> column, std::span<const T> earlier) {
    const T before = dot(column, column);
    for_each_group(earlier, column.size(), [&](auto other) { add_multiple(column, -dot(column, other), other); });
    normalise(column, before * static_cast<T>(1e-6));
  }

  std::size_t rows_, columns_, rank_;
  std::uint64_t seed_;
};

template <class T>
std::unique_ptr<Compressor<T>> make_low_rank(const CompressorOptions& options) {
  auto factors = make_scheme<LowRank, T>(options);
  if (factors->bytes() < options.count() * sizeof(float)) return factors;
  return make_compressor<T>("none", options);
}

} // namespace

CompressorInfo powersgd_compressor() {
  return {.name = "powersgd",
          .summary = "low-rank approximation of each matrix by two factors",
          .amount = "the rank of the factors, 1 to 64",
          .usual_amount = 2,
          .accepts = [](double rank) { return rank >= 1 && rank <= 64 && rank == std::floor(rank); },
          .make_float = make_low_rank<float>,
          .make_double = make_low_rank<double>};
}

} // namespace ps
