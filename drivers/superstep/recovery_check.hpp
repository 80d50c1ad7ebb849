// Whether a job survives a killed rank here: a small PageRank, undisturbed and with a kill.
#pragma once

#include <string>

#include "findings.hpp"
#include "launch.hpp"

namespace command {

/// Adds the subjects "relaunch" and "in place". `launcher` has the number of ranks; `folder` is shared, and this check's.
void check_recovery(const Words& launcher, const std::string& folder, double seconds, Findings& findings);

} // namespace command
