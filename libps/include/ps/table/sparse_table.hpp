// Parameters keyed by 64-bit ids, most of which never occur: features of sparse linear models, rows of embeddings. A key's
// row comes into being at the first push, and exists only on its server and that server's replicas.
//
// A hash table cannot be written by accumulates alone (inserting needs more than one word to change at once). So requests
// and answers are put into their receiver's window, and a server answers in its loop: serve(). A rank that waits for an
// answer serves meanwhile: two servers may wait for each other. It serves this table and all dense ones; name any
// other duty, such as another sparse table, with while_waiting(). For the same reason a rank must not wait in core::barrier while requests may
// be under way: barrier() of the table waits and serves.
//
// A server takes the requests of one rank in order, and applies all that a push has for it as a whole.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "core/detail/checkpoint/table.hpp"
#include "core/mpi/communicator.hpp"
#include "ps/table/dense_table.hpp"
#include "ps/update/update_rule.hpp"

namespace ps {

/// The values of a new row: uniform in [-scale, scale), a function of the seed and the key.
struct RowStart {
  double scale = 0;                  ///< 0: all values are zero
  std::uint64_t seed = 1;            ///< of the random numbers
  std::size_t first = 0;             ///< columns before this one are zero
  std::size_t end = ~std::size_t{0}; ///< and so are those from this one on
};

/// Layout and update rule of a SparseTable, the same on all ranks.
struct SparseTableOptions {
  std::size_t width = 1;                         ///< values per key
  std::uint64_t largest_key = ~std::uint64_t{0}; ///< keys are 0 .. largest_key, divided evenly among servers
  /// The rule for pushed gradients. Adam counts steps per key. There is also "ftrl", whose beta is `epsilon`.
  UpdateOptions update{};
  bool hashed = false;                                  ///< servers divide the hashes of the keys instead
  std::function<std::size_t(std::uint64_t)> shard_of{}; ///< or this names a key's place in the list of servers
  RowStart start{};                                     ///< of new rows

  double l1 = 0, ///< each update minimises l1 |w| too, for all rows; sgd, adagrad, ftrl
      l2 = 0;    ///< and l2 / 2 w²
  std::optional<std::uint64_t> unpenalised_key{}; ///< a bias

  std::size_t workers = 0;       ///< if not 0, each push is a round of a worker, and shards count these
  bool synchronous = false;      ///< servers wait for a round of all workers, and apply the mean of these gradients
  bool averages_by_key = false;  ///< that mean is over the workers that have pushed the key
  bool keeps_last_round = false; ///< copies() also offers a synchronous shard as it was one round earlier
  std::size_t replicas = 0;      ///< further copies of each shard, on other nodes if there are any

  std::vector<double> penalty_factors{}; ///< by key, from 0: its penalties apply to w times this
  /// In a synchronous table: pulled values and pushed gradients are rounded to bfloat16, also within a rank. The rows keep
  /// their precision.
  bool sends_bfloat16 = false;
};

/// How to pull.
struct SparsePull {
  bool with_starts = false;       ///< a key without a row gives its start values, not zeros
  std::uint64_t after_rounds = 0; ///< the servers of a synchronous table answer when they have applied so many
};

/// A server's shard.
struct SparseShard {
  std::uint64_t keys = 0,   ///< rows
      bytes = 0,            ///< of the rows and their index
      updates = 0,          ///< pushes, or synchronous rounds, that all its replicas have too
      bytes_replicated = 0; ///< sent to these
};

/// A version of a shard that a rank holds.
struct SparseCopy {
  std::size_t shard = 0;                          ///< its server's place in the list
  std::uint64_t updates = 0;                      ///< that are in it
  std::vector<std::uint64_t> rounds;              ///< the same for each worker
  std::function<core::checkpoint::Table()> table; ///< as save(); may outlive the table, but not its next update
};

/// Rows of a sparse table with all that belongs to them: what a checkpoint stores. A row is a key.
template <class T>
struct SparseContent {
  std::vector<std::uint64_t> keys;  ///< ascending
  std::vector<T> values;            ///< keys x width
  std::vector<std::uint64_t> steps; ///< pushes that each key has had; with a penalty, the update of its last one
  /// A state of the update rule.
  struct State {
    std::string name;      ///< as in UpdateRule::state()
    std::vector<T> values; ///< keys x width
  };
  std::vector<State> states; ///< all states of the rule; none for plain SGD
};

/// Parameters under 64-bit keys in hash tables at server ranks, which answer requests in serve().
template <class T>
class SparseTable {
 public:
  /// Throws on all ranks when servers or options are impossible, or not the same on all. Collective, as is the
  /// destructor, which waits like barrier().
  SparseTable(const core::Communicator& comm, std::vector<int> servers, SparseTableOptions options);
  ~SparseTable();
  SparseTable(const SparseTable&) = delete;
  SparseTable& operator=(const SparseTable&) = delete;

  /// keys.size() x width values in the order asked; zeros for keys that were never pushed; a key may occur several
  /// times. Throws PsError for a key above largest_key and for spans that do not match. Local; returns when servers
  /// have answered, serving while it waits if this rank is a server too.
  void pull(std::span<const std::uint64_t> keys, std::span<T> values);
  /// A gradient for each key; the server's rule is applied to each. Repeated keys are applied one after the other, in
  /// the order given. Returns when servers have applied them. Otherwise like pull().
  void push(std::span<const std::uint64_t> keys, std::span<const T> gradients);

  /// Stands for a call that has been started.
  enum class Ticket : std::uint64_t { none };
  /// Starts a pull(). `values` must stay in place until it is done. Local.
  [[nodiscard]] Ticket start_pull(std::span<const std::uint64_t> keys, std::span<T> values, const SparsePull& how = {});
  /// Starts a push(), as round `round` of a worker if the table has workers. It is done when servers and replicas have
  /// applied it; in a synchronous table, when it has arrived. The spans may be reused at once. Local.
  [[nodiscard]] Ticket start_push(std::span<const std::uint64_t> keys, std::span<const T> gradients,
                                  std::size_t worker = 0, std::uint64_t round = 0);
  /// The calls that are started from now on leave together at the next serve(), as one request to each server. Local.
  void hold() noexcept;
  /// True while requests or answers of this rank need further calls of serve() to leave. Local.
  [[nodiscard]] bool is_sending() const;
  /// As of the last serve(). Local.
  [[nodiscard]] bool is_done(Ticket ticket) const;
  /// Serves until it is done. Local.
  void wait(Ticket ticket);

  /// The loop body of every rank: answers requests, takes answers, and sends what is waiting. Returns the number of
  /// messages taken; 0 only if nothing has moved. Local.
  std::size_t serve();
  /// Is called again and again while pull(), push() and barrier() wait, but not in the destructor. It must not call
  /// those of this table. Local.
  void while_waiting(std::function<void()> duty);
  /// Returns when every rank has called it, and serves until then. Collective.
  void barrier();

  /// Visits this server's keys with their values, in any order. Local.
  void for_each_row(const std::function<void(std::uint64_t, std::span<const T>)>& visit) const;
  /// As pull(), from this server's rows alone. Local.
  void read(std::span<const std::uint64_t> keys, std::span<T> values, bool with_starts = false) const;
  /// The same for the first state of the update rule, such as AdaGrad's sums of squares. PsError if it has none. Local.
  void read_first_state(std::span<const std::uint64_t> keys, std::span<T> values) const;
  /// This server's keys, ascending. Local.
  [[nodiscard]] std::vector<std::uint64_t> keys() const;
  /// The values of keys(), keys x width. Local.
  [[nodiscard]] std::vector<T> values() const;
  /// This server's keys and values with the state of the update rule. Local.
  [[nodiscard]] SparseContent<T> content() const;
  /// Takes over those of the rows that this rank holds as server or replica, replacing what it has of them: hand the whole
  /// content of a checkpoint to every server, of any number of them. Throws PsError when the content does not fit the
  /// options. Local.
  void restore(const SparseContent<T>& content);

  /// Before restore(), on all ranks: so many rounds of each worker are in the rows. Local.
  void set_rounds(std::span<const std::uint64_t> rounds);
  /// content() as a table of a checkpoint, in any order. Local.
  [[nodiscard]] core::checkpoint::Table save() const;
  /// All that this rank has, for a recovery. Does not communicate. Local.
  [[nodiscard]] std::vector<SparseCopy> copies() const;

  /// All zero on a rank that is no server. Local.
  [[nodiscard]] SparseShard shard() const;
  /// As given to the constructor. Local.
  [[nodiscard]] const SparseTableOptions& options() const noexcept;
  /// The key's server, then the ranks with its replicas. Local.
  [[nodiscard]] std::span<const int> holders_of(std::uint64_t key) const;
  /// The rank that holds a key. Throws PsError for a key above largest_key. Local.
  [[nodiscard]] int owner_of(std::uint64_t key) const;
  /// Bytes pushed are those of requests: the keys of pulls and pushes, and gradients; bytes pulled, values.
  [[nodiscard]] const Traffic& traffic() const noexcept;

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
  int exceptions_at_construction_;
};

extern template class SparseTable<float>;
extern template class SparseTable<double>;

} // namespace ps
