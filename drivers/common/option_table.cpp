#include "option_table.hpp"

#include <CLI/CLI.hpp>
#include <fmt/ranges.h>

#include "command_line.hpp"
#include "core/error.hpp"

namespace drivers {
namespace {

CLI::Validator validator_of(const Option& option) {
  const OptionRule& rule = option.rule;
  if (option.type == OptionType::real) return real_between(rule.least, rule.most);
  const CLI::Validator whole = whole_number(static_cast<std::uint64_t>(rule.least));
  if (!rule.choices.empty()) return rule.least > 0 ? whole | CLI::IsMember(rule.choices) : CLI::IsMember(rule.choices);
  if (option.type == OptionType::integer)
    return rule.most < 2e9 ? CLI::Range(static_cast<int>(rule.least), static_cast<int>(rule.most)) : whole;
  if (rule.quirk == OptionQuirk::may_be_empty) return {};
  return rule.quirk == OptionQuirk::dash_is_output ? output_name() : not_empty();
}

CLI::Option* declare_one(CLI::App& app, const Option& option, const std::function<void(const std::string&)>& set) {
  const std::string name = "--" + option.name;
  if (option.type == OptionType::flag)
    return app.add_flag_function(
        name, [set](std::int64_t count) { set(count > 0 ? "true" : "false"); }, option.help);
  CLI::callback_t set_all = [set](const CLI::results_t& texts) {
    std::ranges::for_each(texts, set);
    return true;
  };
  CLI::Option* const made = app.add_option(name, std::move(set_all), option.help);
  if (option.type == OptionType::texts) made->expected(1, -1);
  const OptionRule& rule = option.rule;
  made->type_name(option.type == OptionType::integer ? "INT" : option.type == OptionType::real ? "FLOAT" : "TEXT");
  made->transform(validator_of(option))->option_text(rule.placeholder)->default_str(option.usual);
  return made->envname(rule.environment)->allow_extra_args(rule.quirk == OptionQuirk::takes_many_words);
}

} // namespace

void OptionTable::read(const std::string& text, std::uint64_t& number) {
  if (!CLI::detail::lexical_cast(text, number)) number = std::stoull(text); // 08 is no octal number
}
void OptionTable::read(const std::string& text, double& number) {
  CLI::detail::lexical_cast(text, number);
}

Option& OptionTable::add(std::string_view name, std::string_view help, const OptionRule& rule) {
  if (find(name) != nullptr) throw core::InputError(fmt::format("there is an option --{} already", name));
  return rows.emplace_back(Option{std::string(name), group, std::string(help), rule, OptionType::text, {}, {}});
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

} // namespace drivers
