"""What a whole command costs, with all the processes that it starts."""

import json
import subprocess
import sys
from argparse import Namespace
from collections.abc import Sequence
from typing import Any

from runner.launch import RunFailed, failure, run

# A small process of its own, as a child's peak memory begins at that of its parent.
METER = """import json, resource, subprocess, sys, time
start = time.perf_counter()
code = subprocess.run(sys.argv[1:], stdout=sys.stderr).returncode
used = resource.getrusage(resource.RUSAGE_CHILDREN)
print(json.dumps({"seconds": time.perf_counter() - start, "cpu": used.ru_utime + used.ru_stime, "mb": used.ru_maxrss * 1024 / 1e6,
                  "code": code}))"""


def costs(options: Namespace, command: Sequence[object], allowed_codes: Sequence[int] = (0,), **settings: Any) -> dict[str, Any]:
    """The seconds, the processor time of all processes, the peak memory of the largest, the exit code and all that was printed.

    The settings are those of Popen.
    """
    ended = run(options, [sys.executable, "-c", METER, *command], **settings)
    measured = json.loads(ended.stdout)
    if measured["code"] not in allowed_codes:
        raise RunFailed(failure(subprocess.CompletedProcess(" ".join(map(str, command)), measured["code"], "", ended.stderr)))
    return {**measured, "messages": ended.stderr}
