// What the pages of superstep-report and of a scaling study share.
#pragma once

#include <array>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace report {

using Row = std::vector<std::string>; // of HTML

inline constexpr std::string_view kHead = R"(<!doctype html>
<html lang="en"><meta charset="utf-8"><meta name="viewport" content="width=device-width">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'">
<title>Superstep report</title>
<style>
:root { color-scheme: light dark; font: 15px/1.4 system-ui, sans-serif }
body { max-width: 70rem; margin: 2rem auto; padding: 0 1rem }
table { border-collapse: collapse; font-variant-numeric: tabular-nums }
th, td { padding: .25rem .8rem .25rem 0; border-bottom: 1px solid #8884; text-align: left; overflow-wrap: anywhere }
th { overflow-wrap: normal }
.bar { display: flex; width: 20rem; height: 1rem }
.key { display: inline-block; width: .8rem; height: .8rem; margin: 0 .3rem 0 .8rem }
</style>
<h1>Superstep report</h1>
)";

inline constexpr std::array<std::pair<std::string_view, std::string_view>, 6> kColours{{{"load", "#999999"},
                                                                                        {"compute", "#0072b2"},
                                                                                        {"exchange", "#e69f00"},
                                                                                        {"wait and other", "#d55e00"},
                                                                                        {"checkpoints", "#cc79a7"},
                                                                                        {"output", "#009e73"}}};

[[nodiscard]] std::string escaped(std::string_view text);
/// Nothing without rows.
[[nodiscard]] std::string table(std::string_view title, const Row& header, const std::vector<Row>& rows);

} // namespace report
