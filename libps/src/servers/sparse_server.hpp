// The side of a sparse table that holds rows: a rank's own shard, and its replicas of other shards.
//
// A server forwards each update to the holders of its replicas, who apply the same rule to the same rows. A push is
// acknowledged when all of them have confirmed it. In a synchronous table the acknowledgement only says that the push
// has arrived, and a pull is answered when the replicas have its rounds too.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <span>
#include <vector>

#include "core/key_numbering.hpp"
#include "ps/table/sparse_table.hpp"
#include "servers/half_values.hpp"
#include "servers/messenger.hpp"
#include "servers/sparse_rows.hpp"

namespace ps::detail {

/// The first words of a message. Keys follow, and then values; an answer has values only.
struct Envelope {
  enum class Kind : std::uint64_t { pull, pull_with_starts, push, answer, replicate, replicated };

  std::uint64_t length = 0; ///< the messenger's
  Kind kind = Kind::pull;
  std::uint64_t ticket = 0; ///< returned with the answer
  std::uint64_t keys = 0;
  std::uint64_t shard = 0;
  std::uint64_t worker = 0; ///< of a push
  std::uint64_t round = 0;  ///< of a push; for a pull, the rounds that must have been applied before it is answered
};
inline constexpr std::size_t kEnvelopeWords = sizeof(Envelope) / sizeof(std::uint64_t);

[[nodiscard]] inline Envelope& envelope_of(Message& message) noexcept {
  return *reinterpret_cast<Envelope*>(message.data());
}
[[nodiscard]] inline std::span<std::uint64_t> keys_in(Message& message) noexcept {
  return {message.data() + kEnvelopeWords, envelope_of(message).keys};
}
template <class T>
[[nodiscard]] T* values_in(Message& message) noexcept {
  return reinterpret_cast<T*>(message.data() + kEnvelopeWords + envelope_of(message).keys);
}
/// With room for its keys, and for so many values.
template <class T>
[[nodiscard]] Message make_message(Messenger& messenger, const Envelope& envelope, std::size_t values) {
  Message message = messenger.blank(kEnvelopeWords + envelope.keys + (values * sizeof(T) + 7) / 8);
  message.back() = 0;
  envelope_of(message) = envelope;
  return message;
}

/// The same for a message between a worker and a server.
template <class T>
[[nodiscard]] Message message_for_rows(Messenger& messenger, const Envelope& envelope, std::size_t rows,
                                       const SparseTableOptions& options) {
  return (options.sends_bfloat16 ? make_message<Half> : make_message<T>)(messenger, envelope, rows * options.width);
}

/// All functions are local.
template <class T>
class SparseServer {
 public:
  /// `holders`: for each shard its server, then the ranks with its replicas. The references must outlive it.
  SparseServer(Messenger& messenger, const SparseTableOptions& options, const std::vector<std::vector<int>>& holders,
               int rank);

  /// Any message but an answer.
  void take(Messenger::Letter letter);

  /// A copy of a shard.
  struct Shard {
    std::shared_ptr<SparseRows<T>> rows;
    std::vector<std::uint64_t> rounds; ///< of each worker that are in it
  };
  /// By their numbers.
  [[nodiscard]] const std::map<std::size_t, Shard>& shards() const noexcept { return shards_; }
  /// Empty on a rank that is no server.
  [[nodiscard]] const SparseRows<T>& own_rows() const noexcept { return *own_->rows; }
  /// Updates of the own shard that all its replicas have.
  [[nodiscard]] std::uint64_t safe_updates() const noexcept;
  void set_rounds(std::span<const std::uint64_t> rounds);
  [[nodiscard]] std::uint64_t bytes_replicated() const noexcept { return bytes_replicated_; }

 private:
  struct Pusher {
    int rank;
    std::uint64_t ticket, update;
  };

  void answer_pull(Messenger::Letter& letter);
  void answer_early_pulls();
  void read_rows(std::span<const std::uint64_t> keys, bool with_starts, Message& answer);
  /// Valid until the next call.
  [[nodiscard]] const T* row_of(Message& push, std::size_t row);
  void take_push(Messenger::Letter& letter);
  [[nodiscard]] Message combine(std::vector<Message>& pushes);
  void apply(Shard& shard, Message& update);
  void apply_and_forward(Message update);
  void acknowledge(int rank, std::uint64_t ticket);
  void acknowledge_safe_pushes();

  Messenger& messenger_;
  const SparseTableOptions& options_;
  std::map<std::size_t, Shard> shards_;
  Shard no_shard_;
  Shard* own_ = &no_shard_;
  std::size_t own_index_ = 0;
  std::map<int, std::uint64_t> confirmed_; // updates, by the rank of each replica
  std::deque<Pusher> unacknowledged_;
  std::uint64_t bytes_replicated_ = 0;

  // Of a synchronous table.
  std::map<std::uint64_t, std::vector<Message>> pushes_; // by round
  std::vector<Messenger::Letter> early_pulls_;
  core::detail::KeyNumbering numbering_;
  std::vector<std::uint32_t> numbers_, pushers_;
  std::vector<T> unrounded_; // some rows that travel as bfloat16
};

extern template class SparseServer<float>;
extern template class SparseServer<double>;

} // namespace ps::detail
