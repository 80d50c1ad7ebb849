"""PyTorch on Superstep's collectives, strategies and recovery. The guide is docs/guides/pytorch.md.

    import superstep.torch
    torch.distributed.init_process_group("superstep")  # under mpirun or srun; needs no address

Nothing here is compiled against PyTorch. Tensors must be on the CPU.
"""

from . import _backend
from ._embedding import Embedding
from ._hooks import compression_hook
from ._job import Job
from ._optimizer import DistributedOptimizer

_backend.register()

__all__ = ["DistributedOptimizer", "Embedding", "Job", "compression_hook"]
