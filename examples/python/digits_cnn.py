"""A convolutional network for scikit-learn's handwritten digits, trained by all ranks. See docs/guides/pytorch.md.

    mpirun -n 4 python3 digits_cnn.py [--strategy ssp] [--checkpoint-dir DIR] [--output digits.pt]
"""

import argparse

import superstep.torch
import torch
from sklearn.datasets import load_digits
from torch import nn

parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
parser.add_argument("--strategy", help="one of DistributedOptimizer's (default: DistributedDataParallel)")
parser.add_argument("--compress", help="a compression scheme, such as topk:0.01")
parser.add_argument("--epochs", type=int, default=10)
parser.add_argument("--output", help="file for the state_dict")
superstep.torch.Job.add_arguments(parser)
arguments = parser.parse_args()

torch.manual_seed(1)
digits = load_digits()
images, labels = torch.tensor(digits.images / 16, dtype=torch.float32).unsqueeze(1), torch.tensor(digits.target)
is_test = torch.arange(len(labels)) % 5 == 0
training_set = torch.utils.data.TensorDataset(images[~is_test], labels[~is_test])


def train(job: superstep.torch.Job) -> nn.Module:
    network = nn.Sequential(nn.Conv2d(1, 32, 3, padding=1), nn.BatchNorm2d(32), nn.ReLU(), nn.MaxPool2d(2),
                            nn.Conv2d(32, 64, 3, padding=1), nn.ReLU(), nn.MaxPool2d(2),
                            nn.Flatten(), nn.Dropout(0.1), nn.Linear(256, 64), nn.ReLU(), nn.Linear(64, 10))
    optimizer = torch.optim.Adam(network.parameters(), lr=0.002)
    if arguments.strategy:
        model = network
        optimizer = superstep.torch.DistributedOptimizer(optimizer, network, arguments.strategy, compress=arguments.compress)
    else:
        model = nn.parallel.DistributedDataParallel(network)
        if arguments.compress:
            model.register_comm_hook(*superstep.torch.compression_hook(arguments.compress))
    scheduler = torch.optim.lr_scheduler.StepLR(optimizer, step_size=150, gamma=0.5)
    job.keep(model=model, optimizer=optimizer, scheduler=scheduler)
    for x, y in job.batches(training_set, batch_size=64, epochs=arguments.epochs):
        optimizer.zero_grad()
        loss = nn.functional.cross_entropy(model(x), y)
        loss.backward()
        optimizer.step()
        scheduler.step()
        job.report(loss)
    return network


network = superstep.torch.Job.from_arguments(arguments).run(train).eval()
if superstep.rank() == 0:
    print(f"test accuracy {(network(images[is_test]).argmax(1) == labels[is_test]).float().mean():.4f}")
    if arguments.output:
        torch.save(network.state_dict(), arguments.output)
