"""A charge under a tariff with an idle fee, driven by the test."""

from typing import Any

from nodes.domain.billing.usage import priced, usage_of
from nodes.domain.commands import BeginTransaction, ChangePoint, Command, ReportChargeState, ReportTransaction
from nodes.domain.events import Event
from nodes.domain.session import ChargeState, Session
from nodes.domain.tariffs.catalog import TariffVersion, definition_of
from nodes.domain.tariffs.pricing import read_tariff
from tests.nodes.domain.examples import MINUTE_MS, accepted, at, new_point, spec

TARIFF = {"energy": 0.5, "start_fee": 1, "per_min": 0.01, "idle": {"after_min": 10, "per_min": 0.1}}
REGISTER_WH = 50_000


class Charge:
    """A point of 12 kW, which deliver 200 Wh a minute. Times are minutes after noon, UTC."""

    def __init__(self, tariff: dict[str, Any] = TARIFF) -> None:
        read = read_tariff(tariff, "BRL").tariff
        assert read is not None
        self.tariff = read
        version = TariffVersion(id="server1.t.v1", name="t", version=1, definition=definition_of(read), created_ms=0)
        self.at_point = new_point(spec(12_000))
        self.at_point.point.context.tariffs.add(version)
        self.do(ChangePoint(tariff="t", time_zone="UTC"), -60)

    @property
    def session(self) -> Session:
        return list(self.at_point.sessions.values())[-1]

    def do(self, command: Command, minute: float) -> list[Event]:
        return accepted(self.at_point, command, at(minute))

    def begin(self, minute: float = 0, *, is_permitted: bool = True) -> Charge:
        self.do(BeginTransaction("CP1", "1", "ana", "ANA1", at(minute), REGISTER_WH, is_permitted), minute)
        return self

    def read(self, *readings: tuple[float, int], now: float | None = None) -> None:
        """Report energies, each at its time or all at once."""
        samples = tuple((at(minute), REGISTER_WH + wh) for minute, wh in readings)
        for report in [samples] if now is not None else [(each,) for each in samples]:
            self.do(ReportTransaction("CP1", "1", report), now or (report[0][0] - at(0)) / MINUTE_MS)

    def say(self, state: str, minute: float, now: float | None = None, **how: bool) -> list[Event]:
        return self.do(ReportChargeState(self.session.id, ChargeState(state), at(minute), **how), now or minute)

    def end(self, minute: float, wh: int, now: float | None = None) -> int:
        """Return the final cost, which is also what a bill finds from the record alone."""
        stop = (at(minute), REGISTER_WH + wh)
        self.do(ReportTransaction("CP1", "1", (stop,), stop[0], "Local", stop[1]), now or minute)
        assert not wh or self.session.cost_minor == priced(self.session, self.tariff).incl_minor
        return self.session.cost_minor

    @property
    def idle(self) -> list[tuple[float, ...]]:
        return [tuple((ms - at(0)) / MINUTE_MS for ms in span) for span in usage_of(self.session).idle]


def full_at_30() -> Charge:
    """Return a charge that has taken 6 kWh, for 4.30, and is idle from then on."""
    charge = Charge().begin()
    charge.read((15, 3_000), (30, 6_000))
    charge.say("idle", 30)
    return charge
