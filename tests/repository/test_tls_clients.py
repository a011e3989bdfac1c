"""Every client gets its TLS context from ``nodes.util.tls``, because Python's default refuses home-made authorities."""

import re
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[2]


@pytest.mark.parametrize(
    ("use", "modules"),
    [
        (r"create_default_context|PROTOCOL_TLS_CLIENT|\bssl=True", {"nodes/util/tls.py"}),
        (r"ClientSession\(|aiohttp\.request\(", {"nodes/util/http_sessions.py"}),
        (r"TCPConnector\((?!ssl=)|HTTPSConnection\(|urlopen\(|\.tls_set\(", set()),
    ],
)
def test_no_other_module_builds_a_context_or_lets_a_library_build_one(use, modules):
    sources = (path for package in ("nodes", "sim", "recarga") for path in (ROOT / package).rglob("*.py"))
    assert {str(path.relative_to(ROOT)) for path in sources if re.search(use, path.read_text())} == modules
