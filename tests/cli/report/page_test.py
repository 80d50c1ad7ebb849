"""superstep-report: its figures, its refusals, and its page in a real browser."""

import html
import json
import re
import shutil
import subprocess
import unittest

from superstep_cli import CliTest, main, read_json, run

NAME = "<img src=x onerror=document.title='run'>.txt"


class Page(CliTest):

    def report(self, *files):
        self.run_well("superstep-report", *files, cwd=self.work)
        rows = re.findall(r"<tr>(.*?)</tr>", (self.work / "report.html").read_text())
        return [[html.unescape(cell) for cell in re.findall(r"<t[dh]>(.*?)</t[dh]>", row)] for row in rows]

    def job(self, name, *words, ranks=1, **changes):
        (self.work / NAME).write_text("1 2\n2 3\n")
        self.run_well("pregel", "pagerank", "--graph", NAME, "--metrics", name, *words, ranks=ranks, cwd=self.work)
        (self.work / name).write_text(json.dumps({**read_json(self.work / name), **changes}))

    def test_runs_are_compared(self):
        lost = {"lost": [2], "superstep": 7, "ranks_after": 2, "restored_from": 5, "detect_seconds": 0.25, "restore_seconds": 0.5}
        self.job("a.json", run_seconds=6)
        self.job("b.json", "--straggler", "1:1000", "--iterations", "30", ranks=2, run_seconds=4, recoveries=[lost])
        rows = self.report("b.json", "a.json")
        self.assertEqual(rows[1], ["a.json", f"pagerank on {NAME}", "1", "6", "1.00", "100 %", ""])
        self.assertEqual(rows[2][2:6], ["2", "4", "1.50", "75 %"])
        self.assertRegex(rows[2][6], r"^rank 1, [12]\.\d\d × the mean$")
        self.assertAlmostEqual(sum(map(float, rows[5][3:7])), 4, delta=0.02)
        self.assertEqual(rows[6:9], [["run", "--iterations", "--straggler", "ranks"], ["a.json", "", "", "1"], ["b.json", "30", "1:1000", "2"]])
        self.assertEqual(rows[-1], ["b.json", "Lost rank 2 in step 7; 2 ranks went on from step 5 after 0.75 s"])

    def test_weak_scaling_training_and_lists(self):
        self.job("a.json", "--then", "wcc", run_seconds=1, edges=10)
        self.job("b.json", run_seconds=2, edges=40, threads=4, stamp={"graph": "larger"})
        self.run_well("pstrain", "ridge", "--data", "synthetic:ridge,rows=64", "--metrics", "t.json", cwd=self.work)
        rows = self.report("a.json", "b.json", "t.json")
        self.assertEqual(rows[2][:6], ["b.json", "pagerank on larger", "4", "2", "2.00", "50 %"])
        self.assertEqual(re.findall("<h2>(.*)</h2>", (self.work / "report.html").read_text()), ["pagerank", "ridge", "wcc"])

    def test_refusals(self):
        self.job("a.json")
        for name, text in ("cut.json", '{"algorithm":'), ("other.json", "[1]"), ("bare.json", '{"algorithm":"wcc"}'):
            (self.work / name).write_text(text)
        for line, reason in (("a.json absent.json", "cannot open absent.json"), ("cut.json", "cut.json: this is no metrics file"),
                             ("other.json", "names no algorithm"), ("bare.json", "run_seconds"), (".", "no metrics file"), ("", "METRICS"),
                             ("a.json --output a.json", "would replace"), ("a.json --output no/r.html", "cannot write no/r.html")):
            finished = run("superstep-report", *line.split(), cwd=self.work)
            self.assertEqual(finished.code, 2, line)
            self.assertIn(reason, finished.err)
        self.assertFalse((self.work / "report.html").exists())

    @unittest.skipUnless(shutil.which("chromium"), "no Chromium here")
    def test_names_stay_text_in_a_browser(self):
        self.job("a.json")
        self.report("a.json")
        shown = subprocess.run(["chromium", "--headless=new", "--no-sandbox", "--disable-gpu", "--disable-dev-shm-usage", "--dump-dom",
                                f"--user-data-dir={self.work / 'profile'}", (self.work / "report.html").as_uri()],
                               capture_output=True, text=True, check=True).stdout
        self.assertIn("<td>pagerank on &lt;img src=x", shown)
        self.assertIn("<title>Superstep report</title>", shown)
        self.assertNotIn("<img", shown)


if __name__ == "__main__":
    main()
