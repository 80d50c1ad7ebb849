// Lossy compression of gradients: the interface of all schemes, the table that lists them, and two decorators.
//
// A compressor works on one block, a matrix of at most kLargestBlock elements, and its messages have a fixed length.
// What a sender remembers from round to round is passed in, so that all senders share a compressor and a checkpoint
// stores one plain vector for each of them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace ps {

/// Elements of a block, at most. A position in it fits 16 bits.
inline constexpr std::size_t kLargestBlock = 16384;

/// What a compressor is made for.
struct CompressorOptions {
  std::size_t rows = 1,    ///< of the block
      columns = 1;         ///< of the block, which is row-major
  double amount = 0;       ///< the scheme's own number: a fraction, bits or a rank
  bool unbiased = false;   ///< random rounding is right in expectation; else it has the least error
  std::uint64_t seed = 0;  ///< of this block, the same for all senders
  std::size_t addends = 1; ///< the block is the mean of so many that have been compressed before

  /// Elements of the block.
  [[nodiscard]] std::size_t count() const noexcept { return rows * columns; }
};

/// Who encodes, and when: with the seed, this determines all random numbers.
template <class T>
struct Sender {
  std::uint64_t number = 0; ///< differs between senders
  std::uint64_t round = 0;  ///< of the training
  std::span<T> state;       ///< Compressor::state_size() elements, zero before the first round
};

/// Turns a block into a message and back. All functions are local, and give the same bits for the same arguments.
template <class T>
class Compressor {
 public:
  virtual ~Compressor() = default;
  /// Length of every message.
  [[nodiscard]] virtual std::size_t bytes() const noexcept = 0;
  /// Numbers that a sender keeps between rounds.
  [[nodiscard]] virtual std::size_t state_size() const noexcept { return 0; }
  /// Writes all bytes() of `message`, which need not be aligned.
  virtual void encode(std::span<const T> block, Sender<T> sender, std::span<std::byte> message) const = 0;
  /// Writes all of `block`. False if the message is found damaged. No message makes it touch other memory.
  [[nodiscard]] virtual bool decode(std::span<const std::byte> message, std::span<T> block) const = 0;
};

/// A row of the table of compressors.
struct CompressorInfo {
  std::string_view name;                    ///< as in TrainingOptions::compression
  std::string_view summary;                 ///< one line, for --help
  std::string_view amount = {};             ///< what the number in `name:number` is; empty if there is none
  double usual_amount = 0;                  ///< where the number is left out
  bool (*accepts)(double amount) = nullptr; ///< null without an amount
  std::unique_ptr<Compressor<float>> (*make_float)(const CompressorOptions&);   ///< for single precision
  std::unique_ptr<Compressor<double>> (*make_double)(const CompressorOptions&); ///< for double precision
};

/// All schemes, in the order of --help. The first is "none". Local.
[[nodiscard]] const std::vector<CompressorInfo>& compressors();

/// `scheme`, which is `name` or `name:number`, with its number written out. Throws InputError for an unknown name or
/// an impossible number. Local.
[[nodiscard]] std::string full_scheme_name(std::string_view scheme);

/// The compressor of `scheme`, whose number replaces options.amount. Errors as above. Local.
template <class T>
[[nodiscard]] std::unique_ptr<Compressor<T>> make_compressor(std::string_view scheme, CompressorOptions options);

/// Adds what `inner` has lost of a block of `count` elements to the sender's next block (Karimireddy, Rebjock, Stich,
/// Jaggi, "Error feedback fixes SignSGD and other gradient compression schemes", ICML 2019, algorithm 2). Local.
template <class T>
[[nodiscard]] std::unique_ptr<Compressor<T>> with_error_feedback(std::unique_ptr<Compressor<T>> inner,
                                                                 std::size_t count);

/// Appends a CRC-32 to the messages of `inner`, by which decode() finds damage. Local.
template <class T>
[[nodiscard]] std::unique_ptr<Compressor<T>> with_checksum(std::unique_ptr<Compressor<T>> inner);

} // namespace ps
