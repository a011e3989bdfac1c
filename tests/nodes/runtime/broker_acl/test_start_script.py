"""The script that runs Mosquitto in containers (docker/mosquitto/run)."""

import os
import shutil
import signal
import subprocess
import sys
from contextlib import suppress

import pytest

from tests.deploy.patience import PATIENCE_S, POLL_S
from tests.nodes.runtime.broker_acl.mosquitto import ROOT
from tests.support.waiting import until

# The real broker is too quick to be caught in its start. This one is held there until the script has had some turns.
_SLOW_TO_START = """#!/bin/sh
echo new > {folder}/kept/acl
echo > {folder}/turns
until [ "$(wc -l < {folder}/turns)" -gt 2 ]; do {sleep} 0.01; done
trap 'cp {folder}/own/acl {folder}/loaded' HUP
while true; do {sleep} 0.01; done
"""
_COUNTING_SLEEP = "#!/bin/sh\necho >> {folder}/turns\nexec {sleep} 0.01\n"


@pytest.fixture
def heeded_sighup():
    """A shell can't trap a signal that is ignored when it starts, as under nohup."""
    before = signal.signal(signal.SIGHUP, signal.SIG_DFL)
    yield
    signal.signal(signal.SIGHUP, before)


@pytest.mark.usefixtures("heeded_sighup")
@pytest.mark.skipif(sys.platform != "linux", reason="the script reads /proc")
async def test_a_list_that_changes_during_the_start_is_loaded_and_does_not_end_the_broker(tmp_path):
    for name in ("bin", "kept"):
        (tmp_path / name).mkdir()
    for name in ("acl", "passwords"):
        (tmp_path / "kept" / name).write_text("old\n")
    for name, text in (("mosquitto", _SLOW_TO_START), ("sleep", _COUNTING_SLEEP)):
        (tmp_path / "bin" / name).write_text(text.format(folder=tmp_path, sleep=shutil.which("sleep")))
        (tmp_path / "bin" / name).chmod(0o755)
    command = ["sh", ROOT / "docker/mosquitto/run", "unused.conf", tmp_path / "kept", tmp_path / "own"]
    environment = {"PATH": f"{tmp_path / 'bin'}:{os.environ['PATH']}"}
    loaded = tmp_path / "loaded"

    with subprocess.Popen(command, env=environment, start_new_session=True) as script:

        async def is_decided():
            return script.poll() is not None or (loaded.exists() and loaded.read_text() == "new\n")

        try:
            await until(is_decided, within_s=PATIENCE_S, every_s=POLL_S)
            assert script.poll() is None
        finally:
            with suppress(ProcessLookupError):
                os.killpg(script.pid, signal.SIGKILL)
