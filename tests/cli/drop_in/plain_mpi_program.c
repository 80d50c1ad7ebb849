// An MPI program that knows nothing of Superstep. It compares the collectives that the drop-in replaces with
// MPI_Reduce_local on the addends of all ranks. The argument is the largest number of elements.
#include <mpi.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static void require(int holds, const char* what, int count) {
  if (holds) return;
  fprintf(stderr, "wrong: %s of %d elements\n", what, count);
  MPI_Abort(MPI_COMM_WORLD, 1);
}

/// Numbers from 0 to 3, so that no order of operations rounds and none overflows.
static char* numbers(MPI_Datatype type, int bytes, int count, int rank) {
  enum { kPeriod = 1021 };
  char* data = calloc((size_t)count + 1, (size_t)bytes);
  for (int i = 0; i < count && i < kPeriod; ++i) {
    const int x = (i / (rank + 1) + rank) % 4;
    if (type == MPI_FLOAT)
      ((float*)data)[i] = (float)x;
    else if (type == MPI_C_FLOAT_COMPLEX) // no part is 0, whose sign in a product would depend on the order
      ((float*)data)[2 * i] = (float)x + 1, ((float*)data)[2 * i + 1] = 1;
    else if (type == MPI_C_BOOL)
      data[i] = x != 0;
    else if (type == MPI_DOUBLE)
      ((double*)data)[i] = x;
    else
      data[(size_t)i * bytes] = (char)x;
  }
  for (int i = kPeriod; i < count; i += kPeriod)
    memcpy(data + (size_t)i * bytes, data, (size_t)(count - i < kPeriod ? count - i : kPeriod) * bytes);
  return data;
}

static void check_reductions(MPI_Comm comm, MPI_Datatype type, MPI_Op op, int count) {
  int rank, ranks, bytes;
  MPI_Comm_rank(comm, &rank);
  MPI_Comm_size(comm, &ranks);
  MPI_Type_size(type, &bytes);
  const size_t all = (size_t)count * bytes, part = (size_t)(count / ranks) * bytes;
  char *mine = numbers(type, bytes, count, rank), *wanted = numbers(type, bytes, count, 0), *found = malloc(all + 1);
  for (int other = 1; other < ranks; ++other) {
    char* addends = numbers(type, bytes, count, other);
    MPI_Reduce_local(addends, wanted, count, type, op);
    free(addends);
  }
  memcpy(found, rank == count % ranks ? wanted : mine, all);
  MPI_Bcast(found, count, type, count % ranks, comm);
  require(memcmp(found, wanted, all) == 0, "MPI_Bcast", count);
  for (int in_place = 0; in_place < 2; ++in_place) {
    MPI_Allreduce(in_place ? MPI_IN_PLACE : mine, memcpy(found, mine, all), count, type, op, comm);
    require(memcmp(found, wanted, all) == 0, "MPI_Allreduce", count);
    MPI_Reduce_scatter_block(in_place ? MPI_IN_PLACE : mine, memcpy(found, mine, all), count / ranks, type, op, comm);
    require(memcmp(found, wanted + rank * part, part) == 0, "MPI_Reduce_scatter_block", count);
    memcpy((char*)memset(found, 9, all) + rank * part, wanted + rank * part, part);
    MPI_Allgather(in_place ? MPI_IN_PLACE : wanted + rank * part, count / ranks, type, found, count / ranks, type,
                  comm);
    require(memcmp(found, wanted, ranks * part) == 0, "MPI_Allgather", count);
  }
  free(mine);
  free(wanted);
  free(found);
}

static void add_to_seven(void* from, void* into, int* count, MPI_Datatype* type) {
  for (int i = 0; i < *count; ++i) ((int*)into)[i] = (((int*)into)[i] + ((int*)from)[i]) % 7;
}

static void check_types_and_operations(void) {
  const MPI_Datatype types[] = {MPI_FLOAT,   MPI_DOUBLE,  MPI_INT,     MPI_LONG,     MPI_INT8_T,   MPI_INT16_T,
                                MPI_INT32_T, MPI_INT64_T, MPI_UINT8_T, MPI_UINT16_T, MPI_UINT32_T, MPI_UINT64_T};
  const MPI_Op ops[] = {MPI_SUM, MPI_PROD, MPI_MIN, MPI_MAX, MPI_BAND, MPI_BOR, MPI_BXOR, MPI_LAND, MPI_LOR, MPI_LXOR};
  for (int t = 0; t < 12; ++t)
    for (int o = 0; o < (t < 2 ? 4 : 10); ++o) check_reductions(MPI_COMM_WORLD, types[t], ops[o], 1001);
  for (int t = 0; t < 12; ++t) check_reductions(MPI_COMM_WORLD, types[t], ops[t < 2 ? t : t % 10], 70001);
  check_reductions(MPI_COMM_WORLD, MPI_C_FLOAT_COMPLEX, MPI_SUM, 1001);
  check_reductions(MPI_COMM_WORLD, MPI_C_BOOL, MPI_LAND, 1001);
  check_reductions(MPI_COMM_WORLD, MPI_BYTE, MPI_BXOR, 1001);
  // These are left to MPI.
  MPI_Op own;
  MPI_Op_create(add_to_seven, 1, &own);
  check_reductions(MPI_COMM_WORLD, MPI_INT, own, 100);
  MPI_Op_free(&own);
  check_reductions(MPI_COMM_WORLD, MPI_C_FLOAT_COMPLEX, MPI_PROD, 100);
  check_reductions(MPI_COMM_WORLD, MPI_2INT, MPI_MINLOC, 100);
  check_reductions(MPI_COMM_WORLD, MPI_2INT, MPI_MAXLOC, 100);
}

/// Rank 0 alone has its numbers in every second place.
static void check_types_that_differ(int rank, int ranks) {
  MPI_Datatype spaced;
  MPI_Type_create_resized(MPI_INT, 0, 2 * sizeof(int), &spaced);
  MPI_Type_commit(&spaced);
  int all[2 * ranks];
  MPI_Allgather(&rank, 1, MPI_INT, all, 1, rank == 0 ? spaced : MPI_INT, MPI_COMM_WORLD);
  for (int r = 0; r < ranks; ++r) require(all[rank == 0 ? 2 * r : r] == r, "MPI_Allgather with gaps", 1);
  enum { kCount = 20000 };
  static int data[2 * kCount];
  const int stride = rank == 0 ? 2 : 1;
  for (int root = 0; root < 2; ++root) {
    for (int i = 0; i < 2 * kCount; ++i) data[i] = i % stride == 0 && rank == root ? i / stride : -1;
    MPI_Bcast(data, kCount, rank == 0 ? spaced : MPI_INT, root, MPI_COMM_WORLD);
    for (int i = 0; i < stride * kCount; ++i)
      require(data[i] == (i % stride == 0 ? i / stride : -1), "MPI_Bcast with gaps", kCount);
  }
}

/// Rank 0 waits for a message that rank 1 sends only after the all-reduce, which must therefore advance in MPI_Recv.
static void check_background(int rank, int ranks) {
  int sum = 1, word = 0;
  MPI_Request request;
  MPI_Iallreduce(MPI_IN_PLACE, &sum, 1, MPI_INT, MPI_SUM, MPI_COMM_WORLD, &request);
  check_reductions(MPI_COMM_WORLD, MPI_INT, MPI_SUM, 50);
  if (rank == 0) MPI_Recv(&word, 1, MPI_INT, 1, 0, MPI_COMM_WORLD, MPI_STATUS_IGNORE);
  MPI_Wait(&request, MPI_STATUS_IGNORE);
  if (rank == 1) MPI_Send(&word, 1, MPI_INT, 0, 0, MPI_COMM_WORLD);
  require(sum == ranks, "MPI_Iallreduce", 1);
}

/// Some overlap and are never freed.
static void check_communicators(int rank, int ranks) {
  for (int round = 0; round < 12; ++round) {
    MPI_Comm some, copy;
    MPI_Comm_split(MPI_COMM_WORLD, rank == round % (ranks + 1), -rank, &some);
    check_reductions(some, MPI_INT, MPI_SUM, 50);
    MPI_Comm_dup(some, &copy);
    MPI_Comm_free(&some);
    check_reductions(copy, MPI_INT, MPI_SUM, 50);
    if (round % 2 == 0) MPI_Comm_free(&copy);
  }
}

static void* reduce_on(void* comm) {
  for (int round = 0; round < 20; ++round) check_reductions(*(MPI_Comm*)comm, MPI_DOUBLE, MPI_SUM, 500);
  return NULL;
}

static void check_threads(void) {
  MPI_Comm comms[2];
  pthread_t threads[2];
  for (int t = 0; t < 2; ++t) MPI_Comm_dup(MPI_COMM_WORLD, &comms[t]);
  for (int t = 0; t < 2; ++t) pthread_create(&threads[t], NULL, reduce_on, &comms[t]);
  for (int t = 0; t < 2; ++t) pthread_join(threads[t], NULL);
}

/// Each 1 is lost in rounding if it is added after the large number, and only then.
static void check_order(int rank) {
  static double x[100000];
  for (int i = 0; i < 100000; ++i) x[i] = rank == 0 ? 0x1p53 : 1;
  MPI_Allreduce(MPI_IN_PLACE, x, 100000, MPI_DOUBLE, MPI_SUM, MPI_COMM_WORLD);
  for (int i = 0; i < 100000; ++i) require(x[i] == 0x1p53, "the order of ranks", 100000);
}

static void finish(void) {
  check_reductions(MPI_COMM_WORLD, MPI_INT, MPI_SUM, 50);
  MPI_Finalize();
}

int main(int argc, char** argv) {
  int rank, ranks, threading;
  MPI_Init_thread(&argc, &argv, MPI_THREAD_MULTIPLE, &threading);
  atexit(finish);
  MPI_Comm_rank(MPI_COMM_WORLD, &rank);
  MPI_Comm_size(MPI_COMM_WORLD, &ranks);
  for (int count = atoi(argv[1]); count > 0; count /= 5) check_reductions(MPI_COMM_WORLD, MPI_DOUBLE, MPI_SUM, count);
  check_reductions(MPI_COMM_WORLD, MPI_DOUBLE, MPI_SUM, 0);
  reduce_on(&(MPI_Comm){MPI_COMM_WORLD});
  check_types_and_operations();
  check_types_that_differ(rank, ranks);
  check_background(rank, ranks);
  check_communicators(rank, ranks);
  if (threading == MPI_THREAD_MULTIPLE) check_threads();
  if (getenv("SUPERSTEP_ALLREDUCE_ORDER") != NULL) check_order(rank);
  return 0;
}
