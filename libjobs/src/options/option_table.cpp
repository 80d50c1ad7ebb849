#include "option_table.hpp"

#include <CLI/CLI.hpp>
#include <fmt/ranges.h>

#include "core/error.hpp"
#include "core/parse_integer.hpp"

namespace jobs {
namespace {

/// CLI::Range lets NaN pass.
CLI::Validator real_between(double least, double most) {
  return {[=](const std::string& text) -> std::string {
            double x = 0;
            if (CLI::detail::lexical_cast(text, x) && x >= least && x <= most) return {};
            return fmt::format(
                "{} is not a number {}", text,
                most < 1e300 ? fmt::format("from {} to {}", least, most) : fmt::format("of at least {}", least));
          },
          "NUMBER"};
}

/// CLI11 reads -1 as 2^64-1 where the option is unsigned.
CLI::Validator whole_number(std::uint64_t least, double most) {
  return {[=](const std::string& text) -> std::string {
            const auto n = core::parse_integer<std::uint64_t>(text);
            if (n && *n >= least && static_cast<double>(*n) <= most) return {};
            return fmt::format("{} is not a whole number of at least {}, or too large", text, least);
          },
          "NUMBER"};
}

/// An empty word is mostly a variable of the user's script that was never set: without this check --output "" would
/// run for hours and write nothing.
CLI::Validator not_empty() {
  return {[](const std::string& text) { return text.empty() ? std::string("the value is empty") : std::string(); },
          "TEXT"};
}

/// The name of a file that one rank writes: `-` is standard output.
CLI::Validator output_name() {
  return {[](std::string& text) {
            if (text == "-") text = "/dev/stdout";
            return text.empty() ? std::string("the value is empty") : std::string();
          },
          "TEXT"};
}

// NOLINTBEGIN(clang-analyzer-cplusplus.NewDeleteLeaks): the analyser loses track of the std::function that CLI11 takes
CLI::Validator validator_of(const Option& option) {
  const OptionRule& rule = option.rule;
  if (rule.check) return {rule.check, ""};
  if (option.type == OptionType::real) return real_between(rule.least, rule.most);
  const CLI::Validator whole = whole_number(static_cast<std::uint64_t>(rule.least), rule.most);
  if (!rule.choices.empty()) return rule.least > 0 ? whole | CLI::IsMember(rule.choices) : CLI::IsMember(rule.choices);
  if (option.type == OptionType::integer)
    return rule.most < 2e9 ? CLI::Range(static_cast<int>(rule.least), static_cast<int>(rule.most)) : whole;
  if (rule.quirk == OptionQuirk::may_be_empty) return {};
  return rule.quirk == OptionQuirk::dash_is_output ? output_name() : not_empty();
}

CLI::Option* declare_one(CLI::App& app, const Option& option, const std::function<void(const std::string&)>& set) {
  const OptionRule& rule = option.rule;
  std::string name = (rule.is_positional ? "" : "--") + option.name;
  if (!rule.alias.empty()) name += ",--" + rule.alias;
  if (option.type == OptionType::flag)
    return app.add_flag_function(
        name, [set](std::int64_t count) { set(count > 0 ? "true" : "false"); }, option.help);
  CLI::callback_t set_all = [set](const CLI::results_t& texts) {
    std::ranges::for_each(texts, set);
    return true;
  };
  CLI::Option* const made = app.add_option(name, std::move(set_all), option.help);
  if (option.type == OptionType::texts) made->expected(1, -1);
  if (rule.quirk == OptionQuirk::takes_two_words) made->expected(2);
  if (rule.splits_at_commas) made->delimiter(',');
  made->type_name(option.type == OptionType::integer ? "INT" : option.type == OptionType::real ? "FLOAT" : "TEXT");
  made->transform(validator_of(option))->option_text(rule.placeholder)->default_str(option.usual);
  if (!rule.implied.empty()) made->expected(0, 1)->default_str(rule.implied);
  return made->envname(rule.environment)->allow_extra_args(rule.quirk == OptionQuirk::takes_many_words);
}

} // namespace

void OptionTable::read(const std::string& text, std::uint64_t& number) {
  if (!CLI::detail::lexical_cast(text, number)) number = std::stoull(text); // 08 is no octal number
}
bool OptionTable::read(const std::string& text, double& number) {
  return CLI::detail::lexical_cast(text, number);
}

Option& OptionTable::add(std::string_view name, std::string_view help, const OptionRule& rule) {
  if (find(name) != nullptr) throw core::InputError(fmt::format("there is an option --{} already", name));
  return rows.emplace_back(Option{std::string(name), group, std::string(help), rule, OptionType::text, {}, {}});
}

Option& OptionTable::at(std::string_view name) {
  return rows.at(static_cast<std::size_t>(std::ranges::find(rows, name, &Option::name) - rows.begin()));
}

const Option* OptionTable::find(std::string_view name) const {
  const auto found = std::ranges::find(rows, name, &Option::name);
  return found == rows.end() ? nullptr : &*found;
}

std::map<std::string, std::string> OptionTable::apply(const OptionValues& values) const {
  std::map<std::string, std::string> asked;
  for (const Option& option : rows) {
    if (!values.contains(option.name)) continue;
    for (const std::string& other : option.rule.needs)
      if (!values.contains(other)) throw core::InputError(fmt::format("--{} requires --{}", option.name, other));
    for (const std::string& other : option.rule.excludes)
      if (values.contains(other)) throw core::InputError(fmt::format("--{} excludes --{}", other, option.name));
    for (std::string text : values.at(option.name)) {
      if (const std::string fault = validator_of(option)(text); !fault.empty())
        throw core::InputError(fmt::format("--{}: {}", option.name, fault));
      option.set(text);
      if (text != (option.type == OptionType::flag ? "false" : option.usual)) asked[option.name] = text;
    }
  }
  return asked;
}

void OptionTable::declare(CLI::App& app, OptionValues* values) const {
  for (const Option& option : rows) {
    const auto collect = [values, name = option.name](const std::string& text) { (*values)[name].push_back(text); };
    CLI::Option* const made = declare_one(app, option, values == nullptr ? option.set : collect);
    if (!option.group.empty()) made->group(option.group);
    for (const std::string& other : option.rule.needs) made->needs(app.get_option("--" + other));
    for (const std::string& other : option.rule.excludes) made->excludes(app.get_option("--" + other));
  }
}

// NOLINTEND(clang-analyzer-cplusplus.NewDeleteLeaks)

} // namespace jobs
