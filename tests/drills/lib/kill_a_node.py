"""The drill of kill_a_node.sh.

One rank of the host stops itself in a random step, which holds the job there on a machine of any speed. Then all ranks
in the host's network namespace are killed from outside.
"""

from __future__ import annotations

import itertools
import os
import pathlib
import signal
import subprocess
from typing import Any

import drill
import processes
from jobs import Failed, Job

CLUSTER = drill.REPOSITORY / "scripts/drills/virtual_cluster.sh"
GRADIENTS = 100
TRAINING = f"ridge --data synthetic:ridge,rows=4096,features=20,noise=0.1 --gradients {GRADIENTS}"
TRAININGS = {
    "sync": "--strategy sync --optimizer adam --replicas 1",
    "async": "--strategy async --learning-rate 0.03 --replicas 1",
    "checkpoint": "--strategy sync --servers all --checkpoint-memory --checkpoint-every {every}",
}


def is_stopped(pid: int) -> bool:
    try:
        return pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[0] == "T"
    except OSError:
        return False


def host_of(pid: int) -> str:
    return os.readlink(f"/proc/{pid}/ns/net")


class NodeDrill(drill.Drill):
    def subject(self) -> str:
        return f"{self.options.hosts} hosts"

    def launch(self, name: str, layout: str, work: pathlib.Path, *more: str) -> Job:
        self.executable = "pregel" if name == "pregel" else "pstrain"
        if name == "pregel":
            words = self.program(work)
        else:
            options = f"{TRAINING} {TRAININGS[name]}".format(every=self.options.checkpoint_every).split()
            words = [drill.programs() / "pstrain", *options, "--metrics", work / "metrics.json"]
        mapping = ["--block"] if layout == "block" else []
        return self.start([CLUSTER, "run", "-n", self.options.ranks, *mapping, *words, *more], work)

    def undisturbed(self, name: str) -> drill.Reference:
        work = self.work("undisturbed")
        self.expect_success(self.launch(name, "cyclic", work))
        result = (work / "result.txt").read_bytes() if name == "pregel" else b""
        return drill.Reference(result, drill.read_json(work / "metrics.json"), 0)

    def kill_host_of(self, job: Job, rank: int) -> list[int]:
        """Waits until `rank` has stopped itself; returns the ranks that were killed."""
        job.until(lambda: is_stopped(job.ranks().get(rank, 0)), f"rank {rank} had stopped", 0.1)
        pids = job.ranks()
        victims = sorted(other for other, pid in pids.items() if host_of(pid) == host_of(pids[rank]))
        # All are stopped first, so that none can take part in the recovery from another's death.
        for number, victim in itertools.product((signal.SIGSTOP, signal.SIGKILL), victims):
            processes.kill(pids[victim], number)
        return victims

    def lose_a_host(self, name: str, layout: str, time: int, reference: drill.Reference) -> list[Any]:
        o, work = self.options, self.work("disturbed")
        stride = -(-o.ranks // o.hosts) if layout == "block" else 1
        rank = (o.ranks - 1 - time * stride) % o.ranks
        unit, steps = ("superstep", o.iterations) if name == "pregel" else ("step", GRADIENTS)
        step = self.random.randint(steps // 3, 2 * steps // 3)
        job = self.launch(name, layout, work, "--inject", f"rank={rank},{unit}={step},signal=STOP")
        victims = self.kill_host_of(job, rank)
        self.expect_success(job)
        if not (work / "metrics.json").exists():
            raise Failed(f"exit code 0, and there are no metrics\n{job.tail()}")
        metrics = drill.read_json(work / "metrics.json")
        if name == "pregel":
            self.check_same(reference, work, job)
        if wrong := fault_of(name, victims, metrics, reference.metrics):
            raise Failed(f"{wrong}\n{job.tail()}")
        return [name, layout, " ".join(map(str, victims)), step, metrics["recoveries"][-1]["restored_from"]]


def fault_of(name: str, victims: list[int], metrics: dict[str, Any], wanted: dict[str, Any]) -> str | None:
    """What is wrong with a run that has lost the ranks `victims`."""
    recoveries = metrics["recoveries"]
    if sorted(rank for recovery in recoveries for rank in recovery["lost"]) != victims:
        return f"ranks {victims} were killed, and the recoveries are {recoveries}"
    if not all(recovery["restored_from"] for recovery in recoveries):
        return "the job went back to its start"
    if name in ("sync", "async") and any(recovery["acknowledged_updates_lost"] for recovery in recoveries):
        return "acknowledged updates were lost"
    if name in ("sync", "checkpoint") and metrics["parameters_crc32"] != wanted["parameters_crc32"]:
        return "the bits differ"
    if name == "async" and not metrics["train_loss"] < 1.1 * wanted["train_loss"]:
        return f"the loss is {metrics['train_loss']}"
    return None


def main() -> int:
    parser = drill.parser(ranks=6, times=3, graph="kron:scale=10", iterations=30, checkpoint_every=5)
    known = {"jobs": ["pregel", *TRAININGS], "layouts": ["block", "cyclic"]}
    for option, words in known.items():
        parser.add_argument(f"--{option}", type=lambda text: text.split(","), default=words)
    parser.add_argument("--hosts", type=int, default=3)
    options = drill.parse(parser)
    for option, words in known.items():
        if not set(getattr(options, option)) <= set(words):
            parser.error(f"--{option}: some of {','.join(words)}")
    if not 2 <= options.hosts <= options.ranks:
        parser.error("--hosts needs at least 2, and a rank for each")
    os.environ["SUPERSTEP_CLUSTER"] = f"drill{os.getpid()}"
    if subprocess.run([CLUSTER, "up", str(options.hosts), "10gbit"], check=False).returncode != 0:
        print("== this machine cannot have virtual hosts")
        return 77
    try:
        with NodeDrill("a node", options, ["job", "layout", "killed", "in step", "went on from"]) as d:
            for name in options.jobs:
                reference = d.undisturbed(name)
                for layout, time in itertools.product(options.layouts, range(options.times)):
                    d.once(f"{name} {time + 1}", d.lose_a_host, name, layout, time, reference)
            return d.finish()
    finally:
        subprocess.run([CLUSTER, "down"], check=False)


if __name__ == "__main__":
    drill.run(main)
