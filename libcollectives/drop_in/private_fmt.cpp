// A private copy of the functions of libfmt.so that libcore and libcollectives call. This file is compiled with
// FMT_HEADER_ONLY and without optimisation, so it defines every function of fmt that the calls below can reach,
// whatever they are named in this version of fmt.
#include <cstdio>
#include <iterator>
#include <string>

#include <fmt/format.h>

namespace collectives::drop_in {

/// Never called.
void instantiate_fmt() {
  std::string text = fmt::format("{}", 0);
  fmt::format_to(std::back_inserter(text), "{}", 0);
  fmt::print("{}", text);
  fmt::print(stderr, "{}", text);
}

} // namespace collectives::drop_in
