"""The released functions for a run's verdict, which ``sim.report.findings.decide`` has replaced."""

from collections.abc import Mapping, Sequence

from sim.measure.columns import Tally
from sim.measure.limits import LimitVerdict
from sim.measure.run_metadata import MODEL, VIRTUAL, GeneratorHealth
from sim.measure.vehicle_outcomes import Service
from sim.report.findings import Facts, decide
from sim.report.verdict import Promise, model_summary, nodes_summary


def judge(
    promises: Mapping[str, Promise],
    generator: GeneratorHealth,
    limits: Sequence[LimitVerdict] = (),
    *,
    has_nodes: bool = True,
) -> str:
    """Return ``PASS``, ``FAIL`` or ``INVALID``."""
    return decide(Facts(VIRTUAL if has_nodes else MODEL, promises, generator, limits)).verdict


def explain_model(
    generator: GeneratorHealth,
    service: Service,
    limits: Sequence[LimitVerdict],
    aborted_by: str | None,
    ignored: Sequence[str] = (),
) -> str:
    """Return the explanation of a run without nodes."""
    return decide(Facts(MODEL, {}, generator, limits)).explanation(model_summary(service, ignored), aborted_by)


def explain(
    promises: Mapping[str, Promise],
    generator: GeneratorHealth,
    reserve: Tally,
    points: int,
    trips: Tally | None = None,
    limits: Sequence[LimitVerdict] = (),
    aborted_by: str | None = None,
    service: Service | None = None,
) -> str:
    """Return the explanation of a run with nodes."""
    summary = nodes_summary(promises, reserve, points, trips or Tally(), limits, service)
    return decide(Facts(VIRTUAL, promises, generator, limits)).explanation(summary, aborted_by)
