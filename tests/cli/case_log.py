"""Records which cases ran and which were skipped, for scripts/lib/skipped_cases.py, which describes the file."""

import os
import pathlib
import re
import sys
import unittest

SCRIPT = "/".join(pathlib.Path(sys.argv[0]).resolve().parts[-2:])


def record(case, skipped_because=None):
    path = os.environ.get("SUPERSTEP_TEST_CASES")
    if not path:
        return
    fields = ["ran", case] if skipped_because is None else ["skipped", case, skipped_because]
    with open(path, "a", encoding="utf-8", errors="replace") as file:
        file.write("\t".join(" ".join(field.split()) for field in fields) + "\n")


def name_of(test):
    """folder/script.py::Class::method, with the parameters of a subtest; of a skipped setUpClass, without the method."""
    if whole_class := re.fullmatch(r"setUpClass \(\w+\.(\w+)\)", test.id()):
        return f"{SCRIPT}::{whole_class[1]}"
    method, *parameters = test.id().split(" ", 1)
    return "::".join([SCRIPT, *method.split(".")[1:], *parameters])


class Result(unittest.TextTestResult):

    def addSuccess(self, test):
        super().addSuccess(test)
        record(name_of(test))

    def addSubTest(self, test, subtest, err):
        super().addSubTest(test, subtest, err)
        record(name_of(subtest))

    def addSkip(self, test, reason):
        super().addSkip(test, reason)
        record(name_of(test), reason)


class Runner(unittest.TextTestRunner):
    resultclass = Result
