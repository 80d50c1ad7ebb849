"""Saved networks and sparse models with random bytes under a right checksum are applied or refused, and crash nothing.

SUPERSTEP_FUZZ_SECONDS adds rounds for that long.
"""

import os
import random
import re
import time
import zlib

from superstep_cli import CliTest, main, run

HEAD = 512
LEAST_ROUNDS = 10


def forged(sound, seed):
    draw, rest = random.Random(seed), bytearray(sound[HEAD:])
    if seed == 0:  # an object of size 0 in the heap of strings, on which HDF5 1.10 loops
        first = rest.index(b"GCOL") + 16
        rest[first:first + 16] = bytes(16)
    else:
        for place in draw.sample([at for at, byte in enumerate(rest) if byte], 2):
            rest[place] = draw.choice([0, 1, 255, draw.randrange(256)])
    return re.sub(rb"CRC-32 \w{8}", b"CRC-32 %08x" % zlib.crc32(rest), sound[:HEAD]) + rest


class DamagedModels(CliTest):
    def fuzz(self, training, applying):
        (self.work / "e.txt").write_text("".join(f"{v} {(v + 2) % 40}\n" for v in range(40)))
        (self.work / "v.csv").write_text("id,x,word,label\n" + "".join(f"{v},{v % 7},w{v % 3},{'ab'[v % 2]}\n" for v in range(40)))
        self.run_well(*training.split(), cwd=self.work)
        self.run_well(*applying.split(), cwd=self.work)
        sound, seed = (self.work / "m.h5").read_bytes(), 0
        end = time.monotonic() + float(os.environ.get("SUPERSTEP_FUZZ_SECONDS", "0"))
        while seed < LEAST_ROUNDS or time.monotonic() < end:
            (self.work / "m.h5").write_bytes(forged(sound, seed))
            ended = run(*applying.split(), cwd=self.work)
            is_refused = ended.code in (1, 2) and f"{applying.split()[0]}: error: " in ended.err
            self.assertTrue(ended.code == 0 or is_refused, f"round {seed}: {ended}")
            self.assertNotIn("its checksum does not match", ended.err)
            seed += 1
        print(f"{seed} rounds")

    def test_a_network(self):
        job = "graphlearn classify --graph e.txt --vertices v.csv --output out.csv"
        self.fuzz(f"{job} --epochs 2 --save-model m.h5", f"{job} --model m.h5")

    def test_a_sparse_model(self):
        self.fuzz("pstrain fm --data v.csv --epochs 1 --output m.h5", "pstrain --predict m.h5 --data v.csv --output out.csv")


if __name__ == "__main__":
    main()
