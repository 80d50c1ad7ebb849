# What a pull request has to pass. .ci/run adds clang-tidy, conda-forge and the fault drills, for which it needs micromamba.
name: check
on: [push, pull_request]

jobs:
  quick:
    runs-on: ubuntu-latest
    container: debian:12
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends git ca-certificates clang-format python3
      - uses: actions/checkout@v4
      - run: git config --global --add safe.directory "$PWD" && scripts/check.sh --quick

  test:
    runs-on: ubuntu-latest
    container: debian:12
    strategy:
      fail-fast: false
      matrix:
        include:
          - {cc: gcc, cxx: g++, packages: g++, arguments: --preset ci --all -LE exhaustive}
          - {cc: gcc, cxx: g++, packages: g++, arguments: --preset tsan}
          - {cc: clang-19, cxx: clang++-19, packages: clang-19 libclang-rt-19-dev mpich libmpich-dev, arguments: --preset asan}
    env:
      CC: ${{ matrix.cc }}
      CXX: ${{ matrix.cxx }}
      SUPERSTEP_TEST_TIMEOUT_SCALE: "3"
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends git ca-certificates ${{ matrix.packages }}
      - uses: actions/checkout@v4
      - run: git config --global --add safe.directory "$PWD" && scripts/test.sh ${{ matrix.arguments }}
