"""The installed headers are those of headers.txt, and the page of the C++ API lists those outside `detail`.

    headers_test.py CMAKE BUILD_DIRECTORY
"""

import re
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

CMAKE, BUILD = sys.argv.pop(1), sys.argv.pop(1)
HERE = Path(__file__).resolve().parent
PAGE = HERE.parents[1] / "docs/reference/cpp_api.md"


class InstalledHeaders(unittest.TestCase):
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        with tempfile.TemporaryDirectory() as prefix:
            subprocess.run([CMAKE, "--install", BUILD, "--component", "headers", "--prefix", prefix], check=True, capture_output=True)
            (root,) = Path(prefix).iterdir()
            cls.texts = {str(file.relative_to(root)): file.read_text() for file in root.rglob("*") if file.is_file()}
        cls.public = {name for name in cls.texts if "/detail/" not in name}

    def test_they_are_the_listed_ones(self):
        self.assertEqual(sorted(self.texts), (HERE / "headers.txt").read_text().split())

    def test_the_page_lists_those_outside_detail(self):
        self.assertEqual(self.public, set(re.findall(r"`([\w/]+\.hpp)`", PAGE.read_text())))

    def test_the_others_are_just_what_those_include(self):
        reached, waiting = set(), set(self.public)
        while waiting:
            name = waiting.pop()
            self.assertIn(name, self.texts.keys())
            reached.add(name)
            for included in re.findall(r'#include "(.*)"', self.texts[name]):
                beside = str(Path(name).parent / included)
                waiting |= {beside if beside in self.texts else included} - reached
        self.assertEqual(reached, set(self.texts))


if __name__ == "__main__":
    unittest.main()
