#!/usr/bin/env bash
# The build step of recipe.yaml; rattler-build sets the variables.
set -eo pipefail

# The package gets the flags of the portable release build, which the tests run with, and not conda's in addition.
unset CFLAGS CXXFLAGS
# The compiler is installed anew for every build, so its modification time does not identify it.
export CCACHE_COMPILERCHECK=content
[ -n "$CCACHE_DIR" ] || export CCACHE_DIR=$PWD/build/ccache

read -ra toolchain <<<"$CMAKE_ARGS"
cmake -S . -B build -G Ninja "${toolchain[@]}" -DCMAKE_INSTALL_PREFIX="$PREFIX" -DCMAKE_INSTALL_LIBDIR=lib \
  -DSUPERSTEP_TESTS=OFF -DSUPERSTEP_BENCHMARKS=OFF \
  -DPython_EXECUTABLE="$PYTHON" -DPython3_EXECUTABLE="$PYTHON" -DSUPERSTEP_PYTHON_INSTALL_DIR="${SP_DIR#"$PREFIX"/}"
# Naming superstep_python makes its absence an error.
cmake --build build --target programs superstep_python
cmake --install build --strip
