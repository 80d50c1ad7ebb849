"""What the tests of tables share."""

import shlex

from superstep_cli import CliTest, read_csv, run


class TableTest(CliTest):

    def write(self, name, content):
        path = self.work / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(content if isinstance(content, bytes) else content.encode())

    def command(self, line, program="pregel", **options):
        return self.run_well(program, *shlex.split(line), cwd=self.work, **options)

    def values(self, name="o.csv"):
        """The rows as "id:value", with blanks between them."""
        return " ".join(":".join(row.values()) for row in read_csv(self.work / name))

    def expect(self, line, values, warning=None, **options):
        finished = self.command(line + " --output o.csv", **options)
        self.assertEqual(self.values(), values, str(finished))
        self.assertIn(warning or "", finished.err)
        self.assertEqual("warning" in finished.err, warning is not None, str(finished))
        return finished

    def refused(self, line, reason, program="pregel", **options):
        finished = run(program, *shlex.split(line), cwd=self.work, **options)
        self.assertEqual(finished.code, 2, str(finished))
        self.assertIn(reason, finished.err)
        return finished
