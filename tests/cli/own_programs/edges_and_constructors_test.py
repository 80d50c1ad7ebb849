"""The types of the edges that users' programs get, and programs whose constructors use MPI.

    edges_and_constructors_test.py EDGES_AND_CONSTRUCTORS
"""

import sys

from superstep_cli import CliTest, main, read_csv, run

PROGRAM = sys.argv.pop(1)
EDGES = "source,target,weight,cost\n1,2,9,10\n1,2,1,20\n1,3,4,30\n2,3,1,40\n"
EQUAL_PARALLEL_EDGES = "source,target,weight,cost\nann,bob,1,10\nann,bob,1,20\nann,eve,1,30\n"
TABLE = "--graph edges.csv --weighted --output out.csv"


class Programs(CliTest):

    def setUp(self):
        super().setUp()
        (self.work / "edges.csv").write_text(EDGES)

    def job(self, line, **options):
        return self.run_well(PROGRAM, *line.split(), cwd=self.work, **options)

    def column(self, name):
        return [row[name] for row in read_csv(self.work / "out.csv")]

    def test_edges_convert_to_plain_views_and_their_bindings_are_members(self):
        self.job(f"plain {TABLE}", ranks=2)
        self.assertEqual((self.work / "out.csv").read_text().split(),
                         ["id,out,in,first,lightest,ranks", "1,5,0,1,1,2", "2,1,3,1,1,2", "3,0,3,0,99,2"])
        self.job(f"mutating {TABLE}", ranks=2)
        self.assertEqual(self.column("value"), ["10", "2", "0"])

    def test_options_are_found_after_mpi_has_started(self):
        self.assertIn("the largest weight (default: 2)", self.job("plain --help").out)
        self.assertIn("--cost-column", self.job("costs --help").out)
        self.job(f"plain {TABLE} --limit 5")
        self.assertEqual(self.column("out"), ["10", "1", "0"])
        self.job("trial")

    def test_every_kind_of_edge_finds_its_column(self):
        for way, costs in (("kept", ["[20,10,30]", "[40]", "[]"]), ("at-once", ["[20,10,30]", "[40]", "[]"]),
                           ("in", ["[]", "[20,10]", "[30,40]"])):
            self.assertEqual(self.job(f"costs {TABLE} --way {way}").err, "")
            self.assertEqual(self.column("costs"), costs)
            self.assertEqual(self.column("limited"), ["5", "4", "3"])
        said = run(PROGRAM, *f"costs {TABLE} --way foreign".split(), cwd=self.work)
        self.assertNotEqual(said.code, 0)
        self.assertIn("be read at a vertex or edge of the graph", said.err)

    def test_columns_on_the_heap_are_read_by_many_threads(self):
        rows = [f"v{u:04},v{(u + step) % 5000:04},{u * step}\n" for u in range(5000) for step in (1, 7)]
        (self.work / "edges.csv").write_text("source,target,cost\n" + "".join(rows))
        self.job("indirect --graph edges.csv --output out.csv --threads 32", ranks=2)
        self.assertEqual(self.column("value"), [str(8 * u) for u in range(5000)])

    def test_parallel_edges_of_equal_weight_have_their_own_columns(self):
        (self.work / "edges.csv").write_text(EQUAL_PARALLEL_EDGES)
        for way in "kept", "at-once", "with-columns":
            self.assertEqual(self.job(f"costs {TABLE} --way {way}").err, "")
            self.assertEqual(self.column("costs"), ["[10,20,30]", "[]", "[]"])


if __name__ == "__main__":
    main()
