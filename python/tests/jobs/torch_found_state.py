"""Loops that give keep() too little, or fetch batches ahead. Each resumes exactly and silently, or is refused. For 2 ranks.

The launch `first` runs each loop up to step 7, and is killed in the last. The launch `second` resumes them all.
"""

import collections
import concurrent.futures
import contextlib
import copy
import dataclasses
import fractions
import functools
import gc
import importlib.util
import io
import itertools
import math
import signal
import sys
import time
import types
import warnings

import numpy as np
import pytest
import superstep
import torch
import torch.distributed as dist
from superstep import InputError
from superstep.torch import DistributedOptimizer, Embedding, Job
from torch import nn
from torch.distributed.algorithms.ddp_comm_hooks import post_localSGD_hook
from torch.distributed.fsdp import fully_shard
from torch.nn.parallel import DistributedDataParallel
from torch.optim import SGD, Adam, lr_scheduler
from torch.utils.data import DataLoader, DistributedSampler

if importlib.util.find_spec("accelerate"):
    import accelerate
else:
    accelerate = None

warnings.simplefilter("error", UserWarning)
warnings.filterwarnings("ignore", module="accelerate")
torch.set_num_threads(1)
gc.freeze()  # the searches of the heap leave out what has been imported
ROWS = torch.linspace(-1, 1, 48).view(24, 2)  # six steps in an epoch


class Interrupted(Exception):
    pass


def batches(job, data=ROWS):
    for batch in job.batches(data, None if isinstance(data, DataLoader) else 4, epochs=2):
        job.before_step()
        yield batch


def line():
    return DistributedDataParallel(nn.Linear(2, 1))


def update(model, optimizer, x):
    optimizer.zero_grad()
    (model(x) - 1).square().mean().backward()
    optimizer.step()


def values(*models):
    return [getattr(p, "full_tensor", p.detach)().tolist() for model in models for p in model.parameters()]


def optimizer_and_schedulers(job):
    model = line()
    optimizer = Adam(model.parameters(), 0.1)
    _ = Adam(nn.Linear(1, 1).parameters()), torch.amp.GradScaler("cpu"), torch.amp.GradScaler("cpu")  # left over
    phases = [lr_scheduler.LinearLR(optimizer, total_iters=2), lr_scheduler.LinearLR(optimizer, 1, 0.1, 8)]
    scheduler, plateau = lr_scheduler.SequentialLR(optimizer, phases, [2]), lr_scheduler.ReduceLROnPlateau(optimizer, patience=8)
    job.keep(model=model)
    for x in batches(job):
        update(model, optimizer, x)
        scheduler.step()
        plateau.step(1)
    return values(model)


def made_after_keep(job):
    first, second = line(), line()
    kept = Adam(first.parameters(), 0.1)
    job.keep(first=first, second=second, kept=kept)
    later, scheduler = Adam(second.parameters(), 0.1), lr_scheduler.OneCycleLR(kept, 0.1, 12)
    for x in batches(job):
        update(first, kept, x)
        update(second, later, x)
        scheduler.step()
    return values(first, second)


class Wrapper(torch.optim.Optimizer):
    """As SAM: its state_dict() lacks the state of the optimizer within."""

    def __init__(self, parameters):
        super().__init__(parameters, {})
        self.base_optimizer = Adam(self.param_groups)
        self.param_groups = self.base_optimizer.param_groups

    def step(self):
        self.base_optimizer.step()


class WarmUp:
    def __init__(self, optimizer):
        self._optimizer, self._group, self.steps = optimizer, optimizer.param_groups[0], 0

    def step(self):
        self.steps += 1
        self._group["lr"] = self.steps / 100


def own_classes(job):
    model = line()
    optimizer = Wrapper(model.parameters())
    warm_up = WarmUp(optimizer)
    job.keep(model=model, optimizer=optimizer)
    for x in batches(job):
        warm_up.step()
        update(model, optimizer, x)
    return values(model)


def scaler_and_average(job):
    model = nn.Linear(2, 1)
    optimizer = DistributedOptimizer(Adam(model.parameters(), 0.1), model)
    scaler, average = torch.amp.GradScaler("cpu", growth_interval=4), torch.optim.swa_utils.AveragedModel(model)
    job.keep(model=model)
    for x in batches(job):
        optimizer.zero_grad()
        scaler.scale(model(x).square().mean() * (math.inf if job.step == 2 else 1)).backward()
        scaler.step(optimizer)
        scaler.update()
        average.update_parameters(model)
    optimizer.synchronize()
    return values(model, average), scaler.get_scale()


def accelerated(job):
    accelerator, model = accelerate.Accelerator(cpu=True, gradient_accumulation_steps=4), nn.Linear(2, 1)
    optimizer = Adam(model.parameters(), 0.1)
    model, optimizer, scheduler = accelerator.prepare(model, optimizer, lr_scheduler.StepLR(optimizer, 3))
    job.keep(model=model)
    for x in batches(job):
        with accelerator.accumulate(model):
            accelerator.backward(model(x).square().mean())
            optimizer.step()
            scheduler.step()
            optimizer.zero_grad()
    return values(model)


def communication_hook(job):
    model, state = line(), post_localSGD_hook.PostLocalSGDState(None, None, 100)
    model.register_comm_hook(state, post_localSGD_hook.post_localSGD_hook)
    optimizer = SGD(model.parameters(), 0.1)
    job.keep(model=model)
    for x in batches(job):
        update(model, optimizer, x)
    return state.iter


class Noisy:
    def __init__(self):
        self.generator = np.random.default_rng(5)

    def __len__(self):
        return len(ROWS)

    def __getitem__(self, row):
        return ROWS[row] + self.generator.random()


class Counting:
    """Its samples depend on a counter. The number of its open shard is none, and must start anew with that."""
    loads = 0

    def __init__(self):
        self.number = self.shard = None

    def __len__(self):
        return len(ROWS)

    def __getitem__(self, row):
        self.loads += 1
        if self.number != row // 12:
            self.number, self.shard = row // 12, ROWS.split(12)[row // 12]
        return self.shard[row % 12] + self.loads / 100


class CountingInAnEpoch(Counting):
    def set_epoch(self, epoch):
        self.loads = 1000 * epoch


def with_a_captured_generator():
    generator, visits = np.random.default_rng(3), np.zeros(len(ROWS))

    class Captures(Counting):
        def __getitem__(self, row):
            visits[row] += 1
            return ROWS[row] + generator.random()

    return Captures()


class Reading(Counting):
    """A further sample would use up its iterator."""

    def __init__(self):
        self.rows = itertools.repeat(ROWS[0], len(ROWS))

    def __getitem__(self, row):
        return next(self.rows)


class Unseeded(Counting):
    def __getitem__(self, row):
        return ROWS[row], np.random.default_rng().random()


class Replaced(Counting):
    def __getitem__(self, row):
        return ROWS[row] + (sys.argv[1] == "second")


def loader_of(kind, size=2, **options):
    return lambda: DataLoader(kind(), size, sampler=DistributedSampler(ROWS), **options)


class Average:
    def __init__(self, model):
        self.shadow, self.updates = {name: p.detach().clone() for name, p in model.named_parameters()}, 0

    def update(self, model):
        self.updates += 1
        self.shadow = {name: self.shadow[name].lerp(p.detach(), 1 / self.updates) for name, p in model.named_parameters()}


def own_averages(job):
    model = line()
    optimizer, average, norm = Adam(model.parameters(), 0.1), Average(model), nn.BatchNorm1d(2)
    fast, late, listed = copy.deepcopy(model.module), copy.deepcopy(model.module), [p.detach().clone() for p in model.parameters()]
    job.keep(model=model)
    for x in batches(job):
        update(model, optimizer, norm(x))
        average.update(model)
        for place, p in enumerate(model.parameters()):
            list(fast.parameters())[place].data.lerp_(p.data, 0.5)
            list(late.parameters())[place].data.lerp_(p.data, 0.1 * (job.step > 4))
            listed[place] = 0.9 * listed[place] + 0.1 * p.detach()
    return values(fast, late), [each.tolist() for each in (*listed, *average.shadow.values(), norm.running_mean)]


class AnnealedLoss(nn.Module):
    beta = 0.0

    def forward(self, predictions):
        self.beta += 0.1
        return (predictions - self.beta).square().mean()


class Patience:
    def __init__(self):
        self.best, self.waited = None, 0

    def has_run_out(self, loss):
        self.best, self.waited = (loss, 0) if self.best is None else (self.best, self.waited + 1)
        return self.waited == 9


def own_counters(job):
    model, optimizer = with_its_optimizer()
    loss_of, callbacks = AnnealedLoss(), [Patience()]
    job.keep(model=model)
    for x in batches(job):
        optimizer.zero_grad()
        loss_of(model(x)).backward()
        optimizer.step()
        if callbacks[0].has_run_out(1.0):
            break
    return values(model), job.step


def sharded_average(job):
    model, average = (fully_shard(nn.Linear(2, 2), mesh=dist.init_device_mesh("cpu", (2,))) for _ in range(2))
    job.keep(model=model)
    for _ in batches(job):
        average.weight.data.lerp_(model.weight.data, 0.1)


def loop(job, data=ROWS, take=iter, before=lambda job, model: None, each_step=lambda job, model: None, kind="ddp"):
    network = nn.Sequential(nn.Linear(2, 1))
    if kind == "fsdp":
        fully_shard(network, mesh=dist.init_device_mesh("cpu", (2,)))
    model = DistributedDataParallel(network) if kind == "ddp" else network
    optimizer = Adam(model.parameters(), 0.1)
    if kind == "local":
        optimizer = DistributedOptimizer(optimizer, model, "local", local_steps=1)
    job.keep(model=model, optimizer=optimizer)
    before(job, network)
    for x in take(batches(job, data() if callable(data) else data)):
        each_step(job, network)
        update(model, optimizer, x)
    if kind == "local":
        optimizer.synchronize()
    return values(model)


def loop_with(**options):
    return functools.partial(loop, **options)


def with_workers():
    return DataLoader(Noisy(), 2, sampler=DistributedSampler(ROWS), num_workers=2, multiprocessing_context="fork")


def in_groups(items):
    while group := list(itertools.islice(items, 3)):
        yield torch.cat(group)


def one_ahead(items, prepare=lambda x: x):
    queue = collections.deque()
    for item in items:
        queue.append(prepare(item))
        if len(queue) > 1:
            yield queue.popleft()
    yield from queue


def primed(items):
    following = next(items) + 0
    for item in items:
        yield following
        following = item + 0


def in_a_thread(items):
    with concurrent.futures.ThreadPoolExecutor(1) as pool, contextlib.suppress(InputError):
        while (item := pool.submit(next, items, None).result()) is not None:
            yield item


def skips_the_first_batch(job):
    model = line()
    optimizer = Adam(model.parameters(), 0.1)
    job.keep(model=model)
    for x in batches(job):
        if job.step > 0:
            update(model, optimizer, x)
    return values(model)


def optimizer_of_one_step(job):
    model = line()
    job.keep(model=model)
    for x in batches(job):
        optimizer = Adam(model.parameters(), 0.1)
        update(model, optimizer, x)
    return values(model)


def double(module, arguments, output):
    return 2 * output


def adds_a_hook(is_due):
    def each_step(job, model):
        if is_due(job.step) and not model._forward_hooks:
            model.register_forward_hook(double)

    return loop_with(each_step=each_step)


def keeps_an_object(job):
    model = nn.Sequential(nn.Linear(2, 1))
    model.counter = types.SimpleNamespace(steps=0)
    job.keep(model=model)
    for _ in batches(job):
        model.counter.steps += 1
        model[0].bias.data += model.counter.steps
        model.last = torch.distributions.Normal(0, 1)  # it cannot be kept, and no step reads the one before
    return values(model)


def reads_what_cannot_be_kept(job, model):
    if job.step == 0:
        model.numbers = itertools.count()
    next(model.numbers)


def switches(job, make):
    model = line()
    optimizer = SGD(model.parameters(), 0.1)
    job.keep(model=model)
    for x in batches(job):
        update(model, optimizer, x)
        if job.step == 2:
            made = make(model, optimizer)
            optimizer = made if isinstance(made, Adam) else optimizer


def forgets(job, make):
    model, (other, optimizer) = line(), make()
    job.keep(model=model)
    for x in batches(job):
        update(other, optimizer, x)


def with_its_optimizer():
    return (model := line()), SGD(model.parameters(), 0.1)


def rows(job, take=iter, is_kept=True):
    table = Embedding(1)
    job.keep(**{"table": table} if is_kept else {"nothing": {}})
    for x in take(batches(job)):
        table(x.long()).sum().backward()


def two_schedulers_alike(job):
    model, optimizer = with_its_optimizer()
    schedulers = [lr_scheduler.StepLR(optimizer, size) for size in (2, 3)]
    job.keep(model=model)
    for x in batches(job):
        update(model, optimizer, x)
        for scheduler in schedulers:
            scheduler.step()


def replaces_a_layer(job, model):
    model[0] = nn.Linear(2, 1)


def own_variables(job):
    global updates
    model, optimizer = with_its_optimizer()
    count, best, mean, losses, is_warm, updates = 0, math.inf, None, [], False, 0
    total, by_column, decayed, seen = torch.zeros(()), torch.zeros(2), torch.zeros(5000), np.zeros(3)
    same_list, began = losses, time.monotonic()
    first_time = began

    def count_so_far():
        return count

    job.keep(model=model)
    for x in batches(job):
        assert began >= first_time
        began = time.monotonic()
        update(model, optimizer, x * (count + is_warm))
        loss = model(x).detach().square().mean()
        count, updates, best, is_warm = count + 1, updates + 2, min(best, loss.item()), is_warm or count == 1
        mean = loss if mean is None else 0.9 * mean + 0.1 * loss
        losses.append(loss.item() / count_so_far())
        total += loss
        by_column, decayed = by_column + x.sum(0), 0.5 * decayed + loss
        seen[job.step % 3] += 1
    return values(model), count, updates, best, mean.item(), same_list, total.item(), by_column.tolist(), decayed.tolist(), list(seen)


class Trainer:
    def __init__(self):
        self.losses, self.phase, self.best_state = [], "warm-up", None
        self.counts = types.SimpleNamespace(steps=0, by_epoch=collections.Counter())


def own_histories(job):
    model, optimizer = with_its_optimizer()
    trainer, best_state, appended, pairs, hidden = Trainer(), None, np.zeros(0), [], None
    history, recent = {"mean": [], "tensors": [], "rows": []}, collections.deque(maxlen=9)
    means, confusion = history["mean"], [[0, 0] for _ in range(70)]
    job.keep(model=model)
    for x in batches(job):
        update(model, optimizer, x)
        loss = model(x).detach().square().mean()
        hidden = x if hidden is None else hidden + x
        means += [np.mean([loss.item(), i]) for i in range(30)]  # longer than a chunk
        history["tensors"] += [loss + i for i in range(30)]
        history["rows"].append({"step": job.step, "loss": [loss.item()]})
        confusion[job.step][job.step % 2] += 1
        recent.append(job.step)
        pairs.append((job.step, loss.item()))
        appended = np.append(appended, loss.item())
        trainer.losses.append(loss.item())
        trainer.counts.steps += 1
        trainer.counts.by_epoch[job.epoch] += 1
        if job.step == 2:
            best_state = trainer.best_state = copy.deepcopy(model.state_dict())
            trainer.phase = "main"
    return repr((best_state, vars(trainer), appended, pairs, hidden, history, recent, confusion))


def objects_of_the_loop(job):
    class Meter:
        def __init__(self):
            self.window = collections.deque(maxlen=20)

    model, optimizer = with_its_optimizer()
    best_model, trainer, records, meters = None, Trainer(), [], collections.defaultdict(Meter)
    earlier = {"steps": Meter()}
    job.keep(model=model)
    for x in batches(job):
        update(model, optimizer, x)
        meters[f"part {job.step % 8}"].window.append(job.step)
        earlier["steps"].window.append(job.step)
        records.append(Meter())
        records[-1].window.append(job.step)
        if job.step == 2:
            best_model = copy.deepcopy(model.module).eval()
            trainer.best_state = [copy.deepcopy(model.module)]
    return (values(best_model, *trainer.best_state), best_model.training, [each.window for each in records],
            {name: meter.window for name, meter in meters.items()}, earlier["steps"].window)


@dataclasses.dataclass
class Node:
    neighbors: list


def objects_in_a_cycle(job):
    model, optimizer = with_its_optimizer()
    nodes = None
    job.keep(model=model)
    for x in batches(job):
        update(model, optimizer, x)
        if job.step == 2:
            nodes = []
            nodes += [Node(nodes) for _ in range(20)]
    return len(nodes)


def values_that_are_no_data(job, reads=lambda best, seen: None):
    model, optimizer = with_its_optimizer()
    best, latest, seen, log = None, None, set(), None
    job.keep(model=model)
    for x in batches(job):
        update(model, optimizer, x)
        log = log or io.StringIO()
        latest = fractions.Fraction(job.step, 3)
        if job.step == 2:
            best = {"step": 2, "score": latest, "activation": torch.tanh}
            seen.add(latest)
    return best["step"], latest, log.write("end"), reads(best, seen)


EXACT = [made_after_keep, values_that_are_no_data, own_variables, own_histories, objects_of_the_loop, own_classes, scaler_and_average, communication_hook, *([accelerated] if accelerate else []),
         loop_with(data=Noisy), loop_with(data=with_workers), loop_with(take=in_groups), loop_with(take=in_groups, kind="fsdp"),
         loop_with(take=in_groups, kind="local"), loop_with(take=list), skips_the_first_batch, optimizer_of_one_step,
         adds_a_hook(lambda step: step >= 3), keeps_an_object, own_averages, own_counters, loop_with(data=Counting),
         loop_with(data=Reading), loop_with(data=loader_of(CountingInAnEpoch, 3)), loop_with(data=with_a_captured_generator),
         loop_with(data=loader_of(Unseeded, collate_fn=lambda samples: torch.stack([x for x, _ in samples]))), optimizer_and_schedulers]
REFUSED = [("fetches batches ahead", loop_with(take=one_ahead)), ("fetches batches ahead", loop_with(take=primed)),
           ("fetches batches ahead", loop_with(take=one_ahead, kind="fsdp")),
           ("fetches batches ahead", loop_with(take=one_ahead, kind="local")),
           ("fetches batches ahead", functools.partial(rows, take=primed)), ("Another thread", loop_with(take=in_a_thread)),
           ("Adam was made in an earlier step", functools.partial(switches, make=lambda model, _: Adam(model.parameters()))),
           ("StepLR was made in the loop", functools.partial(switches, make=lambda _, optimizer: lr_scheduler.StepLR(optimizer, 1))),
           ("give its model to keep", functools.partial(forgets, make=with_its_optimizer)),
           ("an Embedding that is not kept", functools.partial(rows, is_kept=False)), ("several of its kind", two_schedulers_alike),
           ("has replaced model.0.weight", loop_with(each_step=replaces_a_layer, kind="plain")), ("give average to keep", sharded_average),
           ("the counter loads of a Counting", loop_with(data=loader_of(Counting, num_workers=1)))]
REFUSED_ON_RESUMING = [("refer to each other. Let nodes hold", objects_in_a_cycle),
                       ("a Fraction. Let best hold", functools.partial(values_that_are_no_data, reads=lambda best, _: f"{best['score']}")),
                       ("Let best hold", functools.partial(values_that_are_no_data, reads=lambda best, _: best["activation"](ROWS))),
                       ("objects as keys. Let seen hold", functools.partial(values_that_are_no_data, reads=lambda _, seen: len(seen))),
                       ("fetches batches ahead", loop_with(take=functools.partial(one_ahead, prepare=torch.clone))),
                       ("has other samples", loop_with(data=Replaced)), ("has other samples", loop_with(data=loader_of(Replaced))),
                       ("had added the hook double of model", adds_a_hook(lambda step: step == 3)),
                       ("model.numbers cannot be kept", loop_with(each_step=reads_what_cannot_be_kept)),
                       ("has changed model.0.bias after keep", loop_with(before=lambda _, model: nn.init.zeros_(model[0].bias)))]


def run(train, folder=None, before_step=lambda step: None):
    torch.manual_seed(1)
    job = Job(folder, 3 if folder else 0, resume=bool(folder), synchronize_every=1)
    job.before_step = lambda: before_step(job.step)
    return job.run(train)


def first_step(train, folder):
    """Of a resumed run, which must end as an undisturbed one."""
    steps = []
    assert run(train, folder, steps.append) == run(train), train
    return steps[0]


def interrupt(step):
    if step == 7:
        raise Interrupted


if sys.argv[1] == "first":
    for number, (words, train) in enumerate(REFUSED):
        with pytest.raises(InputError, match=words):
            run(train, f"refused{number}")
    run(loop_with(take=one_ahead))  # a job that cannot recover loses nothing
    for number, train in enumerate([*(train for _, train in REFUSED_ON_RESUMING), *EXACT[:-1]]):
        with pytest.raises(Interrupted):
            run(train, f"ck{number}", interrupt)
    run(EXACT[-1], f"ck{number + 1}", lambda step: (superstep.rank(), step) == (1, 7) and signal.raise_signal(signal.SIGKILL))
else:
    for number, (words, train) in enumerate(REFUSED_ON_RESUMING):
        with pytest.raises(InputError, match=words):
            run(train, f"ck{number}")
    steps = [first_step(train, f"ck{number}") for number, train in enumerate(EXACT, len(REFUSED_ON_RESUMING))]
    assert steps.count(0) == 1, steps  # the loop that takes a list has no checkpoint

    with pytest.raises(Interrupted):
        run(skips_the_first_batch, "old", interrupt)
    if superstep.rank() == 0:
        state = torch.load(path := "old/step-000000000006/state.pt")
        torch.save({key: state[key] for key in state.keys() - {"found", "structures", "habit", "seed_of_data"}} | {"version": 3}, path)
    superstep.barrier()
    with pytest.warns(UserWarning, match="did not keep the Adam of model.weight") if superstep.rank() == 0 else contextlib.nullcontext():
        run(skips_the_first_batch, "old")

    def rows_seen(job, data, size, **options):
        job.keep(seen=(seen := {"rows": []}))
        for rows in job.batches(DataLoader(data, size, shuffle=True, generator=torch.Generator().manual_seed(3)), epochs=2, **options):
            job.before_step()
            seen["rows"] += rows.tolist()
        return seen["rows"]

    plain = DataLoader(range(24), 2, shuffle=True, generator=torch.Generator().manual_seed(3))
    order = [row for _ in range(2) for rows in plain for row in rows.tolist()]
    for folder, data, size, probe, rows in (("larger", range(24), 6, True, order),
                                            ("other", range(1, 25), 2, False, [row + (place >= 12) for place, row in enumerate(order)])):
        with pytest.raises(Interrupted):
            run(functools.partial(rows_seen, data=range(24), size=2), folder, interrupt)
        assert run(functools.partial(rows_seen, data=data, size=size, probe=probe), folder) == rows
    print("done")
