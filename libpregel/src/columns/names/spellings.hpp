// The same bytes can be written in several ways, each of which is another name.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace pregel {

/// For a UUID or a digest in hexadecimal digits: the name in the other case, with or without the hyphens of a UUID, and
/// as the bytes themselves. Nothing for other names. Local.
[[nodiscard]] std::vector<std::string> other_spellings(std::string_view name);

} // namespace pregel
