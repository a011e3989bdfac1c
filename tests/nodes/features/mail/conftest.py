"""Gives the nodes in virtual time a mail server."""

import pytest

from tests.nodes.features.mail.mailing import FakeMailer
from tests.nodes.features.site_power.garage import Garage
from tests.nodes.features.stations.virtual_site import VirtualSite


@pytest.fixture
def mailer(monkeypatch, caplog):
    """The sender only logs its own errors, so they are looked for afterwards."""
    fake = FakeMailer()
    monkeypatch.setattr(VirtualSite, "mailer", fake)
    monkeypatch.setattr(Garage, "mailer", fake)
    yield fake
    assert not [record.exc_info for record in caplog.get_records("call") if record.exc_info]
