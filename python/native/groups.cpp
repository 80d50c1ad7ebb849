// The collectives behind a process group of torch.distributed. Tensors come as addresses, so that nothing here depends
// on PyTorch.
#include <bit>
#include <cstdint>

#include "core/mpi/fault_tolerance.hpp"
#include "interpreter.hpp"

namespace python {
namespace {

/// Collective over `ranks` of `world` alone.
core::Communicator communicator_of(const core::Communicator& world, const std::vector<int>& ranks) {
  if (ranks.empty()) return world.duplicate();
  MPI_Group all = MPI_GROUP_NULL, some = MPI_GROUP_NULL;
  core::check_mpi(MPI_Comm_group(world.native(), &all), "MPI_Comm_group");
  core::check_mpi(MPI_Group_incl(all, static_cast<int>(ranks.size()), ranks.data(), &some), "MPI_Group_incl");
  MPI_Comm handle = MPI_COMM_NULL;
  const int code = MPI_Comm_create_group(world.native(), some, 0, &handle);
  MPI_Group_free(&some);
  MPI_Group_free(&all);
  core::check_mpi(code, "MPI_Comm_create_group");
  core::Communicator made = core::Communicator::adopt(handle);
  if (core::detail::is_revoked_on_failure(world)) core::detail::revoke_on_failure(made);
  return made;
}

collectives::AllReduceOptions group_options(double timeout_seconds, bool reproducible,
                                            std::function<void()> while_waiting) {
  collectives::AllReduceOptions options;
  options.while_waiting = std::move(while_waiting);
  options.timeout_seconds = timeout_seconds;
  options.reproducible = reproducible;
  options.use_shared_memory = !core::survives_failures(); // which does not report a death
  options.embedded = true;                                // PyTorch destroys a group on each rank by itself
  return options;
}

class Group final : public Shared {
 public:
  Group(Runtime& runtime, const std::vector<int>& ranks, double timeout_seconds, bool reproducible)
      : runtime_(runtime),
        name_(runtime.departures().add_group(ranks)),
        comm_(communicator_of(runtime.world(), ranks)),
        reducer_(comm_, group_options(timeout_seconds, reproducible, [this] { require_members(); })) {}

  /// For one call.
  [[nodiscard]] collectives::AllReducer& reducer() {
    runtime_.departures().count_call(name_);
    runtime_.serve_until_all_come(comm_, [this] { require_members(); });
    return reducer_;
  }

 private:
  void require_members() {
    constexpr double kSecondsBetweenChecks = 0.2;
    if (since_check_.seconds() < kSecondsBetweenChecks) return;
    since_check_.lap();
    runtime_.departures().require_members(runtime_.world(), name_);
  }

  Runtime& runtime_;
  std::string name_;
  core::Stopwatch since_check_;
  core::Communicator comm_;
  collectives::AllReducer reducer_;
};

void* at(std::uintptr_t address) {
  return std::bit_cast<void*>(address);
}

/// After an error a reducer refuses all calls, so this one is raised before.
std::pair<collectives::ElementType, collectives::Operation> reduction_named(const std::string& type,
                                                                            const std::string& operation) {
  const std::pair found(collectives::element_type_named(type), collectives::operation_named(operation));
  if (!collectives::is_defined(found.second, found.first))
    throw core::InputError(operation + " is for integers, not for " + type);
  return found;
}

} // namespace

void bind_groups(py::module_& module) {
  using Address = std::uintptr_t;
  using Name = const std::string&;
  const py::call_guard<py::gil_scoped_release> unlocked;
  bind_handle<Group>(module, "Group")
      .def(py::init([](Runtime& runtime, const std::vector<int>& ranks, double timeout, bool reproducible) {
        const py::gil_scoped_release released;
        if (ranks.empty() || std::ssize(ranks) == runtime.world().size()) runtime.meet("a new process group");
        return Handle(runtime, std::make_shared<Group>(runtime, ranks, timeout, reproducible));
      }))
      .def(
          "all_reduce",
          [](const Handle<Group>& group, Address data, std::size_t count, Name type, Name operation) {
            const auto [element, how] = reduction_named(type, operation);
            group.get().reducer().all_reduce_erased(at(data), at(data), count, element, how);
          },
          unlocked)
      .def(
          "reduce_scatter",
          [](const Handle<Group>& group, Address input, Address chunk, std::size_t count, Name type, Name operation) {
            const auto [element, how] = reduction_named(type, operation);
            group.get().reducer().reduce_scatter_erased(at(input), at(chunk), count, element, how);
          },
          unlocked)
      .def(
          "all_gather",
          [](const Handle<Group>& group, Address chunk, Address all, std::size_t bytes) {
            group.get().reducer().all_gather_erased(at(chunk), at(all), bytes, 1);
          },
          unlocked)
      .def(
          "broadcast",
          [](const Handle<Group>& group, Address data, std::size_t bytes, int root) {
            group.get().reducer().broadcast_erased(at(data), bytes, 1, root);
          },
          unlocked)
      .def(
          "all_to_all",
          [](const Handle<Group>& group, Address input, Address output, std::size_t bytes) {
            group.get().reducer().all_to_all_erased(at(input), at(output), bytes, 1);
          },
          unlocked);
}

} // namespace python
