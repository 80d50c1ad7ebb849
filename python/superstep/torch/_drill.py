"""A Job's part in `superstep drill`. The variable is that of libcore/private/core/drill_faults.hpp."""

import os


def is_on() -> bool:
    return "OMPI_MCA_superstep_drill" in os.environ


def wants_checkpoint(step: int, saved_step: int) -> bool:
    """Intervals that double give a job of any length a few checkpoints."""
    return is_on() and step > 2 * saved_step
