"""The option ``--allow-origin``. ``tests/nodes/web/test_other_origins.py`` tries the option in a browser."""

import pytest

from nodes.api.server.cross_origin import parse_origins
from nodes.config import Limits
from nodes.errors import ConfigError
from tests.nodes.running import POINT, running_node

APP = "https://app.example.org"


def test_origins_are_spelt_as_browsers_send_them():
    texts = ["HTTPS://App.Example.org:443/, http://[::1]:5173", "capacitor://localhost", "https://bücher.example"]
    assert parse_origins(texts) == (APP, "http://[::1]:5173", "capacitor://localhost", "https://xn--bcher-kva.example")


@pytest.mark.parametrize("text", ["*", "null", "localhost:5173", "https://*.example.org", f"{APP}/a", f"{APP}:x"])
def test_what_is_no_origin_is_refused(text):
    with pytest.raises(ConfigError, match="expected a page's scheme, host and port"):
        parse_origins([text])


async def test_other_origins_are_refused_as_without_the_option(tmp_path):
    async with running_node(tmp_path, limits=Limits(allowed_origins=(APP,))) as client:
        for origin in ("null", f"{APP}.test", f"{APP}:8443", "http://app.example.org"):
            headers = {"Origin": origin, "Access-Control-Request-Method": "POST"}
            for method, status in (("OPTIONS", 405 if origin == "null" else 403), ("POST", 403)):
                reply = await client.send(method, "/v1/points", {"id": "a", **POINT}, headers=headers)
                assert (reply.status, "Access-Control-Allow-Origin" in reply.headers) == (status, False)
