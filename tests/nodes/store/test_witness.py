"""The rule by which a start judges its database, and the witness's file."""

import os

import pytest

from nodes.store.witness import Doubt, Position, Witness, WitnessFile, find_doubt

SEEN = Position(created_ms=1_000, restored_ms=2_000, epoch=5, id_epoch=77, commits=40, last_bill=9)
NEXT_RUN = {"epoch": 6, "id_epoch": 78, "commits": 0}
CLOSED = None


@pytest.mark.parametrize(
    ("changes", "open_at", "place", "doubt"),
    [
        ({}, "", "", None),
        ({"commits": 41, "last_bill": 10}, "old", "new", None),
        (NEXT_RUN, CLOSED, "", None),
        (NEXT_RUN, "here", "here", None),
        (NEXT_RUN, "old", "new", Doubt.UNPROVEN),
        (NEXT_RUN, "", "", Doubt.UNPROVEN),
        ({"restored_ms": 3_000, "epoch": 2, "id_epoch": 78}, CLOSED, "", None),
        ({"restored_ms": 0, "epoch": 9}, CLOSED, "", Doubt.BEHIND),
        ({"commits": 39}, CLOSED, "", Doubt.BEHIND),
        ({"epoch": 4, "commits": 99}, "here", "here", Doubt.BEHIND),
        (NEXT_RUN | {"last_bill": 8}, CLOSED, "", Doubt.BEHIND),
        ({"created_ms": 1_001}, CLOSED, "", Doubt.OTHER),
        ({"id_epoch": 78, "commits": 99}, CLOSED, "", Doubt.OTHER),
    ],
)
def test_a_database_needs_a_proof_and_must_agree_with_the_witness(changes, open_at, place, doubt):
    assert find_doubt(SEEN._replace(**changes), open_at, SEEN, place) is doubt


def test_without_a_witness_the_other_two_proofs_count():
    doubts = [find_doubt(SEEN, open_at, None, "here") for open_at in (CLOSED, "here", "there")]
    assert doubts == [None, None, Doubt.UNPROVEN]


@pytest.mark.parametrize(
    ("changes", "is_noted"),
    [({"commits": 41}, True), ({"commits": 39}, False), ({"epoch": 4}, False), ({"created_ms": 1, "epoch": 1}, True)],
)
def test_a_standby_keeps_its_evidence_against_an_older_state(changes, is_noted):
    witness = Witness()
    witness.watch(SEEN)
    witness.watch(SEEN._replace(**changes))
    assert (witness.read() != SEEN) == is_noted


def noted(path, *positions):
    witness = WitnessFile(path)
    for position in positions:
        witness.note(position)
    witness.close()
    return witness


def test_only_the_first_position_of_a_run_is_synced(tmp_path, monkeypatch):
    synced = []
    monkeypatch.setattr(os, "fsync", synced.append)
    later = SEEN._replace(**NEXT_RUN)
    path = tmp_path / "new" / "a.witness"
    noted(path, SEEN, SEEN._replace(commits=41), later, later._replace(commits=1))
    assert len(synced) == 4  # the file and its folder, for two runs
    assert WitnessFile(path).read() == later._replace(commits=1)


def test_a_standby_that_shares_the_file_writes_nothing_while_the_file_is_up_to_date(tmp_path):
    noted(tmp_path / "a.witness", SEEN)
    standby = WitnessFile(tmp_path / "a.witness")
    standby.watch(SEEN)
    assert standby.position is None


def test_a_damaged_file_is_no_witness_and_is_replaced(tmp_path):
    path = tmp_path / "a.witness"
    noted(path, SEEN)
    line = path.read_bytes()
    for damaged in (b"", line[:50], line.replace(b"40", b"90"), bytes(len(line)), b"\xff" * 500, line * 2):
        path.write_bytes(damaged)
        assert WitnessFile(path).read() is None
        noted(path, SEEN)
        assert path.read_bytes() == line


def test_a_file_that_cannot_be_written_gives_one_warning_and_memory_takes_its_place(tmp_path, monkeypatch, caplog):
    def refuse(*_):
        raise OSError(30, "Read-only file system")

    path = tmp_path / "a.witness"
    noted(path, SEEN)
    later = SEEN._replace(**NEXT_RUN)
    with monkeypatch.context() as patch:
        patch.setattr(os, "open", refuse)  # permissions don't stop root
        witness = noted(path, SEEN, SEEN._replace(commits=41), later)
    assert witness.read() == later
    assert [record.levelname for record in caplog.records] == ["WARNING"]
    assert str(path) in caplog.text
