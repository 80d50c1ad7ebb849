"""The PyTorch Job of failure_matrix.sh. It writes its weights as text."""

from __future__ import annotations

import argparse
import os
import pathlib
import signal

import superstep.torch
import torch

parser = argparse.ArgumentParser()
superstep.torch.Job.add_arguments(parser)
parser.add_argument("--output", type=pathlib.Path, required=True)
parser.add_argument("--inject", default="", help="rank=R,step=S,signal=STOP")
arguments = parser.parse_args()


def train(job: superstep.torch.Job) -> list[float]:
    inputs = torch.randn(240, 8)
    data = torch.utils.data.TensorDataset(inputs, inputs.sin().sum(1, keepdim=True))
    network = torch.nn.Sequential(torch.nn.Linear(8, 16), torch.nn.Tanh(), torch.nn.Linear(16, 1))
    model = torch.nn.parallel.DistributedDataParallel(network)
    optimizer = torch.optim.SGD(model.parameters(), lr=0.02, momentum=0.9)
    job.keep(model=model, optimizer=optimizer)
    for x, y in job.batches(data, batch_size=24, epochs=3):
        if arguments.inject == f"rank={superstep.rank()},step={job.step},signal=STOP":
            os.kill(os.getpid(), signal.SIGSTOP)
        optimizer.zero_grad()
        (torch.nn.functional.mse_loss(model(x), y) * job.weight).backward()
        optimizer.step()
    return list(torch.nn.utils.parameters_to_vector(model.parameters()).tolist())


torch.manual_seed(1)
weights = superstep.torch.Job.from_arguments(arguments).run(train)
if superstep.rank() == 0:
    arguments.output.write_text("".join(f"{weight!r}\n" for weight in weights))
