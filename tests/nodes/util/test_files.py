"""A file is whole or as it was, and nobody reads it whom its mode does not let."""

import os
from pathlib import Path

import pytest

from nodes.util.files import PRIVATE, read_secret, replacing, write_whole


def test_it_takes_the_place_of_the_one_before_with_its_own_mode(tmp_path: Path) -> None:
    """A secret that was readable for all stays so for nobody who opens it anew."""
    path = tmp_path / "a" / "secret"
    path.parent.mkdir()
    path.write_bytes(b"old")
    path.chmod(0o644)
    write_whole(path, b"new", mode=0o600)
    assert path.read_bytes() == b"new"
    assert path.stat().st_mode & 0o777 == 0o600
    assert [each.name for each in path.parent.iterdir()] == ["secret"]


def test_the_umask_takes_nothing_from_the_mode(tmp_path: Path) -> None:
    """The broker reads its files as another user."""
    before = os.umask(0o077)
    try:
        write_whole(tmp_path / "new" / "acl", b"x", mode=0o644)
    finally:
        os.umask(before)
    assert (tmp_path / "new" / "acl").stat().st_mode & 0o777 == 0o644


def test_what_cannot_be_put_there_leaves_nothing(tmp_path: Path) -> None:
    """Drafts hold secrets, too."""
    (tmp_path / "taken").mkdir()
    with pytest.raises(OSError, match="taken"):
        write_whole(tmp_path / "taken", b"secret", mode=0o600)
    assert [each.name for each in tmp_path.iterdir()] == ["taken"]


def test_a_draft_is_beside_it_and_for_its_reader_alone(tmp_path: Path) -> None:
    """Another file system could not put it there at once."""
    with replacing(tmp_path / "keys.json", mode=0o640) as draft:
        assert draft.parent == tmp_path
        assert draft.stat().st_mode & 0o777 == 0o600


def test_an_interrupted_write_keeps_the_old_file_and_leaves_no_other(tmp_path: Path) -> None:
    def write_half(path: Path) -> None:
        with replacing(path) as draft:
            draft.write_text("half")
            raise KeyboardInterrupt

    table = tmp_path / "table.csv"
    table.write_text("old")
    with pytest.raises(KeyboardInterrupt):
        write_half(table)
    assert {path.name: path.read_text() for path in tmp_path.iterdir()} == {"table.csv": "old"}


def test_a_secret_is_read_without_byte_order_mark_and_line_end(tmp_path: Path) -> None:
    (tmp_path / "token").write_bytes(b"\xef\xbb\xbfabc.def\r\n")
    assert read_secret(tmp_path / "token") == "abc.def"


def test_a_secret_in_another_encoding_is_refused_with_advice(tmp_path: Path) -> None:
    (tmp_path / "token").write_text("abc.def", "utf-16")
    with pytest.raises(OSError, match="save the file as UTF-8"):
        read_secret(tmp_path / "token")


def test_a_private_file_is_written_where_modes_cannot_be_changed(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """An SMB share that is mounted for another user refuses every change of mode."""

    def refuse(*_: object) -> None:
        raise PermissionError

    monkeypatch.setattr(os, "chmod", refuse)
    monkeypatch.setattr(os, "fchmod", refuse)
    write_whole(tmp_path / "copy.db", b"bills", mode=PRIVATE)
    assert (tmp_path / "copy.db").read_bytes() == b"bills"
    assert (tmp_path / "copy.db").stat().st_mode & 0o777 == PRIVATE
