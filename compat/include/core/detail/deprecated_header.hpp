// The note that a deprecated header prints. It is no warning, so -Werror does not make it an error.
#pragma once

#ifdef SUPERSTEP_ALLOW_DEPRECATED_HEADERS
#define SUPERSTEP_DEPRECATED_HEADER(replacement)
#else
#define SUPERSTEP_PRAGMA(text) _Pragma(#text)
#define SUPERSTEP_DEPRECATED_HEADER(replacement) SUPERSTEP_PRAGMA(message("deprecated header: use " replacement))
#endif
