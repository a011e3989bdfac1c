"""What ``make check`` makes of what pip-audit and the npm registry tell."""

import gzip
import json
import os
import subprocess
import sys

import pytest

from tests.checks.vulnerabilities import ask_npm, report
from tests.support import refusing
from tests.support.npm_registry import npm_registry

SOUND = {"name": "good", "version": "1.0", "vulns": []}
HURT = {"name": "bad", "version": "2.0", "vulns": [{"id": "PYSEC-1", "fix_versions": ["2.1"], "aliases": []}]}
NOT_FOUND = {"name": "own", "skip_reason": "not on PyPI"}
ADVISORIES = json.dumps({"mqtt-packet": [{"url": "GHSA-1", "vulnerable_versions": "<99"}]}).encode()


@pytest.mark.parametrize(
    ("packages", "code", "words"),
    [
        ([SOUND, NOT_FOUND], 0, "0 known of 1 packages"),
        ([SOUND, HURT], 1, "1 known of 2 packages"),
        ([NOT_FOUND, NOT_FOUND], 0, "nobody could be asked"),
        ([], 0, "nobody could be asked"),
    ],
)
def test_only_what_is_known_fails_a_check(
    packages: list[dict[str, object]], code: int, words: str, capsys: pytest.CaptureFixture[str]
) -> None:
    """Nobody there to ask is no reason to stop, and is not said to be good news."""
    assert report(packages, "here") == code
    told = capsys.readouterr()
    assert words in told.out
    assert ("bad 2.0 here: PYSEC-1, mended in 2.1" in told.err) == (code == 1)


@pytest.mark.parametrize(
    ("response", "code", "words"),
    [
        (b"{}", 0, "0 known"),
        (ADVISORIES, 1, "1 known"),
        (gzip.compress(ADVISORIES), 1, "1 known"),
        (b"<html>", 0, "could not be asked"),
        (b'{"error": "unknown route"}', 0, "could not be asked"),
    ],
    ids=["none", "one", "compressed", "no JSON", "other JSON"],
)
def test_the_npm_registry_is_asked_about_the_browsers_libraries(response: bytes, code: int, words: str, capsys) -> None:
    with npm_registry() as registry:
        registry.responses["/-/npm/v1/security/advisories/bulk"] = response
        assert ask_npm() == code
    asked = json.loads(registry.last_body)
    assert {"mqtt", "mqtt-packet", "preact", "uplot"} <= asked.keys()
    assert "typescript" not in asked
    told = capsys.readouterr()
    assert words in told.out
    assert ("GHSA-1" in told.err) == (code == 1)


@pytest.mark.slow
def test_what_is_installed_and_what_is_deployed_is_asked_about_and_a_machine_without_a_network_goes_on() -> None:
    """They are not the same packages. Nobody answers at that proxy."""
    pytest.importorskip("pip_audit", reason="pip-audit is not installed")
    nowhere = dict.fromkeys(("https_proxy", "http_proxy", "HTTPS_PROXY", "HTTP_PROXY"), refusing.URL)
    command = [sys.executable, "-m", "tests.checks.vulnerabilities"]
    asked = subprocess.run(command, env=os.environ | nowhere, capture_output=True, text=True, timeout=300)
    assert asked.returncode == 0, asked
    for line, where in zip(asked.stdout.splitlines(), ("here", "in the image", "in the browser"), strict=True):
        assert line.startswith(f"vulnerabilities {where}: could not be asked for: "), line
        assert "onnect" in line or "roxy" in line, line
