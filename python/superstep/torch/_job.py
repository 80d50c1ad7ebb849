"""A training loop that survives the death of ranks."""

from __future__ import annotations

import argparse
import contextlib
import dataclasses
import itertools
import os
import pathlib
import random
import sys
import threading
import time
import types
import weakref
from collections.abc import Generator, Iterator
from typing import Any, Callable, NoReturn, TypeVar

import numpy as np
import torch
import torch.distributed as dist

from .. import _native, _runtime  # type: ignore[attr-defined]
from .._runtime import Error, InputError, StopRequested, agree, gather_for
from . import (
    _backend,
    _background,
    _batch_shares,
    _drill,
    _environment,
    _events,
    _loaders,
    _rendezvous,
    _replicas,
)
from ._batches import Batch, Rows, Source, steps_for
from ._between_steps import FETCHES_AHEAD, ReadAhead, Vote
from ._checkpoints import Checkpoints
from ._collectives import Collectives
from ._files import make_directories
from ._generators import StepSeeds, generators_in, streams_of_ranks
from ._kept_objects import KeptGenerator, KeptObject
from ._probe import Probe
from ._record import Record
from ._snapshots import Saved, Snapshots
from ._state import Kept
from ._values import checksum, copied, tensors_in

T = TypeVar("T")
CALL = "Job"
_CHECKPOINT_SECONDS = 600
_PROGRESS_SECONDS = 0.25
_MOST_UNWEIGHTED_DIFFERENCE = 0.05  # of a part of a batch from the mean part
_MOST_TRIAL_BATCHES = 4  # a script may fetch batches ahead of their steps
_TRIAL_ERROR_SECONDS = 20  # for all ranks to meet the same error
_OPTIONS: dict[str, tuple[Any, str]] = {
    "checkpoint_dir": (str, "directory for checkpoints, shared by all ranks"),
    "checkpoint_every": (int, "steps between two checkpoints (default: ten minutes)"),
    "resume": (None, "go on from the newest checkpoint, if there is one"),
    "spares": (int, "ranks that wait to replace a dead one; needs mpirun --with-ft ulfm"),
    "timeout": (float, "seconds after which a stopped rank is killed; 0: never (default: 60)"),
    "synchronize_every": (int, "where ranks have different models: steps between two synchronisations (default: 100)"),
    "metrics": (str, "write the metrics to this JSON file"),
    "monitor": (int, "serve a live view on this port; 0 picks a free one"),
}


class _TrialEnded(BaseException):
    """Leaves the training function, whatever errors it catches, once the shapes of the attributes in doubt are known."""


@dataclasses.dataclass
class _Failure:
    """The deaths since the last attempt that restored its state."""

    ranks_before: int
    step: int
    began: float
    lost: list[int] = dataclasses.field(default_factory=list)
    spares: list[int] = dataclasses.field(default_factory=list)


@dataclasses.dataclass
class _Progress:
    """Where the batches and the random numbers are. It is saved with the state, and is the same on all ranks."""

    seed: int | None = None
    streams: list[list[int]] | None = dataclasses.field(default_factory=list)  # None, as up to version 2: one for each rank
    plan: list[Any] | None = None
    position: dict[str, Any] | None = None
    seed_of_data: int | None = None  # up to version 3, workers do not seed a data set's own generators
    habit: str | None = None  # of ReadAhead


@dataclasses.dataclass
class _Attempt:
    """One call of the training function."""

    kept: Kept | None = None
    checkpoints: Checkpoints | None = None
    batches: Generator[Batch, None, None] | None = None
    probe: Probe | None = None
    saved_samples: list[int | None] | None = None  # the checksums of the probe in the restored checkpoint
    in_doubt: set[_batch_shares.Name] = dataclasses.field(default_factory=set)  # if there are any, the attempt is a trial
    trial_ranks: Collectives | None = None
    thread: int = dataclasses.field(default_factory=threading.get_ident)
    has_left_thread: bool = False
    has_ended_loop: bool = False
    has_stopped: bool = False
    has_checked_a_step: bool = False
    has_reported_loss: bool = False
    updates_before: int = 0
    saved_step: int = 0
    saved_at: float = 0
    told_at: float = 0

    @property
    def can_recover(self) -> bool:
        return self.checkpoints is not None or bool(_native.survives_failures())


def _holder_of_samples(data: Any, batch_size: int | None, collate: Any) -> Any:
    """What has a `dataset` and a `collate_fn`. None for a stream, which is read again with its generators and counters."""
    if isinstance(data, torch.utils.data.DataLoader):
        return data if _loaders.has_indices(data) else None
    return None if batch_size is None else types.SimpleNamespace(dataset=data, collate_fn=collate)


@dataclasses.dataclass
class Job:
    """Runs a training function again after a failure, from where it was.

        def train(job):
            model = DistributedDataParallel(Net())
            optimizer = torch.optim.Adam(model.parameters())
            job.keep(model=model, optimizer=optimizer)
            loader = DataLoader(dataset, batch_size=32, sampler=DistributedSampler(dataset))
            for x, y in job.batches(loader, epochs=10):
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
        """Of the current epoch; 0 for a stream without a length."""
        self.ends_epoch = False
        """Whether the current step is the last of its epoch."""
        self._weight, self._needs_weight = 1.0, True
        self._is_running = False
        self._tried_shapes: list[dict[_batch_shares.Name, _batch_shares.Shapes]] | None = None  # of each rank
        self._attempt, self._progress = _Attempt(), _Progress()

    @property
    def weight(self) -> float:
        """The size of this rank's part of the current batch, divided by the mean size of the parts.

        With `(loss * job.weight).backward()` for a mean loss, all rows count alike on any number of ranks.
        """
        self._needs_weight = False
        return self._weight

    def run(self, train: Callable[[Job], T]) -> T:
        """Calls `train` until it has completed on all living ranks, and returns its result. Collective.

        Each call has a new process group "superstep" of the living. An unused spare ends the script here. SIGTERM and
        SIGUSR1 raise StopRequested after a checkpoint, if there is a checkpoint_dir.
        """
        _runtime.require_one_job(CALL)
        with _runtime.collective(repr(self)):
            pass
        agree(CALL, self._prepare_files)
        if self._directory is not None:
            with _runtime.collective(CALL) as native:
                _native.require_shared_directory(native, os.fsencode(self._directory))
        self._first_seeds = gather_for(CALL, torch.initial_seed())
        self._record = Record(self.monitor, max(1, _runtime.size() - self.spares))
        self._snapshots = Snapshots()
        self._trained_modules: weakref.WeakSet[torch.nn.Module] = weakref.WeakSet()
        self._failure: _Failure | None = None
        self._attempt = _Attempt()
        generators = torch.get_rng_state(), np.random.get_state(), random.getstate()
        results: list[T] = []

        def call() -> None:
            try:
                torch.set_rng_state(generators[0])
                np.random.set_state(generators[1])
                random.setstate(generators[2])
                results[:] = [self._call(train)]
            finally:
                _background.wait()
                self._end_attempt()

        def attempt() -> None:
            _runtime._lock.release()  # other threads of this rank stay out of a recovery only
            try:
                self._tried_shapes = None
                with contextlib.suppress(_TrialEnded):
                    call()
                if self._tried_shapes is not None:
                    call()
            finally:
                _runtime._lock.acquire()

        self._is_running = _backend.reproducible = True
        try:
            with _runtime._lock:
                is_spare = _native.run_job(_runtime.runtime(), self.spares, self.timeout, self._directory is not None,
                                           attempt, self._note_failure)
        finally:
            self._is_running = _backend.reproducible = False
            self._snapshots = Snapshots()
        self._record.end("stopped" if self._attempt.has_stopped else "finished")
        if is_spare:
            sys.exit(0)
        if self._attempt.has_stopped:
            raise StopRequested(f"stopped on request; to go on from step {self.step}, run again with --resume")
        return results[-1]

    def _prepare_files(self) -> None:
        if _runtime.rank() != 0:
            return
        if self.metrics is not None:
            _native.require_writable_target(os.fsencode(self.metrics))
        if self._directory is None:
            return
        make_directories(self._directory, private=True)
        if not self.resume and Checkpoints(self._directory).steps():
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

    def _call(self, train: Callable[[Job], T]) -> Any:
        self._attempt, self._progress = _Attempt(), _Progress()
        _environment.renumber(_runtime.rank(), _runtime.size())
        _background.forget_failures()
        if dist.is_initialized():
            dist.destroy_process_group()
        hook = sys.excepthook
        dist.init_process_group(_backend.NAME, store=_rendezvous.OF_JOBS, rank=_runtime.rank(), world_size=_runtime.size())
        sys.excepthook = hook  # each attempt would add its rank to the lines of an exception
        if self._failure and self._tried_shapes is None:
            self._record.lose_ranks()
        try:
            result = train(self)
        except StopRequested:
            if not self._attempt.has_stopped:
                raise
            return None
        except (AttributeError, TypeError, LookupError, AssertionError):  # a script may miss what it has set up in an earlier step
            if self._attempt.kept is None or not self._have_all_failed_trial():
                raise
            self._end_trial(self._attempt.kept)
        self._conclude()
        return result

    def _conclude(self) -> None:
        _background.require_success()
        self._require_own_thread()
        if self._attempt.kept is None or self._attempt.batches is None:
            raise InputError("the training function must call job.keep() and take its data from job.batches()")
        if self._attempt.in_doubt:
            self._end_trial(self._attempt.kept)
        if not self._attempt.has_ended_loop:
            self._leave_early(self._attempt.kept)
        for optimizer in self._attempt.kept.distributed:
            if not optimizer.is_synchronized:
                optimizer.synchronize()
        if self.metrics is not None:
            measured = [part for optimizer in self._attempt.kept.distributed for part in optimizer.measured]
            self._record.write_metrics(pathlib.Path(self.metrics), self.step, measured)
        _runtime.barrier()
        if self._directory is not None and _runtime.rank() == 0:
            _native.write_completion_file(os.fsencode(self._directory))

    def _require_own_thread(self) -> None:
        """Also after the loop, as an error in another thread does not end the script."""
        self._attempt.has_left_thread |= threading.get_ident() != self._attempt.thread
        if self._attempt.has_left_thread and self._attempt.can_recover:
            raise InputError(f"{FETCHES_AHEAD}. Another thread has asked for a batch")

    def _end_attempt(self) -> None:
        """An exception may still refer to the loop, whose workers must end now."""
        if self._attempt.batches is not None:
            self._attempt.batches.close()
        if self._attempt.kept is not None:
            self._attempt.kept.close()
        if self._attempt.trial_ranks is not None:
            self._attempt.trial_ranks.close()
        self._attempt.kept = self._attempt.trial_ranks = self._attempt.probe = None

    def keep(self, **objects: Any) -> None:
        """Names all that changes in training, and restores it after a failure or on resuming. Once. Collective.

        Objects are models, optimizers, schedulers, anything else with state_dict() and load_state_dict(), random generators and plain
        dictionaries. Each rank gets its own state back, with its shards and the gradients that it has accumulated. A model
        that is trained and not sharded must be the same on all ranks. The job finds the optimizers and schedulers of the models
        itself, if they are made before the loop.
        """
        if not self._is_running or self._attempt.kept is not None:
            raise InputError("keep() is called once, in the function that is given to run()")
        kept = self._attempt.kept = Kept(objects)
        agree(CALL, kept.state)
        self._attempt.checkpoints = None if self._directory is None else Checkpoints(self._directory, kept.embeddings)
        if self._attempt.can_recover:
            agree(CALL, kept.watch)
        failures = [failure for failure in gather_for(CALL, self._failure) if failure]
        saved, source = self._snapshots.recover(), "survivors"
        if saved is None:
            saved = None if self._attempt.checkpoints is None else self._attempt.checkpoints.load(kept)
            source = "start" if saved is None else "checkpoint"
        self.step = self.epoch = 0
        if saved is None and failures:
            agree(CALL, lambda: self._require_untrained(kept))
        if saved is not None:
            differing = agree(CALL, lambda: self._restore(kept, saved))
            if len(saved.owns) != _runtime.size() and self._tried_shapes is None:
                formers = [own.get("attributes", {}) for own in saved.owns]
                mine = _batch_shares.in_doubt(formers, self._progress.plan, kept.attributes.first_shapes)
                self._attempt.in_doubt = set().union(*gather_for(CALL, mine))
                if self._attempt.in_doubt:
                    self._attempt.trial_ranks = Collectives(timeout=_TRIAL_ERROR_SECONDS)
                    return
            if differing and _runtime.rank() == 0:
                _runtime.warn(f"{len(saved.owns)} ranks had their own values of {', '.join(differing[:3])}{', ...' if differing[3:] else ''}"
                              f"; each of the {_runtime.size()} ranks goes on with the values of one of them")
            self._record.resumed_from = saved.progress["resumed_from"] if failures else self.step
            if not (failures and source == "checkpoint"):
                self._record.history = saved.progress["history"]
            if not failures:
                _events.announce("resume", f"resumed from the checkpoint of step {self.step}", step=self.step)
        if self._failure:
            failure = max(failures, key=lambda other: len(other.lost))
            step = max(self.step, *(other.step for other in failures))
            self._record.add_recovery({"lost": failure.lost, "spares": failure.spares,
                                       "ranks_before": failure.ranks_before, "step": step,
                                       "ranks_after": _runtime.size(), "source": source, "recomputed_steps": step - self.step,
                                       "restored_from": None if saved is None else self.step,
                                       "restore_seconds": time.monotonic() - self._failure.began})
        self._failure = None
        _events.report("steps_begin")

    def _require_untrained(self, kept: Kept) -> None:
        for name, module in kept.modules.items():
            if module in self._trained_modules:
                raise InputError(f"no state has survived the failure, and {name} cannot start anew; make it in the training function")

    def _restore(self, kept: Kept, saved: Saved) -> list[str]:
        """Returns what differed between the former ranks, if their number was another."""
        differing: list[str] = []
        if len(saved.owns) == _runtime.size():
            kept.load(saved.replicated, saved.owns[_runtime.rank()])
        else:
            owns = saved.owns
            if self._tried_shapes is not None:
                divided = _batch_shares.divided_anew([own.get("attributes", {}) for own in owns], self._tried_shapes)
                owns = [{**own, "attributes": attributes} for own, attributes in zip(owns, divided)]
            kept.load(saved.replicated, copied(kept.own_among(owns, saved.former_rank, differing)))
        self.step, self._attempt.saved_samples = saved.progress["step"], saved.progress.get("samples")
        self._progress = _Progress(**{field.name: saved.progress.get(field.name) for field in dataclasses.fields(_Progress)})
        if self._progress.position is not None:
            self.epoch = self._progress.position["epoch"]
        elif self.step > 0:  # version 1
            self.epoch = self.step // steps_for(*saved.progress["plan"][:2])
        return differing

    def batches(self, dataset: Any, batch_size: int | None = None, epochs: int = 1, *, shuffle: bool = True,
                collate_fn: Callable[[list[Any]], Any] = torch.utils.data.default_collate, probe: bool = True) -> Iterator[Any]:
        """This rank's batches of all epochs, from the step that keep() has restored. Once. Collective.

        Without `batch_size`, `dataset` is a DataLoader, or anything else that can be iterated in each epoch. It keeps its
        sampler, collate function and workers, and set_epoch() is called for it.

        With `batch_size` it is a data set. That size is of all ranks together, so the batches stay the same when ranks become
        fewer. The last one of an epoch takes what is left, from half to one and a half times that size.

        Each step seeds the random generators of PyTorch, NumPy and Python by its number. Ranks that the script has seeded
        alike draw the same numbers, and others different ones.

        A job that can recover loads a few further samples, to find the counters of the data set and to refuse other data on
        resuming. `probe=False` turns both off.
        """
        if not self._is_running or self._attempt.kept is None or self._attempt.batches is not None:
            raise InputError("batches() is called once, after keep(); it goes through all epochs")
        self._require_own_thread()
        kept = self._attempt.kept
        holder = _holder_of_samples(dataset, batch_size, collate_fn)
        generators = [] if holder is None else generators_in(holder.dataset, holder.collate_fn)
        source = self._source_of(kept, dataset, batch_size, epochs, shuffle, collate_fn, self._seeds(generators))
        of_data: dict[str, KeptObject] = {f"random generator {number} of the data set": KeptGenerator(each) for number, each in enumerate(generators)}
        if self._attempt.can_recover and all(gather_for(CALL, probe and holder is not None)):
            self._attempt.probe = Probe(holder, kept)
            of_data.update(self._attempt.probe.counters)
        agree(CALL, lambda: kept.begin_loop(of_data, source.plan))
        if self._progress.plan not in (None, source.plan):
            raise InputError(f"the checkpoint is of {self._progress.plan} for rows, batch_size and shuffle, and this job has {source.plan}")
        self._progress.plan = source.plan
        if self.epoch > epochs or self.step > source.steps or (self.epoch == epochs and (self._progress.position or {}).get("place")):
            raise InputError(f"the checkpoint is of step {self.step}, and this job has only {epochs} epochs: ask for more epochs")
        if isinstance(source, _loaders.Indexed) and self.step > 0:
            agree(CALL, source.catch_up)
        if self._attempt.probe is not None and self._attempt.saved_samples is not None:
            self._attempt.probe.require(self._attempt.saved_samples)
        self._needs_weight &= isinstance(source, Rows)
        self._attempt.batches = source.batches()
        if self._attempt.in_doubt:
            yield from self._trial_batches(kept, self._attempt.batches)
            self._end_trial(kept)
        self._record.begin({**kept.facts(), **source.facts}, source.steps)
        _background.require_success()
        kept.share_buffers()
        read_ahead = self._begin_steps(kept)
        for batch in self._attempt.batches:
            self._begin_step(kept, batch)
            read_ahead.note_batch(batch.data)
            yield batch.data
            self._require_own_thread()
            self.step, self._progress.position = self.step + 1, batch.position_after
            self._record.count(_runtime.size())
            self._warn_of_unequal_parts(kept)
            kept.end_step()
            is_last = batch.position_after["epoch"] == epochs
            if not kept.is_synchronous and (read_ahead.is_watching or is_last):  # the ranks do not vote in each step
                read_ahead.note_step(self._own_vote(kept, read_ahead, is_last).has_worked, self.ends_epoch, is_last)
            if kept.is_synchronous or self.step % self.synchronize_every == 0 or is_last:
                self._synchronise(kept, read_ahead, is_last)
        self._attempt.has_ended_loop = True

    def _begin_step(self, kept: Kept, batch: Batch) -> None:
        self.epoch, self.steps_per_epoch, self.ends_epoch = batch.epoch, batch.steps_per_epoch, batch.ends_epoch
        self._weight, self._attempt.updates_before = batch.weight, kept.gradients.steps

    def _trial_batches(self, kept: Kept, batches: Iterator[Batch]) -> Iterator[Any]:
        """Until the attributes in doubt have got their shapes on these ranks; nothing of it is saved. Collective."""
        kept.attributes.start_anew(self._attempt.in_doubt)
        for batch in itertools.islice(batches, _MOST_TRIAL_BATCHES):
            self._begin_step(kept, batch)
            yield batch.data
            self.step += 1
            kept.end_step()
            _background.require_success()
            shapes = kept.attributes.shapes(self._attempt.in_doubt)
            if all(gather_for(CALL, all(shapes.values()))):
                return

    def _have_all_failed_trial(self) -> bool:
        if self._attempt.trial_ranks is None:
            return False
        try:
            self._attempt.trial_ranks.all_reduce(torch.zeros(1))
        except Error:
            return False
        return True

    def _end_trial(self, kept: Kept) -> NoReturn:
        """Collective."""
        self._tried_shapes = gather_for(CALL, kept.attributes.shapes(self._attempt.in_doubt))
        kept.attributes.start_anew(self._attempt.in_doubt)  # the model may outlive the training function
        raise _TrialEnded

    def _begin_steps(self, kept: Kept) -> ReadAhead:
        """Collective."""
        self._attempt.saved_at, self._attempt.saved_step = time.monotonic(), self.step
        state = self._checked_state(kept, "before training")
        self._take_snapshot(kept, state)
        self._trained_modules.update(kept.modules.values())
        return ReadAhead(kept, state, self._attempt.can_recover, self._progress.habit)

    def _seeds(self, generators: list[Any]) -> StepSeeds:
        """Collective."""
        progress, rank = self._progress, _runtime.rank()
        if progress.seed is None:
            seed = gather_for(CALL, torch.initial_seed())[0]  # the training function may have set it
            progress.seed = self._first_seeds[0] if seed in self._first_seeds else seed
            progress.seed_of_data = checksum(gather_for(CALL, checksum([KeptGenerator(each).state() for each in generators])))
        if progress.streams is not None and len(progress.streams) != _runtime.size():
            progress.streams = streams_of_ranks()
        return StepSeeds(progress.seed, [rank] * 3 if progress.streams is None else progress.streams[rank], progress.seed_of_data)

    def _source_of(self, kept: Kept, dataset: Any, batch_size: int | None, epochs: int, shuffle: bool, collate: Any,
                   seeds: StepSeeds) -> Source:
        is_loader = isinstance(dataset, torch.utils.data.DataLoader)
        if batch_size is not None and not is_loader:
            return Rows(dataset, batch_size, epochs, shuffle, collate, seeds, self.step)
        if batch_size is not None or not shuffle or collate is not torch.utils.data.default_collate:
            raise InputError("batch_size, shuffle and collate_fn are for a data set; a DataLoader has its own: batches(loader, epochs=N)")
        if not hasattr(dataset, "__iter__") or isinstance(dataset, (torch.Tensor, np.ndarray)):
            raise InputError(f"a {type(dataset).__name__} needs batch_size, or a DataLoader around it")
        if isinstance(dataset, Iterator):
            raise InputError(f"a {type(dataset).__name__} can be read only once; give batches() what it comes from, such as the DataLoader")
        position = self._progress.position if self._progress.position and "place" in self._progress.position else None
        kind = _loaders.Indexed if _loaders.has_indices(dataset) else _loaders.Streamed
        return kind(dataset, epochs, seeds, self.step, position, kept)

    def report(self, loss: Any) -> None:
        """Adds this step's loss to the curve of the live view and the metrics. Local."""
        self._attempt.has_reported_loss = True
        if not self._attempt.in_doubt:
            self._record.add_loss(float(loss.detach() if isinstance(loss, torch.Tensor) else loss))

    def _warn_of_unequal_parts(self, kept: Kept) -> None:
        if self._needs_weight and abs(self._weight - 1) > _MOST_UNWEIGHTED_DIFFERENCE and kept.optimizers and _runtime.rank() == 0:
            self._needs_weight = False
            _runtime.warn(f"the ranks have unequal parts of the batch of step {self.step}, so its rows count unequally in a mean "
                          "loss; multiply that by job.weight")

    def _saved_progress(self) -> dict[str, Any]:
        return {"step": self.step, **vars(self._progress), "resumed_from": self._record.resumed_from, "history": self._record.history}

    def _checked_state(self, kept: Kept, when: str) -> dict[str, Any]:
        """InputError on all ranks if it could not be restored, or if its replicas differ. Collective."""
        agree(CALL, kept.require_restorable)
        state = agree(CALL, kept.state)
        _replicas.require_equal(tensors_in(kept.split(state)[0]), when)
        kept.compare_untrained(state, when)
        return state

    def _take_snapshot(self, kept: Kept, state: dict[str, Any] | None) -> None:
        if _native.survives_failures() and not kept.embeddings:  # the rows of a dead server are in checkpoints only
            if state is None:
                kept.require_restorable()
            self._snapshots.take(self._saved_progress(), *kept.split(state or kept.state()))

    def _own_vote(self, kept: Kept, read_ahead: ReadAhead, is_last: bool) -> Vote:
        attempt, now = self._attempt, time.monotonic()
        is_late = (self.step - attempt.saved_step >= self.checkpoint_every if self.checkpoint_every
                   else now - attempt.saved_at >= _CHECKPOINT_SECONDS or _drill.wants_checkpoint(self.step, attempt.saved_step))
        has_traces = not (kept.hides_gradients or read_ahead.is_watching) or kept.gradients.step_has_left_traces()
        has_worked = read_ahead.has_worked(has_traces or attempt.has_reported_loss)
        attempt.has_reported_loss = False
        return Vote(stays=True, saves=is_late, stops=_native.stop_was_requested(), has_worked=has_worked,
                    reports=is_last or now - attempt.told_at >= _PROGRESS_SECONDS,
                    checks=not attempt.has_checked_a_step and (kept.gradients.steps > 0 or not kept.optimizers),
                    waits=(kept.found is not None and kept.found.must_wait) or (read_ahead.must_wait and not kept.is_synchronous),
                    hides_gradients=kept.hides_gradients and not has_traces)  # FSDP2 shows nobody what it accumulates

    def _synchronise(self, kept: Kept, read_ahead: ReadAhead, is_last: bool) -> None:
        """Between two steps. Collective."""
        _background.require_success()  # or the snapshot would keep a step with unreduced data
        kept.meet()
        vote = self._own_vote(kept, read_ahead, is_last).of_any_rank(self.step)
        if kept.is_synchronous:
            read_ahead.note_step(vote.has_worked, self.ends_epoch, is_last)
        self._progress.habit = read_ahead.habit
        must_wait = read_ahead.must_wait or vote.waits or vote.hides_gradients
        kept.share_buffers()
        if vote.reports:
            self._record.exchange(self.step, kept.distributed[0].latest_measurements() if kept.distributed else None)
            self._attempt.told_at = time.monotonic()
        if vote.hides_gradients and not is_last:
            return
        if is_last:
            _events.report("steps_end")
        saves = self._attempt.checkpoints is not None and (is_last or ((vote.saves or vote.stops) and not must_wait))
        samples = self._attempt.probe.checksums() if saves and self._attempt.probe is not None else None
        state = self._checked_state(kept, f"after step {self.step}") if saves or vote.checks or is_last else None
        self._attempt.has_checked_a_step |= vote.checks
        if not must_wait:
            self._take_snapshot(kept, state)
        if saves and state is not None:
            self._save(kept, state, {"left_early": must_wait, "samples": samples})
        if saves and vote.stops and not is_last:
            self._attempt.has_stopped = True
            raise StopRequested

    def _leave_early(self, kept: Kept) -> None:
        """After `break`, which comes within a step. So the checkpoint has the result, but a resumed job starts before it."""
        kept.meet()
        has_updated = Vote(leaves=True, has_worked=kept.gradients.steps > self._attempt.updates_before).of_any_rank(self.step).has_worked
        kept.share_buffers()
        state = agree(CALL, kept.state)
        try:
            _replicas.require_equal(tensors_in(kept.split(state)[0]), "after the loop")
        except InputError as error:  # rank 0 alone may have loaded the best weights
            if _runtime.rank() == 0:
                _runtime.warn(str(error))
        if self._attempt.checkpoints is not None:
            self._save(kept, state, {"left_early": True, "step": self.step + (has_updated or self._attempt.saved_step == self.step)})

    def _save(self, kept: Kept, state: dict[str, Any], more: dict[str, Any]) -> None:
        assert self._attempt.checkpoints is not None
        began, progress = time.monotonic(), {**self._saved_progress(), **more}
        size = self._attempt.checkpoints.save(progress, state, kept)
        self._attempt.saved_at, self._attempt.saved_step = time.monotonic(), self.step
        self._record.add_checkpoint(progress["step"], size, self._attempt.saved_at - began)
        _events.report("checkpoint", directory=str(self._directory), step=progress["step"])
