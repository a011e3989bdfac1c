"""Result files are replaced atomically."""

import pytest

from sim.files import replacing


def test_an_interrupted_write_keeps_the_old_file_and_leaves_no_other(tmp_path):
    def write_half(path):
        with replacing(path) as written:
            written.write_text("half")
            raise KeyboardInterrupt

    table = tmp_path / "table.csv"
    table.write_text("old")
    with pytest.raises(KeyboardInterrupt):
        write_half(table)
    assert {path.name: path.read_text() for path in tmp_path.iterdir()} == {"table.csv": "old"}
