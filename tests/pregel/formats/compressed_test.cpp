// Compressed files: of every format, and of every compression but gzip, which gzip_reader_test.cpp has.
#include <gtest/gtest.h>

#include "formats_testing.hpp"

namespace pregel {
namespace {

using testing_support::Edges;
using testing_support::gzip;
using testing_support::NumberOutcome;
using testing_support::zstd;
using namespace std::string_literals;

class Compressed : public testing_support::FormatsReader {
 protected:
  /// `packed`: "1 2\n3 4\n".
  void expect_streams(const std::string& name, const std::string& packed) {
    const Edges edges{{1, 2, 1}, {3, 4, 1}}, twice{{1, 2, 1}, {1, 2, 1}, {3, 4, 1}, {3, 4, 1}};
    const std::string early = "the " + name + " data end too early: is the file complete?";
    EXPECT_EQ(read("packed", packed).edges, edges);
    EXPECT_EQ(read("packed", packed + packed).edges, twice);
    for (const std::size_t rest : {1, 7, 20})
      EXPECT_EQ(error("cut", packed.substr(0, packed.size() - rest)).substr(8), early) << rest;
    EXPECT_TRUE(error("rest", packed + "more and more of it").starts_with("FILE:3: "));
    std::string damaged = packed;
    damaged[packed.size() - 24] = static_cast<char>(damaged[packed.size() - 24] ^ 0x55); // xz: in the checksum
    EXPECT_EQ(error("damaged", damaged).substr(8), "the " + name + " data are damaged");
    EXPECT_EQ(error("packed", gzip(packed)),
              "FILE:1: the compressed data hold " + name + " data again: decompress the file once");
  }
};

TEST_F(Compressed, text_of_every_format) {
  const std::string mtx = "%%MatrixMarket matrix coordinate pattern general\n3 3 2\n1 2\n3 1\n";
  const std::string metis = "3 1\n2\n1\n\n";
  for (const auto& pack :
       {+[](std::string_view text) { return gzip(text); }, +[](std::string_view text) { return zstd(text); }}) {
    EXPECT_EQ(read("a.mtx.zst", pack(mtx)).edges, (Edges{{1, 2, 1}, {3, 1, 1}}));
    EXPECT_EQ(read("packed", pack(mtx)).edges, (Edges{{1, 2, 1}, {3, 1, 1}}));
    EXPECT_EQ(read("a.graph.gz", pack(metis)).edges, (Edges{{1, 2, 1}}));
    EXPECT_EQ(read("a.gr.gz", pack("p sp 2 1\na 2 1 5\n"), weighted()).edges, (Edges{{2, 1, 5}}));
    EXPECT_EQ(read("a.csv.zst", pack("a,b\n7,8\n")).edges, (Edges{{7, 8, 1}}));
    EXPECT_EQ(read("a.adj.gz", pack("7: 8\n")).edges, (Edges{{7, 8, 1}}));
    EXPECT_EQ(error("a.h5.gz", pack("\x89HDF\r\n\x1a\n")),
              "FILE: an HDF5 file is not read compressed: decompress it first");
    EXPECT_EQ(error("a.graph.gz", pack("4 2\n2\n1\n% x\n4\n\n")),
              "FILE:5: vertex 3 lists 4, which does not list it: an edge must be listed under both of its vertices");
  }
}

TEST_F(Compressed, zstd_streams) {
  std::string text;
  for (int i = 0; i < 1000; ++i) text += std::to_string(i * 7919 % 10007) + ' ' + std::to_string(i) + '\n';
  const std::string frame = zstd(text);
  const NumberOutcome plain = read("a.txt", text);
  NumberOutcome packed = read("a.zst", frame);
  EXPECT_EQ(packed.error, "");
  EXPECT_EQ(packed.edges, plain.edges);
  const std::string skippable("\x50\x2a\x4d\x18\x03\x00\x00\x00xyz", 11);
  EXPECT_EQ(read("two.zst", zstd("1 2\n3 ") + skippable + zstd("4\n")).edges, (Edges{{1, 2, 1}, {3, 4, 1}}));
  EXPECT_EQ(error("cut.zst", frame.substr(0, frame.size() - 9))
                .ends_with("the zstd data end too early: is the file complete?"),
            true);
  std::string damaged = frame;
  damaged[frame.size() / 2] = static_cast<char>(damaged[frame.size() / 2] ^ 0x55);
  EXPECT_NE(error("damaged.zst", damaged).find("the zstd data are damaged ("), std::string::npos);
  EXPECT_NE(error("rest.zst", zstd("1 2\n") + "rest").find("the zstd data are damaged ("), std::string::npos);
  EXPECT_EQ(error("twice.zst", zstd(zstd("1 2\n"))),
            "FILE:1: the compressed data hold zstd data again: decompress the file once");
}

TEST_F(Compressed, zstd_frames_that_are_skipped_and_large_windows) {
  const std::string skippable("\x5e\x2a\x4d\x18\x03\x00\x00\x00xyz", 11);
  EXPECT_EQ(read("a.txt", skippable + skippable + zstd("1 2\n") + skippable + zstd("3 4\n")).edges,
            (Edges{{1, 2, 1}, {3, 4, 1}}));
  EXPECT_EQ(read("empty.zst", skippable).edges, Edges{});
  // A frame header that wants a window of 2 TiB, or of 512 MiB; then a raw block "1 2\n" that is the last.
  const std::string magic = "\x28\xb5\x2f\xfd", block =
                                                    "\x21\0\0"
                                                    "1 2\n"s;
  EXPECT_EQ(error("wide.zst", magic + "\0\xf8"s + block).find("damaged"), std::string::npos);
  EXPECT_NE(error("wide.zst", magic + "\0\xf8"s + block).find("MiB, for which there is no room"), std::string::npos);
  EXPECT_EQ(read("long.zst", magic + "\0\x98"s + block).edges, (Edges{{1, 2, 1}})) << "as of zstd --long=29";
}

TEST_F(Compressed, xz_streams) {
  const std::string packed(testing_support::kXzSample);
  expect_streams("xz", packed);
}

TEST_F(Compressed, bzip2_streams) {
  const std::string packed(testing_support::kBzip2Sample);
  expect_streams("bzip2", packed);
}

TEST_F(Compressed, others_are_refused_by_name) {
  const std::string frame("\x50\x2a\x4d\x18\x01\x00\x00\x00x", 9); // lz4 shares it with zstd
  const auto refusal = [](const std::string& name) {
    return "FILE:1: this is a file of " + name + ", which is not read: unpack it first";
  };
  EXPECT_EQ(error("a.lz4", "\x04\x22\x4d\x18 and more"s), refusal("lz4"));
  EXPECT_EQ(error("a.lz4", frame + "\x04\x22\x4d\x18 and more"s), refusal("lz4"));
  EXPECT_EQ(error("a.csv", "PK\x03\x04 and more"s), refusal("zip"));
  EXPECT_EQ(error("a.Z", "\x1f\x9d and more"s), refusal("compress (.Z)"));
}

} // namespace
} // namespace pregel
