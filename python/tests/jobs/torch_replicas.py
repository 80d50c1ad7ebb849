"""Habits under DistributedOptimizer, compression and Embedding that must be right or refused. For 3 ranks."""

import math

import pytest
import superstep.torch
import torch
import torch.distributed as dist
from superstep import InputError
from superstep.torch import DistributedOptimizer, Embedding, compression_hook
from torch import nn
from torch.nn.parallel import DistributedDataParallel

torch.set_num_threads(1)
dist.init_process_group("superstep")
rank, size = superstep.rank(), superstep.size()


def line():
    torch.manual_seed(1)
    model = nn.Linear(8, 8).double()
    torch.manual_seed(rank)
    return model


def loss_of(model):
    return (model(torch.randn(4, 8).double()) - 3).square().mean()


def train(model, optimizer, steps, before_step=lambda: None, after_step=lambda: None):
    for _ in range(steps):
        optimizer.zero_grad()
        loss_of(model).backward()
        before_step()
        optimizer.step()
        after_step()


def a_state_that_rank_0_alone_has_loaded():
    model = line()
    adam = torch.optim.Adam(model.parameters(), 0.1)
    train(model, adam, 3 if rank == 0 else 0)
    optimizer = DistributedOptimizer(adam, model)
    train(model, optimizer, 5)
    assert len({str(weights) for weights in superstep.all_gather(model.weight.tolist())}) == 1
    optimizer.synchronize()


def replicas_that_drift():
    model = line()
    optimizer = DistributedOptimizer(torch.optim.SGD(model.parameters(), 0.1), model)
    model.bias.data += 1e-13 * rank  # as another processor might round
    optimizer.synchronize()
    assert len({str(bias) for bias in superstep.all_gather(model.bias.tolist())}) == 1
    optimizer.param_groups[0]["lr"] *= 1 if rank < 2 else 0.5
    train(model, optimizer, 1)
    with pytest.raises(InputError, match=r"the replicas differ in synchronize\(\): weight by"):
        optimizer.synchronize()


def scaled(model, optimizer, steps=12):
    """A gradient overflows on one rank. Returns how many steps have changed the model."""
    scaler, changes = torch.amp.GradScaler("cpu"), 0
    for step in range(steps):
        optimizer.zero_grad()
        loss, before = loss_of(model), next(model.parameters()).clone()
        scaler.scale(loss * (math.inf if (step, rank) == (3, 1) else 1)).backward()
        scaler.step(optimizer)
        scaler.update()
        dist.all_reduce(loss.detach())
        changes += not torch.equal(before, next(model.parameters()))
    assert next(model.parameters()).isfinite().all() and scaler.get_scale() == 2**15
    return changes


def overflows():
    wanted = line()
    scaled(DistributedDataParallel(wanted), torch.optim.SGD(wanted.parameters(), 0.1))
    model = line()
    optimizer = DistributedOptimizer(torch.optim.SGD(model.parameters(), 0.1), model)
    assert scaled(model, optimizer) == 11
    optimizer.synchronize()
    torch.testing.assert_close(model.weight, wanted.weight)
    for scheme in "topk:0.1", "qsgd:8", "powersgd:2":
        model = DistributedDataParallel(line())
        model.register_comm_hook(*compression_hook(scheme))
        assert scaled(model, torch.optim.SGD(model.parameters(), 0.1)) == 11, scheme


def clipping_after_synchronize():
    wanted = line()
    train(DistributedDataParallel(wanted), torch.optim.SGD(wanted.parameters(), 0.1), 4, lambda: nn.utils.clip_grad_norm_(wanted.parameters(), 1))
    model = line()
    optimizer = DistributedOptimizer(torch.optim.SGD(model.parameters(), 0.1), model)
    train(model, optimizer, 4, lambda: (optimizer.synchronize(), nn.utils.clip_grad_norm_(model.parameters(), 1)))
    optimizer.synchronize()
    torch.testing.assert_close(model.weight, wanted.weight)


def clamped_weights():
    for strategy in "local", "gossip", "ssp":
        model = line()
        optimizer = DistributedOptimizer(torch.optim.SGD(model.parameters(), 0.01), model, strategy, **{"staleness": 1} if strategy == "ssp" else {})
        train(model, optimizer, 200, after_step=lambda model=model: model.bias.data.clamp_(-0.05, 0.05))
        optimizer.synchronize()
        assert model.bias.abs().max() < 0.25, (strategy, model.bias)  # it would reach 1.2


def compression_on_a_subgroup():
    pair, hook = dist.new_group([0, 1]), compression_hook("f16")
    if rank < 2:
        model = DistributedDataParallel(line(), process_group=pair)
        model.register_comm_hook(*hook)
        with pytest.raises((InputError, RuntimeError), match="on a group of 2"):
            loss_of(model).backward()


def rows():
    ids, others = torch.tensor([rank]), torch.arange(100, 130)
    table = Embedding(2, optimizer="sgd", learning_rate=0.1 * size, scale=0)
    weights = torch.ones(2, requires_grad=True)
    (table.requires_grad_(False)(ids) @ weights).backward()
    with pytest.warns(UserWarning, match="not finite"):
        (table.requires_grad_()(ids).sum() * math.nan).backward()
    assert table(ids).tolist() == [[0, 0]]
    table(ids).sum().backward()
    table.save("rows")
    table(others).sum().backward()
    with pytest.raises(InputError, match="cannot read"):
        table.load("nothing")
    assert table(others).all()
    table.load("rows")
    assert not table(others).any() and torch.allclose(table(torch.arange(size)), torch.tensor(-0.1))
    scaler = torch.amp.GradScaler("cpu")
    unaware = Embedding(2)
    with pytest.raises(InputError, match="give it that as `scaler`"):
        scaler.scale(unaware(ids).sum()).backward()
    superstep.barrier()
    table.scaler = scaler
    scaler.scale(table(ids).sum()).backward()
    assert torch.allclose(table(ids), torch.tensor(-0.2))


for check in (a_state_that_rank_0_alone_has_loaded, replicas_that_drift, overflows, clipping_after_synchronize, clamped_weights,
              compression_on_a_subgroup, rows):
    check()
print("done")
