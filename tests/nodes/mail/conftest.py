"""Gives the nodes in virtual time a mail server."""

import pytest

from tests.nodes.mail.mailing import FakeMailer
from tests.nodes.sites.garage import Garage
from tests.nodes.stations.virtual_site import VirtualSite


@pytest.fixture
def mailer(monkeypatch: pytest.MonkeyPatch) -> FakeMailer:
    fake = FakeMailer()
    monkeypatch.setattr(VirtualSite, "mailer", fake)
    monkeypatch.setattr(Garage, "mailer", fake)
    return fake
