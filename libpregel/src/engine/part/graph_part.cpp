#include "pregel/part/graph_part.hpp"

#include "core/mpi/sparse_exchange.hpp"
#include "part_loop.hpp"
#include "pregel/detail/graph/thresholds.hpp"

namespace pregel {
namespace {

bool has_member_from(const VertexSet& set, std::uint32_t first) {
  if (set.listed()) return std::ranges::any_of(set.members(), [&](std::uint32_t member) { return member >= first; });
  const std::span<const std::uint64_t> words = set.words().subspan(first / VertexSet::kWordBits);
  if (words.empty()) return false;
  return words.front() >> first % VertexSet::kWordBits != 0 ||
         std::ranges::any_of(words.subspan(1), [](std::uint64_t word) { return word != 0; });
}

} // namespace

const DistributedGraph& GraphPart::graph() const noexcept {
  return loop_.graph_;
}
core::ThreadTeam& GraphPart::team() const noexcept {
  return loop_.team_;
}
std::uint64_t GraphPart::superstep() const noexcept {
  return loop_.superstep_;
}

Context GraphPart::context(int thread) const {
  Context context(loop_.board_, loop_.board_.of_thread(thread), graph().vertex_count, loop_.options_.seed);
  context.enter_superstep(superstep());
  return context;
}

void GraphPart::count(std::uint64_t vertices, std::uint64_t messages) noexcept {
  loop_.counts_ += {.computed = vertices, .direct = messages};
}
void GraphPart::count_all_arcs() noexcept {
  loop_.counts_ += {.published = graph().local_count, .sent = graph().in_arcs.entries.size()};
}
void GraphPart::stay_active() noexcept {
  loop_.counts_.still_active = 1;
}
void GraphPart::halt() noexcept {
  loop_.halted_ = true;
}
void GraphPart::continue_if(bool goes_on) noexcept {
  if (goes_on)
    stay_active();
  else
    halt();
}
void GraphPart::report(const std::string& name, double value) {
  loop_.reported(name) = value;
}
void GraphPart::together(const std::function<void()>& work) {
  loop_.run_operation(work);
}
void GraphPart::run_operation(core::FunctionRef<void()> work) {
  loop_.run_operation(work);
}
std::uint64_t GraphPart::sum_of(std::uint64_t value) {
  loop_.run_announced_operation([&] { value = core::detail::vote(*graph().comm, {.sum = value}).sum; });
  return value;
}
std::uint64_t GraphPart::least_of(std::uint64_t value) {
  loop_.run_announced_operation([&] { value = core::detail::vote(*graph().comm, {.least = value}).least; });
  return value;
}
ItemExchange& GraphPart::items() noexcept {
  return loop_.items_;
}

void GraphPart::in_rounds(std::size_t count, core::FunctionRef<void(std::size_t, std::size_t)> round) {
  constexpr std::size_t kItemsPerRound = std::size_t{1} << 16;
  const std::size_t most = reduce(count, core::Reduce::max);
  const std::size_t each = detail::batch_size(detail::Threshold::part_rounds, most, kItemsPerRound);
  for (std::size_t begin = 0; begin < most; begin += each) round(std::min(count, begin), std::min(count, begin + each));
}

void GraphPart::update_mirror_bytes(std::span<std::byte> slots, std::size_t value_bytes, VertexSet* frontier) {
  const std::size_t count = graph().slot_count();
  if (slots.size() < count * value_bytes || (frontier && frontier->words().size() * VertexSet::kWordBits < count))
    throw GraphError("update_mirrors() needs room for every slot");
  if (frontier != nullptr && has_member_from(*frontier, graph().local_count))
    throw GraphError("update_mirrors() needs a frontier without mirrors");
  loop_.mode_ = superstep() == 0 ? FoldMode::none : FoldMode::pull;
  together([&] {
    BoundaryExchange& boundary = loop_.boundaries_.try_emplace(value_bytes, graph(), value_bytes).first->second;
    boundary.use_threads(team());
    VertexSet unused;
    loop_.volume_ += boundary.exchange(slots.data(), frontier ? *frontier : unused, frontier == nullptr);
  });
}

std::uint64_t GraphPart::send_value_bytes(Towards direction, std::span<const std::byte> values, std::size_t value_bytes,
                                          const VertexSet& changed, RouteExchange::Take take, std::uint64_t key) {
  const DistributedGraph& whole = graph();
  const std::size_t count = whole.slot_count();
  if (values.size() < count * value_bytes || changed.words().size() * VertexSet::kWordBits < count)
    throw GraphError("send_values() and send_marks() need room for every slot");
  if (whole.comm->size() == 1) return key;
  Route route{*whole.comm, vertices_of(whole.plan), mirrors_of(whole.plan, whole.local_count), shape_of(whole.plan),
              whole.network.get()};
  if (direction == Towards::owners) std::swap(route.senders, route.receivers);
  RouteExchange& exchange = loop_.routes_.try_emplace({direction, value_bytes}, route, value_bytes).first->second;
  exchange.use_threads(team());
  loop_.volume_ += exchange.start({values.data(), &changed});
  loop_.run_announced_operation([&] { key = exchange.wait(key); });
  exchange.deliver(take);
  return key;
}

std::vector<std::size_t> GraphPart::exchange_bytes(std::span<const std::byte> items, std::size_t item_bytes,
                                                   std::span<const std::size_t> counts, std::uint64_t* least,
                                                   ItemExchange::MakeRoom make_room) {
  const core::Communicator& comm = *graph().comm;
  const std::size_t total = std::reduce(counts.begin(), counts.end());
  if (std::ssize(counts) != comm.size() || total * item_bytes != items.size())
    throw GraphError("exchange() needs a count per rank, and as many items as their sum");
  loop_.item_counts_.send_counts.assign(counts.begin(), counts.end());
  const std::uint64_t key = least != nullptr ? *least : 0;
  const std::uint64_t smallest =
      loop_.items_.exchange_with_key(items.data(), item_bytes, loop_.item_counts_, key, make_room);
  if (least != nullptr) *least = smallest;
  return loop_.item_counts_.receive_counts;
}

} // namespace pregel
