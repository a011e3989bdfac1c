import pytest

from tests.nodes.features.drivers.companies import companies
from tests.nodes.features.partners.companies import A, B, C, agree, charge, driver, last_bill


@pytest.fixture
async def net(tmp_path):
    """Two companies without an agreement."""
    async with companies(tmp_path) as running:
        yield running


@pytest.fixture
async def three(tmp_path):
    async with companies(tmp_path, (A, B, C)) as running:
        yield running


@pytest.fixture
async def bill(net):
    """B's first bill, for 10 kWh of A's driver."""
    await agree(net)
    await charge(net, driver(net, "ana"), "server2.a")
    return await last_bill(net)


@pytest.fixture
def one_running_month(monkeypatch):
    """Keep a test the same on a month's last day, when nodes otherwise accept that the next month has begun somewhere."""
    monkeypatch.setattr("nodes.features.partners.agreements._DAY_MS", 0)
