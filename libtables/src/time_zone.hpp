// The time zones of Arrow's timestamps. All functions are local.
#pragma once

#include <optional>
#include <string>

#include "tables/cell.hpp"

namespace tables {

/// "Europe/Rome" of "timestamp[us, tz=Europe/Rome]"; empty for a type without a zone.
[[nodiscard]] std::string zone_of_type(const std::string& type);

/// The instant at which clocks in `zone`, a name or an offset such as +01:00, show `clock`. Nothing for an unknown zone,
/// and where clocks skip or repeat that time.
[[nodiscard]] std::optional<Ticks> instant_at_clock(Ticks clock, const std::string& zone);

} // namespace tables
