! A Fortran program that knows nothing of Superstep, with the module mpi_f08 (-DMODERN) or mpi. It makes seven calls that the
! drop-in can take over, and one that it cannot.
program with_fortran
#ifdef MODERN
  use mpi_f08
#else
  use mpi
#endif
  implicit none
  integer :: rank, ranks, error, i, part(2)
  integer, allocatable :: whole(:)
  double precision :: doubles(9), long(10000)
  real :: mine, largest
  complex :: turned
  logical :: everywhere

  call MPI_Init(error)
  call MPI_Comm_rank(MPI_COMM_WORLD, rank, error)
  call MPI_Comm_size(MPI_COMM_WORLD, ranks, error)

  doubles = 1.5d0
  call MPI_Allreduce(MPI_IN_PLACE, doubles, 9, MPI_DOUBLE_PRECISION, MPI_SUM, MPI_COMM_WORLD, error)
  if (any(doubles /= 1.5d0 * ranks)) error stop "sum"

  mine = rank
  call MPI_Allreduce(mine, largest, 1, MPI_REAL, MPI_MAX, MPI_COMM_WORLD, error)
  if (largest /= ranks - 1) error stop "maximum"

  turned = (1, -2)
  call MPI_Allreduce(MPI_IN_PLACE, turned, 1, MPI_COMPLEX, MPI_SUM, MPI_COMM_WORLD, error)
  if (turned /= (1, -2) * ranks) error stop "complex sum"

  i = 3 * 2**rank ! each bit but the first and the last comes twice
  call MPI_Allreduce(MPI_IN_PLACE, i, 1, MPI_INTEGER, MPI_BXOR, MPI_COMM_WORLD, error)
  if (i /= 2**ranks + 1) error stop "exclusive or"

  whole = [(i, i = 1, 2 * ranks)]
  call MPI_Reduce_scatter_block(whole, part, 2, MPI_INTEGER, MPI_SUM, MPI_COMM_WORLD, error)
  call MPI_Allgather(part, 2, MPI_INTEGER, whole, 2, MPI_INTEGER, MPI_COMM_WORLD, error)
  if (any(whole /= [(i * ranks, i = 1, 2 * ranks)])) error stop "reduce-scatter and all-gather"

  long = rank
  call MPI_Bcast(long, 10000, MPI_DOUBLE_PRECISION, 1, MPI_COMM_WORLD, error)
  if (any(long /= 1)) error stop "broadcast"

  everywhere = rank == 0
  call MPI_Allreduce(MPI_IN_PLACE, everywhere, 1, MPI_LOGICAL, MPI_LAND, MPI_COMM_WORLD, error)
  if (everywhere) error stop "logical and"

  call MPI_Finalize(error)
end program
