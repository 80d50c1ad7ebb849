// Models, checkpoints of training and tuning tables that strangers have made: whatever is in them, they are refused
// with a message or taken as they are; the process lives on. SUPERSTEP_FUZZ_SECONDS: for each of the tests, instead of
// a few hundred rounds.
#include <cstdlib>
#include <fstream>
#include <limits>
#include <sstream>

#include <fmt/format.h>
#include <unistd.h>

#include "collectives/all_reduce.hpp"
#include "core/detail/checkpoint/store.hpp"
#include "core/detail/checkpoint/table.hpp"
#include "core/detail/clock.hpp"
#include "core/files/hdf5.hpp"
#include "core/random.hpp"
#include "ps/training/model_file.hpp"
#include "training_testing.hpp"

namespace ps {
namespace {

using namespace testing_support;
using core::CounterRandom;
using core::checkpoint::Column;
using core::checkpoint::Part;
using core::checkpoint::Table;

/// Calls f(random numbers of the round) for each round. Collective.
template <class F>
void for_each_round(std::uint64_t usual, F&& f) {
  const char* const text = std::getenv("SUPERSTEP_FUZZ_SECONDS");
  const double seconds = text != nullptr ? std::atof(text) : 0;
  const core::Stopwatch watch;
  for (std::uint64_t round = 0;; ++round) {
    const bool more = seconds > 0 ? watch.seconds() < seconds : round < usual;
    if (core::broadcast_value(world(), more ? 1 : 0, 0) == 0) return;
    SCOPED_TRACE("round " + std::to_string(round));
    CounterRandom random(17, round);
    f(random);
    if (::testing::Test::HasFatalFailure()) return;
  }
}

std::string content_of(const std::string& path) {
  std::ostringstream text;
  text << std::ifstream(path, std::ios::binary).rdbuf();
  return text.str();
}

/// A few bytes changed, or the end cut off.
std::string mutated(std::string bytes, CounterRandom& random) {
  if (random.below(8) == 0) bytes.resize(random.below(bytes.size()));
  for (std::uint64_t changes = 1 + random.below(4); changes > 0 && !bytes.empty(); --changes) {
    char& byte = bytes[random.below(bytes.size())];
    byte = random.below(2) == 0 ? static_cast<char>(random.next()) : static_cast<char>(byte ^ (1 << random.below(8)));
  }
  return bytes;
}

/// What strangers write where a number is expected.
nlohmann::json odd_value(CounterRandom& random) {
  switch (random.below(8)) {
    case 0: return -1;
    case 1: return std::numeric_limits<std::uint64_t>::max();
    case 2: return 1e300;
    case 3: return "text";
    case 4: return nullptr;
    case 5: return nlohmann::json::array();
    case 6: return nlohmann::json::object();
    default: return random.below(50);
  }
}

/// One value somewhere in the document is another one, or gone.
void spoil(nlohmann::json& json, CounterRandom& random) {
  if (!json.is_structured() || json.empty() || random.below(6) == 0) {
    json = odd_value(random);
    return;
  }
  auto member = json.begin();
  std::advance(member, static_cast<std::ptrdiff_t>(random.below(json.size())));
  if (random.below(8) == 0)
    json.erase(member);
  else
    spoil(*member, random);
}

/// Runs f, which may throw an error of ours.
template <class F>
void expect_error_or_success(F&& f) {
  try {
    f();
  } catch (const core::Error& error) {
    EXPECT_STRNE(error.what(), "");
  } catch (const std::bad_alloc&) { // asked for too much, and was refused
  }
}

/// Reads and applies the model as `pstrain --predict` does.
template <class T>
void apply(const std::string& path, const StoredModel& stored) {
  const auto model = make_model<T>(stored.options);
  const std::vector<T> parameters = read_model_parameters<T>(path, *model);
  Examples<T> rows;
  rows.rows = 2;
  rows.features = stored.options.shape.features;
  rows.dense.resize(rows.rows * rows.features);
  rows.labels.resize(rows.rows);
  EXPECT_EQ(TrainedModel<T>(*model, parameters).predict(rows, 0, rows.rows).size(), rows.rows * model->outputs());
}

TEST(DamagedFiles, random_models) {
  if (world().size() > 1) GTEST_SKIP() << "each rank would read the same files by itself";
  const Directory directory;
  std::filesystem::create_directories(directory.path());
  const std::string path = directory.path() + "/model-" + std::to_string(world().rank()) + ".h5";
  std::vector<std::string> sound;
  for (const ModelOptions& options :
       {ModelOptions{"mlp", {.features = 5, .classes = 3}, 0.25, {4, 2}},
        ModelOptions{"cnn", {.features = 36, .classes = 3, .image_rows = 6, .image_columns = 6, .channels = 1}}}) {
    const auto model = make_model<double>(options);
    const std::vector<double> parameters(model->parameter_count());
    std::vector<std::string> names(options.shape.features, "x");
    write_model<double>(path, options, *model, parameters, {{"strategy", "sync"}}, {"y", names});
    sound.push_back(content_of(path).substr(512)); // without the checksum, which a forger would get right
  }
  for_each_round(300, [&](CounterRandom& random) {
    const std::string& bytes = sound[random.below(sound.size())];
    const bool by_bytes = random.below(2) == 0;
    std::ofstream(path, std::ios::binary) << (by_bytes ? mutated(bytes, random) : bytes);
    if (!by_bytes) { // a file that HDF5 finds in order
      const core::hdf5::File file = core::hdf5::File::open_for_writing(path);
      static const char* const kNumbers[] = {"features", "classes", "image_rows", "image_columns", "channels"};
      static const char* const kTexts[] = {"model", "hidden", "precision", "feature_columns", "label_column", "format"};
      static const char* const kOdd[] = {"", "softmax", "cnn", "float", "1000000 1000", "-1", "x\ny\nz", "1e9 5"};
      const std::size_t odd[] = {0, 1, 7, 36, std::size_t{1} << 32, ~std::size_t{0}, random.next()};
      if (random.below(2) == 0)
        core::hdf5::write_attribute(file, "/", kNumbers[random.below(5)], odd[random.below(7)]);
      else
        core::hdf5::write_string_attribute(file, "/", kTexts[random.below(6)], kOdd[random.below(8)]);
    }
    expect_error_or_success([&] {
      const StoredModel stored = read_model_options(path);
      if (stored.single_precision)
        apply<float>(path, stored);
      else
        apply<double>(path, stored);
    });
  });
}

TEST(DamagedFiles, every_flipped_byte_of_a_model_is_refused) {
  const Directory directory;
  std::filesystem::create_directories(directory.path());
  const std::string path = directory.path() + "/model-" + std::to_string(world().rank()) + ".h5";
  const ModelOptions options{"ridge", {.features = 5}};
  write_model<double>(path, options, *make_model<double>(options), std::vector<double>(6, 0.5), {});
  const std::string sound = content_of(path);
  std::fstream file(path, std::ios::binary | std::ios::in | std::ios::out);
  for (std::size_t i = 0; i < sound.size(); ++i) {
    file.seekp(static_cast<std::streamoff>(i)).put(static_cast<char>(sound[i] ^ 1 << i % 8)).flush();
    ASSERT_NE(error_of([&] { (void)read_model_options(path); }).find("checksum"), std::string::npos) << i;
    file.seekp(static_cast<std::streamoff>(i)).put(sound[i]).flush();
  }
  EXPECT_EQ(read_model_options(path).options.kind, "ridge");
  std::ofstream(path, std::ios::binary) << sound.substr(512);
  EXPECT_EQ(read_model_options(path).options.kind, "ridge") << "files of the first release have no checksum";
}

/// Number, list or bytes of a column are not what they were.
void spoil(Part& part, CounterRandom& random) {
  if (part.empty()) return;
  Table& table = part[random.below(part.size())];
  const std::size_t victim = random.below(table.columns().size());
  std::size_t rows = table.rows();
  const std::uint64_t kind = random.below(5);
  if (kind == 0 && rows > 0) --rows; // the last row is missing
  Table spoilt(table.name(), rows);
  for (std::size_t i = 0; i < table.columns().size(); ++i) {
    Column column = table.columns()[i];
    if (rows < table.rows() && column.is_list) {
      column.data.resize(column.data.size() - column.counts.back() * column.type.bytes);
      column.counts.pop_back();
    } else if (rows < table.rows()) {
      column.data.resize(rows * column.type.bytes);
    }
    if (i == victim && kind == 1) column.name += "x";
    if (i == victim && kind == 2 && !column.data.empty())
      for (std::size_t n = 0; n < 8; ++n) column.data[random.below(column.data.size())] = std::byte(random.next());
    if (i == victim && kind == 3 && column.counts.size() > 1 && column.counts.front() > 0) {
      --column.counts.front(); // the sum is as before
      ++column.counts.back();
    }
    if (i == victim && kind == 4 && !column.is_list) {
      column.is_list = true;
      column.counts.assign(rows, 1);
    }
    spoilt.add_column(std::move(column));
  }
  table = std::move(spoilt);
}

/// Spoils the HDF5 bytes of an index and gives it the right checksum.
std::string spoilt_index(const std::string& index, CounterRandom& random) {
  constexpr std::size_t kHead = 512, kDigits = 8;
  std::string bytes = index;
  for (std::uint64_t changes = 1 + random.below(4); changes > 0; --changes)
    bytes[kHead + random.below(bytes.size() - kHead)] = static_cast<char>(random.next());
  core::checkpoint::Checksum checksum;
  checksum.add(std::as_bytes(std::span(bytes).subspan(kHead)));
  const std::string_view before = "CRC-32 ";
  return bytes.replace(bytes.find(before) + before.size(), kDigits, fmt::format("{:08x}", checksum.value()));
}

TEST(DamagedFiles, random_checkpoints) {
  const nlohmann::json identity = {{"--seed", 1}};
  for (const char* const strategy : {"sync", "easgd", "allreduce"}) {
    TrainingOptions options = small_run(strategy);
    options.update.rule = "adam";
    options.gradients = 8;
    const std::string servers = server_choices(strategy).front();
    const Directory directory;
    TrainingCheckpoints first({.directory = directory.path(), .every = 4}, identity);
    first.prepare(world());
    (void)train(options, servers, &first);
    const core::checkpoint::Store store(directory.path(), "step", 1);
    const auto sound = store.read_latest(world());
    ASSERT_TRUE(sound.has_value());
    for_each_round(15, [&](CounterRandom& random) {
      nlohmann::json meta = sound->meta;
      Part part = sound->parts.empty() ? Part() : sound->parts.front();
      const std::uint64_t kind = random.below(4); // what ranks have in common must be the same on all
      if (kind == 0) spoil(meta, random);
      if (kind == 1) spoil(part, random);
      (void)store.write(world(), sound->number, part, meta);
      if (kind == 2 && world().rank() == 0) {
        const std::string file =
            store.path_of(sound->number) + (random.below(2) == 0 ? "/checkpoint.h5" : "/part-00000.h5");
        const std::string bytes = mutated(content_of(file), random);
        std::ofstream(file, std::ios::binary) << bytes;
      }
      if (kind == 3 && world().rank() == 0) {
        const std::string bytes = spoilt_index(content_of(store.index_path_of(sound->number)), random);
        std::ofstream(store.index_path_of(sound->number), std::ios::binary) << bytes;
      }
      core::barrier(world());
      TrainingCheckpoints second({.directory = directory.path(), .resume = true}, identity);
      expect_error_or_success([&] { (void)train(options, servers, &second); });
    });
  }
}

TEST(DamagedFiles, random_tuning_tables) {
  const std::string sound = R"({"tuning": [{"ranks": 4, "nodes": 1, "shared_memory": true, "rows": [
    {"bytes": 1024, "algorithm": "recursive_doubling", "segment_bytes": 0, "channels": 0},
    {"bytes": 1048576, "algorithm": "chunked_ring", "segment_bytes": 4096, "channels": 2}]}]})";
  for_each_round(300, [&](CounterRandom& random) {
    std::string text = sound;
    if (random.below(3) == 0) {
      text = mutated(sound, random);
    } else {
      nlohmann::json document = nlohmann::json::parse(sound);
      spoil(document, random);
      text = document.dump();
    }
    expect_error_or_success([&] {
      collectives::AllReduceOptions options;
      options.tuning =
          std::make_shared<const collectives::TuningTable>(collectives::TuningTable::from_json(text, "table"));
      if (random.below(8) != 0) return; // making a reducer takes longer than all the rest
      collectives::AllReducer reducer(world(), options);
      std::vector<float> ones(2000, 1.0F);
      reducer.all_reduce(std::span(ones));
      EXPECT_EQ(ones.back(), static_cast<float>(world().size()));
    });
  });
}

} // namespace
} // namespace ps
