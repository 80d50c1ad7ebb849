"""Messages, sparse gradients, threads and timeouts, where the backend must do as Gloo does. For 3 ranks."""

import datetime
import os
import socket
import threading
import time

import pytest
import superstep.torch
import torch
import torch.distributed as dist
import torch.distributed._functional_collectives as functional
import torch.distributed.checkpoint as dcp
from torch import nn
from torch.distributed.checkpoint.state_dict import (
    StateDictOptions,
    set_model_state_dict,
)
from torch.nn.parallel import DistributedDataParallel

torch.set_num_threads(1)
with socket.create_server(("127.0.0.1", 0)) as free:
    port = superstep.all_gather(free.getsockname()[1])[0]
os.environ.update(MASTER_ADDR="127.0.0.1", MASTER_PORT=str(port), GLOO_SOCKET_IFNAME="lo")
dist.init_process_group("superstep")
rank, size = dist.get_rank(), dist.get_world_size()
after, before = (rank + 1) % size, (rank - 1) % size
gloo = dist.new_group(backend="gloo")
SHORT = datetime.timedelta(seconds=0.3)


def messages():
    large, column = torch.empty(1 << 20), torch.zeros(3, 2)
    calls = [dist.isend(torch.full((1 << 20,), float(rank)), after, tag=1), dist.isend(torch.full((3,), rank + 0.5), after, tag=2)]
    assert dist.recv(column[:, 1], tag=2) == before
    calls.append(dist.irecv(large, before, tag=1))
    superstep.barrier()
    assert all(call.wait() for call in calls)
    assert column.tolist() == [[0, before + 0.5]] * 3 and (large == before).all()
    for number in range(200):
        dist.isend(torch.tensor(number), after)  # nobody keeps the tensor, or waits
    for number in range(200):
        dist.recv(found := torch.tensor(0), before)
        assert found == number
    dist.isend(torch.ones(4), after)
    with pytest.raises(RuntimeError, match="longer than the tensor"):
        dist.recv(torch.empty(2), before)


def timeouts():
    group, late = dist.new_group(timeout=SHORT), torch.zeros(1)
    with pytest.raises(RuntimeError, match="Timed out"):
        dist.recv(late, before, group)
    with pytest.raises(RuntimeError, match="Timed out"):
        dist.irecv(late, before, tag=9).wait(SHORT)
    dist.barrier()
    dist.send(torch.ones(1), after, group)
    rows = superstep.torch.Embedding(2)
    if rank == 0:
        with pytest.raises(RuntimeError, match="the timeout of its group"):
            dist.all_reduce(torch.ones(1), group=group)
    superstep.barrier()
    rows.close()
    assert late == 0


def groups_in_any_order():
    groups, sums = [dist.new_group(), dist.new_group()], [torch.ones(1), torch.full((1,), 2.0)]
    order = [rank % 2, 1 - rank % 2]
    for call in [dist.all_reduce(sums[i], group=groups[i], async_op=True) for i in order]:
        call.wait()
    threads = [threading.Thread(target=dist.all_reduce, args=(sums[i],), kwargs={"group": groups[i]}) for i in order]
    for thread in threads:
        thread.start()
        time.sleep(0.05)
    for thread in threads:
        thread.join()
    assert [each.item() for each in sums] == [size**2, 2 * size**2]


def distributed_checkpoints():
    model = nn.Linear(4, 4)
    set_model_state_dict(model, {"weight": torch.eye(4), "bias": torch.ones(4)} if rank == 0 else {},
                         options=StateDictOptions(full_state_dict=True, broadcast_from_rank0=True))
    saving = dcp.async_save(model.state_dict(), checkpoint_id="saved", process_group=dist.new_group())
    for _ in range(50):
        dist.all_reduce(torch.ones(100))
    saving.result()
    loaded = nn.Linear(4, 4).state_dict()
    dcp.load(loaded, checkpoint_id="saved")
    assert torch.equal(loaded["weight"], torch.eye(4))


def with_sparse_gradients(group):
    torch.manual_seed(1)
    model = DistributedDataParallel(nn.Embedding(20, 3, sparse=True).double(), process_group=group)
    optimizer = torch.optim.SparseAdam(model.parameters(), 0.1)
    torch.manual_seed(rank)
    for _ in range(12):
        optimizer.zero_grad()
        model(torch.randint(20, (4,))).sum(1).relu().sum().backward()
        optimizer.step()
    return model.module.weight


def sparse_tensors():
    torch.testing.assert_close(with_sparse_gradients(None), with_sparse_gradients(gloo))
    huge = torch.sparse_coo_tensor([[7] * rank], torch.full((rank, 2), 2.0 if rank == 1 else -1.0), (10**12, 2))
    dist.all_reduce(huge)
    assert huge.indices().tolist() == [[7]] and huge.values().tolist() == [[0, 0]]


def parts_of_any_size():
    empty = [torch.empty(0) for _ in range(size)]
    dist.gather(torch.empty(0), empty if rank == 0 else None)
    dist.scatter(torch.empty(0), empty if rank == 0 else None)
    dist.all_to_all(empty, [torch.empty(0)] * size)
    part = torch.empty(rank + 1)
    dist.reduce_scatter(part, [torch.ones(other + 1) for other in range(size)])
    assert part.tolist() == [size] * (rank + 1)
    for group in None, gloo:
        bits = torch.tensor([1 << rank, 5], dtype=torch.int32)
        dist.all_reduce(bits, dist.ReduceOp.BXOR, group)
        assert bits.tolist() == [7, 5]


def results_of_other_forms(group):
    mine = torch.arange(3.0) + 10 * rank
    tensors, parts = [mine.clone() for _ in range(6)], [[torch.zeros(3) for _ in range(size)] for _ in range(2)]
    group.allreduce(tensors[0]).wait()
    group.allreduce([tensors[1]], dist.ReduceOp.MAX).wait()
    group.allreduce(tensors[2], op=dist.ReduceOp.MIN).wait()
    group.broadcast(tensors[3], 1).wait()
    group.reduce(tensors[4], 1, dist.ReduceOp.MAX).wait()
    group.scatter(tensors[5], [mine + other for other in range(size)] if rank == 2 else [], 2).wait()
    group.allgather(parts[0], mine).wait()
    group.gather(parts[1] if rank == 1 else [], mine, 1).wait()
    tensors[4] *= rank == 1
    tensors += [functional.all_reduce(mine, "sum", group), functional.broadcast(mine, 2, group), functional.all_gather_tensor(mine, 0, group),
                functional.reduce_scatter_tensor(mine, "max", 0, group), functional.all_to_all_single(mine, None, None, group)]
    return [tensor.tolist() for tensor in (*tensors, *parts[0], *parts[1])]


def with_uneven_inputs(group):
    torch.manual_seed(1)
    model = DistributedDataParallel(nn.Linear(2, 2), process_group=group, find_unused_parameters=True)
    optimizer = torch.optim.SGD(model.parameters(), 0.1)
    with model.join():
        for _ in range(rank + 1):
            model(torch.ones(2) * rank).sum().backward()
            optimizer.step()
    return model.module.weight


def other_forms_of_calls():
    assert results_of_other_forms(dist.group.WORLD) == results_of_other_forms(gloo)
    torch.testing.assert_close(with_uneven_inputs(None), with_uneven_inputs(gloo))


for check in messages, timeouts, groups_in_any_order, distributed_checkpoints, sparse_tensors, parts_of_any_size, other_forms_of_calls:
    check()
if rank == 0:
    with pytest.raises(RuntimeError, match="the script of another rank has ended"):
        dist.recv(torch.empty(1), 1)
print("done")
