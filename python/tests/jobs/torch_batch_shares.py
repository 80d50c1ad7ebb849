"""Attributes with the rows of a rank's batch, beside counters and sums. The argument is the number of epochs.

The first launch trains one epoch, and a later one on another number of ranks resumes.
"""

import sys
import warnings

import numpy as np
import pytest
import superstep
import torch
from superstep.torch import Job
from torch import nn
from torch.utils.data import DataLoader, DistributedSampler

warnings.simplefilter("error", UserWarning)
torch.set_num_threads(1)
EPOCHS, RANK, RANKS = int(sys.argv[1]), superstep.rank(), superstep.size()
ROWS = torch.arange(16.0).view(16, 1).repeat(1, 4)


class Smoothed(nn.Linear):
    """On two ranks, a rank has as many rows as there are features."""

    last, calls, sums = 0, 0, None

    def forward(self, x):
        if self.calls == 0:
            self.hidden = (torch.zeros(2, len(x), 3), np.zeros(len(x)))
            self.sums = torch.zeros(4)
        self.calls += 1
        self.sums += 1
        self.hidden = (self.hidden[0] + x[:, :1], self.hidden[1] + x[:, 0].numpy())
        y = super().forward(x) + self.last / 2
        self.last = y.detach()
        return y


class Pairs(nn.Linear):
    """Its attribute cannot be divided."""

    is_ready, calls = False, 0

    def forward(self, x):
        if not self.is_ready:
            self.products, self.is_ready = torch.zeros(len(x), len(x)), True
        self.calls += 1
        self.products += x @ x.T
        return super().forward(x)


class LastPairs(nn.Linear):
    """Nor can this one, but no step reads it."""

    calls = 0

    def forward(self, x):
        self.calls += 1
        self.products = x @ x.T
        return super().forward(x)


def resumed(name, kind, batches_of, restarts=False):
    def train(job):
        torch.manual_seed(1)
        model = nn.parallel.DistributedDataParallel(kind(4, 1))
        optimizer = torch.optim.SGD(model.parameters(), 0.001)
        job.keep(model=model, optimizer=optimizer)
        if restarts:
            model.module.is_ready = False
        steps, first = [], job.step
        for x in batches_of(job):
            optimizer.zero_grad()
            model(x).mean().backward()
            optimizer.step()
            steps.append(job.step)
        assert (first, steps) == (2 * EPOCHS - 2, list(range(2 * EPOCHS)))
        return model.module

    module = Job(name, resume=True).run(train)
    assert module.calls == 2 * EPOCHS
    return module


def of_rows(job):
    return job.batches(ROWS, 8, epochs=EPOCHS, shuffle=False)


def of_loader(job):
    return job.batches(DataLoader(ROWS, 8 // RANKS, sampler=DistributedSampler(ROWS, shuffle=False)), epochs=EPOCHS)


for batches_of in of_rows, of_loader:
    module = resumed(batches_of.__name__, Smoothed, batches_of)
    totals = [EPOCHS * (2 * row + 8) for row in range(RANK, 8, RANKS)]
    assert module.hidden[0][1, :, 2].tolist() == module.hidden[1].tolist() == totals
    assert module.sums.tolist() == [2 * EPOCHS] * 4

resumed("last pairs", LastPairs, of_rows)
if EPOCHS > 1:
    with pytest.raises(superstep.InputError, match=f"model.products depends on a rank's share .* among {RANKS} ranks"):
        resumed("pairs", Pairs, of_rows)
module = resumed("pairs", Pairs, of_rows, restarts=True)
assert module.products.tolist() == sum(x @ x.T for x in (ROWS[RANK:8:RANKS], ROWS[8 + RANK::RANKS])).tolist()


def counts_rows(job):
    """Only the first step of all creates the sums."""
    job.keep(model=(model := nn.Identity()))
    for _ in of_rows(job):
        if job.step == 0:
            model.counts = torch.zeros(8)
        model.counts += 1
    return model.counts.tolist()


assert Job("counts", resume=True).run(counts_rows) == [2 * EPOCHS] * 8


def own_variables(job, reads_hidden=False):
    job.keep(work=(work := {"steps": 0}))
    assert job.step == 2 * EPOCHS - 2
    hidden, sums, by_number = None, None, {}
    for x in of_rows(job):
        work["steps"] += 1
        hidden = hidden + x if reads_hidden and job.step else x
        sums = np.ones(7) if sums is None else sums + 1
        by_number.update({(job.step, i): i for i in range(5000)})
    return sums.tolist(), len(by_number)


with warnings.catch_warnings():
    warnings.filterwarnings("ignore", "by_number has grown large|.* ranks had their own values")
    if EPOCHS > 1:
        with pytest.raises(superstep.InputError, match="Make hidden an attribute of a kept module"):
            Job("variables", resume=True).run(lambda job: own_variables(job, reads_hidden=True))
    assert Job("variables", resume=True).run(own_variables) == ([2 * EPOCHS] * 7, 10000 * EPOCHS)
print("done")
