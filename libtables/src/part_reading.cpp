// Parts::read().
#include <algorithm>
#include <atomic>
#include <limits>
#include <memory>

#include "core/mpi/agreement.hpp"
#include "core/phases.hpp"
#include "packing.hpp"
#include "parts.hpp"
#include "shared_groups.hpp"
#include "text/line_blocks.hpp"

namespace tables {

class Parts::Reading {
 public:
  Reading(const Parts& parts, core::ThreadTeam& team, const TextLimits& limits, const PieceReaders& readers)
      : parts_(parts),
        team_(team),
        limits_(limits),
        take_(readers),
        threads_(static_cast<std::size_t>(team.size())),
        least_threads_(core::all_reduce_value<std::uint64_t>(parts.comm(), threads_, core::Reduce::min)),
        readers_(parts.readers_.size()),
        faults_(threads_) {
    for (std::size_t p = 0; p < parts.all().size(); ++p)
      if (parts.all()[p].form == Form::compressed) streams_.push_back(p);
    const bool deals =
        readers.after_round ? parts.all().size() == 1 : streams_.size() < readers_ * least_threads_ && !limits.in_order;
    if (!deals) streams_.clear();
    list_units();
  }

  void run() {
    const std::uint64_t total = units_.empty() ? 0 : units_.back().end, shares = readers_ * least_threads_;
    const std::uint64_t rounds = take_.after_round ? (total + shares * share_bytes_ - 1) / (shares * share_bytes_) : 1;
    const auto of_reader = [&](std::uint64_t round, std::size_t reader) {
      return share_in({0, total}, round * readers_ + reader, rounds * readers_);
    };
    std::uint64_t dealt = 0;
    for (const std::size_t part : streams_) dealt += kUsualRatio * parts_.all()[part].bytes;
    core::detail::expect_work((total + dealt) / readers_);
    if (take_.any_order && !take_.after_round && !limits_.in_order && !parts_.columns().empty()) {
      share_groups(of_reader(0, parts_.reader_.value_or(0)));
      return parts_.refuse_first(first_fault());
    }
    for (std::uint64_t round = 0; round < rounds; ++round) {
      on_threads([&](int thread, std::size_t reader) {
        read_share(thread, share_in(of_reader(round, reader), static_cast<std::size_t>(thread), threads_));
      });
      if (!end_round()) return;
    }
    if (!streams_.empty()) deal_streams();
    parts_.refuse_first(first_fault());
  }

 private:
  static constexpr Place kNowhere = std::numeric_limits<Place>::max();
  static constexpr std::uint64_t kUsualRatio = 4; // of text by gzip

  /// A text file or a row group, and where it lies among the bytes of all.
  struct Unit {
    std::size_t part, group;
    std::uint64_t begin, end;
    bool is_cut; ///< else it is read as a whole

    /// The first share that ends behind this byte has some of it.
    [[nodiscard]] std::uint64_t first_byte() const noexcept { return is_cut ? begin : last_byte(); }
    [[nodiscard]] std::uint64_t last_byte() const noexcept { return is_cut ? end - 1 : begin + (end - begin) / 2; }
  };

  /// One of `count` consecutive shares.
  [[nodiscard]] static ByteRange share_in(ByteRange all, std::uint64_t share, std::uint64_t count) noexcept {
    const std::uint64_t bytes = all.end - all.begin;
    const auto cut = [&](std::uint64_t i) { return all.begin + bytes / count * i + std::min(bytes % count, i); };
    return {cut(share), cut(share + 1)};
  }

  void list_units() {
    const auto add = [&](std::size_t part, std::size_t group, std::uint64_t bytes, bool is_cut) {
      const std::uint64_t begin = units_.empty() ? 0 : units_.back().end;
      units_.push_back({part, group, begin, begin + std::max<std::uint64_t>(bytes, 1), is_cut});
      if (!is_cut) share_bytes_ = std::max(share_bytes_, bytes);
    };
    for (std::size_t p = 0; p < parts_.all().size(); ++p) {
      const Part& part = parts_.all()[p];
      if (part.form == Form::text) add(p, 0, part.bytes, true);
      if (part.form == Form::compressed && streams_.empty()) add(p, 0, kUsualRatio * part.bytes, false);
      for (std::size_t group = 0; group < part.groups.size(); ++group) add(p, group, part.groups[group].bytes, false);
    }
  }

  [[nodiscard]] RecordShape shape_of(std::size_t part) const {
    return take_.shape_of ? take_.shape_of(part) : RecordShape();
  }

  [[nodiscard]] std::span<const Unit> units_of(ByteRange share) const {
    if (share.begin == share.end) return {};
    const auto first = std::ranges::lower_bound(units_, share.begin, {}, &Unit::last_byte);
    return {first, std::find_if(first, units_.end(), [&](const Unit& unit) { return unit.first_byte() >= share.end; })};
  }

  /// Collective.
  void share_groups(ByteRange of_rank) {
    std::vector<SharedGroups::Group> groups;
    for (const Unit& unit : units_of(of_rank))
      groups.push_back({&parts_.all()[unit.part], place_of(unit.part), unit.group});
    SharedGroups shared(std::move(groups), take_.builder_of(0).plan(), team_.size());
    on_threads([&](int thread, std::size_t) {
      shared.work(thread, [&](const DecodedRows& rows) {
        noting_faults(thread, [&] { rows(take_.builder_of(thread)); });
        if (faults_[static_cast<std::size_t>(thread)]) shared.finish_open_groups();
      });
    });
  }

  void take_lines(int thread, LineBlock block) const {
    take_.lines(thread, block.place, block.lines);
    core::detail::add_work(block.lines.size());
  }

  void read_share(int thread, ByteRange share) const {
    const auto take_block = [&](LineBlock block) { take_lines(thread, block); };
    const std::span<const Unit> units = units_of(share);
    std::unique_ptr<GroupReader> groups;
    for (const Unit& unit : units) {
      const Part& part = parts_.all()[unit.part];
      if (part.form == Form::text) {
        const ByteRange range{std::max(share.begin, unit.begin) - unit.begin,
                              std::min(share.end, unit.end) - unit.begin};
        read_range(part.path, place_of(unit.part), range, limits_, shape_of(unit.part), take_block);
      } else if (part.form == Form::compressed) {
        InflatedLines stream(part.path, place_of(unit.part), limits_, shape_of(unit.part));
        while (const std::optional<LineBlock> block = stream.next()) take_block(*block);
      } else {
        BatchBuilder& builder = take_.builder_of(thread);
        if (!groups) groups = make_group_reader(builder.plan());
        groups->begin(part, place_of(unit.part), unit.group);
        while (const DecodedRows rows = groups->next(false)) rows(builder);
        core::detail::add_work(unit.end - unit.begin);
      }
    }
  }

  template <class Work>
  void noting_faults(int thread, const Work& work) {
    try {
      work();
    } catch (const Fault& fault) {
      std::optional<Fault>& first = faults_[static_cast<std::size_t>(thread)];
      if (!first || fault.place < first->place) first = fault;
    } catch (const Enough&) { // NOLINT(bugprone-empty-catch): it only ends the work
    }
  }
  /// Calls work(thread, this reader's number). Collective.
  template <class Work>
  void on_threads(const Work& work) {
    core::agree(parts_.comm(), [&] {
      if (const std::optional<std::size_t> reader = parts_.reader_)
        team_.run([&](int thread) { noting_faults(thread, [&] { work(thread, *reader); }); });
    });
  }
  [[nodiscard]] std::optional<Fault> first_fault() const {
    return *std::ranges::min_element(faults_, {}, [](const auto& fault) { return fault ? fault->place : kNowhere; });
  }
  /// Whether to go on. Collective.
  [[nodiscard]] bool end_round() const {
    if (!take_.after_round) return true;
    parts_.refuse_first(first_fault());
    return take_.after_round();
  }

  /// Inflates the next blocks of this reader's streams, a block for each thread of the readers that it serves.
  void inflate(std::size_t reader, std::string& blocks, std::vector<std::size_t>& counts) {
    const std::size_t served = (readers_ + streams_.size() - 1) / streams_.size();
    const std::size_t first = reader * served;
    std::vector<std::string> for_rank(counts.size());
    blocks.clear();
    for (std::size_t k = 0; k < served * threads_ && next_stream_ < streams_.size();) {
      const std::size_t part = streams_[next_stream_];
      const std::size_t before = k;
      noting_faults(0, [&] {
        if (!stream_)
          stream_ = std::make_unique<InflatedLines>(parts_.all()[part].path, place_of(part), limits_, shape_of(part));
        const std::optional<LineBlock> block = stream_->next();
        if (!block) return;
        std::string& bytes = for_rank[static_cast<std::size_t>(parts_.readers_[(first + k++ / threads_) % readers_])];
        pack(bytes, block->place);
        pack(bytes, block->lines);
      });
      if (k != before) continue;
      stream_.reset();
      next_stream_ += readers_;
    }
    for (std::size_t rank = 0; rank < counts.size(); ++rank) {
      blocks += for_rank[rank];
      counts[rank] = for_rank[rank].size();
    }
  }

  /// Where rows may come in any order, the first thread inflates the next round while the others parse. Collective.
  void deal_streams() {
    const core::Communicator& comm = parts_.comm();
    const bool reads_ahead = take_.any_order && !take_.after_round && threads_ > 1;
    next_stream_ = parts_.reader_.value_or(streams_.size());
    std::string sent, received;
    std::vector<std::size_t> counts(static_cast<std::size_t>(comm.size()));
    for (bool more = true, is_first = true; more; is_first = false) {
      core::agree(comm, [&] {
        if (is_first || !reads_ahead) inflate(parts_.reader_.value_or(0), sent, counts);
      });
      core::ExchangeCounts exchange;
      exchange.update(comm, counts);
      received.resize(exchange.receive_total + kFieldPadding);
      core::all_to_all_varying(comm, sent.data(), received.data(), exchange);
      std::vector<LineBlock> blocks;
      for (Unpacker packed({received.data(), exchange.receive_total}); !packed.empty();)
        blocks.push_back({packed.number(), packed.text()});
      std::ranges::sort(blocks, {}, &LineBlock::place);
      const Place unread = stream_                          ? stream_->place()
                           : next_stream_ < streams_.size() ? place_of(streams_[next_stream_])
                                                            : kNowhere;
      std::atomic<std::size_t> taken = 0;
      on_threads([&](int thread, std::size_t reader) {
        if (reads_ahead && thread == 0) inflate(reader, sent, counts);
        for (std::size_t i = reads_ahead ? taken++ : static_cast<std::size_t>(thread); i < blocks.size();
             i = reads_ahead ? taken++ : i + threads_)
          take_lines(thread, blocks[i]);
      });
      if (!end_round()) return;
      // What lies before a fault is still read, as it may have an earlier one.
      std::array<Place, 2> firsts{unread, first_fault().value_or(Fault{kNowhere, ""}).place};
      core::all_reduce(comm, std::span<Place>(firsts), core::Reduce::min);
      more = firsts[0] < firsts[1];
    }
  }

  const Parts& parts_;
  core::ThreadTeam& team_;
  const TextLimits& limits_;
  const PieceReaders& take_;
  std::size_t threads_, least_threads_; // ranks that are short of memory have fewer
  std::size_t readers_;
  std::vector<std::optional<Fault>> faults_; // by thread
  std::vector<Unit> units_;
  std::uint64_t share_bytes_ = 4 * limits_.block_bytes; // in a round
  std::vector<std::size_t> streams_;                    // parts whose lines are dealt
  std::size_t next_stream_ = 0;
  std::unique_ptr<InflatedLines> stream_;
};

void Parts::read(core::ThreadTeam& team, const TextLimits& limits, const PieceReaders& readers) const {
  Reading(*this, team, limits, readers).run();
  core::agree(comm_, [&] {
    const auto [first, end] = share_to_open();
    for (std::size_t i = first; i < end; ++i) core::detail::require_not_overwritten(parts_[i].path);
  });
}

} // namespace tables
