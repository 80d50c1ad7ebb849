"""The collectives of torch.distributed, and DistributedDataParallel beside Gloo."""

import os

import pytest
import superstep.torch
import torch
import torch.distributed as dist
from torch.nn.parallel import DistributedDataParallel
from torch_models import Convolutional, Tied, Unused, distance, trained

torch.set_num_threads(1)
with pytest.raises(Exception, match="MASTER_ADDR"):
    dist.init_process_group("gloo")
dist.init_process_group("superstep")
rank, size = dist.get_rank(), dist.get_world_size()
assert (rank, size, dist.get_backend()) == (superstep.rank(), superstep.size(), "superstep")
ranks = torch.arange(size)

for dtype in (torch.float32, torch.float64, torch.float16, torch.bfloat16, torch.int64, torch.uint8, torch.complex64):
    x = torch.full((3, 4), rank + 1, dtype=dtype)
    dist.all_reduce(x.t()[1:3], async_op=True).wait()
    assert x[0].tolist() == [rank + 1, *[size * (size + 1) // 2] * 2, rank + 1], dtype
for operation, value in (("MIN", 1), ("MAX", size), ("AVG", (size + 1) / 2), ("PRODUCT", (ranks + 1).prod())):
    x = torch.tensor(rank + 1.0)
    dist.all_reduce(x, getattr(dist.ReduceOp, operation))
    assert x == value, operation
x = torch.tensor([rank == 0, False, True])
dist.all_reduce(x)
assert x.tolist() == [True, False, True]
dist.all_reduce(torch.empty(0))
x = torch.eye(size + 1)[rank].to_sparse()
dist.all_reduce(x)
assert x.is_sparse and x.to_dense().tolist() == [1] * size + [0]
x = torch.ones(1)  # as PyTorch's own hooks do
dist.all_reduce(x, async_op=True).get_future().then(lambda _: dist.all_reduce(x, async_op=True).wait()).wait()
assert x == size * size
x = torch.tensor([rank])
dist.reduce(x, 1)
assert x == (ranks.sum() if rank == 1 else rank)
dist.broadcast(x, 1)
assert x == ranks.sum()
whole = torch.zeros(size, 2, dtype=torch.int64)
whole[rank] = rank
dist.all_gather_into_tensor(whole.view(-1), whole[rank])
assert whole[:, 1].tolist() == ranks.tolist()
dist.reduce_scatter_tensor(x, ranks)
assert x == rank * size
dist.reduce_scatter(x, list((ranks + 1).split(1)))
assert x == (rank + 1) * size
x = torch.empty(size, dtype=torch.int64)
dist.all_to_all_single(x, 10 * rank + ranks)
assert x.tolist() == (10 * ranks + rank).tolist()
x = torch.empty(size * rank)
dist.all_to_all_single(x, ranks.repeat_interleave(ranks) + 10.0 * rank, [rank] * size, ranks.tolist())
assert x.tolist() == (10 * ranks + rank).repeat_interleave(rank).tolist()
objects = [None] * size
dist.all_gather_object(objects, "a" * rank)
assert objects == ["a" * r for r in range(size)]
dist.gather_object(rank, objects if rank == 1 else None, 1)
assert rank != 1 or objects == ranks.tolist()
x = torch.zeros(1, dtype=torch.int64)
dist.scatter(x, list(ranks.split(1)) if rank == 1 else None, 1)
assert x == rank
dist.barrier()

ends = dist.new_group([0, size - 1])
if rank in (0, size - 1):
    dist.broadcast(x, size - 1, ends)
    dist.all_reduce(x, group=ends)
    assert x == 2 * (size - 1)
    dist.destroy_process_group(ends)
with pytest.raises(superstep.InputError, match="CPU only"):
    dist.all_reduce(torch.zeros(1, device="meta"))

os.environ["GLOO_SOCKET_IFNAME"] = "lo"
gloo = dist.ProcessGroup(rank, size)
gloo._set_default_backend(dist.ProcessGroup.BackendType.GLOO)
gloo._register_backend(torch.device("cpu"), dist.ProcessGroup.BackendType.GLOO,
                       dist.ProcessGroupGloo(dist.FileStore("gloo-store", size), rank, size))


def parallel(group=None, hook=None):
    def wrap(network, optimizer):
        model = DistributedDataParallel(network, process_group=group, find_unused_parameters=isinstance(network, Unused),
                                        bucket_cap_mb=0.001)
        if hook:
            model.register_comm_hook(*superstep.torch.compression_hook(hook))
        return model, optimizer

    return wrap


for kind in (Convolutional, Tied, Unused):
    ours = trained(kind, rank, parallel())
    difference = distance(ours, trained(kind, rank, parallel(gloo)))
    assert difference < 1e-5, (kind, difference)
    assert distance(ours, trained(kind, rank, parallel(), steps=0)) > 0.01
    assert 0 < distance(ours, trained(kind, rank, parallel(hook="f16"))) < 0.01
    if rank == 0:
        print(kind.__name__, difference)
dist.destroy_process_group()
print("done")
