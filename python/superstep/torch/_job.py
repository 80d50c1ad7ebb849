"""A training loop that survives the death of ranks."""

from __future__ import annotations

import argparse
import dataclasses
import math
import os
import pathlib
import random
import sys
import time
from collections.abc import Iterator
from typing import Any, Callable, TypeVar

import numpy as np
import torch
import torch.distributed as dist

from .. import _native, _runtime  # type: ignore[attr-defined]
from .._runtime import InputError, StopRequested, agree, gather_for
from . import _backend, _background, _checkpoints
from ._collectives import of_all_ranks
from ._record import Record
from ._state import Kept, broadcast_state, copied, seed_generators

T = TypeVar("T")
CALL = "Job"
_CHECKPOINT_SECONDS = 600
_PROGRESS_SECONDS = 0.25
_OPTIONS: dict[str, tuple[Any, str]] = {
    "checkpoint_dir": (str, "directory for checkpoints, shared by all ranks"),
    "checkpoint_every": (int, "steps between two checkpoints (default: ten minutes)"),
    "resume": (None, "go on from the newest checkpoint, if there is one"),
    "spares": (int, "ranks that wait to replace a dead one; needs mpirun --with-ft ulfm"),
    "timeout": (float, "seconds after which a stopped rank is killed; 0: never (default: 60)"),
    "synchronize_every": (int, "where ranks have different models: steps between two meetings (default: 100)"),
    "metrics": (str, "write the metrics to this JSON file"),
    "monitor": (int, "serve a live view on this port; 0 picks a free one"),
}


@dataclasses.dataclass
class _Failure:
    """The deaths since the last attempt that restored its state."""

    ranks_before: int
    step: int
    began: float
    lost: list[int] = dataclasses.field(default_factory=list)
    spares: list[int] = dataclasses.field(default_factory=list)


@dataclasses.dataclass
class Job:
    """Runs a training function again after a failure, from where it was.

        def train(job):
            model = DistributedDataParallel(Net())
            optimizer = torch.optim.Adam(model.parameters())
            job.keep(model=model, optimizer=optimizer)
            for x, y in job.batches(dataset, batch_size=64, epochs=10):
                ...
            return model.module.state_dict()

        state = Job(checkpoint_dir="checkpoints", resume=True).run(train)

    The fields are the options that add_arguments() describes. Each has the same value on all ranks.
    """

    checkpoint_dir: str | os.PathLike[str] | None = None
    checkpoint_every: int = 0
    resume: bool = False
    spares: int = 0
    timeout: float = 60
    synchronize_every: int = 100
    metrics: str | os.PathLike[str] | None = None
    monitor: int | None = None

    @classmethod
    def add_arguments(cls, parser: argparse.ArgumentParser) -> None:
        """Adds an option for each field, such as --checkpoint-dir and --resume, which supervise needs."""
        group = parser.add_argument_group("checkpoints and recovery")
        for field in dataclasses.fields(cls):
            kind, text = _OPTIONS[field.name]
            how: dict[str, Any] = {"type": kind} if kind else {"action": "store_true"}
            group.add_argument("--" + field.name.replace("_", "-"), default=field.default, help=text, **how)

    @classmethod
    def from_arguments(cls, arguments: argparse.Namespace) -> Job:
        """The job of what a parser with add_arguments() has read."""
        return cls(**{field.name: getattr(arguments, field.name) for field in dataclasses.fields(cls)})

    def __post_init__(self) -> None:
        for name, least in (("checkpoint_every", 0), ("spares", 0), ("timeout", 0), ("synchronize_every", 1), ("monitor", 0)):
            if not least <= (getattr(self, name) or 0) < (2**16 if name == "monitor" else 2**31):
                raise InputError(f"{name}: {getattr(self, name)} is below {least}, or too large")
        if self.checkpoint_dir is None and (self.resume or self.checkpoint_every):
            raise InputError(f"{'resume' if self.resume else 'checkpoint_every'} needs checkpoint_dir")
        self._directory = None if self.checkpoint_dir is None else pathlib.Path(self.checkpoint_dir)
        self.step = 0
        """Steps completed."""
        self.epoch = 0
        """Of the current step, from 0."""
        self.steps_per_epoch = 0
        self._is_running = False

    def run(self, train: Callable[[Job], T]) -> T:
        """Calls `train` until it has completed on all living ranks, and returns its result. Collective.

        Each call has a new process group "superstep" of the living. An unused spare ends the script here. SIGTERM and
        SIGUSR1 raise StopRequested after a checkpoint, if there is a checkpoint_dir.
        """
        with _runtime.collective(repr(self)):
            pass
        agree(CALL, self._prepare_files)
        self._seed = gather_for(CALL, torch.initial_seed())[0]
        self._record = Record(self.monitor, max(1, _runtime.size() - self.spares))
        self._snapshot: dict[str, Any] | None = None
        self._failure: _Failure | None = None
        self._has_stopped = False
        generators = torch.get_rng_state(), np.random.get_state(), random.getstate()
        results: list[T] = []

        def attempt() -> None:
            _runtime._lock.release()  # other threads of this rank stay out of a recovery only
            try:
                torch.set_rng_state(generators[0])
                np.random.set_state(generators[1])
                random.setstate(generators[2])
                results[:] = [self._attempt(train)]
            finally:
                _background.wait()
                _runtime._lock.acquire()

        self._is_running = _backend.reproducible = True
        try:
            with _runtime._lock:
                is_spare = _native.run_job(_runtime.runtime(), self.spares, self.timeout, self._directory is not None,
                                           attempt, self._note_failure)
        finally:
            self._is_running = _backend.reproducible = False
            self._snapshot = None
        self._record.end("stopped" if self._has_stopped else "finished")
        if is_spare:
            sys.exit(0)
        if self._has_stopped:
            raise StopRequested(f"stopped on request; to go on from step {self.step}, run again with --resume")
        return results[-1]

    def _prepare_files(self) -> None:
        if _runtime.rank() != 0:
            return
        if self.metrics is not None:
            _native.require_writable_target(os.fsencode(self.metrics))
        if self._directory is None:
            return
        try:
            self._directory.mkdir(parents=True, exist_ok=True)
        except OSError as error:
            raise InputError(f"cannot make {self._directory}: {error.strerror}") from error
        if not self.resume and _checkpoints.complete_ones(self._directory):
            raise InputError(f"{self._directory} has checkpoints: resume from them, or choose another directory")
        if not os.access(self._directory, os.W_OK | os.X_OK):
            raise InputError(f"cannot write to {self._directory}")
        completed = self._directory / "completed"
        if completed.is_file() and not completed.is_symlink() and completed.stat().st_size == 0:  # else it is the user's
            completed.unlink()

    def _note_failure(self, lost: list[int], spares: list[int], ranks_before: int) -> None:
        self._failure = self._failure or _Failure(ranks_before, self.step, time.monotonic())
        _runtime.unreported_errors.clear()  # the death has caused them, and their step is repeated
        self._failure.lost += lost
        self._failure.spares += spares

    def _attempt(self, train: Callable[[Job], T]) -> Any:
        self._kept: Kept | None = None
        self._plan: list[int] | None = None
        self._has_begun = self._has_stopped = False
        _background.forget_failures()
        if dist.is_initialized():
            dist.destroy_process_group()
        hook = sys.excepthook
        dist.init_process_group(_backend.NAME, store=_backend.STORE, rank=_runtime.rank(), world_size=_runtime.size())
        sys.excepthook = hook  # each attempt would add its rank to the lines of an exception
        if self._failure:
            self._record.lose_ranks()
        try:
            result = train(self)
        except StopRequested:
            if not self._has_stopped:
                raise
            return None
        _background.require_success()
        if not self._has_begun:
            raise InputError("the training function must call job.keep() and take its data from job.batches()")
        optimizers: list[Any] = self._kept.distributed if self._kept else []
        for optimizer in optimizers:
            if not optimizer.is_synchronized:  # also after a loop that was left early
                optimizer.synchronize()
        if self.metrics is not None:
            measured = [part for optimizer in optimizers for part in optimizer.measured]
            self._record.write_metrics(pathlib.Path(self.metrics), self.step, measured)
        _runtime.barrier()
        if self._directory is not None and _runtime.rank() == 0:
            _native.write_completion_file(os.fsencode(self._directory))
        return result

    def keep(self, **objects: Any) -> None:
        """Names all that changes in training, and restores it after a failure or on resuming. Once. Collective.

        Objects are models, optimizers, schedulers, anything else with state_dict() and load_state_dict(), and plain
        dictionaries. Their state is taken to be the same on all ranks.
        """
        if not self._is_running or self._kept is not None:
            raise InputError("keep() is called once, in the function that is given to run()")
        kept = self._kept = agree(CALL, lambda: Kept(objects))
        agree(CALL, lambda: _checkpoints.require_loadable(kept.state()))
        ranks = gather_for(CALL, (self._snapshot["step"] if self._snapshot else -1, self._failure))
        steps = [step for step, _ in ranks]
        state, source = None, "start"
        if max(steps) >= 0:
            state, source = broadcast_state(self._snapshot, steps.index(max(steps))), "survivors"
            self._snapshot = copied(state, self._snapshot)
        elif self._directory is not None:
            state = _checkpoints.load(self._directory, kept.embeddings)
            source = "checkpoint" if state else "start"
        failures = [failure for _, failure in ranks if failure]
        self.step, self._plan = 0, None
        if state is not None:
            agree(CALL, lambda: kept.load(state["objects"]))
            self.step, self._seed, self._plan = state["step"], state["seed"], state["plan"]
            self._record.resumed_from = state["resumed_from"] if failures else self.step
            if not (failures and source == "checkpoint"):
                self._record.history = state["history"]
            if not failures and _runtime.rank() == 0:
                print(f"resumed from the checkpoint of step {self.step}", file=sys.stderr, flush=True)
        if self._failure:
            failure = max(failures, key=lambda other: len(other.lost))
            step = max(self.step, *(other.step for other in failures))
            self._record.add_recovery({"lost": failure.lost, "spares": failure.spares,
                                       "ranks_before": failure.ranks_before, "step": step,
                                       "ranks_after": _runtime.size(), "source": source, "recomputed_steps": step - self.step,
                                       "restored_from": None if state is None else self.step,
                                       "restore_seconds": time.monotonic() - self._failure.began})
        self._failure = None

    def batches(self, dataset: Any, batch_size: int, epochs: int = 1, *, shuffle: bool = True,
                collate_fn: Callable[[list[Any]], Any] = torch.utils.data.default_collate) -> Iterator[Any]:
        """This rank's part of each batch of all epochs, from the step that keep() has restored. Once. Collective.

        `batch_size` is that of all ranks together, so the batches stay the same when ranks become fewer. The last one of an
        epoch takes what is left, from half to one and a half times that size. Each step seeds the random generators of
        PyTorch, NumPy and Python by the step and the rank.
        """
        if not self._is_running or self._kept is None or self._has_begun:
            raise InputError("batches() is called once, after keep(); it goes through all epochs")
        self._has_begun, kept, rows = True, self._kept, len(dataset)
        with _runtime.collective(f"{epochs} epochs of {rows} rows in batches of {batch_size}, shuffle={shuffle}"):
            pass
        if min(rows, batch_size) < _runtime.size() or epochs < 1:
            raise InputError(f"{epochs} epochs of {rows} rows in batches of {batch_size} leave one of {_runtime.size()} ranks idle")
        plan = [rows, batch_size, int(shuffle)]
        if self._plan not in (None, plan):
            raise InputError(f"the checkpoint is of {self._plan} for rows, batch_size and shuffle, and this job has {plan}")
        self._plan = plan
        self.steps_per_epoch = max(1, math.floor(rows / batch_size + 0.5))
        if rows - (self.steps_per_epoch - 1) * batch_size < _runtime.size():
            raise InputError(f"the last batch of an epoch has fewer rows than the {_runtime.size()} ranks; raise batch_size")
        total = epochs * self.steps_per_epoch
        if self.step > total:
            raise InputError(f"the checkpoint is of step {self.step}, and this job has only {total}: ask for more epochs")
        self._record.begin({**kept.facts(), "data": type(dataset).__name__, "batch": batch_size / _runtime.size()}, total)
        self._saved_at, self._saved_step, self._told_at = time.monotonic(), self.step, 0.0
        _background.require_success()
        self._take_snapshot(kept)
        order = None
        while self.step < total:
            self.epoch, place = divmod(self.step, self.steps_per_epoch)
            if order is None or place == 0:
                order = np.random.default_rng([self._seed, self.epoch]).permutation(rows) if shuffle else np.arange(rows)
            batch = order[place * batch_size:rows if place == self.steps_per_epoch - 1 else (place + 1) * batch_size]
            seed_generators(self._seed, self.step, _runtime.rank())
            yield collate_fn([dataset[row] for row in batch[_runtime.rank()::_runtime.size()].tolist()])
            self.step += 1
            self._record.count(_runtime.size())
            if kept.is_synchronous or self.step % self.synchronize_every == 0 or self.step == total:
                self._synchronise(kept, self.step == total)

    def report(self, loss: Any) -> None:
        """Adds this step's loss to the curve of the live view and the metrics. Local."""
        self._record.add_loss(float(loss.detach() if isinstance(loss, torch.Tensor) else loss))

    def _state(self, kept: Kept) -> dict[str, Any]:
        return {"step": self.step, "seed": self._seed, "plan": self._plan, "objects": kept.state(),
                "resumed_from": self._record.resumed_from}

    def _take_snapshot(self, kept: Kept) -> None:
        if _native.survives_failures() and not kept.embeddings:  # the rows of a dead server are in checkpoints only
            self._snapshot = {**copied(self._state(kept), self._snapshot), "history": self._record.history}

    def _synchronise(self, kept: Kept, is_last: bool) -> None:
        """Between two steps. Collective."""
        _background.require_success()  # or the snapshot would keep a step with unreduced data
        kept.make_equal()
        self._take_snapshot(kept)
        now = time.monotonic()
        is_late = (self.step - self._saved_step >= self.checkpoint_every if self.checkpoint_every
                   else now - self._saved_at >= _CHECKPOINT_SECONDS)
        wishes = [is_late, _native.stop_was_requested(), is_last or now - self._told_at >= _PROGRESS_SECONDS]
        saves, stops, tells = of_all_ranks().all_reduce(torch.tensor(wishes), "max").tolist()
        if tells:
            self._record.exchange(self.step, kept.distributed[0].latest_measurements() if kept.distributed else None)
            self._told_at = now
        if self._directory is None or not (saves or stops or is_last):
            return
        size = _checkpoints.save(self._directory, {**self._state(kept), "history": self._record.history}, kept.embeddings)
        self._saved_at, self._saved_step = time.monotonic(), self.step
        self._record.add_checkpoint(self.step, size, self._saved_at - now)
        if stops and not is_last:
            self._has_stopped = True
            raise StopRequested
