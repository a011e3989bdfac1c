"""A driver's bills of a partner come from the copies at the driver's home."""

import pytest

from tests.nodes.features.partners.companies import A, B, agree, driver, ok, operator, settled, station
from tests.support.waiting import until

pytestmark = pytest.mark.slow


async def test_the_home_exports_a_bill_of_a_partners_point_without_asking_the_partner(net):
    await agree(net)
    await ok(operator(net, A).send("PUT", "/v1/cards/04A1B2C3", {"driver_id": "ana"}))
    await ok(operator(net, B).send("PUT", f"/v1/tariffs/{B}.street", {"currency": "BRL", "energy": 0.4}))
    async with station(net) as at:
        await ok(operator(net, B).send("PATCH", f"/v1/points/{at.point_id}", {"tariff": "street"}))
        assert await at.charge("04A1B2C3") == "Accepted"
    await until(lambda: net.nodes[B].billing.issuer.issued.total() == 1)
    await settled(net)
    await net.stop(B)

    (cdr,) = await ok(driver(net, "ana").get(f"/v1/bills?point_id={at.point_id}&format=ocpi"))
    assert len(cdr["tariffs"]) == 1
    assert "signed_data" not in cdr
