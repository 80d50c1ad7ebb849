// The user's command, taken apart.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "launch.hpp"

namespace command {

/// In a script's command it stands for the file of the result.
inline constexpr std::string_view kOutputPlaceholder = "{output}";

/// The words with `value` for each `placeholder` in them.
[[nodiscard]] Words replaced(Words words, std::string_view placeholder, const std::string& value);

class UserJob {
 public:
  /// A program of an unknown name is taken for a vertex program, which has the options of pregel.
  enum class Kind : std::uint8_t { graph, training, collectives, script };

  /// Without a launcher it gets the default one. Unless `ranks` is 0, it replaces the launcher's number and {ranks}.
  /// InputError for a command that cannot be run again and compared.
  explicit UserJob(Words words, int ranks = 0);

  /// Without a supervise before it.
  [[nodiscard]] const Words& words() const noexcept { return command_.words; }
  /// The options of the user's own supervise, if the command begins with that.
  [[nodiscard]] const std::optional<Words>& supervision() const noexcept { return supervision_; }
  /// Whether supervise knows the launcher.
  [[nodiscard]] bool can_be_supervised() const noexcept { return can_be_supervised_; }
  [[nodiscard]] Kind kind() const noexcept { return kind_; }
  [[nodiscard]] int ranks() const noexcept { return command_.ranks; }
  /// The ranks that are no spares.
  [[nodiscard]] int working_ranks() const { return command_.ranks - supervise::spares_of(command_); }

  // Options of the program. Those of its --config are read too; they can be overridden, but not removed.
  [[nodiscard]] bool has(std::string_view name) const { return supervise::program_has_option(command_, name); }
  [[nodiscard]] std::string option(std::string_view name) const { return supervise::program_option(command_, name); }
  [[nodiscard]] Words arguments() const;
  void add(const std::string& name, const std::string& value);
  void set(const std::string& name, const std::string& value);
  /// Of an option that takes one value.
  void remove(std::string_view name);
  void remove_flag(const std::string& name);

 private:
  void take_supervision(Words& words);

  supervise::LaunchCommand command_;
  std::optional<Words> supervision_;
  bool can_be_supervised_ = true;
  Kind kind_ = Kind::graph;
};

} // namespace command
