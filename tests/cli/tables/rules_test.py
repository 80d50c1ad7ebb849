"""The rules for headers, columns and ids: a table gives the right graph, or is refused with an option that settles it."""

import re

from superstep_cli import main
from table_testing import TableTest

ANN = "ann:ann bob:ann eve:ann"
NUMBERS = "1:1 2:1 3:1"
UUID = "0a1b2c3d-0000-4000-8000-00000000000"
CHAIN = "".join(f"{i} {i + 1}\n" for i in range(10, 3000))


class RuleTest(TableTest):

    def expect_each(self, *cases):
        for name, text, values, *line in cases:
            with self.subTest(text=text[:200]):
                self.write(name, text)
                self.expect(f"{line[0] if line else 'wcc'} --graph {name}", values)


class Lines(RuleTest):

    def test_titles_and_rules_above_the_rows_are_skipped(self):
        self.expect_each(
            ("g.csv", "Exported,2024-03-01\nfrom,to\nann,bob\nbob,eve\n", ANN),
            ("g.csv", "Calls in May,,\n,,\nwho,whom,minutes\nann,bob,3\nbob,eve,4\n", ANN),
            ("g.csv", "Details,,Values\nfrom,to,n\n1,2,5\n2,3,5\n", NUMBERS),
            ("g.csv", "Roads, rails and more\nAuthor;Ann\n\ncaller;callee\nann;bob\nbob;eve\n", ANN),
            ("g.txt", "My network\nsource target\n1 2\n2 3\n", NUMBERS),
            ("g.txt", "from\tto\n----\t--\nann\tbob\nbob\teve\n", ANN),
            ("g.txt", " src | dst \n-----+-----\n 1 | 2\n 2 | 3\n", NUMBERS),
            ("g.csv", "u,v\n-,-\n1,2\n2,3\n", NUMBERS),
            ("g.txt", "# hi\nsrc dst\nann bob\nbob eve\n", ANN))
        self.write("g.csv", "Export\nwho,whom\nann,bob\nbob,eve\n")
        self.expect("wcc --graph g.csv --columns who,whom", ANN)

    def test_a_row_of_single_dashes_is_no_rule(self):
        for header in "from,to", "u,v":
            self.write("g.csv", header + "\n+,-\nann,bob\n")
            self.expect("wcc --graph g.csv --raw-names", "+:+ -:+ ann:ann bob:ann")

    def test_the_first_line(self):
        self.expect_each(
            ("g.txt", "one two\n1 2\n2 3\n", NUMBERS),
            ("g.csv", "mother,daughter\na@x.org,b@x.org\n", "a@x.org:a@x.org b@x.org:a@x.org"),
            ("g.csv", "gene1,gene2\nEGFR,TP53\n", "EGFR:EGFR TP53:EGFR"),
            ("g.csv", "node1,node2\nnode2,node3\n", "node1:node1 node2:node1 node3:node1"),
            ("g.csv", "a1,b2\nc3,d4\n", "a1:a1 b2:a1 c3:c3 d4:c3"),
            ("g.csv", "0,1\n2,3\n", "0:0 1:0 2:2 3:2"))
        choose = "choose with --header yes or --header no"
        self.refuse_each(
            ("g.csv", "ann,bob\ncat,dan\n", choose, "--header no", "ann:ann bob:ann cat:cat dan:cat"),
            ("g.txt", "who whom\nann bob\nbob eve\n", choose, "--header yes", ANN),
            ("g.csv", "0,1\n5000,6000\n", choose, "--header yes", "5000:5000 6000:5000"),
            ("g.csv", "node1,node2\nnode7,node8\n", choose),
            ("g.txt", "4 3\n1 2\n2 3\n1 3\n", "the numbers of vertices and edges", "--header yes", NUMBERS),
            ("g.txt", "4 3\n1 2\n2 3\n1 3\n", "the numbers of vertices and edges", "--header no", NUMBERS + " 4:1"))

    def test_the_row_names_of_r(self):
        self.expect_each(*((name, f"from{s}to\n1{s}ann{s}bob\n2{s}bob{s}eve\n", ANN)
                           for name, s in (("g.tsv", "\t"), ("g.csv", ","), ("g.txt", "\t"), ("g.txt", " "))))
        self.expect_each(("g.txt", "from\tto\tnote\n1\tann\tbob\tan old one\n2\tbob\teve\tnew\n", ANN))

    def test_one_column_of_names_with_blanks(self):
        self.write("g.csv", "from,to\nNew_York,Rome\nNew York,San Jose\nNew,Rome\nSan,Rome\n")
        for name, text in ("s.csv", "New York\nSan Jose\n"), ("s.tsv", "id\nNew York\nSan Jose\n"):
            self.write(name, text)
            self.command(f"bfs --graph g.csv --sources {name} --output o.csv")
            self.assertEqual(re.findall(r"(.*),0,", (self.work / "o.csv").read_text()), ["New York", "San Jose"])

    def test_later_lines_that_are_no_rows_are_refused(self):
        stray = "looks like a header, a rule or a footer"
        for ranks in 1, 3:
            self.refuse_each(
                ("g.txt", "from to\nann bob\nbob eve\n(2 rows)\n", stray),
                ("g.csv", "from,to\nann,bob\nbob,eve\nTotal,2\n", stray),
                ("g.csv", "from,to\nann,bob\nto,from\neve,bob\n", stray),
                ("g.csv", "ann,bob\nbob,eve\nSource,Target\nfay,bob\n", stray),
                ("g.csv", "from,to\nann,bob\n---,---\neve,bob\n", stray),
                ("g.txt", "ann #rust\n#rust #cpp\nann #cpp\n", "g.txt:2: this may be a comment or a row"),
                ("g.txt", "from to\n" + "ann bob\n" * 2000 + "New York bob\n", "g.txt:2002: this line has more fields"), ranks=ranks)
        self.expect_each(("g.csv", "source,target\nfrom,to\nto,be\n", "be:be from:be to:be"), ("g.csv", "from,to\nTotal,Elf\n", "Elf:Elf Total:Elf"))
        self.write("p/a.csv", "from,to\nann,bob\n")
        self.write("p/b.csv", "mother,child\nbob,eve\n")
        self.refused("wcc --graph p", "p/b.csv:1: this part begins with 'mother,child'")

    def test_a_table_of_vertices(self):
        self.write("g.csv", "from,to\nann,bob\nbob,eve\n")
        for name, text in (("v.csv", "People,\n,\nid,age\nann,1\nbob,2\neve,3\n"), ("v.csv", "ann\nbob\neve\n"),
                           ("v.csv", "label,Gender,Main\nann,f,1\nbob,m,1\neve,f,0\n"),
                           ("v.csv", "Our people\n\nid\nann\nbob\neve\n"), ("v.csv", "Keys,,Values\nid,a,b\nann,1,1\nbob,2,2\neve,3,3\n"),
                           ("v.csv", "user_id,city\nann,Bonn\n bob ,Oslo\neve,Rome\n"), ("v.txt", "ann\nbob\neve\n")):
            self.write(name, text)
            self.expect(f"wcc --graph g.csv --vertices {name}", ANN)
        for text, reason in (("person\nann\nbob\neve\n", "'person' may be a header"),
                             ("id,age\nann,1\nbob,2\neve,3\nTotal,6\n", "'Total' looks like")):
            self.write("v.csv", text)
            self.refused("wcc --graph g.csv --vertices v.csv", reason)


class Columns(RuleTest):

    def test_names_or_the_only_candidates(self):
        self.expect_each(
            ("g.csv", "src_port,src_ip,dst_port,dst_ip\n80,ann,81,bob\n80,bob,82,eve\n", ANN),
            ("g.csv", "character,other,scenes\nann,bob,3\nbob,eve,9\n", ANN),
            ("g.csv", "id_r,id_l\n2,1\n3,2\n", "1:0 2:1 3:2", "bfs --source 1"),
            ("g.csv", "1,2,friend\n2,3,foe\n", NUMBERS),
            ("g.txt", "1 2 5\n2 4 1\n3 4 2\n", "1:1 2:1 3:1 4:1"))

    def test_amounts_among_other_text_may_be_lengths(self):
        for first, second in ("-", "7"), ("$5.00", "$7.00"), ('"1,200.50"', "7"), ("5 km", "7 km"):
            self.write("g.csv", f"from,to,toll\n1,2,{first}\n2,3,{second}\n")
            self.refused("sssp --graph g.csv --source 1", "'toll' may hold the lengths")
        self.write("g.csv", "from,to,road,host\n1,2,A7,10.0.0.1\n2,3,B12,10.0.0.2\n")
        self.expect("sssp --graph g.csv --source 1", "1:0 2:1 3:2")

    def test_the_likeliest_columns_are_suggested(self):
        self.write("g.csv", "EmployeeId,FirstName,LastName,ReportsTo\n1,Ann,Adams,\n2,Nancy,Edwards,1\n3,Jane,Peacock,2\n")
        self.refused("wcc --graph g.csv", "--columns EmployeeId,ReportsTo")
        self.write("g.csv", "from,to,R,X,B,Duration,Length\n1,2,0.1,0.2,0.3,16,3\n")
        self.refused("sssp --graph g.csv --source 1", "'Duration' or 'Length' or 'R' may hold the lengths")

    def test_a_code_is_not_skipped_with_the_empty_cells(self):
        self.write("g.csv", "country_code,border_code\nAQ,\nNA,ZA\nZA,BW\n")
        self.refused("wcc --graph g.csv --skip-nulls", "'NA' may be a code")
        self.expect("wcc --graph g.csv --skip-nulls --ids string --unipartite", "BW:BW NA:BW ZA:BW")

    def test_a_comment_declares_weights_in_any_case(self):
        self.write("g.txt", "# Directed, weighted\n1 2 9\n1 3 1\n")
        self.assertIn("weighted by", self.command("pagerank --graph g.txt").out)

    def test_the_suggested_columns_can_be_pasted(self):
        for name, text in (("g.csv", "order_id,customer,referrer\n1,ann,bob\n2,bob,eve\n"),
                           ("g.csv", "order no,the customer,friend's name\n1,ann,bob\n2,bob,eve\n"),
                           ("g.csv", "0,ann,bob\n1,bob,eve\n"), ("g.csv", "2024-01-01,ann,bob\n2024-01-02,bob,eve\n"),
                           ("g.tsv", "ann\tknows\tbob\nbob\tknows\teve\n"), ("g.txt", "1700000000 ann bob\n1700000007 bob eve\n")):
            with self.subTest(text):
                self.write(name, text)
                choice = re.findall(r"--columns \S+", self.refused(f"wcc --graph {name}", "--columns").err)[-1]
                self.expect(f"wcc --graph {name} {choice}", ANN)

    def test_other_forms_are_refused(self):
        self.refuse_each(
            ("g.csv", "0,1,0,0\n0,0,1,0\n0,0,0,1\n1,0,0,0\n", "adjacency matrix"),
            ("g.csv", ",a,b,c\na,0,2.5,1\nb,2.5,0,3\nc,1,3,0\n", "adjacency matrix"),
            ("g.txt", "1 2 3\n2 3\n", "--format adjacency", "--format adjacency", NUMBERS),
            ("g.csv", "Source,Target,Type\n1,2,Undirected\n2,3,Directed\n", "--undirected", "--undirected", NUMBERS),
            ("g.csv", "from,to\n'ann','bob'\n", "apostrophes", "--ids string", "'ann':'ann' 'bob':'ann'"),
            ("g.csv", "Smith\\, Ann,bob\nJones\\, Eve,bob\n", "g.csv"))

    def test_columns_of_weights(self):
        self.refuse_each(("g.csv", "from,to,floor,metres\n1,2,1,5\n", "'floor' or 'metres'", "--columns from,to,metres", "1:0 2:5"),
                         ("g.csv", "from;to;weight\n1;2;950\n2;3;1.209\n", "--decimal-comma", "--decimal-comma", "1:0 2:950 3:2159"),
                         line="sssp --weighted --source 1")
        self.expect_each(("g.txt", "1 2 0,5\n2 3 1,25\n", "1:0 2:0.5 3:1.75", "sssp --weighted --source 1"),
                         ("g.csv", "from;to;weight\n1;2;1\u00a0200,5\n", "1:0 2:1200.5", "sssp --weighted --source 1"))


class Ids(RuleTest):

    def test_they_come_back_as_they_were_written(self):
        self.expect_each(
            ("g.csv", "from,to\n02134,10001\n10001,00501\n", "00501:00501 02134:00501 10001:00501"),
            ("g.txt", "+4930 +4940\n", "+4930:+4930 +4940:+4930"),
            ("g.csv", "from,to\nann,bob \n bob,eve\n", ANN),
            ("g.csv", "from,to\nann,NA\n", "NA:NA ann:NA"),
            ("g.csv", "from,to\nAnn,ann\n", "Ann:Ann ann:Ann"),
            ("g.txt", "New York\tBoston\nLima\tNew York\n", "Boston:Boston Lima:Boston New York:Boston"))

    def test_leading_zeros_behind_the_first_rows(self):
        for name, text in ("g.txt", CHAIN + "007 10\n"), ("g.csv", CHAIN.replace(" ", ",") + "10,007\n"):
            self.write(name, text)
            for ranks in 1, 3:
                self.command(f"wcc --graph {name} --output o.csv --threads 2", ranks=ranks)
                self.assertTrue(self.values().startswith("007:007 10:007 100:007"))
        self.refuse_each(("g.txt", "7 10\n" + CHAIN + "007 10\n", "'007' and '7' may be one id"))

    def test_two_spellings_are_refused(self):
        pairs = [("bob", '"bob "'), ("12", "12.0"), ("bob", "\ufeffbob"), ("a b", "a\u00a0b"), ("Bob@x.org", "bob@x.org"),
                 (UUID + "b", UUID.upper() + "B"), (UUID + "b", UUID.replace("-", "") + "b"), ("007", "07")]
        others = "".join(f"n{i},n{i + 1}\n" for i in range(20_000))
        for number, (one, other) in enumerate(pairs):
            self.refuse_each(("g.csv", f"from,to\nann,{one}\n{others}{other},eve\n", "may be one id"), ranks=1 + number % 3)
            self.assertIn("20005 vertices", self.command("wcc --graph g.csv --ids string").out)

    def test_words_for_null(self):
        for word in "NULL", "NA", "nan", "\\N":
            self.refuse_each(("g.csv", f"from,to\nann,{word}\n{word},cy\nann,bob\nbob,eve\n", "--skip-nulls", "--skip-nulls", ANN))
        self.expect_each(("g.csv", "from,to\nDE,NA\nNA,ZA\nZA,NULL\n", "DE:DE NA:DE ZA:DE", "wcc --ids string --skip-nulls"))

    def test_a_bipartite_graph_has_the_same_rules(self):
        self.refuse_each(("g.csv", "from,to\nann,NULL\nbob,NULL\n", "'to:NULL' may be a name or a missing value"),
                         ("g.csv", "from,to\nann,7\nbob,007\n", "may be one id"), line="wcc --bipartite")
        self.expect_each(("g.csv", "from,to\n7,007\n", "from:7:from:7 to:007:from:7", "wcc --bipartite"),
                         ("g.txt", "id\n7 7 5\n", "source:7:source:7 target:7:source:7", "wcc --bipartite --format edgelist"))

    def test_two_kinds(self):
        typed = "start_id,start_type,end_id,end_type\n1,Person,2,City\n2,Person,3,City\n"
        self.refuse_each(("g.csv", "user_id,movie_id\n1,2\n2,3\n", "--bipartite", "--unipartite", NUMBERS),
                         ("g.csv", typed, "an id has two kinds", "--unipartite", NUMBERS),
                         ("g.csv", "actor,film\nann,bob\nbob,eve\n", "--header"))
        self.refuse_each(("g.csv", "user_id,movie_id\n1,2\n2,3\n", "--bipartite"), line="wcc --ids string")
        self.expect_each(("g.csv", "user_id,movie_id\n1,2\n1,3\n", NUMBERS), ("g.csv", "user_id,friend_id\n1,2\n2,3\n", NUMBERS))

    def test_every_pair_of_kinds_counts(self):
        for header, columns in (("label_l,label_r,dataset_l,dataset_r,id_l,id_r", "dataset_l+id_l,dataset_r+id_r"),
                                ("p,q,source_type,target_type,src,dst", "source_type+src,target_type+dst"),
                                ("p,q,source_l,source_r,id_l,id_r", "source_l+id_l,source_r+id_r"),
                                ("p,q,from system,to system,from,to", "3+from,4+to")):
            option = f"--columns {columns}"
            self.refuse_each(("g.csv", f"{header}\nx,x,a,b,1,1.0\nx,x,a,b,2,3\n", option),
                             ("g.csv", f"{header}\nx,x,a,b,1,1\n", option, option, "a:1:a:1 b:1:a:1"))

    def test_ids_of_several_columns(self):
        self.expect_each(("g.txt", "a 1 b 1 5\nb 1 a 2 2\n", "a:1:0 a:2:7 b:1:5", "sssp --source a:1 --columns 1+2,3+4,5"),
                         ("parts/t=a/g.csv", "x,y\n1,2\n", NUMBERS[:7]),
                         ("g.csv", "Links\nT,from,to,n\na,1,2,0\nb,1,2,1\n", "b:1:b:1 b:2:b:1", "wcc --columns t+from,t+to --where n=1"))
        self.write("parts/t=b/g.csv", "x,y\n1,2\n")
        self.expect("wcc --graph parts --columns t+x,t+y", "a:1:a:1 a:2:a:1 b:1:b:1 b:2:b:1")
        self.refused("wcc --graph parts --columns t+z,t+y", "no column has the name 'z'")
        self.write("g.csv", "src_type,src,dst_type,dst\n" + "".join(f"a,{i},b,{i + 10**6}\n" for i in range(10**5)) + "a,1,b,7\n")
        self.refused("wcc --graph g.csv --threads 2", "--columns src_type+src,dst_type+dst", ranks=3)
        results = set()
        for ranks, threads in (1, 32), (3, 1):
            self.command(f"wcc --graph g.csv --columns src_type+src,dst_type+dst --threads {threads} --output o.csv", ranks=ranks)
            results.add(self.values())
        self.assertEqual([len(values.split()) for values in results], [2 * 10**5 + 1])


if __name__ == "__main__":
    main()
