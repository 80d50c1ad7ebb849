// Error feedback and checksums, for any scheme.
#include <utility>
#include <vector>

#include "core/detail/checkpoint/table.hpp"
#include "strategies/compression/scheme_support.hpp"

namespace ps {
namespace {

/// The sender's state is the residual, then the state of the inner compressor.
template <class T>
class ErrorFeedback final : public Compressor<T> {
 public:
  ErrorFeedback(std::unique_ptr<Compressor<T>> inner, std::size_t count) : inner_(std::move(inner)), count_(count) {}
  [[nodiscard]] std::size_t bytes() const noexcept override { return inner_->bytes(); }
  [[nodiscard]] std::size_t state_size() const noexcept override { return count_ + inner_->state_size(); }

  void encode(std::span<const T> block, Sender<T> sender, std::span<std::byte> message) const override {
    const std::span<T> residual = sender.state.first(count_);
    for (std::size_t i = 0; i < count_; ++i) residual[i] += block[i];
    inner_->encode(residual, {sender.number, sender.round, sender.state.subspan(count_)}, message);
    std::vector<T> sent(count_);
    (void)inner_->decode(message, sent);
    for (std::size_t i = 0; i < count_; ++i) residual[i] -= sent[i];
  }
  [[nodiscard]] bool decode(std::span<const std::byte> message, std::span<T> block) const override {
    return inner_->decode(message, block);
  }

 private:
  std::unique_ptr<Compressor<T>> inner_;
  std::size_t count_;
};

template <class T>
class Checksummed final : public Compressor<T> {
 public:
  explicit Checksummed(std::unique_ptr<Compressor<T>> inner) : inner_(std::move(inner)) {}
  [[nodiscard]] std::size_t bytes() const noexcept override { return inner_->bytes() + sizeof(std::uint32_t); }
  [[nodiscard]] std::size_t state_size() const noexcept override { return inner_->state_size(); }

  void encode(std::span<const T> block, Sender<T> sender, std::span<std::byte> message) const override {
    const std::span<std::byte> content = message.first(inner_->bytes());
    inner_->encode(block, sender, content);
    std::byte* end = content.data() + content.size();
    write_next(end, core::checkpoint::checksum_of(content));
  }
  [[nodiscard]] bool decode(std::span<const std::byte> message, std::span<T> block) const override {
    const std::span<const std::byte> content = message.first(inner_->bytes());
    const std::byte* end = content.data() + content.size();
    return inner_->decode(content, block) && read_next<std::uint32_t>(end) == core::checkpoint::checksum_of(content);
  }

 private:
  std::unique_ptr<Compressor<T>> inner_;
};

} // namespace

template <class T>
std::unique_ptr<Compressor<T>> with_error_feedback(std::unique_ptr<Compressor<T>> inner, std::size_t count) {
  return std::make_unique<ErrorFeedback<T>>(std::move(inner), count);
}

template <class T>
std::unique_ptr<Compressor<T>> with_checksum(std::unique_ptr<Compressor<T>> inner) {
  return std::make_unique<Checksummed<T>>(std::move(inner));
}

template std::unique_ptr<Compressor<float>> with_error_feedback(std::unique_ptr<Compressor<float>>, std::size_t);
template std::unique_ptr<Compressor<float>> with_checksum(std::unique_ptr<Compressor<float>>);
template std::unique_ptr<Compressor<double>> with_error_feedback(std::unique_ptr<Compressor<double>>, std::size_t);
template std::unique_ptr<Compressor<double>> with_checksum(std::unique_ptr<Compressor<double>>);

} // namespace ps
