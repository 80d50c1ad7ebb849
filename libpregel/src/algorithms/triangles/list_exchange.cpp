#include "list_exchange.hpp"

#include <algorithm>
#include <array>
#include <atomic>
#include <cstring>
#include <numeric>
#include <optional>
#include <utility>

#include "core/random.hpp"

namespace pregel {

/// Returns the number of their entries.
std::size_t ListExchange::find_own(std::size_t i, std::uint64_t round, std::uint64_t rounds) {
  const std::size_t begin = i * kVerticesPerBatch,
                    end = std::min<std::size_t>(graph_.local_count, begin + kVerticesPerBatch);
  std::uint32_t* const vertices = &own_[begin];
  std::uint32_t count = 0;
  const auto keep_if = [&](std::uint32_t v, bool keeps) {
    vertices[count] = v;
    count += keeps ? 1 : 0;
  };
  for (auto v = static_cast<std::uint32_t>(begin); v < end; ++v)
    keep_if(v, lists_.places[v].length >= 2); // one entry makes no triangle
  if (rounds != 1) {                          // not the partitioner's hash: every rank has some of each round
    for (const std::uint32_t v : std::span(vertices, std::exchange(count, 0)))
      keep_if(v, core::mix64(~number(graph_.slot_ids[v])) % rounds == round);
  }
  own_counts_[i] = count;
  std::size_t entries = 0;
  for (const std::uint32_t v : own(i)) entries += lists_.places[v].length;
  return entries;
}

void ListExchange::read_own(std::span<const std::uint32_t> vertices, ListBatch& batch) const {
  constexpr std::size_t kGroup = OrientedLists::kPadding; // entries that are copied at once, also beyond their list
  std::size_t entries = 0;
  batch.heads.resize(vertices.size());
  for (std::size_t i = 0; i < vertices.size(); ++i) {
    batch.heads[i] = {vertices[i], static_cast<std::uint32_t>(lists_.places[vertices[i]].length)};
    entries += batch.heads[i].length;
  }
  batch.entries.resize(entries + ListBatch::kPadding);
  batch.widths.resize(lists_.with_widths ? entries : 0);
  std::size_t at = 0;
  for (const auto [v, length] : batch.heads) {
    const std::uint32_t* const list = lists_.list(v).data();
    for (std::size_t j = 0; j < length; j += kGroup)
      std::memcpy(&batch.entries[at + j], list + j, kGroup * sizeof(*list));
    if (lists_.with_widths) std::copy_n(lists_.widths_of(v), length, &batch.widths[at]);
    at += length;
  }
  std::fill_n(&batch.entries[entries], ListBatch::kPadding, lists_.spare_slot());
}

void ListExchange::read_arrived(std::span<const std::uint32_t> words, ListBatch& batch) const {
  core::UntouchedVector<std::uint64_t> ids(words.size());
  const auto id_at = [this](const std::uint32_t* id) {
    return id_words_ == 1 ? id[0] : std::uint64_t{id[1]} << 32 | id[0];
  };
  batch.heads.clear();
  batch.widths.clear();
  std::size_t count = 0, last = ids.size(); // the ids of the heads stand at the end, backwards
  for (; !words.empty(); words = words.subspan(words_for(words[0]))) {
    const std::uint32_t length = words[0], *const first = &words[1 + id_words_],
                        *const bits = first + length * id_words_;
    batch.heads.push_back({0, length});
    ids[--last] = id_at(&words[1]);
    for (std::size_t j = 0; j < length; ++j) ids[count++] = id_at(first + j * id_words_);
    for (std::size_t j = 0; lists_.with_widths && j < length; ++j)
      batch.widths.push_back((bits[j / 32] >> j % 32 & 1) != 0 ? 2 : 1);
  }
  std::reverse(ids.begin() + static_cast<std::ptrdiff_t>(last), ids.end());
  ids.erase(ids.begin() + static_cast<std::ptrdiff_t>(count), ids.begin() + static_cast<std::ptrdiff_t>(last));

  batch.entries.resize(ids.size() + ListBatch::kPadding);
  const std::uint32_t spare = lists_.spare_slot();
  graph_.index.find_all(ids, spare, batch.entries.data());
  for (std::uint32_t& x : std::span(batch.entries).first(ids.size()))
    x = std::max(graph_.slot_of_ordinal[std::min(x, spare - 1)], spare & -std::uint32_t{x == spare});
  for (std::size_t i = 0; i < batch.heads.size(); ++i) batch.heads[i].slot = batch.entries[count + i];
  std::fill_n(&batch.entries[count], ListBatch::kPadding, lists_.spare_slot());
}

void ListExchange::read(std::size_t i, ListBatch& batch) const {
  if (i < own_batches()) return read_own(own(i), batch);
  i -= own_batches();
  read_arrived(std::span(received_).first(arrived_[i + 1]).subspan(arrived_[i]), batch);
}

void ListExchange::pack(const ListBatch& batch, std::span<Words> by_rank) const {
  const std::vector<std::size_t>& mirrors = graph_.plan.receive_offsets;
  if (batch.heads.empty()) return;
  std::vector<std::uint32_t> last_sent(by_rank.size(), lists_.spare_slot()); // by rank
  std::size_t at = 0;
  for (const auto [v, length] : batch.heads) {
    const std::span<const std::uint32_t> list = std::span(batch.entries).subspan(at, length);
    for (std::size_t j = 0; j < length; ++j)
      __builtin_prefetch(graph_.slot_ids.data() + list.data()[j + ListBatch::kPadding]);
    for (const std::uint32_t x : list) {
      if (x < graph_.local_count) continue;
      const auto rank =
          static_cast<std::size_t>(std::ranges::upper_bound(mirrors, x - graph_.local_count) - mirrors.begin()) - 1;
      if (std::exchange(last_sent[rank], v) == v) continue;
      by_rank[rank].resize(by_rank[rank].size() + words_for(length));
      std::uint32_t* words = &by_rank[rank].back() + 1 - words_for(length);
      const auto write_id = [&](std::uint32_t slot) {
        *words++ = static_cast<std::uint32_t>(number(graph_.slot_ids[slot]));
        if (id_words_ == 2) *words++ = static_cast<std::uint32_t>(number(graph_.slot_ids[slot]) >> 32);
      };
      *words++ = length;
      write_id(v);
      std::ranges::for_each(list, write_id);
      for (std::size_t j = 0; lists_.with_widths && j < length; ++j)
        words[j / 32] = (j % 32 == 0 ? 0 : words[j / 32]) | (batch.widths[at + j] - 1U) << j % 32;
      if (by_rank.size() == 2) break; // no other rank is left
    }
    at += length;
  }
}

std::uint64_t ListExchange::exchange(GraphPart& part, std::uint64_t round, std::uint64_t rounds) {
  own_.resize(graph_.local_count);
  own_counts_.resize(own_batches());
  const auto ranks = static_cast<std::size_t>(graph_.comm->size()),
             threads = static_cast<std::size_t>(part.team().size());
  std::vector<Words> packed(threads * ranks);
  std::atomic<std::uint64_t> entries{0};
  part.for_blocks(own_batches(), 16, [&](int thread, std::size_t begin, std::size_t end) {
    ListBatch batch;
    std::array<std::uint32_t, kVerticesPerBatch> mirrored;
    for (std::size_t i = begin; i < end; ++i) {
      entries += find_own(i, round, rounds);
      if (ranks == 1) continue;
      std::size_t count = 0;
      for (const std::uint32_t v : own(i)) {
        mirrored[count] = v;
        count += graph_.plan.mirrors_of.length(v) != 0 ? 1U : 0U;
      }
      read_own(std::span(mirrored).first(count), batch);
      pack(batch, std::span(packed).subspan(static_cast<std::size_t>(thread) * ranks, ranks));
    }
  });

  std::vector<std::size_t> counts(ranks);
  for (std::size_t i = 0; i < packed.size(); ++i) counts[i % ranks] += packed[i].size();
  Words sent;
  sent.reserve(std::reduce(counts.begin(), counts.end()));
  for (std::size_t i = 0; i < packed.size(); ++i) {
    const Words some = std::move(packed[i % threads * ranks + i / threads]);
    sent.insert(sent.end(), some.begin(), some.end());
  }
  received_.clear();
  part.exchange(sent, counts, received_);

  constexpr std::size_t kWordsPerBatch = 1024;
  arrived_.assign(1, 0);
  for (std::size_t at = 0; at < received_.size();) {
    at += words_for(received_[at]);
    if (at - arrived_.back() >= kWordsPerBatch || at == received_.size()) arrived_.push_back(at);
  }
  return entries;
}

} // namespace pregel
