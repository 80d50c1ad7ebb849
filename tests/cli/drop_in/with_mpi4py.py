"""An mpi4py program that knows nothing of Superstep: every type with every operation, and sizes from 0 to the argument, in
bytes, on several communicators. Python computes what must come out."""

import functools
import operator
import sys
from array import array

from mpi4py import MPI

TYPES = {"FLOAT": "f", "DOUBLE": "d", "INT": "i", "LONG": "l", "INT8_T": "b", "INT16_T": "h", "INT32_T": "i", "INT64_T": "q",
         "UINT8_T": "B", "UINT16_T": "H", "UINT32_T": "I", "UINT64_T": "Q"}
ARITHMETIC = [(MPI.SUM, operator.add), (MPI.PROD, operator.mul), (MPI.MIN, min), (MPI.MAX, max)]
OF_INTEGERS = [(MPI.BAND, operator.and_), (MPI.BOR, operator.or_), (MPI.BXOR, operator.xor),
               (MPI.LAND, lambda a, b: bool(a and b)), (MPI.LOR, lambda a, b: bool(a or b)),
               (MPI.LXOR, lambda a, b: bool(a) != bool(b))]
PERIOD = 61


def addends(rank):
    return [(i // (rank + 1) + rank) % 4 for i in range(PERIOD)]


def repeated(code, period, count):
    return (array(code, period) * (count // PERIOD + 1))[:count]


def check(comm, name, op, function, count):
    code, kind = TYPES[name], getattr(MPI, name)
    results = [functools.reduce(function, column) for column in zip(*map(addends, range(comm.size)))]
    mine, wanted = repeated(code, addends(comm.rank), count), repeated(code, results, count).tobytes()
    found = array(code, [9]) * count
    comm.Allreduce([mine, kind], [found, kind], op)
    comm.Allreduce(MPI.IN_PLACE, [mine, kind], op)
    if not found.tobytes() == mine.tobytes() == wanted:
        print(f"wrong: {count} of {name} by {function}", file=sys.stderr)
        MPI.COMM_WORLD.Abort(1)


def main():
    world = MPI.COMM_WORLD
    for name, code in TYPES.items():
        for op, function in ARITHMETIC + ([] if code in "fd" else OF_INTEGERS):
            check(world, name, op, function, 100)
    count = int(sys.argv[1]) // 8
    check(world, "DOUBLE", *ARITHMETIC[0], count)
    while count > 0:
        count //= 50
        comm = world.Split(0, -world.rank)
        check(comm, "DOUBLE", *ARITHMETIC[0], count)
        comm.Free()
    text = "pickled " * 10000
    if world.bcast(text if world.rank == 1 else None, root=1) != text:
        world.Abort(1)


main()
