#include "combiner.hpp"

#include <bit>
#include <cstring>
#include <limits>

#include "vertex_program.hpp"

namespace python {
namespace {

std::int64_t word_at(const void* words, std::size_t i) noexcept {
  std::int64_t word = 0;
  std::memcpy(&word, static_cast<const char*>(words) + i * sizeof word, sizeof word);
  return word;
}

std::int64_t combined_word(const Combiner& combiner, std::size_t i, std::int64_t a, std::int64_t b) noexcept {
  if (combiner.picks()) return combiner.order_of(i).key(b) < combiner.order_of(i).key(a) ? b : a;
  if (combiner.operation == Combiner::Operation::bit_and) return a & b;
  if (combiner.operation == Combiner::Operation::bit_or) return a | b;
  if (combiner.words[i] == 'd') return std::bit_cast<std::int64_t>(std::bit_cast<double>(a) + std::bit_cast<double>(b));
  std::int64_t sum = 0;
  if (__builtin_add_overflow(a, b, &sum) && combiner.words[i] == 'q') {
    combiner.program->failure.guard([] {
      throw core::InputError("a sum of integer messages does not fit 64 bits; send floats, or np.uint64, which wraps");
    });
  }
  return sum;
}

} // namespace

WordOrder Combiner::order_of(std::size_t word) const noexcept {
  using Limits = std::numeric_limits<std::int64_t>;
  return {.if_negative = words[word] == 'd' ? Limits::max() : 0,
          .always = (words[word] == 'Q' ? Limits::min() : 0) ^ (operation == Operation::max ? -1 : 0)};
}

void Combiner::add(void* total, const void* message) const noexcept {
  char* const place = static_cast<char*>(total);
  if (compiled != nullptr) {
    compiled(program, total, message);
  } else if (operation == Operation::none) {
    program->failure.guard([] {
      throw core::InputError(
          "a vertex has called send_to_neighbors() twice in one superstep, which needs combine=; send() to each of "
          "vertex.edges instead");
    });
  } else if (interpreted) {
    program->failure.guard([&] {
      interpreted({place, bytes()}, {static_cast<const char*>(message), bytes()}).copy(place, bytes());
    });
  } else if (is_record && picks()) {
    std::size_t i = 0;
    while (i + 1 < words.size() && word_at(total, i) == word_at(message, i)) ++i;
    if (order_of(i).key(word_at(message, i)) < order_of(i).key(word_at(total, i))) std::memcpy(total, message, bytes());
  } else {
    for (std::size_t i = 0; i < words.size(); ++i) {
      const std::int64_t word = combined_word(*this, i, word_at(total, i), word_at(message, i));
      std::memcpy(place + i * sizeof word, &word, sizeof word);
    }
  }
}

std::string Combiner::operator()(std::string total, const std::string& message) const noexcept {
  program->failure.guard([&] {
    if (operation == Operation::none) return add(nullptr, nullptr);
    if (words.empty()) {
      total = interpreted(total, message);
      return;
    }
    require_size(total, bytes());
    require_size(message, bytes());
    add(total.data(), message.data());
  });
  return total;
}

void require_size(std::string_view stored, std::size_t bytes) {
  if (stored.size() != bytes) throw core::InputError("the checkpoint is of a program with other types");
}

} // namespace python
