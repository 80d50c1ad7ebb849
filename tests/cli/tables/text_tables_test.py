"""Tables in text as people have them: columns, refusals, parts, filters, vertices, changes, and training data."""

import gzip
import os

from superstep_cli import main, read_json, run
from table_testing import TableTest

PEOPLE = "source,target\nann,bob\ncy,di\n"


class Columns(TableTest):

    def test_ends_and_weights_are_found(self):
        for name, text, line, values in (
                ("g.csv", ",u,v\n0,10,11\n1,20,21\n", "wcc", "10:10 11:10 20:20 21:20"),
                ("g.csv", "head,relation,tail\na,knows,b\n", "bfs --source a", "a:0 b:1"),
                ("g.csv", "id,a,b\n1,2,3\n", "wcc", "2:2 3:2"),
                ("g.csv", "tail,head\na,b\n", "bfs --source a", "a:0 b:1"),
                ("g.csv", ":START_ID(P),:TYPE,:END_ID(P),n,weight:float\na,K,b,7,2\n", "sssp --weighted --source a", "a:0 b:2"),
                ("g.csv", "u,v,key,length\n1,2,0,12.5\n", "sssp --weighted --source 1", "1:0 2:12.5"),
                ("g.txt", "source target time weight\n1 2 1700000000 5\n", "sssp --weighted --source 1", "1:0 2:5"),
                ("g.txt", "# target source\n2 1\n", "bfs --source 1", "1:0 2:1"),
                ("g.csv", "Source,Target,Type\n2,1,Undirected\n", "bfs --source 1", "1:0 2:1"),
                ("g.csv", "sep=;\nsource;target\n1;2\n;\n", "wcc", "1:1 2:1"),
                ("g.csv", "src,dst\na,b\n\ufeffsrc,dst\nb,c\n", "wcc", "a:a b:a c:a"),
                ("g.csv", "left,right\nid7x,id8y\n", "wcc", "id7x:id7x id8y:id7x"),
                ("g.csv", "a,b\n-5,3\n-9223372036854775808,-1\n", "wcc", f"{-2**63}:{-2**63} -5:-5 -1:{-2**63} 3:-5"),
                ("G.CSV", "A L,B R\nB R,C T\n", "wcc --ids string", "A L:A L B R:A L C T:A L"),
                ("g.txt", "A L,B R\nB R,C T\n", "wcc --ids string", "A L:A L B R:A L C T:A L"),
                ("g.txt", "a\tb\n" * 40 + "N Y\tb\n", "wcc --ids string", "N Y:N Y a:N Y b:N Y"),
                ("g.txt", '"N Y" "b"\n', "wcc --ids string", "N Y:N Y b:N Y")):
            with self.subTest(text):
                self.write(name, text)
                self.expect(f"{line} --graph {name}", values)

    def test_the_columns_are_printed(self):
        self.write("g.csv", "w,to,from\n3,2,1\n")
        self.assertIn("columns: source 'from', target 'to', weight 'w'\n", self.command("sssp --graph g.csv --weighted --source 1").out)

    def test_doubts_are_refused(self):
        self.refuse_each(("g.csv", "head,tail\n2,1\n", "--columns tail,head or --columns head,tail", "--columns tail,head", "1:0 2:1"),
                         ("g.csv", "0,1,0\n1,0,1\n0,1,0\n", "adjacency matrix"), line="bfs --source 1")
        self.refuse_each(("g.csv", "a,b,c,d\n1,2,3,4\n", "'c' or 'd' may hold the weights", "--columns a,b,d", "1:0 2:4"),
                         line="sssp --weighted --source 1")

    def test_missing_cells_do_not_shift_columns(self):
        self.write("g.txt", "1\t2\t3\t4\n" * 40 + "2\t3\t\t9\n")
        self.refused("sssp --graph g.txt --weighted --source 1", "g.txt:41: there is no weight; --skip-nulls")
        self.expect("sssp --graph g.txt --weighted --source 1 --skip-nulls", "1:0 2:3")
        self.write("g.csv", 'source,target,weight\n1,2,"1,250.25"\n')
        self.refused("sssp --graph g.csv --weighted --source 1", "g.csv:2: column 'weight': '1,250.25' is not a number")


class Parts(TableTest):

    def setUp(self):
        super().setUp()
        self.write("p/day=1/part-9.csv", "src,dst,score\na,b,0.9\nb,c,0.5\n")
        self.write("p/day=1/part-10.csv.gz", gzip.compress(b'"src","dst","score"\nc,d,1\n'))
        self.write("p/day=2/part-0.csv", "src,dst,score\ne,f,\nd,e,0.95\n")
        for name, text in ("day=2/empty.csv", ""), ("day=2/header.csv", "src,dst,score\n"), ("_SUCCESS", ""), (".x.crc", "\0"), ("_temporary/0", "?"):
            self.write(f"p/{name}", text)

    def test_folders_patterns_and_lists(self):
        for ranks in 1, 4:
            self.expect("wcc --graph p", "a:a b:a c:a d:a e:a f:a", ranks=ranks)
        self.expect("wcc --graph 'p/**/part-?.csv'", "a:a b:a c:a d:d e:d f:d")
        self.expect("wcc --graph p/day=2,p/day=1/part-10.csv.gz", "c:c d:c e:c f:c")
        self.refused("wcc --graph p,p/day=2", "is named twice")
        self.refused("wcc --graph 'p/*.tsv'", "no file matches")
        self.refused("wcc --graph p --output p/o.csv", "would become a part of --graph")

    def test_a_long_compressed_file_on_many_threads(self):
        rows = [f"n{i},n{i * 7 % 300007},{'x' * 100}\n" for i in range(300_000)]
        self.write("g.csv", "source,target,note\n" + "".join(rows))
        self.command("degree --graph g.csv --output plain.csv")
        packed = gzip.compress((self.work / "g.csv").read_bytes(), 1)
        self.write("g.csv.gz", packed)
        for ranks, threads in (1, 2), (1, 5), (2, 2):
            self.command(f"degree --graph g.csv.gz --threads {threads} --output o.csv", ranks=ranks)
            self.assertEqual((self.work / "o.csv").read_bytes(), (self.work / "plain.csv").read_bytes())
        self.write("cut.csv.gz", packed[:len(packed) * 3 // 4])
        self.refused("degree --graph cut.csv.gz --threads 2", "cut.csv.gz")
        rows[200_000] = rows[280_000] = "alone\n"
        self.write("bad.csv.gz", gzip.compress(("source,target,note\n" + "".join(rows)).encode(), 1))
        self.refused("degree --graph bad.csv.gz --threads 3", "bad.csv.gz:200002")

    def test_conditions(self):
        self.expect("wcc --graph p --where 'Score >= 0.9 AND day<2'", "a:a b:a c:c d:c", ranks=2)
        self.expect("wcc --graph p --where \"src!='a' and score<1\"", "b:b c:b d:d e:d")
        self.expect("wcc --graph p --where 'score>1 or day=2'", "d:d e:d f:d")
        self.refused("wcc --graph p --where 'rank>1'", "no column has the name 'rank'")
        self.refused("wcc --graph p --where 'dst>1'", "part-9.csv:2: column 'dst': 'b' cannot be compared with 1")

    def test_parts_that_differ(self):
        self.write("p/day=2/part-1.csv", "dst,src,score\nx,y,1\n")
        for ranks in 1, 3:
            self.expect("bfs --graph p --source y", "a: b: c: d: e: f: x:1 y:0", ranks=ranks)
        self.write("p/day=2/part-1.csv", "to,from,n\nx,y,1\n")
        for ranks in 1, 3:
            self.refused("wcc --graph p", "p/day=2/part-1.csv:1: this part begins with 'to,from,n', and p/day=1/part-9.csv", ranks=ranks)
        self.write("p/_delta_log/0.json", "{}")
        self.refused("wcc --graph p", "Delta Lake")

    def test_a_changed_part_is_not_resumed(self):
        self.command("wcc --graph p --checkpoint-dir ck --checkpoint-every 1 --max-supersteps 1", code=3)
        self.write("p/day=2/part-0.csv", "src,dst,score\ne,g,\nd,e,0.95\n")
        self.refused("wcc --graph p --checkpoint-dir ck --resume", "the content of --graph")

    def test_a_folder_of_results_replaces_only_its_like(self):
        for ranks in 3, 2:
            self.command("wcc --graph p --output r.csv/", ranks=ranks)
        files = ["_SUCCESS", "part-00000.csv", "part-00001.csv"]
        self.assertEqual([name.partition(".result-")[0] for name in sorted(os.listdir(self.work / "r.csv"))],
                         [".superstep.manifest-1", *files])
        self.assertEqual(sorted(os.listdir(self.work)), ["p", "r.csv"])
        self.expect("degree --graph r.csv --where 'id=b' --columns id,component --ids string", "a:1:1:0 b:1:0:1")
        self.write("r.csv/notes.txt", "mine")
        self.refused("wcc --graph p --output r.csv/", "'notes.txt', which is no part of an earlier result")


class Vertices(TableTest):

    def setUp(self):
        super().setUp()
        self.write("g.csv", PEOPLE)

    def test_columns_are_carried(self):
        self.write("v.csv", 'city,id,component\n"Rome, IT",ann,7\n,bob,8\nOslo,cy,9\n=A1,di,1\nLima,ed,2\n')
        self.expect("wcc --graph g.csv --vertices v.csv", "ann:ann bob:ann cy:cy di:cy ed:ed")
        self.expect("wcc --graph g.csv --vertices v.csv --vertex-columns id,city,component",
                    "ann:ann:Rome, IT:7 bob:ann::8 cy:cy:Oslo:9 di:cy:'=A1:1 ed:ed:Lima:2", ranks=3)
        self.assertTrue((self.work / "o.csv").read_text().startswith("id,component,city,vertex_component\n"))
        self.refused("wcc --graph g.csv --vertices v.csv --vertex-columns id,city --output o.txt", "are carried into .csv")
        self.write("v.csv", "id,n\nann,1\nbob,2\ncy,3\ndi,4\nbob,5\n")
        self.refused("wcc --graph g.csv --vertices v.csv --vertex-columns id,n", "v.csv:3: 'bob' is listed more than once", ranks=2)
        self.write("v.txt", "ann\nbob\ncy\n")
        self.refused("wcc --graph g.csv --vertices v.txt", "g.csv:3: column 'target': 'di' is not listed")

    def test_sources_and_values_in_other_forms(self):
        self.write("s.txt.gz", gzip.compress("\ufeffcy\r\n".encode()))
        self.write("s.csv", "note,id\nx,cy\n")
        for sources in "s.txt.gz", "s.csv":
            self.expect(f"bfs --graph g.csv --sources {sources}", "ann:: bob:: cy:0:cy di:1:cy")
        self.write("x.txt", "ann 1\nbob 2\ncy 3\ndi 4\n")
        self.write("x/0.csv", "n,value,id\n0,1,ann\n0,2,bob\n")
        self.write("x/1.csv", "n,value,id\n0,3,cy\n0,4,di\n")
        self.command("aggregate --graph g.csv --values x.txt --output list.csv")
        self.expect("aggregate --graph g.csv --values x", self.values("list.csv"), ranks=2)

    def test_names_stay_text(self):
        self.write("g.csv", "source,target\n=1+1,-5\n@ann,@SUM(A1)\n-x,\x1b[31m\n")
        finished = self.expect("bfs --source=-x --graph g.csv --top 6", "\x1b[31m:1 -5: '-x:0 '=1+1: '@SUM(A1): @ann:")
        self.assertIn("\\x1b[31m", finished.out)
        self.assertNotIn("\x1b", finished.out)
        self.expect("bfs --source=-x --graph g.csv --raw-names", "\x1b[31m:1 -5: -x:0 =1+1: @SUM(A1): @ann:")
        self.assertLess(len(self.refused(f"bfs --graph g.csv --source {'x' * 50000}", "does not exist").err), 2100)

    def test_negative_ids_are_stored(self):
        self.write("n.csv", "a,b\n-10,-1\n-1,2\n-2,-10\n")
        self.command("bfs --graph n.csv --source=-10 --parents --save-graph saved --output first.csv", ranks=2)
        wanted = self.values("first.csv")
        self.assertEqual([row.split(":")[:2] for row in wanted.split()], [["-10", "0"], ["-2", ""], ["-1", "1"], ["2", "2"]])
        self.expect("bfs --graph saved --source=-10 --parents", wanted, ranks=3)
        job = "bfs --source=-10 --parents --checkpoint-dir ck --checkpoint-every 1"
        self.command(f"{job} --graph n.csv --max-supersteps 1", code=3)
        self.expect(f"{job} --resume", wanted, ranks=2)


class Changes(TableTest):

    def test_windows(self):
        for name, text, options in (("g.csv", "time,to,from\n1000,2,1\n2000,3,2\n", "--window 1000"),
                                    ("g.txt", "1 2 2024-01-01T23:00:00-01:00\n2 3 2024-01-03\n", "--window 86400"),
                                    ("g.txt", "% sym positive\n1 2 1 1000\n2 3 1 2000\n", "--window 1000"),
                                    ("g.csv", "a,b,x,y\n1,2,5,0\n2,3,5,1\n", "--window 1 --time y --ids string")):
            self.write(name, text)
            self.assertIn("2 windows", self.command(f"wcc --graph {name} {options} --output w.csv").out)
            self.assertEqual([self.values(f"w-00000{k}.csv") for k in (1, 2)], ["1:1 2:1 3:3", "1:1 2:2 3:2"], text)
            for k in 1, 2:
                (self.work / f"w-00000{k}.csv").unlink()
        self.write("g.txt", "% bip unweighted\n1 1 1 0\n2 1 1 5\n")
        self.expect("wcc --graph g.txt --window 5", "1:1 2:2 3:2")
        self.write("g.txt", "1 2 2024-01-01 10:00\n")
        self.refused("wcc --graph g.txt --window 5", "g.txt:1: a blank divides date and time")
        self.write("g.txt", "1 2 0\n2 3 31536000000\n")
        self.assertIn("8760001 windows for 2 edges", self.command("wcc --graph g.txt --window 3600 --batches 1").err)

    def test_batches_with_names(self):
        self.write("g.csv", PEOPLE)
        self.command("wcc --graph g.csv --output r.h5")
        self.write("d.csv", "target,op,source\ncy,insert,bob\n")
        self.assertIn("updated", self.expect("wcc --graph g.csv --from r.h5 --delta d.csv", "ann:ann bob:ann cy:ann di:ann", ranks=2).out)
        self.write("d.txt", '+ "A B" di\n- ann bob\n+ cy cz\n')
        self.expect("bfs --source cy --graph g.csv --delta d.txt", "A B: ann: bob: cy:0 cz:1 di:1", ranks=2)
        self.write("d.txt", "- ann bob\n- ann eve\n")
        self.refused("wcc --graph g.csv --delta d.txt", 'd.txt:2: the graph has no edge "ann" "eve"')

    def test_watched_names_survive_a_kill(self):
        self.write("g.csv", PEOPLE)
        for name, text in (("batch-8", "+ al cy"), ("batch-9/0.csv", "source,target\nbob,cy\n"), ("batch-9/_SUCCESS", ""),
                           ("batch-10", "- bob cy"), ("batch-11", "+ zoe bo"), ("_SUCCESS", "")):
            self.write(f"in/{name}", text)
        job = "wcc --graph g.csv --watch in --batches 4 --checkpoint-dir ck --checkpoint-every 1"
        run("pregel", *job.split(), "--output", "o.csv", "--on-failure", "abort", "--inject", "rank=1,superstep=3", ranks=2, cwd=self.work)
        self.assertIn("resumed", self.expect(job + " --resume", "al:al ann:ann bo:bo bob:ann cy:al di:al zoe:bo", ranks=3).err)
        self.assertEqual(self.values("o-000002.csv"), "al:al ann:al bob:al cy:al di:al")


class Training(TableTest):

    def train(self, line, **options):
        self.command(f"{line} --metrics m.json", "pstrain", **options)
        return read_json(self.work / "m.json")["parameters_crc32"]

    def test_parts_give_the_model_of_one_file(self):
        rows = [f"{i % 7},{i % 3 == 0},x{i},{'oak' if i % 7 > 3 else 'ash tree'}\n" for i in range(500)]
        self.write("all.csv", "a,b,note,label\n" + "".join(rows))
        for part in range(12):
            self.write(f"p/part-{part}.csv.gz", gzip.compress(("a,b,note,label\n" + "".join(rows[part * 45:][:45])).encode()))
        self.write("plain.csv", "".join(f"{int(i % 7 > 3)},{i % 7},{int(i % 3 == 0)}\n" for i in range(500)))
        job = "logistic --strategy allreduce --workers 3 --epochs 30"
        self.assertEqual({self.train(f"{job} --data all.csv --output m.h5"), self.train(f"{job} --data p --ignore 3", ranks=3)},
                         {self.train(f"{job} --data plain.csv --header no --label 1", ranks=2)})
        self.write("new.csv", "b,a\nFalse,0\nTrue,6\n")
        self.command("--predict m.h5 --data new.csv --output y.txt", "pstrain")
        self.assertEqual([line.rsplit(" ", 1)[0] for line in (self.work / "y.txt").read_text().splitlines()], ['"ash tree"', "oak"])

    def test_indices_from_zero(self):
        self.write("zero.svm", "1 1:1\n" * 5 + "0 0:1 2:3\n")
        self.write("one.svm", "1 2:1\n" * 5 + "0 1:1 3:3\n")
        self.write("new.svm", "1 1:1\n")
        self.assertEqual(self.train("logistic --data zero.svm --strategy allreduce --workers 2 --output m.h5", ranks=2),
                         self.train("logistic --data one.svm --strategy allreduce --workers 2"))
        self.assertIn("accuracy 1.0000", self.command("--predict m.h5 --data new.svm --output y.txt", "pstrain").out)
        self.refused("logistic --data one.svm --test zero.svm", "zero.svm:6: index 0: indices start at 1, unless --first-index is 0", "pstrain")

    def test_a_million_columns(self):
        self.write("wide.csv", "".join(f"c{i}," for i in range(10**6)) + "label\n" + "0," * 10**6 + "1\n")
        self.assertIn("1000000 features", self.command("logistic --data wide.csv --gradients 1 --batch 1", "pstrain").out)


if __name__ == "__main__":
    main()
