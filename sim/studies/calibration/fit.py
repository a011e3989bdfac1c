"""Finds the cost of each kind of work from the CPU time of different mixes."""

from collections.abc import Collection, Mapping, Sequence

Observation = tuple[Mapping[str, float], float]
"""The amount of each kind of work that a process has done, and the CPU seconds used."""
_SWEEPS = 10_000
_NOISE_SHARE = 0.1
"""Noise floor of the fit, as a share of the longest CPU time.

The floor keeps nearly idle processes, whose time is mostly noise, from getting the most weight.
"""


def fit_costs(observations: Sequence[Observation], kinds: Sequence[str]) -> dict[str, float]:
    """Return the seconds per unit of each kind: non-negative least squares of the relative errors, by coordinate descent."""
    noise_s = _NOISE_SHARE * max(cpu_s for _, cpu_s in observations)
    columns = [[work.get(kind, 0) / (cpu_s + noise_s) for work, cpu_s in observations] for kind in kinds]
    wanted = [cpu_s / (cpu_s + noise_s) for _, cpu_s in observations]
    # The normal equations: gram * costs = moments.
    gram = [[_dot(one, other) for other in columns] for one in columns]
    moments = [_dot(column, wanted) for column in columns]
    costs = [0.0] * len(kinds)
    for _ in range(_SWEEPS):
        for at, row in enumerate(gram):
            if row[at]:
                costs[at] = max(0.0, costs[at] + (moments[at] - _dot(row, costs)) / row[at])
    return dict(zip(kinds, costs, strict=True))


def scaled_to(
    mixes: Sequence[Observation], costs: Mapping[str, float], unscaled: Collection[str] = ()
) -> dict[str, float]:
    """Return the costs, scaled by a common factor to match the total CPU time of ``mixes``.

    Repeated work stays in the processor's caches, so the same request takes longer among other work.
    The kinds in ``unscaled`` keep their costs.
    """
    fitted_s = {kind: sum(work.get(kind, 0) * cost_s for work, _ in mixes) for kind, cost_s in costs.items()}
    unscaled_s = sum(fitted_s[kind] for kind in unscaled)
    measured_s = sum(cpu_s for _, cpu_s in mixes)
    factor = max(0.0, measured_s - unscaled_s) / (sum(fitted_s.values()) - unscaled_s)
    return {kind: cost_s if kind in unscaled else cost_s * factor for kind, cost_s in costs.items()}


def misfit(observations: Sequence[Observation], costs: Mapping[str, float]) -> float:
    """Return the share of all CPU time by which the costs miss the observations."""
    errors_s = (sum(work.get(kind, 0) * costs[kind] for kind in costs) - cpu_s for work, cpu_s in observations)
    return sum(map(abs, errors_s)) / sum(cpu_s for _, cpu_s in observations)


def _dot(one: Sequence[float], other: Sequence[float]) -> float:
    return sum(map(float.__mul__, one, other, strict=False))
