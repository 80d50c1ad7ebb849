// The layout of --help and --help-all. CLI11's formatter changes between its releases, and the manual pages, the bash
// completion and docs/reference/commands.md are made from this text, so the layout is fixed here. Needs no MPI.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace CLI {
class App;
} // namespace CLI

namespace jobs {

/// A row of a list in the help: an option, an algorithm, or an example, which has no text.
struct HelpEntry {
  std::string name;
  std::string text = {};
};

/// `text` with each of its lines wrapped to 100 columns.
[[nodiscard]] std::string help_paragraphs(std::string_view text);

/// The description and the usage line with which every help page begins.
[[nodiscard]] std::string help_header(std::string_view description, std::string_view usage);

/// An empty line, the title, and the entries in two columns. Empty if there are no entries.
[[nodiscard]] std::string help_list(std::string_view title, const std::vector<HelpEntry>& entries);

/// The entries of the options `names` (without dashes) for the page of one algorithm or model, `subject`. Descriptions
/// are clauses separated by "; ". A clause that starts with some of `subjects`, as "bfs, sssp: ..." does, is shown only
/// on their pages. Names that `app` does not have are skipped.
[[nodiscard]] std::vector<HelpEntry> option_entries(const CLI::App& app, const std::vector<std::string_view>& names,
                                                    std::string_view subject, std::span<const std::string> subjects);

/// Declares --help-all. The parser reports it like --help.
void add_help_all(CLI::App& app);

/// The description of `app`, all its options by group, and its footer. `arguments` follow its name in the usage line.
[[nodiscard]] std::string full_help(const CLI::App& app, std::string_view arguments);

} // namespace jobs
