"""The versions that the image's lock file pins."""

import re

from packaging.utils import canonicalize_name

from tests.deploy.engine import ROOT

PIN = re.compile(r"^([a-zA-Z0-9._-]+)(?:\[[^\]]*\])?==([^\s;\\]+)", re.MULTILINE)
LOCK = (ROOT / "docker" / "requirements.lock").read_text()
PINS = {canonicalize_name(name): version for name, version in PIN.findall(LOCK)}
MARKED = {canonicalize_name(line.partition("==")[0]) for line in re.findall(r"^\S+==.* ; .*$", LOCK, re.MULTILINE)}
"""Pins that are for some machines only."""
