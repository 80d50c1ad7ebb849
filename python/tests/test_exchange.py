"""GradientExchange."""

import numpy as np
import pytest
import superstep
import superstep_cli


@pytest.mark.parametrize("launch", [(), superstep_cli.ULFM], ids=["plain", "ulfm"])
def test_every_strategy_on_three_ranks(python, launch):
    if launch and not superstep_cli.has_ulfm():
        pytest.skip("this MPI does not survive the death of a rank")
    assert python("exchanges.py", ranks=3, timeout=150, before=launch).out.count("done") == 3


@pytest.mark.parametrize("strategy", ["allreduce", "sync", "async", "ssp", "local", "gossip"])
def test_one_rank_descends_the_gradient(strategy):
    w = np.full(3, 8, np.float32)
    exchange = superstep.GradientExchange(w, strategy=strategy, learning_rate=0.5)
    for _ in range(3):
        w = exchange.step(w)
    assert w.tolist() == exchange.finish().tolist() == [1, 1, 1]


def test_a_gradient_of_another_shape_is_refused():
    exchange = superstep.GradientExchange(np.zeros((2, 3)))
    with pytest.raises(superstep.InputError, match=r"\(3, 2\)"):
        exchange.step(np.zeros((3, 2)))
    exchange.finish()
