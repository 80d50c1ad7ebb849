// A mock of a GPU's driver and of an MPI that accepts its memory; preloaded after the drop-in, under a driver's name.
// Touching device memory outside device_copy() and these collectives is a segmentation fault.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <mpi.h>
#include <stdint.h>
#include <string.h>
#include <sys/mman.h>

enum { kDeviceBytes = 4 << 20 };
static char* memory;

static int is_on_device(uintptr_t address) {
  return memory != NULL && address - (uintptr_t)memory < kDeviceBytes;
}

static void protect(int access) {
  if (memory != NULL) mprotect(memory, kDeviceBytes, access);
}

void* device_memory(void) {
  return memory = mmap(NULL, kDeviceBytes, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
}

void* device_copy(void* to, const void* from, size_t bytes) {
  protect(PROT_READ | PROT_WRITE);
  memcpy(to, from, bytes);
  protect(PROT_NONE);
  return to;
}

// NOLINTNEXTLINE(readability-identifier-naming): the name is CUDA's
int cuPointerGetAttributes(unsigned count, int* attributes, void** results, unsigned long long address) {
  if (count != 1 || attributes[0] != 2) return 1;
  *(unsigned*)results[0] = is_on_device(address) ? 2 : 0;
  return 0;
}

int hsa_amd_pointer_info(const void* address, uint32_t* size_and_type, void* allocate, void* count, void* agents) {
  (void)allocate, (void)count, (void)agents;
  if (size_and_type[0] < 8) return 0x1001;
  size_and_type[1] = is_on_device((uintptr_t)address);
  return 0;
}

#define WITH_ACCESS(function, ...)                                                    \
  protect(PROT_READ | PROT_WRITE);                                                    \
  const int code = ((__typeof__(function)*)dlsym(RTLD_NEXT, #function))(__VA_ARGS__); \
  protect(PROT_NONE);                                                                 \
  return code

int PMPI_Allreduce(const void* input, void* output, int count, MPI_Datatype type, MPI_Op op, MPI_Comm comm) {
  WITH_ACCESS(PMPI_Allreduce, input, output, count, type, op, comm);
}

int PMPI_Reduce_scatter_block(const void* input, void* output, int count, MPI_Datatype type, MPI_Op op, MPI_Comm comm) {
  WITH_ACCESS(PMPI_Reduce_scatter_block, input, output, count, type, op, comm);
}

int PMPI_Allgather(const void* input, int input_count, MPI_Datatype input_type, void* output, int count,
                   MPI_Datatype type, MPI_Comm comm) {
  WITH_ACCESS(PMPI_Allgather, input, input_count, input_type, output, count, type, comm);
}

int PMPI_Bcast(void* data, int count, MPI_Datatype type, int root, MPI_Comm comm) {
  WITH_ACCESS(PMPI_Bcast, data, count, type, root, comm);
}
