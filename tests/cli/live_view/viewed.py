"""A program with a live view, while it runs."""

import json
import re
import socket
import subprocess
import time
import urllib.error
import urllib.request

from superstep_cli import BIN, LAUNCHER, PREFIX, SLOWDOWN

SOON = 30 * SLOWDOWN  # seconds, on a busy machine


def free_port():
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        return probe.getsockname()[1]


def fetch(url, token=None):
    """(status, content type, text); None if there is no answer."""
    headers = {"Authorization": f"Bearer {token}"} if token else {}
    try:
        with urllib.request.urlopen(urllib.request.Request(url, headers=headers), timeout=5) as answer:
            return answer.status, answer.headers["Content-Type"], answer.read().decode()
    except urllib.error.HTTPError as error:
        return error.code, error.headers["Content-Type"], error.read().decode()
    except OSError:
        return None


def printed_address(errors):
    """(port, token) of the live view that standard error tells of."""
    found = re.search(r"^live view: http://[^/]+:(\d+)/\?token=(\w+)$", errors.read_text(), re.MULTILINE)
    return found and found.groups()


class Viewed:
    """bin/PROGRAM on `ranks` ranks with --monitor 0; port and token are what it prints."""

    def __init__(self, test, program, *arguments, ranks):
        self.errors = test.work / "stderr"
        with open(self.errors, "wb") as errors:
            self.process = subprocess.Popen(
                [*LAUNCHER, str(ranks), *PREFIX, BIN / program, *map(str, arguments), "--monitor", "0"],
                stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=errors)
        test.addCleanup(self.end)
        port, self.token = self.wait_for(lambda: printed_address(self.errors))
        self.url = f"http://127.0.0.1:{port}/"

    def wait_for(self, what):
        """The first true value of what()."""
        end = time.time() + SOON
        while time.time() < end:
            value = what()
            if value:
                return value
            time.sleep(0.02)
        raise AssertionError(f"nothing within {SOON} s; standard error:\n{self.errors.read_text()}")

    def status(self):
        answer = fetch(self.url + "status.json", self.token)
        return json.loads(answer[2]) if answer else None

    def status_when(self, condition):
        def look():
            status = self.status()
            return status if status and condition(status) else None
        return self.wait_for(look)

    def end(self):
        """Ends it, if it has not ended; its exit code."""
        if self.process.poll() is None:
            self.process.terminate()
        return self.process.wait(timeout=SOON)
