"""Commands on a PyYAML that was built without libyaml."""

import subprocess
import sys

import pytest

WITHOUT_LIBYAML = "import sys; sys.modules['yaml._yaml'] = None; from sim.cli import app; app()"


@pytest.mark.system
@pytest.mark.fresh_python
def test_a_run_names_libyaml_without_a_traceback(tmp_path):
    command = [sys.executable, "-c", WITHOUT_LIBYAML, "run", "smoke"]
    done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True)
    assert done.returncode == 2
    assert "built without libyaml" in done.stderr
    assert "Traceback" not in done.stderr
