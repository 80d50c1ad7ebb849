// Tables with a line of names: what is a label, what a feature, what is refused; and labels that a model does not know.
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "data_testing.hpp"

namespace ps {
namespace {

class TableFile : public testing::Test {
 protected:
  DataOptions source(const std::string& text, const std::string& name = "data.csv") {
    DataOptions options;
    options.source = write_file(directory_, name, text);
    return options;
  }
  /// The refusal's text behind "FILE:".
  std::string complaint(const DataOptions& options) {
    const std::string message = refusal(options);
    EXPECT_TRUE(message.starts_with(options.source + ":")) << message;
    return message.substr(std::min(options.source.size() + 1, message.size()));
  }

  test::TemporaryDirectory directory_{world()};
};

TEST_F(TableFile, AllColumnsWithANameAreFeaturesButTheLabels) {
  const std::vector<std::string> rows{"1.000000 0.500000 -2.000000", "-1.000000 10.000000 0.250000",
                                      "3.000000 0.000000 1.000000"};
  for (const std::string& text : {
           std::string("a,label,b\n.5,1,-2\n1e1,-1,+.25\n0,3,1\n"),
           std::string("\xef\xbb\xbf\"a\" ; label ;b\r\n\r\n \"0.5\"; 1 ;-2\r\n10;-1;0.25 \r\n0;3;\"1\""),
           std::string("a\tlabel\tb\n0.5\t1\t-2\n10\t-1\t0.25\n0\t3\t1\n"),
           std::string(",a,label,b\n0,0.5,1,-2\n1,10,-1,0.25\n2,0,3,1\n"), // row numbers, as data frames write them
       }) {
    for (const char* const name : {"data.csv", "data"}) {
      const auto data = load(source(text, name), 2);
      EXPECT_EQ(all_rows(data, 2), rows) << text;
      EXPECT_EQ(data.shape.features, 2u);
      EXPECT_EQ(data.columns.features, (std::vector<std::string>{"a", "b"}));
      EXPECT_EQ(data.description, std::string(name) + ": 3 rows, 2 features, dense");
    }
  }
}

TEST_F(TableFile, AModelTakesItsColumnsByName) {
  DataOptions options = source("\"x, y\",city,price,\"say \"\"z\"\"\"\n1,Rome,7,3\n2,\"Ann, Meyer\",8,4\n");
  options.columns = {"price", {"say \"z\"", "x, y"}};
  options.features = 2;
  EXPECT_EQ(all_rows(load(options, 1), 1),
            (std::vector<std::string>{"7.000000 3.000000 1.000000", "8.000000 4.000000 2.000000"}));
  options.columns.features.emplace_back("w");
  options.features = 3;
  EXPECT_EQ(complaint(options), "1: no column 'w', which the model needs");
}

TEST_F(TableFile, WrongLinesAreNamed) {
  const auto second = [this](const std::string& line) { return complaint(source("a,label,b\n1,2,3\n" + line + "\n")); };
  EXPECT_EQ(second("1,2"), "3: 2 fields where the header has 3");
  EXPECT_EQ(second("1,2,3,4"), "3: 4 fields where the header has 3");
  EXPECT_EQ(second("x,2,3"), "3: column 'a': 'x' is not a number; --ignore leaves a column out");
  EXPECT_EQ(second("1,2,"), "3: column 'b': the field is empty");
  EXPECT_EQ(second("1,,3"), "3: column 'label': the field is empty");
  EXPECT_EQ(second("1,\"2,3"),
            "3: a quote is not closed on this line, or something follows it, or the record that goes on below has "
            "other fields");
  EXPECT_TRUE(second("1\r2,3").starts_with("3: a carriage return inside the line"));
  EXPECT_EQ(second("nan,1,3"), "3: column 'a': 'nan' is not finite");
  EXPECT_EQ(complaint(source("1,2,3\n4,5,6\n")),
            "1: the first line has numbers, not the names of columns; if it is a row, give --header no");
  EXPECT_EQ(complaint(source("a,b\n4,5\n")), "1: no column 'label' for the labels; there are 'a', 'b'");
  EXPECT_EQ(complaint(source("label,b,label\n4,5,6\n")), "1: two columns 'label'");
  EXPECT_EQ(refusal(source("a,label\n")), directory_.file("data.csv") + ": no rows");
  DataOptions text = source("1 1:1\n", "data.svm");
  text.columns.label = "price";
  EXPECT_EQ(refusal(text), text.source + ": not a table, so it has no column 'price'");
}

TEST_F(TableFile, LabelsMayBeUnknownWhereTheyAreNotNeeded) {
  const auto known = [this](const std::string& name, const std::string& text, LabelKind labels) {
    DataOptions options = source(text, name);
    options.labels = labels;
    options.classes = labels == LabelKind::real ? 0 : 2;
    options.unknown_labels = true;
    const auto data = load(options, 1);
    EXPECT_EQ(data.shape.rows, 2u);
    return data.labels_known;
  };
  EXPECT_TRUE(known("data.svm", "+1 1:1\n-1 1:2\n", LabelKind::binary));
  for (const char* const text : {"99 1:2\n99 1:-2\n", "1 1:2\n0.5 1:-2\n", "0 1:2\n-1 1:-2\n"})
    for (const LabelKind kind : {LabelKind::binary, LabelKind::classes}) EXPECT_FALSE(known("data.svm", text, kind));
  EXPECT_TRUE(known("data.svm", "99 1:2\n-7.5 1:-2\n", LabelKind::real));
  EXPECT_FALSE(known("data.csv", "a,b\n1,2\n3,4\n", LabelKind::real)) << "no labels at all";
  EXPECT_FALSE(known("data.csv", "a,label\n1,2\n3,\n", LabelKind::real)) << "one is missing";
}

} // namespace
} // namespace ps
