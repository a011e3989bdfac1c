"""The option ``--engine``, and the connection to a Dask cluster."""

from importlib.util import find_spec
from typing import Any

from nodes.util.extras import install_command
from sim.errors import LaboratoryError

LOCAL = "local"
WORKERS_MAX = 256
"""Maximum number of workers of the load generator."""
_DASK = "dask://"
_CONNECT_S = 10


class ClusterError(LaboratoryError):
    """A Dask cluster cannot be used."""


def engine_problem(engine: str) -> str | None:
    """Return an error message if the value of ``--engine`` can't be used, otherwise None."""
    if engine == LOCAL:
        return None
    if not engine.startswith(_DASK) or ":" not in engine.removeprefix(_DASK):
        return f"--engine {engine}: expected local, or dask://host:port"
    if find_spec("distributed") is None:
        return f"--engine dask://…: Dask is not installed: {install_command('dask')}"
    return None


def connect(engine: str) -> tuple[Any, dict[str, int]]:
    """Connect to the Dask scheduler at ``dask://host:port``. Raises ``ClusterError``.

    Returns a client, which the caller closes, and the number of threads of each Dask worker, by address.
    """
    if problem := engine_problem(engine):
        raise ClusterError(problem)
    from distributed import Client

    try:
        client = Client(f"tcp://{engine.removeprefix(_DASK)}", timeout=_CONNECT_S, set_as_default=False)
    except (OSError, ValueError) as error:
        raise ClusterError(f"{engine}: cannot be reached: {error}") from error
    if not (threads := client.nthreads()):
        client.close()
        raise ClusterError(f"{engine}: the cluster has no workers")
    return client, threads
