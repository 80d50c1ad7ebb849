"""Three models that ask different things of DistributedDataParallel, and their batches."""

import torch
from torch import nn


class Convolutional(nn.Sequential):
    def __init__(self):
        super().__init__(nn.Conv2d(1, 4, 3, bias=False), nn.BatchNorm2d(4), nn.Tanh(), nn.Flatten(), nn.Linear(144, 10))

    @staticmethod
    def batch(generator):
        return torch.randn(8, 1, 8, 8, generator=generator), torch.randint(10, (8,), generator=generator)


class Tied(nn.Module):
    def __init__(self):
        super().__init__()
        self.tokens, self.head = nn.Embedding(10, 8), nn.Linear(8, 10, bias=False)
        self.encoder = nn.TransformerEncoderLayer(8, 2, 16, dropout=0, activation="gelu", batch_first=True)
        self.head.weight = self.tokens.weight

    def forward(self, x):
        return self.head(self.encoder(self.tokens(x)).mean(1))

    @staticmethod
    def batch(generator):
        return torch.randint(10, (8, 5), generator=generator), torch.randint(10, (8,), generator=generator)


class Unused(nn.Module):
    def __init__(self):
        super().__init__()
        self.frozen, self.left, self.right, self.never = (nn.Linear(10, 10) for _ in range(4))
        self.frozen.requires_grad_(False)

    def forward(self, x):
        return (self.left if x[0, 0] > 0 else self.right)(self.frozen(x))

    @staticmethod
    def batch(generator):
        return torch.randn(8, 10, generator=generator), torch.randint(10, (8,), generator=generator)


def trained(kind, rank, wrap, make_optimizer=None, steps=50):
    """wrap(network, optimizer) gives the model and the optimizer to train with. Each rank starts with another model."""
    torch.manual_seed(rank)
    network, generator = kind(), torch.Generator().manual_seed(100 + rank)
    first, *others = network.parameters()
    groups = [{"params": others}, {"params": [first], "lr": 0.01}]
    optimizer = (make_optimizer or (lambda g: torch.optim.SGD(g, 0.05, 0.5, weight_decay=0.01)))(groups)
    model, optimizer = wrap(network, optimizer)
    scheduler = torch.optim.lr_scheduler.StepLR(optimizer, 20, 0.5)
    for _ in range(steps):
        x, y = kind.batch(generator)
        optimizer.zero_grad()
        nn.functional.cross_entropy(model(x), y).backward()
        optimizer.step()
        scheduler.step()
    if hasattr(optimizer, "synchronize"):
        optimizer.synchronize()
    return network


def distance(a, b, buffers=True):
    pairs = zip(a.state_dict().values(), b.state_dict().values()) if buffers else zip(a.parameters(), b.parameters())
    return max(float((x.detach() - y.detach()).abs().max()) for x, y in pairs)
