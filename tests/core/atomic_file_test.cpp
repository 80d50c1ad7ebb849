// Files that are complete or absent, also when the disk is full or the directory is gone.
#include "core/files/atomic_file.hpp"

#include <algorithm>
#include <array>
#include <csignal>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <optional>
#include <string>
#include <vector>

#include <fcntl.h>
#include <gtest/gtest.h>
#include <nlohmann/json.hpp>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>
#include <zlib.h>
#include <zstd.h>

#include "core/error.hpp"
#include "core/files/compression.hpp"
#include "core/mpi/agreement.hpp"
#include "core/mpi/collectives.hpp"
#include "message_of.hpp"
#include "support/world.hpp"
#include "temporary_directory.hpp"

namespace core {
namespace {

using test::message_of;

bool contains(const std::string& text, const std::string& part) {
  return text.find(part) != std::string::npos;
}

void write_file(const std::string& path, const std::string& text) {
  AtomicFile file(path);
  file.write(text);
  file.commit();
}

std::span<const std::byte> bytes_of(const std::string& text) {
  return std::as_bytes(std::span<const char>(text));
}

TEST(AtomicFile, AppearsAtCommit) {
  const test::TemporaryDirectory directory(world());
  const std::string path = directory.file("rank" + std::to_string(world().rank()));
  std::string expected;
  {
    AtomicFile file(path);
    for (int i = 0; i < 200'000; ++i) {
      file.write("line " + std::to_string(i) + "\n");
      expected += "line " + std::to_string(i) + "\n";
    }
    const std::string large(3'000'000, 'z');
    file.write(large);
    expected += large;
    EXPECT_FALSE(std::filesystem::exists(path));
    file.commit();
  }
  EXPECT_EQ(test::content_of(path), expected);
  write_file(path, "new");
  EXPECT_EQ(test::content_of(path), "new");
  barrier(world());
  EXPECT_EQ(test::files_in(directory.path()), static_cast<std::size_t>(world().size()));
}

TEST(AtomicFile, WithoutCommitNothingChanges) {
  const test::TemporaryDirectory directory(world());
  const std::string path = directory.file("rank" + std::to_string(world().rank()));
  write_file(path, "old");
  {
    AtomicFile file(path);
    file.write("half");
  }
  EXPECT_EQ(test::content_of(path), "old");
  barrier(world());
  EXPECT_EQ(test::files_in(directory.path()), static_cast<std::size_t>(world().size()));
}

TEST(AtomicFile, NamesPathAndReason) {
  const test::TemporaryDirectory directory(world());
  const std::string missing = directory.file("no/such/file");
  EXPECT_EQ(message_of([&] { AtomicFile file(missing); }), "cannot create " + missing + ": No such file or directory");
  EXPECT_EQ(message_of([&] { AtomicFile file(directory.path()); }),
            "cannot write " + directory.path() + ": Is a directory");
  EXPECT_TRUE(contains(message_of([] { AtomicFile file("/proc/superstep"); }), "cannot create /proc/superstep: "));
}

TEST(AtomicFile, FailedRenameLeavesNoTemporary) {
  const test::TemporaryDirectory directory(world());
  const std::string mine = directory.file("rank" + std::to_string(world().rank()));
  std::filesystem::create_directory(mine);
  const std::string path = mine + "/target";
  AtomicFile file(path);
  file.write("text");
  std::filesystem::create_directories(path + "/in_the_way");
  EXPECT_TRUE(contains(message_of([&] { file.commit(); }), "cannot replace " + path + ": "));
  EXPECT_EQ(test::files_in(mine), 1U);
  EXPECT_TRUE(contains(message_of([&] { file.write("more"); }), "cannot write " + path));
}

TEST(AtomicFile, FollowsSymbolicLinks) {
  const test::TemporaryDirectory directory(world());
  const std::string mine = directory.file("rank" + std::to_string(world().rank()));
  std::filesystem::create_directory(mine);
  write_file(mine + "/target", "old");
  std::filesystem::create_symlink("target", mine + "/link");
  write_file(mine + "/link", "new");
  EXPECT_TRUE(std::filesystem::is_symlink(mine + "/link"));
  EXPECT_EQ(test::content_of(mine + "/target"), "new");
}

TEST(AtomicFile, FollowsLinksToFilesThatDoNotExistYet) {
  const test::TemporaryDirectory directory(world());
  const std::string mine = directory.file("rank" + std::to_string(world().rank()));
  std::filesystem::create_directory(mine);
  std::filesystem::create_symlink("link", mine + "/first");
  std::filesystem::create_symlink(mine + "/target", mine + "/link");
  write_file(mine + "/first", "new");
  EXPECT_TRUE(std::filesystem::is_symlink(mine + "/first"));
  EXPECT_TRUE(std::filesystem::is_symlink(mine + "/link"));
  EXPECT_EQ(test::content_of(mine + "/target"), "new");
}

/// Starts writing `path`, then dies by `signal`; returns the signal that ended the process.
int signal_that_ends_a_writer(const std::string& path, int signal) {
  const pid_t child = fork();
  if (child == 0) {
    AtomicFile file(path);
    file.write("half");
    raise(signal);
    _exit(0);
  }
  int status = 0;
  waitpid(child, &status, 0);
  return WIFSIGNALED(status) ? WTERMSIG(status) : 0;
}

TEST(AtomicFile, SignalsThatEndTheProcessRemoveTheTemporary) {
  if (world().size() > 1) GTEST_SKIP() << "forks, which MPI on several ranks may not like";
  const test::TemporaryDirectory directory(world());
  for (const int signal : {SIGINT, SIGTERM, SIGHUP}) {
    EXPECT_EQ(signal_that_ends_a_writer(directory.file("half"), signal), signal);
    EXPECT_EQ(test::files_in(directory.path()), 0U) << strsignal(signal);
  }
}

TEST(FileIdentity, IsThatOfTheFile) {
  const test::TemporaryDirectory directory(world());
  EXPECT_EQ(file_identity(directory.file("new")), file_identity(directory.file("./new")));
  EXPECT_NE(file_identity(directory.file("new")), file_identity(directory.file("other")));
  if (world().rank() == 0) std::filesystem::create_symlink("absent", directory.file("link"));
  barrier(world());
  EXPECT_EQ(file_identity(directory.file("link")), file_identity(directory.file("absent")));
  EXPECT_TRUE(is_regular_or_new(directory.file("link")));
  EXPECT_FALSE(is_regular_or_new("/dev/null"));
  EXPECT_FALSE(is_regular_or_new(directory.path()));
}

TEST(AtomicFile, WritesDevicesDirectly) {
  write_file("/dev/null", "text");
  struct stat status {};
  ASSERT_EQ(stat("/dev/null", &status), 0);
  EXPECT_TRUE(S_ISCHR(status.st_mode)) << "the device has been replaced by a file";
  EXPECT_EQ(message_of([] { write_file("/dev/full", "text"); }), "cannot write /dev/full: No space left on device");
}

TEST(AtomicFile, NamedPipesNeedAReader) {
  const test::TemporaryDirectory directory(world());
  const std::string path = directory.file("pipe" + std::to_string(world().rank()));
  ASSERT_EQ(mkfifo(path.c_str(), 0600), 0);
  const std::string refusal = "cannot write " + path + ": no process reads this pipe";
  EXPECT_EQ(message_of([&] { AtomicFile file(path); }), refusal);
  EXPECT_EQ(message_of([&] { require_creatable(path); }), refusal);

  const int reader = open(path.c_str(), O_RDONLY | O_NONBLOCK);
  require_creatable(path);
  std::array<char, 8> bytes{};
  EXPECT_EQ(read(reader, bytes.data(), bytes.size()), -1) << "the reader sees the end before the text";
  write_file(path, "text");
  EXPECT_EQ(read(reader, bytes.data(), bytes.size()), 4);
  close(reader);
}

TEST(AtomicFile, FullDisk) {
  const test::SmallDisk disk(world());
  if (!disk.mounted()) GTEST_SKIP() << "mounting a small file system needs root";
  if (world().rank() == 0) {
    const std::string path = disk.directory().file("big");
    const std::string expected = "cannot write " + path + ": No space left on device";
    write_file(path, "old");
    EXPECT_EQ(message_of([&] { write_file(path, std::string(2 << 20, 'x')); }), expected);
    EXPECT_EQ(message_of([&] {
                AtomicFile file(path);
                for (int i = 0; i < 3000; ++i) file.write(std::string(1000, 'x'));
              }),
              expected);
    EXPECT_EQ(test::content_of(path), "old");
    EXPECT_EQ(test::files_in(disk.directory().path()), 1U);
    write_file(path, std::string(500'000, 'y')); // the room has been given back
  }
}

TEST(SharedAtomicFile, RanksWriteTheirRanges) {
  const test::TemporaryDirectory directory(world());
  const std::string path = directory.file("shared");
  SharedAtomicFile file(world(), path);
  const std::string mine(1000, static_cast<char>('a' + world().rank()));
  file.write_at(bytes_of(mine), 1000 * static_cast<std::size_t>(world().rank()));
  EXPECT_FALSE(std::filesystem::exists(path));
  file.commit();
  std::string expected;
  for (int rank = 0; rank < world().size(); ++rank) expected += std::string(1000, static_cast<char>('a' + rank));
  EXPECT_EQ(test::content_of(path), expected);
  EXPECT_EQ(test::files_in(directory.path()), 1U);
}

/// Ranges from a byte to several blocks, dealt out in turn; each is written in two calls, and then corrected.
void expect_ranges_to_arrive(const std::string& path) {
  SharedAtomicFile file(world(), path);
  std::string expected;
  int turn = 0;
  for (const std::size_t length : {1, 3 << 20, 4095, 1 << 20, 700'001, 9'000'001, 1 << 21, 5'000'000, 17}) {
    std::string range(length, static_cast<char>('a' + turn));
    const auto bytes = std::as_bytes(std::span(range));
    const bool is_mine = turn % world().size() == world().rank();
    if (is_mine) {
      file.write_at(bytes.first(length / 2), expected.size());
      file.write_at(bytes.subspan(length / 2), expected.size() + length / 2);
    }
    range[length / 2] = '!';
    if (is_mine) file.write_at(bytes.subspan(length / 2, 1), expected.size() + length / 2);
    expected += range;
    if (++turn == 3) file.flush();
  }
  file.commit();
  EXPECT_TRUE(world().rank() != 0 || test::content_of(path) == expected);
}

TEST(SharedAtomicFile, RangesOfAnyLength) {
  const test::TemporaryDirectory directory(world());
  expect_ranges_to_arrive(directory.file("shared"));
}

TEST(SharedAtomicFile, IsGatheredWhereTheDirectoryIsNotShared) {
  const test::TemporaryDirectory directory(world());
  const std::string own = directory.file(std::to_string(world().rank()));
  const std::filesystem::path before = std::filesystem::current_path();
  std::filesystem::create_directory(own);
  std::filesystem::current_path(own);
  expect_ranges_to_arrive("gathered");
  std::filesystem::current_path(before);
  EXPECT_EQ(test::files_in(own), world().rank() == 0 ? 1U : 0U);
}

TEST(SharedAtomicFile, WithoutCommitNothingIsLeft) {
  const test::TemporaryDirectory directory(world());
  {
    SharedAtomicFile file(world(), directory.file("shared"));
    file.write_at(bytes_of("half"), 0);
  }
  barrier(world());
  EXPECT_EQ(test::files_in(directory.path()), 0U);
}

TEST(SharedAtomicFile, AllRanksLearnOfFailures) {
  const test::TemporaryDirectory directory(world());
  const std::string missing = directory.file("no/such/file");
  EXPECT_TRUE(contains(message_of([&] { SharedAtomicFile file(world(), missing); }),
                       "cannot create " + missing + ": No such file or directory"));
  EXPECT_TRUE(contains(message_of([] { SharedAtomicFile file(world(), "/dev/null"); }), "not a regular file"));

  const std::string path = directory.file("shared");
  SharedAtomicFile file(world(), path);
  if (world().rank() == 0) std::filesystem::create_directories(path + "/in_the_way");
  EXPECT_TRUE(contains(message_of([&] { file.commit(); }), "cannot replace " + path));
}

TEST(SharedAtomicFile, FullDisk) {
  const test::SmallDisk disk(world());
  if (!disk.mounted()) GTEST_SKIP() << "mounting a small file system needs root";
  const std::string path = disk.directory().file("big");
  const std::string text(2 << 20, 'x');
  const std::string message = message_of([&] {
    SharedAtomicFile file(world(), path);
    agree(world(), [&] {
      if (world().rank() == world().size() - 1) file.write_at(bytes_of(text), 0);
    });
  });
  EXPECT_TRUE(contains(message, "cannot write " + path + ": No space left on device")) << message;
  barrier(world());
  EXPECT_EQ(test::files_in(disk.directory().path()), 0U);
}

TEST(RequireWritableTarget, RefusesWhatCannotBeWritten) {
  const test::TemporaryDirectory directory(world());
  EXPECT_NO_THROW(require_writable_target(directory.file("new")));
  EXPECT_NO_THROW(require_writable_target("/dev/null"));
  EXPECT_THROW(require_writable_target(""), InputError);
  EXPECT_THROW(require_writable_target(directory.path()), InputError);
  EXPECT_THROW(require_writable_target(directory.file("no/such")), InputError);
  if (world().rank() == 0) write_file(directory.file("plain"), "");
  barrier(world());
  EXPECT_EQ(message_of([&] { require_writable_target(directory.file("plain/below")); }),
            "cannot write " + directory.file("plain/below") + ": Not a directory");
}

TEST(RequireCreatable, LeavesNothing) {
  const test::TemporaryDirectory directory(world());
  EXPECT_NO_THROW(require_creatable(directory.file("new")));
  EXPECT_NO_THROW(require_creatable("/dev/full"));
  EXPECT_THROW(require_creatable(directory.file("no/such")), InputError);
  EXPECT_THROW(require_creatable(directory.file(std::string(250, 'x'))), InputError); // longer with the suffix
  EXPECT_TRUE(contains(message_of([] { require_creatable("/proc/x"); }), "cannot create /proc/x: "));
  barrier(world());
  EXPECT_TRUE(std::filesystem::is_empty(directory.path()));
}

/// A file that this process has open, as a shell opens it for `program >> log`.
class OpenLog {
 public:
  explicit OpenLog(const std::string& path) : descriptor_(open(path.c_str(), O_CREAT | O_WRONLY | O_APPEND, 0666)) {
    EXPECT_EQ(write(descriptor_, "old\n", 4), 4);
  }
  ~OpenLog() { close(descriptor_); }
  OpenLog(const OpenLog&) = delete;
  OpenLog& operator=(const OpenLog&) = delete;
  [[nodiscard]] std::string name() const { return "/dev/fd/" + std::to_string(descriptor_); }

 private:
  int descriptor_;
};

TEST(OpenStreams, AreAddedToAndNotReplaced) {
  const test::TemporaryDirectory directory(world());
  const std::string path = directory.file("log" + std::to_string(world().rank()));
  const OpenLog log(path);
  EXPECT_NO_THROW(require_writable_target(log.name()));
  EXPECT_FALSE(is_regular_or_new(log.name()));
  write_file(log.name(), "new\n");
  EXPECT_EQ(test::content_of(path), "old\nnew\n");
  EXPECT_TRUE(contains(message_of([&] { SharedAtomicFile file(world(), log.name()); }), "not a regular file"));
  EXPECT_EQ(test::content_of(path), "old\nnew\n");
  EXPECT_TRUE(contains(message_of([] { require_writable_target("/dev/fd/987"); }), "Bad file descriptor"));
}

/// The text of a compressed file, member after member.
std::string unpacked(const std::string& path) {
  std::string text(20'000'000, '\0');
  if (compression_of(path) == Compression::gzip) {
    const gzFile file = gzopen(path.c_str(), "rb");
    const int bytes = gzread(file, text.data(), static_cast<unsigned>(text.size()));
    EXPECT_EQ(gzclose(file), Z_OK);
    text.resize(static_cast<std::size_t>(std::max(bytes, 0)));
  } else {
    const std::string packed = test::content_of(path);
    const std::size_t bytes = ZSTD_decompress(text.data(), text.size(), packed.data(), packed.size());
    EXPECT_EQ(ZSTD_isError(bytes), 0U);
    text.resize(ZSTD_isError(bytes) != 0 ? 0 : bytes);
  }
  return text;
}

class CompressedNames : public testing::TestWithParam<const char*> {};

TEST_P(CompressedNames, OfOneProcess) {
  const test::TemporaryDirectory directory(world());
  const std::string path = directory.file("rank" + std::to_string(world().rank()) + GetParam());
  const std::string large(3'000'000, 'z');
  AtomicFile file(path);
  file.write("some ");
  file.write(large);
  file.write("text");
  file.commit();
  EXPECT_EQ(unpacked(path), "some " + large + "text");
  EXPECT_LT(std::filesystem::file_size(path), 20'000U);
  write_file(path, "");
  EXPECT_GT(std::filesystem::file_size(path), 0U); // else no such file
  EXPECT_EQ(unpacked(path), "");
}

TEST_P(CompressedNames, OfAllRanksHaveTheSameBytes) {
  const test::TemporaryDirectory directory(world());
  const Communicator alone = world().split(world().rank(), 0);
  std::string text;
  for (int i = 0; text.size() < 2 * kCompressedBlock + 5; ++i) text += "line " + std::to_string(i / 1000) + "\n";
  const auto write = [&](const Communicator& comm, const std::string& path, std::string_view all) {
    const auto ranks = static_cast<std::size_t>(comm.size()), rank = static_cast<std::size_t>(comm.rank());
    const std::size_t from = all.size() * rank / ranks, to = all.size() * (rank + 1) / ranks;
    SharedAtomicFile file(comm, path);
    file.write_at(std::as_bytes(std::span(all.substr(from, to - from))), from);
    file.commit();
  };
  const std::string path = directory.file(std::string("all") + GetParam());
  const std::string mine = directory.file("rank" + std::to_string(world().rank()) + GetParam());
  for (const std::string_view all : {std::string_view(text), std::string_view()}) {
    write(world(), path, all);
    if (world().rank() == 0) {
      write(alone, mine, all);
      EXPECT_TRUE(unpacked(path) == all);
      EXPECT_TRUE(test::content_of(path) == test::content_of(mine));
    }
    barrier(world());
  }
  EXPECT_EQ(test::files_in(directory.path()), 2U);
}

INSTANTIATE_TEST_SUITE_P(Endings, CompressedNames, testing::Values(".gz", ".zst"),
                         [](const auto& ending) { return std::string(ending.param + 1); });

TEST(FileEnding, PromisesAreKept) {
  const auto refusal = [](const char* path) {
    return message_of([path] { require_supported_ending(path, "results", {".csv", ".h5"}); });
  };
  for (const char* name : {"r.csv", "r.h5", "r.txt", "r", "r.2024", "r.csv.gz", "r.txt.zst", "r.json/r", "/dev/null"})
    EXPECT_NO_THROW(require_supported_ending(name, "results", {".csv", ".h5"})) << name;
  EXPECT_EQ(refusal("r.parquet"),
            "cannot write r.parquet: results are not written as .parquet; the endings for them are .csv .h5, and text "
            "formats may add .gz or .zst");
  for (const char* name : {"r.json.gz", "r.GraphML", "r.csv.xz", "r.txt.bz2"})
    EXPECT_TRUE(contains(refusal(name), "results are not written as")) << name;
  EXPECT_EQ(refusal("r.h5.gz"), "cannot write r.h5.gz: only text is compressed; leave .gz out");
}

} // namespace
} // namespace core
