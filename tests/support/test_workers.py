"""The number of workers follows the cores and the memory."""

import pytest

from tests.support.workers import WORKER_BYTES, WORKERS_MAX, available_memory_bytes, worker_count


@pytest.mark.parametrize(
    ("cores", "fitting_workers", "expected"), [(8, 20, 9), (8, 3, 3), (8, 0, 1), (64, 100, WORKERS_MAX)]
)
def test_the_scarcer_of_cores_and_memory_decides(cores, fitting_workers, expected):
    assert worker_count(cores, fitting_workers * WORKER_BYTES) == expected


@pytest.mark.parametrize(("limit", "expected_bytes"), [("max", 4_096_000), ("1000", 1000), ("9000000", 4_096_000)])
def test_a_containers_limit_bounds_the_available_memory(tmp_path, limit, expected_bytes):
    (tmp_path / "proc").mkdir()
    (tmp_path / "proc/meminfo").write_text("MemTotal:    8000 kB\nMemAvailable:    4000 kB\n")
    (tmp_path / "sys/fs/cgroup").mkdir(parents=True)
    (tmp_path / "sys/fs/cgroup/memory.max").write_text(f"{limit}\n")
    assert available_memory_bytes(tmp_path) == expected_bytes


def test_a_system_without_proc_has_memory_too(tmp_path):
    assert available_memory_bytes(tmp_path) > 0
