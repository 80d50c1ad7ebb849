// The text that orders a fault for a drill, `rank=2,step=5,signal=KILL`, taken apart. What the keys mean is up to the
// library that injects the fault.
#pragma once

#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <limits>
#include <map>
#include <string>
#include <string_view>

namespace core {

/// Items `key=value`, separated by commas. All errors are InputError and quote the text. All functions are local.
class FaultSpec {
 public:
  /// Refuses a key that is given twice or is none of `keys`; `usage` shows the right form in that message.
  FaultSpec(std::string_view text, std::initializer_list<std::string_view> keys, std::string_view usage);

  /// True if the key was given.
  [[nodiscard]] bool has(const std::string& key) const { return values_.contains(key); }
  /// The whole number of a key, at most `most`; 0 if the key was not given.
  [[nodiscard]] std::uint64_t number(const std::string& key,
                                     std::uint64_t most = std::numeric_limits<std::uint64_t>::max()) const;
  /// The position of a key's value among `names`; 0 if the key was not given.
  [[nodiscard]] std::size_t choice(const std::string& key, std::initializer_list<std::string_view> names) const;
  /// The number of `rank=`, which must have been given.
  [[nodiscard]] int rank() const;
  /// The number of `signal=`, which is a name such as STOP or a number; SIGKILL if it was not given.
  [[nodiscard]] int signal() const;
  /// Throws for a reason of the caller.
  [[noreturn]] void refuse(const std::string& reason) const;

 private:
  [[noreturn]] void refuse_value(const std::string& key) const;

  std::string text_;
  std::map<std::string, std::string> values_;
};

} // namespace core
