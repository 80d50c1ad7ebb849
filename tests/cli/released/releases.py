"""The data that each release has stored, in tests/data/released, and the programs that have to open it."""

import re
import sys
import tarfile

from superstep_cli import BIN, FILES

RELEASES = FILES / "released"
PACKAGE = BIN.parent / "python"
HAS_PACKAGE = any(PACKAGE.glob("superstep/*.so"))


def unpack(release, directory):
    with tarfile.open(RELEASES / release / "data.tar.xz") as archive:
        archive.extraction_filter = getattr(tarfile, "data_filter", None)
        archive.extractall(directory)


def interpreter():
    """The one for which the Python package was built."""
    if not HAS_PACKAGE:
        return sys.executable
    return re.search(r"(?m)^Python_EXECUTABLE:\w+=(.+)$", (BIN.parent / "CMakeCache.txt").read_text())[1]
