"""The manual: its links lead somewhere, and its complete programs are those of examples/."""

import re

from superstep_cli import REPOSITORY, CliTest, main, read_json

GUIDE = [REPOSITORY / "README.md", REPOSITORY / "SECURITY.md", *sorted((REPOSITORY / "docs").rglob("*.md")), REPOSITORY / "examples/README.md",
         *sorted((REPOSITORY / "scripts").glob("*/README.md")), REPOSITORY / "tests/README.md"]
FENCED = re.compile(r"^```.*?^```", re.DOTALL | re.MULTILINE)


def anchors(page):
    """What GitHub makes of a page's headings."""
    found = set()
    for heading in re.findall(r"^#+ (.*)", FENCED.sub("", page.read_text(encoding="utf-8")), re.MULTILINE):
        text = re.sub(r"\[([^]]*)\]\([^)]*\)", r"\1", heading).lower()
        found.add(re.sub(r"[^\w\- ]", "", text).replace(" ", "-"))
    return found


class Guide(CliTest):

    def test_formats(self):
        """Each format of the table has its row."""
        endings = self.run_well("graphgen", "--help").out.partition("Extensions of output files")[2]
        names = re.findall(r"^ +(\w+) +\.\w", endings, re.MULTILINE)
        self.assertIn("edgelist", names)
        page = (REPOSITORY / "docs/reference/formats.md").read_text(encoding="utf-8")
        for name in names:
            self.assertIn(f"\n| `{name}` | ", page)

    def test_keys_of_the_metrics(self):
        job = "pregel bfs --source 1 --generate smallworld:n=12,k=4 --checkpoint-dir ck --checkpoint-every 1 --metrics m.json"
        self.run_well(*job.split(), cwd=self.work)
        m = read_json(self.work / "m.json")
        for found, keys in (
                (m, """aggregates algorithm arcs bytes_sent checkpoint_seconds directed edges graph_bytes imbalance
                 load_seconds messages_delivered messages_sent output_seconds partition peak_rss_bytes ranks read_seconds
                 recoveries resumed_from run_seconds supersteps threads values_sent variant vertex_computations vertices
                 wakeups"""),
                (m["stamp"], "command_line graph graph_fingerprint seed version"),
                (m["per_superstep"][0], """active compute_seconds delivered exchange_seconds mode sent superstep
                 wait_seconds wakeups"""),
                (m["bindings"][0], "cores host numa_nodes"),
                (m["checkpoints"][0], "bytes seconds superstep"),
                (m["runs"][0], "run_seconds source supersteps")):
            self.assertEqual(set(keys.split()) - set(found), set())

    def test_complete_programs(self):
        for page, source in (("parameter_server", "with_servers"), ("allreduce", "with_all_reduce")):
            program = (REPOSITORY / f"examples/fit_a_line/{source}.cpp").read_text(encoding="utf-8")
            shown = (REPOSITORY / f"docs/reference/{page}.md").read_text(encoding="utf-8")
            self.assertIn("```cpp\n" + program[program.index("#include"):] + "```\n", shown)

    def test_links(self):
        for page in GUIDE:
            text = FENCED.sub("", page.read_text(encoding="utf-8"))
            for link in re.findall(r"\]\(([^)\s]+)\)", text):
                if re.match(r"[a-z]+:", link):
                    continue
                path, _, anchor = link.partition("#")
                target = (page.parent / path).resolve() if path else page
                self.assertTrue(target.exists(), f"{page}: {link}")
                if anchor:
                    self.assertIn(anchor, anchors(target), f"{page}: {link}")


if __name__ == "__main__":
    main()
