# What builds the conda package in scripts/test_all.sh.
channels:
  - conda-forge
dependencies:
  - rattler-build
