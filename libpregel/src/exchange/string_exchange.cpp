#include "string_exchange.hpp"

#include <utility>

namespace pregel {

StringDelivery exchange_strings(const core::Communicator& comm, StringPack send, std::span<const std::size_t> counts) {
  if (comm.size() == 1) return {std::move(send), {counts.front()}};
  std::vector<std::size_t> byte_counts(counts.size());
  for (std::size_t rank = 0, first = 0; rank < counts.size(); first += counts[rank++])
    byte_counts[rank] = send.offsets[first + counts[rank]] - send.offsets[first];
  std::adjacent_difference(send.offsets.begin(), send.offsets.end(), send.offsets.begin()); // lengths travel
  core::ExchangeCounts exchange;
  exchange.update(comm, counts);
  StringDelivery delivery{{}, exchange.receive_counts};
  StringPack& strings = delivery.strings;
  strings.offsets.resize(exchange.receive_total + 1);
  core::all_to_all_varying(comm, send.offsets.data() + 1, strings.offsets.data() + 1, exchange);
  std::partial_sum(strings.offsets.begin(), strings.offsets.end(), strings.offsets.begin());
  send.offsets = decltype(send.offsets)();

  exchange.update(comm, byte_counts);
  strings.bytes.resize(exchange.receive_total);
  core::all_to_all_varying(comm, send.bytes.data(), strings.bytes.data(), exchange);
  send = {}; // an argument may live until the end of its caller's expression
  return delivery;
}

StringPack gather_strings(const core::Communicator& comm, const StringPack& mine) {
  std::vector<std::uint64_t> lengths(mine.size());
  for (std::size_t i = 0; i < mine.size(); ++i) lengths[i] = mine[i].size();
  lengths = core::all_gather_varying<std::uint64_t>(comm, lengths);
  const std::vector<char> bytes = core::all_gather_varying<char>(comm, mine.bytes);
  StringPack all;
  for (const std::uint64_t length : lengths) all.add({bytes.data() + all.bytes.size(), length});
  return all;
}

} // namespace pregel
