// What a vertex program is.
//
//   struct LargestId {
//     using Value = std::uint64_t;    // kept by each vertex
//     using Message = std::uint64_t;  // sent along arcs
//     static Message combine(Message a, Message b) { return std::max(a, b); }
//     static constexpr bool combine_in_any_order = true;
//     void compute(pregel::Vertex<LargestId>& vertex, std::span<const Message> messages,
//                  pregel::Context& context) const;
//   };
//
// compute() runs in every superstep on every vertex that is active or has messages; all vertices are active in
// superstep 0. A vertex stays active until it votes to halt; a message wakes it. compute() is const and runs on several
// threads: a vertex touches only itself. Messages sent in superstep k arrive in k+1, with a combiner as a span of one,
// else one by one in ascending order of the senders' ids.
//
// Everything else is optional and found by its name:
//   combine(a, b)          associative and commutative; folded in ascending order of the senders' ids (more than 4096
//                          in blocks: hubs.hpp), or in any where the next is true
//   combine_in_any_order   true when the order cannot change a bit (min, max, and, or, integer sum): allows PUSH
//   along(m, weight)       the edge function: applied, for each arc, to a message sent to all neighbours
//   along_ignores_weights  true where along() only converts: the folds are then compiled once
//   Received               a type: what along() makes of a message, and combine() folds, where that is not a Message
//                          itself (short messages that are summed exactly); send(id, m) takes this type
//   neutral()              the identity element of combine(), which along() keeps (infinity for min): spares PULL a
//                          test an arc. Messages that fold to it may be taken for no message.
//   needs_messages(value)  false: messages to this vertex may be left out (it has settled); it is not computed for them
//   takes_message(v, m)    false: a vertex with value v is not computed for message m. Beside combine_in_any_order; it
//                          must take a combined message just if it takes one of its parts
//   waits_in_buckets       vertices may call wait_for_bucket() and wait_for_superstep() (vertex.hpp)
//   only_improves          the result is the same whenever a message arrives, and combine() picks the better of two. With
//                          priority(m), lowest first, the engine then runs the most urgent vertices
//                          first, and ahead of the barriers. Implies combine_in_any_order, and a vote to halt.
//   one_is_enough          early exit: combine(first, any) == first, so PULL stops at the first published sender
//   always_active          no vertex votes; the master ends the job (saves the bookkeeping of who is active)
//   mutates                the program changes the graph, and runs on a MutatingEngine; its folds have no blocks
//   declare(registry)      makes the aggregators (aggregators.hpp)
//   begin_superstep(ctx)   on the program itself, before the vertices, once a superstep on each rank
//   master(ctx)            after the barrier, on every rank with equal aggregates: read them, change the program, wake
//                          all vertices for a new phase, halt the job; must do the same on every rank
//   serialize(archive, n)  saves and restores what master() has changed, so that the job can be checkpointed
//
// A member with one of these names and another signature does not compile, nor does a likely misspelling of one
// (checked_program.hpp): the engine would not find it.
//
// For speed alone, an always active program with neutral() may have compute_arrays(vertices, context): what compute()
// does, for many vertices in loops that the compiler can vectorise (VertexArrays).
//
// A Message that is not trivially copyable travels by Boost.Serialization and needs its serialize().
#pragma once

#include <concepts>
#include <cstdint>
#include <span>
#include <type_traits>

#include "pregel/detail/graph/input/types.hpp"

namespace boost::archive {
class binary_oarchive;
class binary_iarchive;
} // namespace boost::archive

namespace pregel {

class Context;
class MasterContext;
class AggregatorRegistry;
template <class P>
class Vertex;

/// \cond INTERNAL
namespace detail {
template <class P>
struct TypeReceived {
  using Type = typename P::Message;
};
template <class P>
requires requires {
  typename P::Received;
}
struct TypeReceived<P> {
  using Type = typename P::Received;
};
} // namespace detail
/// \endcond

/// What a program's vertices receive: P::Received, or without it P::Message.
template <class P>
using ReceivedOf = typename detail::TypeReceived<P>::Type;

template <class P>
concept VertexProgram = requires(const P& program, Vertex<P>& vertex, std::span<const ReceivedOf<P>> messages,
                                 Context& context) {
  typename P::Value;
  typename P::Message;
  program.compute(vertex, messages, context);
};

template <class P>
concept HasCombiner = requires(const P& p, const ReceivedOf<P>& m) {
  { p.combine(m, m) } -> std::convertible_to<ReceivedOf<P>>;
};
template <class P>
concept OnlyImproves = requires {
  requires P::only_improves;
};
template <class P>
concept OrderIndependent = HasCombiner<P> &&(OnlyImproves<P> || requires { requires P::combine_in_any_order; });
/// The order of a fold is part of its definition.
template <class P>
concept OrderDependent = HasCombiner<P> && !OrderIndependent<P>;
template <class P>
concept HasEdgeFunction = requires(const P& p, const typename P::Message& m) {
  { p.along(m, 1.0) } -> std::convertible_to<ReceivedOf<P>>;
};
template <class P>
concept HasIdentityElement = HasCombiner<P> && requires {
  { P::neutral() } -> std::convertible_to<ReceivedOf<P>>;
};
template <class P>
concept SettlesVertices = requires(const P& p, const typename P::Value& v) {
  { p.needs_messages(v) } -> std::convertible_to<bool>;
};
template <class P>
concept FiltersMessages = OrderIndependent<P> &&
    requires(const P& p, const typename P::Value& v, const ReceivedOf<P>& m) {
  { p.takes_message(v, m) } -> std::convertible_to<bool>;
};
template <class P>
concept Waits = requires {
  requires P::waits_in_buckets;
};
template <class P>
concept ExitsEarly = requires {
  requires P::one_is_enough;
};
template <class P>
concept AlwaysActive = requires {
  requires P::always_active;
};
/// Local vertices that follow each other, for compute_arrays(). That sets the message of EVERY one of them to all its
/// neighbours and returns true, or does nothing and returns false; then compute() runs. Both must give the same bits.
template <class P>
struct VertexArrays {
  std::span<typename P::Value> values;    ///< what each vertex keeps
  std::span<const std::uint32_t> degrees; ///< as Vertex::degree()
  std::span<const ReceivedOf<P>> folded;  ///< its messages; neutral() if it has none
  std::span<typename P::Message> sent;    ///< to be set
  LocalId first{};                        ///< the first of the vertices
};
template <class P>
concept ComputesArrays =
    AlwaysActive<P> && HasIdentityElement<P> && !SettlesVertices<P> && !FiltersMessages<P> &&
    !std::is_empty_v<typename P::Message> && requires(const P& p, VertexArrays<P> vertices, Context& context) {
  { p.compute_arrays(vertices, context) } -> std::same_as<bool>;
};
template <class P>
concept Mutates = requires {
  requires P::mutates;
};
template <class P>
concept DeclaresAggregators = requires(P& p, AggregatorRegistry& r) {
  p.declare(r);
};
template <class P>
concept PreparesSupersteps = requires(P& p, const Context& c) {
  p.begin_superstep(c);
};
template <class P>
concept HasMaster = requires(P& p, MasterContext& c) {
  p.master(c);
};
/// master() that leaves the program as it is.
template <class P>
concept HasConstantMaster = requires(const P& p, MasterContext& c) {
  p.master(c);
};
/// The program saves and restores its own state: void serialize(Archive&, unsigned version), as Boost.Serialization has
/// it.
template <class P>
concept HasSerializableState = requires(P& p, boost::archive::binary_oarchive& out,
                                        boost::archive::binary_iarchive& in) {
  p.serialize(out, 0U);
  p.serialize(in, 0U);
};

} // namespace pregel
