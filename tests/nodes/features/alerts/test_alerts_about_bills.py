"""Which bills open and close an alert, and when the monitor writes. The disk is played by the test."""

from dataclasses import replace
from types import SimpleNamespace

import pytest

from nodes.config import NodeConfig
from nodes.domain.alerts import Alert, AlertDetails, AlertKind, Condition
from nodes.domain.billing.bill import BillCause, BillKind, Corrections
from nodes.domain.history.erasure import UNKNOWN_DRIVER
from nodes.features.alerts.monitor import AlertMonitor
from nodes.features.stations.transactions.pending import STANDBY_WH
from nodes.util.supervisor import Supervisor
from nodes.util.trusted_clock import TrustedClock
from tests.nodes.features.partners.examples import PLACE, bill_of
from tests.nodes.features.partners.rig import Disk
from tests.nodes.manual_clock import ManualClock

UNPAID = bill_of(place=replace(PLACE, station_id="CP1"), id_tag="CARD", driver_id=f"{UNKNOWN_DRIVER}CARD")


class Rig:
    """A monitor, and the source of its conditions. The node has no problems but those in ``problems``."""

    space = None

    def __init__(self):
        self.disk = Disk()
        self.problems = []
        self.issuer = SimpleNamespace(on_issued=set(), on_skipped=set())
        stored = SimpleNamespace(alerts=[], messages=[])
        actor = SimpleNamespace(
            supervisor=Supervisor(), config=NodeConfig("server1"), journal=self.disk, recovered=lambda _query: stored
        )
        self.monitor = AlertMonitor(actor, self, TrustedClock(ManualClock()))

    async def suspects(self, _alerts, _now_ms):
        return []

    def of_node(self, _alerts, _now_ms):
        return self.problems

    def of_bill(self, _bill):
        return None

    def issue(self, bill):
        for listener in self.issuer.on_issued:
            listener(bill)

    def doubt(self, subject, reason):
        self.monitor.add_doubt(AlertKind.DOUBTFUL_BILL, subject, AlertDetails(station_id="CP1", fault=reason))

    def reasons(self):
        return {alert.subject: alert.details.fault for alert in self.monitor.open_alerts()}


@pytest.fixture
def rig():
    return Rig()


@pytest.mark.parametrize(
    ("changes", "has_alert"),
    [
        ({}, True),
        ({"place": PLACE}, False),
        ({"driver_id": "ana"}, False),
        ({"cause": BillCause.CORRECTION}, False),
        ({"kind": BillKind.CREDIT}, False),
        ({"energy_wh": STANDBY_WH}, False),
    ],
)
def test_only_the_nodes_own_bill_for_the_energy_of_an_unknown_card_lacks_a_payer(rig, changes, has_alert):
    rig.issue(replace(UNPAID, **changes))
    assert bool(rig.reasons()) == has_alert


@pytest.mark.parametrize(
    ("cause", "corrections", "stays_open"),
    [
        (BillCause.REFUND, Corrections(refund_minor=1), False),
        (BillCause.CORRECTION, Corrections(driver_id="ana"), False),
        (BillCause.CORRECTION, Corrections(energy_wh=1), True),
        (BillCause.CORRECTION, None, True),
    ],
)
def test_a_refund_or_a_named_driver_ends_the_doubt_about_a_payer(rig, cause, corrections, stays_open):
    rig.issue(UNPAID)
    rig.issue(replace(UNPAID, cause=cause, corrections=corrections))
    assert bool(rig.reasons()) == stays_open


def test_a_new_doubt_reopens_a_dismissed_alert_without_the_former_reason(rig):
    rig.doubt("session", "too high")
    rig.monitor.dismiss(rig.monitor.open_alerts()[0].id)
    rig.doubt("session", "too low")
    assert rig.reasons() == {"session": "too low"}


def test_beyond_the_limit_of_all_alerts_a_stations_doubts_share_an_alert(rig, monkeypatch):
    monkeypatch.setattr("nodes.features.alerts.monitor._ALERTS_MAX", 1)
    for subject in ("first", "second", "third"):
        rig.doubt(subject, "too high")
    assert list(rig.reasons()) == ["first", "CP1"]


def test_a_stopped_monitor_opens_no_alert_for_a_doubt(rig):
    rig.monitor.stop()
    rig.doubt("session", "too high")
    assert rig.reasons() == {}


async def test_an_alert_is_on_disk_before_it_is_shown(rig):
    rig.problems.append(Condition(AlertKind.FAULT, "server1.p1", 0, AlertDetails(fault="burnt")))
    (shown,) = await rig.monitor.read()
    assert [alert.id for alert in rig.disk.all(Alert)] == [shown["id"]]
