"""torch_conformance.py BACKEND [PATTERN]: PyTorch's own tests of a backend, from the installed package, in these ranks.

They take the backend for Gloo, so that they ask of it what they ask of Gloo. Writes BACKEND.json with each test's outcome.
"""

import datetime
import functools
import importlib.util
import json
import os
import pathlib
import re
import sys
import traceback
import types
import unittest

import superstep.torch
import torch
import torch.distributed as dist

backend, pattern = sys.argv[1], "".join(sys.argv[2:])
rank, size = superstep.rank(), superstep.size()
work = pathlib.Path(f"{backend}-files").resolve()
os.environ.update(BACKEND="gloo", WORLD_SIZE=str(size), TEMP_DIR=str(work), MASTER_ADDR="127.0.0.1", GLOO_SOCKET_IFNAME="lo")
if importlib.util.find_spec("expecttest") is None:  # they import it, and use nothing of it
    sys.modules["expecttest"] = types.ModuleType("expecttest")
    sys.modules["expecttest"].TestCase = unittest.TestCase
common = importlib.import_module("torch.testing._internal.common_distributed")
common.skip_if_small_worldsize = lambda test: test  # it asks for 8 ranks, and 4 are enough
suite = importlib.import_module("torch.testing._internal.distributed.distributed_test")
torch.set_num_threads(1)


def with_our_backend(function):
    @functools.wraps(function)
    def call(*arguments, **options):
        arguments = [backend if isinstance(each, str) and each == "gloo" else each for each in arguments]
        return function(*arguments, **{**options, "backend": backend} if options.get("backend") == "gloo" else options)

    return call


for module in dist, dist.distributed_c10d:
    module.init_process_group, module.new_group = with_our_backend(module.init_process_group), with_our_backend(module.new_group)


class Tests(suite.TestDistBackend, suite.DistributedTest._DistTestBase):
    def _barrier(self, *_, **__):  # theirs polls files ten times a second
        superstep.barrier()


def outcome_of(name):
    test = Tests(name)
    test.rank, test.file_name = rank, str(work / f"{name}.store")
    if getattr(getattr(Tests, name), "__unittest_skip__", False):
        return "skipped"
    torch.manual_seed(1234)
    dist.init_process_group(backend, init_method=test.init_method, rank=rank, world_size=size, timeout=datetime.timedelta(seconds=30))
    superstep.barrier()
    try:
        getattr(Tests, name)(test)
    except unittest.SkipTest:
        return "skipped"
    except SystemExit as leaving:
        return "skipped" if leaving.code else "passed"
    except Exception:  # noqa: BLE001 - it is the outcome
        return traceback.format_exc(-2)
    return "passed"


for folder in "barrier", "test_dir":
    (work / folder).mkdir(parents=True, exist_ok=True)
outcomes = {}
for name in filter(re.compile(pattern).search, unittest.TestLoader().getTestCaseNames(Tests)):
    if rank == 0:
        print(name, flush=True)
    mine = outcome_of(name)
    while True:
        try:
            found = superstep.all_gather(mine)
            break
        except superstep.InputError:  # it has ended the barrier of a rank that was still in the test
            continue
    outcomes[name] = next((each for each in found if each != "passed"), "passed")
    if dist.is_initialized():
        dist.destroy_process_group()
if rank == 0:
    pathlib.Path(f"{backend}.json").write_text(json.dumps(outcomes, indent=1))
