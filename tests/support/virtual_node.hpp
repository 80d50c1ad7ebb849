// Ranks of one machine that report different nodes, through MPI's profiling interface. It defines a function of MPI,
// so only one source of a test program may include it.
#pragma once

#include <cstdio>
#include <optional>

#include <mpi.h>

/// While it lives, this rank is on the node of that number.
struct VirtualNode {
  explicit VirtualNode(int node) { number = node; }
  VirtualNode(const VirtualNode&) = delete;
  VirtualNode& operator=(const VirtualNode&) = delete;
  ~VirtualNode() { number.reset(); }

  static inline std::optional<int> number;
};

extern "C" int MPI_Get_processor_name(char* name, int* length) { // NOLINT(misc-definitions-in-headers)
  if (!VirtualNode::number) return PMPI_Get_processor_name(name, length);
  *length = std::snprintf(name, MPI_MAX_PROCESSOR_NAME, "node%d", *VirtualNode::number);
  return MPI_SUCCESS;
}
