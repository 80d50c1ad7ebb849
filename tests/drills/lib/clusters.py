"""Three nodes on this machine, as virtual hosts or under Slurm, and one supervised job at a time on them."""

from __future__ import annotations

import abc
import dataclasses
import os
import pathlib
import re
import shlex
import signal
import subprocess
import tempfile

from jobs import Failed

NODES = 3
SCRIPTS = pathlib.Path(__file__).resolve().parents[3] / "scripts"
STOPPED_ON_REQUEST = 75


@dataclasses.dataclass
class Submission:
    """A job. It writes log.txt and events.jsonl somewhere below `work`."""

    launcher: str
    mpi: str
    program: str
    """The path of pregel, pstrain or Python."""
    arguments: list[str]
    prefix: list[str]
    ranks_per_node: int
    work: pathlib.Path
    environment: dict[str, str]

    def supervise(self) -> list[str]:
        return [self.environment["SUPERSTEP_BIN_DIR"] + "/supervise", "--events", "events.jsonl"]

    def mpirun(self) -> list[str]:
        """The nodes share this machine's cores."""
        ulfm = ["--with-ft", "ulfm"] if self.launcher == "ulfm" else []
        return ["mpirun", *ulfm, "--bind-to", "none"]

    def command(self) -> list[str]:
        return [*self.prefix, self.program, *self.arguments, "--checkpoint-dir", "checkpoints", "--resume"]

    def variables(self) -> dict[str, str]:
        """Debian's Open MPI 4 leaves out the one-sided components that go over TCP."""
        windows = {"OMPI_MCA_osc": "pt2pt"} if self.mpi == "openmpi4" else {}
        return {**self.environment, **windows, "OMPI_MCA_pml": "ob1", "OMPI_MCA_btl": "tcp,self", "OMPI_MCA_mpi_yield_when_idle": "1"}


class Cluster(abc.ABC):
    variables: dict[str, str]

    def call(self, *words: object, job: Submission | None = None) -> str:
        environment = {**(job.variables() if job else os.environ), **self.variables}
        ended = subprocess.run([str(word) for word in words], env=environment, cwd=job.work if job else None,
                               stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=300, check=False)
        if ended.returncode != 0:
            raise Failed(f"{words[0]}: {ended.stderr.strip()}")
        return ended.stdout

    @abc.abstractmethod
    def up(self) -> None:
        """Makes all nodes available."""

    @abc.abstractmethod
    def down(self) -> None: ...

    @abc.abstractmethod
    def submit(self, job: Submission) -> None: ...

    @abc.abstractmethod
    def lose_last_node(self) -> None: ...

    @abc.abstractmethod
    def warn_of_time_limit(self) -> None: ...

    @abc.abstractmethod
    def ending(self) -> tuple[int, int] | None:
        """The exit code and the number of requeues, once the job has ended for good."""

    @abc.abstractmethod
    def cancel(self) -> None: ...


class VirtualHosts(Cluster):
    """This class is the scheduler: it starts a job again that has stopped on request."""

    SCRIPT = SCRIPTS / "drills/virtual_cluster.sh"
    AGENT = str(SCRIPTS / "drills/lib/enter_virtual_host.sh")

    def __init__(self) -> None:
        self.variables = {"SUPERSTEP_CLUSTER": f"matrix{os.getpid()}", "OMPI_MCA_plm_rsh_agent": self.AGENT,
                          "PRTE_MCA_plm_ssh_agent": self.AGENT}

    def up(self) -> None:
        self.down()
        self.call(self.SCRIPT, "up", NODES, "10gbit")

    def down(self) -> None:
        self.call(self.SCRIPT, "down")

    def submit(self, job: Submission) -> None:
        self.job, self.requeues = job, 0
        (job.work / "hosts").write_text("".join(f"10.213.77.{node + 1} slots={job.ranks_per_node}\n" for node in range(NODES)))
        self.start()

    def start(self) -> None:
        job = self.job
        words = [*job.supervise(), "--", *job.mpirun(), "--hostfile", "hosts", "-n", str(NODES * job.ranks_per_node), *job.command()]
        with (job.work / "log.txt").open("a") as log:
            self.process = subprocess.Popen([self.AGENT, "1", "exec " + shlex.join(words)], env={**job.variables(), **self.variables},
                                            cwd=job.work, stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def lose_last_node(self) -> None:
        self.call(self.SCRIPT, "lose", NODES)

    def warn_of_time_limit(self) -> None:
        self.process.send_signal(signal.SIGUSR1)

    def ending(self) -> tuple[int, int] | None:
        if self.process.poll() == STOPPED_ON_REQUEST:
            self.requeues += 1
            self.start()
        return None if self.process.returncode is None else (self.process.returncode, self.requeues)

    def cancel(self) -> None:
        self.process.kill()
        self.process.wait()


class LocalSlurm(Cluster):
    """pregel and pstrain run through the batch scripts, and Python through a script like that of the guide."""

    SCRIPT = SCRIPTS / "slurm/local_slurm.sh"
    LAST_NODE = f"superstep-n{NODES}"

    def __init__(self) -> None:
        folder = f"{tempfile.gettempdir()}/slurm-matrix{os.getpid()}"
        self.variables = {"SUPERSTEP_SLURM_DIR": folder, "SUPERSTEP_SLURM_PORT": os.environ.get("SUPERSTEP_SLURM_PORT", "16937"),
                          "SLURM_CONF": f"{folder}/slurm.conf", "SUPERSTEP_VIRTUAL_NODES": "1"}

    def up(self) -> None:
        self.call(self.SCRIPT, "up", "--nodes", NODES)
        if "down" in self.call("sinfo", "--noheader", "--format=%T", "--nodes", self.LAST_NODE):
            self.call("scontrol", "update", f"nodename={self.LAST_NODE}", "state=resume")

    def down(self) -> None:
        self.call(self.SCRIPT, "down")

    def submit(self, job: Submission) -> None:
        if job.mpi == "openmpi5":
            job.environment["OMPI_MCA_btl_tcp_if_include"] = "lo"  # as local_slurm.sh sets it
        script = {"pregel": "pregel.sbatch", "pstrain": "train.sbatch"}.get(pathlib.Path(job.program).name)
        if script:
            job.environment.update(SUPERSTEP_LAUNCH="srun" if job.launcher == "srun" else "mpirun",
                                   SUPERSTEP_ULFM=str(int(job.launcher == "ulfm")), SUPERSTEP_PREFIX=" ".join(job.prefix))
            what = [str(SCRIPTS / "slurm" / script), *job.arguments]
        else:
            launcher = ["srun", "--mpi=pmix"] if job.launcher == "srun" else job.mpirun()
            words = [*job.supervise(), "--requeue", "--", *launcher, "-n", "{ranks}", *job.command()]
            what = ["--requeue", "--open-mode=append", "--output=log.txt", "--wrap", "exec " + shlex.join(words)]
        self.number = self.call("sbatch", "--parsable", "--no-kill", f"--nodes={NODES}", f"--ntasks-per-node={job.ranks_per_node}",
                                *what, job=job).strip()

    def lose_last_node(self) -> None:
        self.call("scontrol", "update", f"nodename={self.LAST_NODE}", "state=down", "reason=drill")

    def warn_of_time_limit(self) -> None:
        self.call("scancel", "--batch", "--signal=USR1", self.number)

    def ending(self) -> tuple[int, int] | None:
        fields = dict(re.findall(r"(\w+)=(\S+)", self.call("scontrol", "show", "job", self.number)))
        if fields["JobState"] not in ("COMPLETED", "FAILED", "NODE_FAIL", "CANCELLED", "TIMEOUT"):
            return None
        code = int(fields["ExitCode"].partition(":")[0])
        if (code == 0) != (fields["JobState"] == "COMPLETED"):
            raise Failed(f"the job is {fields['JobState']} with exit code {fields['ExitCode']}")
        return code, int(fields["Restarts"])

    def cancel(self) -> None:
        self.call("scancel", "--quiet", self.number)
