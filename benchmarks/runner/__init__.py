"""What all benchmarks share: the command line, launching jobs, alternating runs and tables."""
