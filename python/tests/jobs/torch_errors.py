"""torch_errors.py WHAT: collectives that fail, and a Job among the user's files."""

import datetime
import os
import pathlib
import signal
import sys
import time

import pytest
import superstep
import superstep.torch as st
import torch
import torch.distributed as dist

rank = superstep.rank()


def waits():
    dist.init_process_group("superstep")
    group = dist.new_group(timeout=datetime.timedelta(seconds=0.5))
    if rank == 0:
        work = dist.all_reduce(torch.ones(1), group=group, async_op=True)
        with pytest.raises(superstep.Error, match=r"has waited 0\.5 s"):
            work.wait()
        assert work.is_completed() and not work.is_success()
    superstep.barrier()

    total = torch.ones(1)
    while rank == 1 and not os.path.exists("timed out"):
        time.sleep(0.01)
    work = dist.all_reduce(total, async_op=True)
    if rank == 0:
        with pytest.raises(superstep.Error, match="timed out"):
            work.wait(datetime.timedelta(milliseconds=50))
        pathlib.Path("timed out").touch()
    assert work.wait() and total.item() == 2

    with torch.inference_mode():
        parts = [torch.zeros(1), torch.zeros(1)]
        dist.all_gather(parts, torch.ones(1) * rank, async_op=True).wait()
    assert [part.item() for part in parts] == [0, 1]

    model = torch.nn.Linear(2, 2)
    model.register_buffer("unequal", torch.zeros(1 + rank))
    with pytest.raises(RuntimeError):
        torch.nn.parallel.DistributedDataParallel(model, process_group=dist.new_group())
    dist.all_reduce(torch.ones(1 + rank), group=dist.new_group(), async_op=True).get_future().then(lambda _: None)
    print("done", flush=True)
    superstep.barrier()


def leaves():
    dist.init_process_group("superstep")
    if rank == 1:
        dist.destroy_process_group()
        sys.exit()
    dist.all_reduce(torch.ones(1))


def sums():
    def train(job):
        state = {"sum": 0}
        job.keep(state=state)
        for ones in job.batches(torch.ones(48), batch_size=6):
            if (rank, job.step) in ((1, 3), (0, 6)):
                os.kill(os.getpid(), signal.SIGKILL)
            total = ones.sum()
            try:
                dist.all_reduce(total, async_op=True).wait()
            except RuntimeError:
                if job.step == 3:  # the second time, the script swallows the error
                    raise
            state["sum"] += int(total)
        return state["sum"]

    print("sum", st.Job().run(train))


def files():
    planted = []

    def plant(*names):
        for path in map(pathlib.Path, names):
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text("mine")
            planted.append(path)

    def run(epochs):
        def train(job):
            rows = st.Embedding(2)
            job.keep(rows=rows)
            for ids in job.batches(torch.arange(4), batch_size=2, epochs=epochs):
                rows(ids).sum().backward()
            return rows

        return st.Job(checkpoint_dir="ck", checkpoint_every=1, resume=True).run(train)

    plant("ck/completed", "ck/step-000000000001/.state.pt.tmp", "ck/step-000000000000/rows/rows-0.npz", "own/rows-0.npz")
    run(2)
    for marker in list(pathlib.Path("ck/step-000000000003").rglob(".superstep.*")):  # as 0.3.0 wrote it
        marker.unlink()
    plant("ck/step-000000000000/state.pt", "ck/step-000000000004/state.pt.bak", "ck/step-000000000004/rows/rows-1.npz")
    with pytest.raises(superstep.InputError, match="holds no rows"):
        run(4).save("own")
    assert all(path.read_text() == "mine" for path in planted)
    left = {path.parts[1] for path in pathlib.Path("ck").rglob("*") if path.is_file() and path not in planted}
    assert left == {"step-000000000007", "step-000000000008"}, left
    print("done")


{"waits": waits, "leaves": leaves, "sums": sums, "files": files}[sys.argv[1]]()
