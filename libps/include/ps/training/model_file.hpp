// A trained model as an HDF5 file: a dataset for each tensor, by its name and in its shape; what is needed to make the
// model again, and how it was trained, as attributes of the file. Its user block holds a CRC-32 of all other bytes.
//
// A sparse model has the datasets `key` and `value` instead: its keys, without those whose rows are zero, and these rows
// one behind the other. They ascend by core::mix64() of the key, so that each server writes and reads one range.
#pragma once

#include <map>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "core/mpi/communicator.hpp"
#include "ps/detail/models/model.hpp"
#include "ps/table/sparse_table.hpp"

namespace ps {

/// Writes the whole file or nothing (core/files/atomic_file.hpp). `notes` become attributes: strategy, data, …
/// `columns`: of the table that it was trained on, if it was one. If they or the model are scaled, the file gets the
/// parameters for unscaled data, in double precision. Local.
template <class T>
void write_model(const std::string& path, const ModelOptions& options, const Model<T>& model,
                 std::span<const T> parameters, const std::map<std::string, std::string>& notes,
                 const TableColumns& columns = {});

/// The same for a SparseModel, whose rows are in a hashed table with ascending servers. Collective.
template <class T>
void write_sparse_model(const core::Communicator& comm, const std::string& path, const ModelOptions& options,
                        const SparseTable<T>& table, const std::map<std::string, std::string>& notes,
                        const TableColumns& columns = {});

/// How to make the model of a file again.
struct StoredModel {
  ModelOptions options;          ///< for make_model()
  bool single_precision = false; ///< float, else double
  TableColumns columns;          ///< of the table that it was trained on; empty for other data
  bool is_sparse = false;        ///< for make_sparse_model() and read_sparse_model()
};
/// What the file records of its model. InputError when it is not one of ours. Local.
[[nodiscard]] StoredModel read_model_options(const std::string& path);
/// The same, with each rank verifying a part of the file. Collective.
[[nodiscard]] StoredModel read_model_options(const core::Communicator& comm, const std::string& path);
/// The rows of a sparse model that read_model_options() has accepted, in a table with all ranks as its servers.
/// InputError on all ranks unless they have this width. Collective.
template <class T>
[[nodiscard]] std::unique_ptr<SparseTable<T>> read_sparse_model(const core::Communicator& comm, const std::string& path,
                                                                std::size_t width);
/// Its parameters, for the model made from these options. InputError naming file and tensor when one is missing or has
/// another shape. Local.
template <class T>
[[nodiscard]] std::vector<T> read_model_parameters(const std::string& path, const Model<T>& model);

} // namespace ps
