// Tables of edges: their separators, headers and quotes, stated and found, and names that look like something else.
#include <gtest/gtest.h>

#include "formats_testing.hpp"

namespace pregel {
namespace {

using testing_support::Edges;
using testing_support::Names;
using namespace std::string_literals;

class Tables : public testing_support::FormatsReader {
 protected:
  static ReadOptions with(TableHeader header, char separator = '\0') {
    ReadOptions options;
    options.header = header;
    options.separator = separator;
    return options;
  }
};

TEST_F(Tables, columns_are_chosen_by_name_and_number) {
  EXPECT_EQ(read("a.csv", "src,dst\n1,2\n\n 3 , \"4\" \r\n").edges, (Edges{{1, 2, 1}, {3, 4, 1}}));
  EXPECT_EQ(read("a.tsv", "\tkind\tfrom\tto\n\tx\t1\t2\nz\t\t5\t6", columns({"from", "to"})).edges,
            (Edges{{1, 2, 1}, {5, 6, 1}}));
  EXPECT_EQ(read("a.csv", "w;to;from\n0.5;1;2\n-3;4;5\n", columns({"from", "to", "w"}, true)).edges,
            (Edges{{2, 1, 0.5}, {5, 4, -3}}));
  EXPECT_EQ(read("a.csv", "a,b,c\n1,2,3\n", columns({"3", "1"})).edges, (Edges{{3, 1, 1}}));
  EXPECT_EQ(read("a.csv", "a,b,c\n1,2,3\n", weighted()).edges, (Edges{{1, 2, 3}}));
  EXPECT_EQ(read("a.csv", "a,b\n7,7\n", columns({"a", "a"})).edges, (Edges{{7, 7, 1}}));
  EXPECT_EQ(names("a.csv", "#who,whom\n\"O\"\"Hara\",x\n\"a,b\",\"c\"\n", columns({"whom", "who"})).edges,
            (Names{{"c", "a,b", 1}, {"x", "O\"Hara", 1}}));
}

TEST_F(Tables, that_are_refused) {
  EXPECT_EQ(error("a.csv", "a,b\r1,2\n2,3\r"),
            "FILE:1: a carriage return inside the line: convert the line ends (tr '\\r' '\\n' for those of old Macs)");
  EXPECT_EQ(error("a.csv", "\n \n"), "FILE:1: the file is empty: expected a table of edges");
  EXPECT_EQ(error("a.csv", "a\n1\n"),
            "FILE:1: expected 2 columns or more, separated by comma, semicolon, tab or blanks; found 1");
  EXPECT_EQ(error("a.csv", "a,b\n1,2\n", columns({"a", "c"})),
            "FILE:1: no column has the name 'c': the header is 'a,b'");
  EXPECT_EQ(error("a.csv", "a,a\n1,2\n", columns({"a", "2"})),
            "FILE:1: two columns have the name 'a': choose by number");
  EXPECT_EQ(error("a.csv", "\"a,b\n1,2\n"), "FILE:1: a quote on the first line is not closed");
  EXPECT_EQ(error("a.csv", "a,b\n1,2\n1\n"), "FILE:3: 1 field where the header has 2");
  EXPECT_EQ(error("a.csv", "a,b\n1,2,3\n"), "FILE:2: 3 fields where the header has 2");
  EXPECT_EQ(error("a.csv", "a,b\n1,\n"), "FILE:2: column 'b': there is no vertex; --skip-nulls leaves such rows out");
  EXPECT_EQ(error("a.csv", "a,b\n1,2.5\n"),
            "FILE:2: column 'b': '2.5' is not a vertex id: ids are decimal integers without sign, point or exponent");
  EXPECT_EQ(error("a.csv", "from,to\n\"1,2\n"),
            "FILE:2: a quote is not closed on this line, or something follows it, or the record that goes on below has "
            "other fields");
  EXPECT_EQ(error("a.csv", "a,b,c\n1,2,\n", weighted()),
            "FILE:2: column 'c': there is no weight; --skip-nulls leaves such rows out");
  EXPECT_EQ(error("a.csv", "a,b,c\n1,2,3\n", columns({"a", "b"}, true)),
            "--columns must name the source, the target and with --weighted the weight");
  EXPECT_EQ(error("a.csv", "1,2\n3,4\n", columns({"1", "7"})),
            "FILE:1: there is no column '7': 2 columns without names");
  EXPECT_EQ(error("a.csv", "1,2\n3\n"), "FILE:2: 1 field where the first line has 2");
  EXPECT_EQ(names("a.csv", "who,whom,year\nann,,2024\n").error,
            "FILE:2: column 'whom': there is no vertex; --skip-nulls leaves such rows out");
}

TEST_F(Tables, without_a_header_keep_their_first_edge) {
  const Edges edges{{1, 2, 1}, {3, 4, 1}, {5, 6, 1}};
  const char* const text = "1,2\n3,4\n5,6\n";
  EXPECT_EQ(read("a.csv", text).edges, edges);
  EXPECT_EQ(read("a.csv", text, columns({"1", "2"})).edges, edges);
  EXPECT_EQ(read("a.csv", "# made by hand, today\n"s + text).edges, edges);
  EXPECT_EQ(read("a.csv", text, with(TableHeader::yes)).edges, (Edges{{3, 4, 1}, {5, 6, 1}}));
  EXPECT_EQ(names("a.csv", "ann,bob\nbob,cy\n").edges, (Names{{"ann", "bob", 1}, {"bob", "cy", 1}}));
  EXPECT_EQ(names("a.csv", "ann,bob,3\ncy,dan,4\n").edges, (Names{{"ann", "bob", 1}, {"cy", "dan", 1}}));
  EXPECT_EQ(names("a.csv", "ann,bob\ncy,dan\n", with(TableHeader::no)).edges,
            (Names{{"ann", "bob", 1}, {"cy", "dan", 1}}));
}

TEST_F(Tables, have_headers_that_are_no_edges) {
  const Names edges{{"ann", "bob", 1}, {"cy", "dan", 1}};
  EXPECT_EQ(names("a.csv", "Source,Target\nann,bob\ncy,dan\n").edges, edges);
  EXPECT_EQ(names("a.csv", "who,whom\nann,bob\ncy,dan\n").error,
            "FILE:1: 'who,whom' may be a header or a row; choose with --header yes or --header no");
  EXPECT_EQ(names("a.csv", "who,whom,since\nann,bob,2019\ncy,dan,2020\n").edges, edges);
  EXPECT_EQ(names("a.csv", "# from a survey\n#who,whom\nann,bob\ncy,dan\n", with(TableHeader::yes)).edges, edges);
  EXPECT_EQ(names("a.txt", "from to\nann bob\ncy dan\n").edges, edges) << "an edge list";
  EXPECT_EQ(names("a.txt", "who whom since\nann bob 2019\ncy dan 2020\n").edges, edges);
  EXPECT_EQ(names("a.txt", "who whom\nann bob\n", with(TableHeader::yes)).edges, (Names{{"ann", "bob", 1}}));
  EXPECT_EQ(names("a.txt", "from to\nann bob\n", with(TableHeader::no)).edges,
            (Names{{"ann", "bob", 1}, {"from", "to", 1}}));
  EXPECT_EQ(read("a.txt", "FromNodeId\tToNodeId\n1\t2\n").edges, (Edges{{1, 2, 1}}));
  EXPECT_EQ(read("a.txt", "one two\n1 2\n").edges, (Edges{{1, 2, 1}}));
}

TEST_F(Tables, that_are_lists_may_be_wider_than_their_header) {
  EXPECT_EQ(read("a.txt", "source target\n1 2 0,5 x\n2 3 1,5 y\n", weighted()).edges,
            (Edges{{1, 2, 0.5}, {2, 3, 1.5}}));
}

TEST_F(Tables, are_divided_by_what_divides_all_lines_alike) {
  EXPECT_EQ(read("a.csv", "1 0 1.0\n0 2 2.5\n", weighted()).edges, (Edges{{0, 2, 2.5}, {1, 0, 1}}));
  EXPECT_EQ(read("a.csv", "\"from, city\";\"to, city\"\n1;2\n2;3\n").edges, (Edges{{1, 2, 1}, {2, 3, 1}}));
  EXPECT_EQ(read("a.csv", "1;2;0,5\n2;3;1,5\n").edges, (Edges{{1, 2, 1}, {2, 3, 1}})) << "decimal commas";
  EXPECT_EQ(names("a.tsv", "from\tto\nMeyer, Ann\tLee, Ray\n").edges, (Names{{"Meyer, Ann", "Lee, Ray", 1}}));
  EXPECT_EQ(names("a.csv", "Meyer, Ann;Lee, Ray\nLee, Ray;Bo, X\n").edges,
            (Names{{"Lee, Ray", "Bo, X", 1}, {"Meyer, Ann", "Lee, Ray", 1}}));
  EXPECT_EQ(read("a.csv", "1|2\n3|4\n", with(TableHeader::automatic, '|')).edges, (Edges{{1, 2, 1}, {3, 4, 1}}));
  EXPECT_EQ(read("a.txt", "1,2\n3,4\n", with(TableHeader::automatic, ',')).edges, (Edges{{1, 2, 1}, {3, 4, 1}}));
  EXPECT_EQ(read("a.txt", "2001 7 8\n2002  8 9 \n", columns({"2", "3"})).edges, (Edges{{7, 8, 1}, {8, 9, 1}}));
  EXPECT_EQ(names("a.csv", "\"New York\" \"a \"\"b\"\"\"\nx\t  y\n", with(TableHeader::no, ' ')).edges,
            (Names{{"New York", "a \"b\"", 1}, {"x", "y", 1}}));
  EXPECT_EQ(error("a.mtx", "%%MatrixMarket matrix coordinate pattern general\n1 1 0\n", columns({"1", "2"})),
            "FILE: this is not read as a table (csv), so it has no columns, header or separator to choose");
}

TEST_F(Tables, carry_names_byte_for_byte) {
  const std::string people =
      "from,to,amount,day\n\"Meyer, Ann\",Lee Ray,3.5,2024-01-02\nLee Ray,Bo,1.25,2024-01-03\n"
      "\"Meyer, Ann\",Bo,9,2024-01-04\n";
  EXPECT_EQ(names("a.csv", people, weighted()).edges,
            (Names{{"Lee Ray", "Bo", 1.25}, {"Meyer, Ann", "Bo", 9}, {"Meyer, Ann", "Lee Ray", 3.5}}));
  EXPECT_EQ(names("a.csv", "source,target\n\"#b\",a\na,c\n\"%d\",c\n").edges,
            (Names{{"#b", "a", 1}, {"%d", "c", 1}, {"a", "c", 1}}));
  EXPECT_EQ(names("a.csv", "source,target\n x,y \n\" \",\"\t\"\n").edges, (Names{{" ", "\t", 1}, {"x", "y", 1}}));
  EXPECT_EQ(names("a.csv", "source, target\nann, bob\n").edges, (Names{{"ann", "bob", 1}})) << "a blank after each";
  EXPECT_EQ(names("a.tsv", "source\ttarget\n'x'\t\"\"\"\"\n#\n").edges, (Names{{"'x'", "\"", 1}}));
  const std::string hashtags = "source,target\nann,bob\n#sun,#sea\n";
  EXPECT_EQ(names("a.csv", hashtags).edges, (Names{{"#sun", "#sea", 1}, {"ann", "bob", 1}}));
  EXPECT_EQ(
      names("a.csv", "# a file with comments\n" + hashtags).error,
      "FILE:4: this may be a comment or a row: put the first field of a row in double quotes, or delete a comment");
  EXPECT_EQ(read("a.csv", "source,target\n1,2\n#3,4\n").edges, (Edges{{1, 2, 1}})) << "no number begins so";
}

} // namespace
} // namespace pregel
