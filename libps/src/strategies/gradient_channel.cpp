#include "strategies/gradient_channel.hpp"

#include <algorithm>
#include <cstring>

namespace ps {

template <class T>
GradientChannel<T>::GradientChannel(const TrainingSite<T>& site, std::size_t shard)
    : site_(site),
      shards_(site.model.parameter_count(), site.roles.servers().size()),
      shard_(shard),
      codec_(encodes_gradients(site.options) ? std::make_unique<GradientCodec<T>>(site) : nullptr),
      pieces_(cut_message()),
      slots_(site.comm, site.roles, kRoundBytes + std::ranges::max(pieces_, {}, &Piece::bytes).bytes,
             site.options.passes_stragglers(), site.windows),
      decoded_(site.roles.workers()) {}

template <class T>
auto GradientChannel<T>::cut_message() const -> std::vector<Piece> {
  std::vector<Piece> pieces;
  for (std::size_t server = 0; server < shards_.servers(); ++server) {
    const std::size_t first = shards_.begin(server), count = shards_.length(server);
    if (count == 0) {
      pieces.emplace_back();
    } else if (!codec_) {
      pieces.push_back({first * sizeof(T), count * sizeof(T)});
    } else {
      const std::span<const Block> blocks(std::ranges::upper_bound(codec_->blocks(), first, {}, &Block::first) - 1,
                                          std::ranges::lower_bound(codec_->blocks(), first + count, {}, &Block::first));
      const std::size_t offset = blocks.front().offset;
      pieces.push_back({offset, blocks.back().offset + blocks.back().bytes - offset, blocks});
    }
  }
  return pieces;
}

template <class T>
void GradientChannel<T>::send(const Runner<T>& runner, std::span<const T> gradient, std::int64_t version_read) {
  const void* message = gradient.data();
  if (codec_) {
    message_.resize(codec_->bytes());
    for (const Block& block : codec_->blocks()) codec_->encode(block, gradient, runner.place, runner.round, message_);
    message = message_.data();
  }
  for (std::size_t server = 0; server < pieces_.size(); ++server) {
    const Piece& piece = pieces_[server];
    slots_.put(runner.worker->number(), server, 0, {reinterpret_cast<const std::uint8_t*>(&runner.round), kRoundBytes});
    slots_.put(runner.worker->number(), server, kRoundBytes,
               {static_cast<const std::uint8_t*>(message) + piece.offset, piece.bytes});
    site_.measured.bytes_pushed += piece.bytes;
  }
  slots_.announce(runner.worker->number(), version_read);
  ++site_.measured.messages;
  if (site_.has_remote_servers()) ++site_.measured.round_trips; // for the release
}

template <class T>
std::span<const T> GradientChannel<T>::open(const Letter& letter) {
  const Piece& piece = pieces_[shard_];
  if (piece.bytes == 0) return {};
  const std::span<const std::byte> message = std::as_bytes(letter.bytes).subspan(kRoundBytes);
  if (!codec_) return {reinterpret_cast<const T*>(message.data()), shards_.length(shard_)};
  const std::size_t first = piece.blocks.front().first;
  std::vector<T>& values = decoded_[letter.worker];
  values.resize(piece.blocks.back().first + piece.blocks.back().count - first);
  for (const Block& block : piece.blocks) {
    codec_->decode(block, message.subspan(block.offset - piece.offset, block.bytes), letter.worker,
                   std::span(values).subspan(block.first - first, block.count));
  }
  return std::span(values).subspan(shards_.begin(shard_) - first, shards_.length(shard_));
}

template <class T>
std::uint64_t GradientChannel<T>::round_of(const Letter& letter) {
  std::uint64_t round = 0;
  std::memcpy(&round, letter.bytes.data(), kRoundBytes);
  return round;
}

template class GradientChannel<float>;
template class GradientChannel<double>;

} // namespace ps
