// How pstrain keeps --memory-limit. Rows give way to the model: they move to disk, and their windows get what is left.
// Functions are collective, and throw InputError on all ranks for a limit that is too low.
#pragma once

#include <cstdint>

#include "data.hpp"
#include "ps/training/model_file.hpp"

namespace drivers {

/// Sets the limit of this process.
void limit_memory(const core::Communicator& comm, const PstrainOptions& options);

/// Makes room to train `model`, which has no parameters yet. Returns the most that the ranks of a host will have taken.
template <class T>
[[nodiscard]] std::uint64_t make_room_for_training(const core::Communicator& comm, const PstrainOptions& options,
                                                   const ps::Roles& roles, const ps::Model<T>& model, Data<T>& data);

/// The same to apply the model of --predict.
template <class T>
void make_room_for_prediction(const core::Communicator& comm, const PstrainOptions& options,
                              const ps::StoredModel& stored, const ps::Model<T>& model);

} // namespace drivers
