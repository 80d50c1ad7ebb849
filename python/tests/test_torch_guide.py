"""The examples of docs/guides/pytorch.md give on two ranks the weights of one process without Superstep."""

import importlib.util
import os
import pathlib
import re
import shlex
import sys

import pytest
import superstep_cli

torch = pytest.importorskip("torch", minversion="2.7")
PAGE = (superstep_cli.REPOSITORY / "docs/guides/pytorch.md").read_text(encoding="utf-8")
SAVING = "\nif dist.get_rank() == 0:\n    torch.save(weights, 'weights.pt')\n"


def blocks(heading, language="python"):
    return re.findall(rf"^```{language}\n(.*?)^```", PAGE.split(f"# {heading}\n")[1].split("\n##")[0], re.DOTALL | re.MULTILINE)


def assert_trained(folder, shuffle=True):
    names = {}
    exec(blocks("The backend")[0].replace("import superstep.torch\n", ""), names)  # noqa: S102 - it is the guide's
    model, dataset = names["network"](), names["dataset"]
    optimizer, sampler = torch.optim.SGD(model.parameters(), 0.05), torch.utils.data.DistributedSampler(dataset, 1, 0, shuffle)
    for epoch in range(4):
        sampler.set_epoch(epoch)
        for x, y in torch.utils.data.DataLoader(dataset, 32, sampler=sampler):
            optimizer.zero_grad()
            torch.nn.functional.mse_loss(model(x), y).backward()
            optimizer.step()
    torch.testing.assert_close(torch.load(folder / "weights.pt"), model.state_dict())


def require(package):
    if importlib.util.find_spec(package) is None:
        pytest.skip(f"{package} is not installed")


@pytest.mark.parametrize("heading", ["DistributedDataParallel", "FSDP2", "Accelerate", "Surviving failures"])
def test_an_example(python, tmp_path, heading):
    if heading == "Accelerate":
        require("accelerate")
    python("-c", blocks("The backend")[0] + blocks(heading)[0] + SAVING, ranks=2, timeout=150)
    assert_trained(tmp_path, shuffle=heading != "Accelerate")


def test_lightning_resumes_under_supervise(tmp_path):
    require("lightning")
    step = "    def training_step(self, batch, place):\n"
    kill = """\
        if (self.global_rank, self.global_step) == (1, 20) and not options.resume:
            __import__("signal").raise_signal(9)
        assert self.global_step >= 16 or not options.resume
"""
    (script,) = blocks("Lightning")
    assert step in script
    (tmp_path / "train.py").write_text(blocks("The backend")[0] + script.replace(step, step + kill) + SAVING)
    path = os.pathsep.join([str(superstep_cli.BIN), str(pathlib.Path(sys.executable).parent), os.environ["PATH"]])
    command = f"mpi_flags=({shlex.join(superstep_cli.LAUNCHER[1:-1])})\n{blocks('Lightning', 'bash')[0]}"
    ended = superstep_cli.run("/bin/bash", "-ec", command, cwd=tmp_path, environment={"PATH": path}, timeout=240)
    assert ended.code == 0 and "Restored all states" in ended.out + ended.err, str(ended)
    assert_trained(tmp_path)
