// The columns of a table of vertices in a file, as those of a result. Functions are collective.
#pragma once

#include <string>
#include <vector>

#include "pregel/detail/job/pipeline/vertex_table.hpp"

namespace pregel::detail {

/// The names of all but the ids. `names` may be null, and `id_column` empty.
[[nodiscard]] std::vector<std::string> columns_of_file(const core::Communicator& comm, const std::string& path,
                                                       const std::string& id_column, const NameDirectory* names);

/// Adds the columns of `read` to `table`, in their types, and under free names.
void add_file_columns(const core::Communicator& comm, const VertexColumns& read, ResultTable& table,
                      core::ThreadTeam& team);

/// The name of the column with the ids.
[[nodiscard]] std::string id_column_of_file(const core::Communicator& comm, const std::string& path,
                                            const std::string& id_column, const NameDirectory* names);

} // namespace pregel::detail
