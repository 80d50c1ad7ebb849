"""How far a linear model is above the minimum of its objective.

A Newton step lowers the objective by about g' H^-1 g / 2, and by exactly that for least squares (the Newton decrement:
Boyd and Vandenberghe, "Convex Optimization", section 9.5). A few steps of conjugate gradients approach that number from
below without forming H. Unlike the norm of the gradient it shows the flat valleys of correlated features.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

import numpy as np
from scipy import special  # type: ignore[import-untyped]

STEPS = 15  # a fixed number, so that all ranks make the same collective calls


def _derivatives(
    loss: str, scores: np.ndarray, labels: np.ndarray
) -> tuple[np.ndarray, Callable[[np.ndarray], np.ndarray]]:
    """Each row's gradient with respect to its scores, and the product with its Hessian."""
    if loss == "ridge":
        return scores - labels[:, None], lambda change: change
    if loss == "logistic":
        p = special.expit(scores)
        return p - labels[:, None], lambda change: p * (1 - p) * change
    p = special.softmax(scores, axis=1)
    errors = p - (labels[:, None] == np.arange(p.shape[1]))
    return errors, lambda change: p * (change - (p * change).sum(axis=1, keepdims=True))


def excess_objective(
    loss: str, X: Any, labels: np.ndarray, model: np.ndarray, l2: np.ndarray, mean: Callable[[Any], Any],
    weights: np.ndarray | None = None,
) -> float:
    """An estimate of how much the mean loss plus the penalty can still fall. Collective.

    `loss`: "ridge", "logistic" or "softmax". `model`: (features + 1, outputs), the intercepts last. `l2`: a factor for
    each feature. `mean` turns a sum over this rank's rows into the mean over all rows. `weights`: of the
    rows' losses.
    """
    factors = np.append(l2, 0)[:, None]

    def forward(parameters: np.ndarray) -> np.ndarray:
        return X @ parameters[:-1] + parameters[-1]

    def backward(by_score: np.ndarray, parameters: np.ndarray) -> np.ndarray:
        by_score = by_score if weights is None else by_score * weights[:, None]
        return mean(np.vstack([X.T @ by_score, by_score.sum(axis=0)])) + factors * parameters

    errors, times_hessian = _derivatives(loss, forward(model), labels)
    direction = residual = backward(errors, model)
    squares, excess = np.square(residual).sum(), 0.0
    for _ in range(STEPS):
        # Damped, because the Hessian may be singular.
        product = backward(times_hessian(forward(direction)), direction) + 1e-12 * direction
        if squares < 1e-24:
            continue
        step = squares / (direction * product).sum()
        excess += step * squares / 2
        residual = residual - step * product
        before, squares = squares, np.square(residual).sum()
        direction = residual + squares / before * direction
    return float(excess)
