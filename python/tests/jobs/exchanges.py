"""GradientExchange with every strategy, against the same arithmetic in NumPy. For 3 ranks."""

import time

import numpy as np
import pytest
import superstep
from superstep import GradientExchange, InputError

rank, size = superstep.rank(), superstep.size()
targets = np.random.default_rng(1).normal(size=(size, 4, 5))


def train(steps, pause=0.0, **options):
    w = np.zeros((4, 5))
    exchange = GradientExchange(w, **{"learning_rate": 0.125, **options})
    for _ in range(steps):
        time.sleep(pause)
        w = exchange.step(w - targets[rank])
    learnt = exchange.finish()
    assert all(np.array_equal(learnt, other) for other in superstep.all_gather(learnt)), options
    return learnt, exchange.measured


def mean_of(gradients):
    return sum(gradients[1:], gradients[0]) / size


expected = np.zeros((4, 5))
for _ in range(20):
    expected = expected - 0.125 * mean_of(expected - targets)
for options in ({"strategy": "allreduce"}, {"strategy": "sync"}, {"strategy": "local", "local_steps": 1}):
    assert np.array_equal(train(20, **options)[0], expected), options
# The last round has 2 of its 6 steps. On this loss the mean of the copies moves as one copy does.
assert np.allclose(train(20, strategy="local", local_steps=6)[0], expected)
assert np.allclose(train(20, strategy="gossip")[0], expected)
assert np.allclose(train(20, strategy="pushsum", topology="exponential")[0], expected)
assert np.array_equal(train(9, strategy="sync", optimizer="adam")[0], train(9, optimizer="adam")[0])

# The centre of easgd depends on the order of the exchanges, so the ranks go one after the other.
w, copies, centre = np.zeros((4, 5)), np.zeros_like(targets), np.zeros((4, 5))
exchange = GradientExchange(w, strategy="easgd", local_steps=2, rho=4, learning_rate=0.125)
for worker in list(range(size)) * 10:
    for _ in range(2):
        copies[worker] -= 0.125 * (copies[worker] - targets[worker])
        if worker == rank:
            w = exchange.step(w - targets[rank])
    move = 0.125 * 4 * (copies[worker] - centre)
    copies[worker] -= move
    centre += move
    superstep.barrier()
assert np.allclose(w, copies[rank]) and np.allclose(exchange.finish(), centre)
assert exchange.measured["gradients"] == 20

best = targets.mean(axis=0)
for options in ({"strategy": "ssp", "staleness": 1}, {"compress": "topk:0.25"}, {"strategy": "sync", "compress": "f16"}):
    learnt, measured = train(150, 0.001, learning_rate=0.02, **options)
    assert measured["gradients"] == 150
    assert np.abs(learnt - best).max() < 0.4, (options, learnt - best)
    assert options.get("strategy") != "ssp" or measured["clock_lead"]["max"] <= 1

# Ranks take 0, 7 and 14 steps: nobody waits for ever, and every gradient counts once.
for options, total in (({"strategy": "async"}, 21), ({"strategy": "ssp", "staleness": 1}, 21), ({"strategy": "sync"}, 7),
                       ({}, 7), ({"strategy": "gossip"}, 7), ({"strategy": "local", "local_steps": 3}, 7),
                       ({"strategy": "async", "compress": "f16"}, 21), ({"strategy": "sync", "backup": 1}, None)):
    exchange = GradientExchange(np.zeros(7, np.float32), learning_rate=1, **options)
    for _ in range(7 * rank):
        exchange.step(-np.ones(7))
    learnt = exchange.finish()
    assert np.allclose(learnt, total) if total else learnt.max() <= 10.5, (options, learnt)

# A server answers while its script waits in another collective call, or sleeps.
exchange = GradientExchange(np.zeros(7), strategy="async", optimizer="momentum")
for wait in (superstep.barrier, lambda: time.sleep(0.2 if rank else 0)):
    for _ in range(0 if rank else 5):
        exchange.step(np.ones(7))
    wait()
assert (exchange.finish() < 0).all()
with pytest.raises(InputError, match="closed"):
    exchange.step(np.ones(7))

for parameters, options, words in (
        (np.zeros(3 + (rank == 1)), {}, "ranks do different things"), (np.zeros(3, int), {}, "float32 or float64"),
        (np.zeros(3), {"staleness": 2}, "it is for ssp"), (np.zeros(3), {"strategy": "federated"}, "one of"),
        (np.zeros(3), {"compress": "zip"}, "zip"), (np.zeros(3), {"stalenes": 2}, "no option"),
        (np.zeros(3), {"shapes": [(2, 2)]}, "4 elements"), (np.zeros(3), {"strategy": "sync", "backup": 3}, "fewer")):
    with pytest.raises(InputError, match=words):
        GradientExchange(parameters, **options)
for name in ("ring", "tree", "naive", "auto"):
    assert superstep.all_reduce(np.ones(5), algorithm=name).tolist() == [size] * 5

# The script ends without finish(), on one rank much earlier.
exchange = GradientExchange(np.zeros(7), strategy="ssp", staleness=0)
for _ in range(5 * rank):
    exchange.step(np.ones(7))
print("done")
