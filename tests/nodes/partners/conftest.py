import pytest

from tests.nodes.drivers.companies import companies
from tests.nodes.partners.rivals import A, B, C


@pytest.fixture
async def net(tmp_path):
    """Two companies without an agreement."""
    async with companies(tmp_path) as running:
        yield running


@pytest.fixture
async def three(tmp_path):
    async with companies(tmp_path, (A, B, C)) as running:
        yield running
