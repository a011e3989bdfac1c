"""Baseline with the usual design: FastAPI, a synchronous SQLAlchemy session, a row lock per reservation.

``python -m bench.row_lock_server PORT URL [--defaults]`` serves the routes of the legacy API (``POST /``, ``GET /``,
``POST /reservar``). The endpoints are ``async def`` with a sync session, so every query blocks the event loop: measured, that is
as fast as a thread pool on PostgreSQL, and faster on SQLite. With ``--defaults`` the database is opened by
``create_engine(url)`` alone and the endpoints run in FastAPI's threads, which then poll SQLite's write lock.

Where there was a choice, it favours the baseline:

- ``nome`` is indexed; what is read after a commit is not read again (``expire_on_commit=False``).
- The session of the ``async def`` endpoints comes from an async dependency, which spares two hops through the pool.
- SQLite: WAL and ``synchronous=FULL`` (as durable as a node), ``BEGIN IMMEDIATE`` (it has no row locks and ignores
  ``FOR UPDATE``), one pooled connection.
- No MQTT, forwarding, idempotency, overlap test or authentication.
- ``disponivel`` stays true, so that every request does the work of a first reservation: lock the row, check it, insert a
  reservation, update the row, commit. The original takes a posto for a day, and answers the cheaper 409 from then on.

``SKIP LOCKED`` answers 409 for a posto that another request is just reserving: compare 2xx per second.
"""

import os
import sys
import tempfile
import urllib.parse
import urllib.request
from collections.abc import AsyncIterator, Iterator
from contextlib import contextmanager
from datetime import UTC, datetime, timedelta
from functools import partial
from typing import Annotated, Any

from fastapi import Depends, FastAPI, HTTPException, Request
from pydantic import BaseModel
from sqlalchemy import Engine, ForeignKey, create_engine, event, select
from sqlalchemy.orm import DeclarativeBase, Mapped, Session, mapped_column

from bench.contestant import Contestant, contestant, nothing_else
from bench.load import MakeRequest, encode_request
from bench.postgres import Postgres
from bench.serving import serve
from sim.worlds.process import free_port

BUSY_TIMEOUT_MS = 30_000
RESPONSES = frozenset({200, 409})  # 409: another request was just reserving the posto


class Base(DeclarativeBase):
    pass


class Posto(Base):
    __tablename__ = "postos"

    id: Mapped[int] = mapped_column(primary_key=True)
    nome: Mapped[str] = mapped_column(unique=True, index=True)
    localizacao: Mapped[str]
    potencia_maxima: Mapped[float]
    tipo_conector: Mapped[str]
    preco_kwh: Mapped[float]
    disponivel: Mapped[bool] = mapped_column(default=True)
    em_manutencao: Mapped[bool] = mapped_column(default=False)
    ultima_atualizacao: Mapped[datetime]


class Reserva(Base):
    __tablename__ = "reservas"

    id: Mapped[int] = mapped_column(primary_key=True)
    posto_id: Mapped[int] = mapped_column(ForeignKey("postos.id"), index=True)
    cliente: Mapped[str]
    inicio: Mapped[datetime]
    fim: Mapped[datetime]


class Pedido(BaseModel):
    server_id: str
    nome_posto: str
    nome_cliente: str


def session_of(request: Request) -> Session:
    # autoflush off: nothing here reads what it has just written
    return Session(request.app.state.engine, expire_on_commit=False, autoflush=False)


async def session_on_loop(request: Request) -> AsyncIterator[Session]:
    with session_of(request) as session:
        yield session


def session_in_thread(request: Request) -> Iterator[Session]:
    with session_of(request) as session:
        yield session


SessionOnLoop = Annotated[Session, Depends(session_on_loop)]
SessionInThread = Annotated[Session, Depends(session_in_thread)]


def create(
    session: Session, nome: str, localizacao: str, potencia_maxima: float, tipo_conector: str, preco_kwh: float
) -> dict[str, Any]:
    posto = Posto(
        nome=nome,
        localizacao=localizacao,
        potencia_maxima=potencia_maxima,
        tipo_conector=tipo_conector,
        preco_kwh=preco_kwh,
        disponivel=True,
        ultima_atualizacao=datetime.now(UTC).replace(tzinfo=None),
    )
    session.add(posto)
    session.commit()
    ponto = {"id": posto.id, "nome": nome, "localizacao": localizacao, "disponivel": posto.disponivel}
    return {"mensagem": "Posto criado com sucesso", "ponto": ponto}


def list_all(session: Session, disponivel: bool | None, em_manutencao: bool | None) -> list[dict[str, Any]]:
    query = select(Posto)
    if disponivel is not None:
        query = query.where(Posto.disponivel == disponivel)
    if em_manutencao is not None:
        query = query.where(Posto.em_manutencao == em_manutencao)
    columns = [column.key for column in Posto.__table__.columns]
    return [{name: getattr(posto, name) for name in columns} for posto in session.scalars(query)]


def reserve(session: Session, pedido: Pedido) -> dict[str, Any]:
    query = select(Posto).where(Posto.nome == pedido.nome_posto).with_for_update(skip_locked=True)
    posto = session.scalars(query).first()
    if posto is None or not posto.disponivel or posto.em_manutencao:
        raise refusal(session, posto, pedido.nome_posto)
    inicio = datetime.now(UTC).replace(tzinfo=None)
    reserva = Reserva(posto_id=posto.id, cliente=pedido.nome_cliente, inicio=inicio, fim=inicio + timedelta(days=1))
    session.add(reserva)
    posto.ultima_atualizacao = inicio
    session.commit()
    return {
        "message": "Posto reservado com sucesso",
        "dados_reserva": {
            "posto": posto.nome,
            "cliente": reserva.cliente,
            "inicio": reserva.inicio.isoformat(),
            "fim": reserva.fim.isoformat(),
        },
    }


def refusal(session: Session, posto: Posto | None, nome: str) -> HTTPException:
    known = posto is not None or session.scalar(select(Posto.id).where(Posto.nome == nome)) is not None
    # Frees the row and the connection now: the session is closed in a thread only after the response, and threads that
    # wait for the connection could keep that thread from ever running.
    session.rollback()
    return HTTPException(409, "Posto indisponível") if known else HTTPException(404, "Posto não encontrado")


async def criar(
    session: SessionOnLoop, nome: str, localizacao: str, potencia_maxima: float, tipo_conector: str, preco_kwh: float
) -> dict[str, Any]:
    return create(session, nome, localizacao, potencia_maxima, tipo_conector, preco_kwh)


async def listar(
    session: SessionOnLoop, disponivel: bool | None = None, em_manutencao: bool | None = None
) -> list[dict[str, Any]]:
    return list_all(session, disponivel, em_manutencao)


async def reservar(session: SessionOnLoop, pedido: Pedido) -> dict[str, Any]:
    return reserve(session, pedido)


def criar_in_thread(
    session: SessionInThread, nome: str, localizacao: str, potencia_maxima: float, tipo_conector: str, preco_kwh: float
) -> dict[str, Any]:
    return create(session, nome, localizacao, potencia_maxima, tipo_conector, preco_kwh)


def listar_in_thread(
    session: SessionInThread, disponivel: bool | None = None, em_manutencao: bool | None = None
) -> list[dict[str, Any]]:
    return list_all(session, disponivel, em_manutencao)


def reservar_in_thread(session: SessionInThread, pedido: Pedido) -> dict[str, Any]:
    return reserve(session, pedido)


def open_engine(url: str, *, defaults: bool = False) -> Engine:
    """Open the database and create its tables."""
    if defaults or not url.startswith("sqlite"):
        engine = create_engine(url)
    else:
        engine = create_engine(url, pool_size=1, max_overflow=0, pool_timeout=BUSY_TIMEOUT_MS / 1000)
        event.listen(engine, "connect", configure_sqlite)
        event.listen(engine, "begin", lambda connection: connection.exec_driver_sql("BEGIN IMMEDIATE"))
    Base.metadata.create_all(engine)
    return engine


def configure_sqlite(connection: Any, _record: object) -> None:
    connection.isolation_level = None  # transactions begin where SQLAlchemy says, not at the first INSERT
    for pragma in ("journal_mode=WAL", "synchronous=FULL", f"busy_timeout={BUSY_TIMEOUT_MS}"):
        connection.execute(f"PRAGMA {pragma}")


def create_app(engine: Engine, *, threads: bool) -> FastAPI:
    app = FastAPI()
    app.state.engine = engine
    app.add_api_route("/", criar_in_thread if threads else criar, methods=["POST"])
    app.add_api_route("/", listar_in_thread if threads else listar, methods=["GET"])
    app.add_api_route("/reservar", reservar_in_thread if threads else reservar, methods=["POST"])
    return app


@contextmanager
def row_lock_server(points: int, *, server: Postgres | None = None, defaults: bool = False) -> Iterator[Contestant]:
    """Start the server on a SQLite file or on a new database of ``server``, and create its postos."""
    with tempfile.TemporaryDirectory(prefix="recarga-row-lock-") as folder:
        port = free_port()
        url = f"sqlite:///{folder}/baseline.db" if server is None else server.new_database(f"row_lock_{port}")
        argv = [sys.executable, "-m", "bench.row_lock_server", str(port), url, *(["--defaults"] if defaults else [])]
        name = f"row locks, {'SQLite' if server is None else 'PostgreSQL'}{', default settings' if defaults else ''}"
        accept = RESPONSES | {500} if defaults else RESPONSES  # 500: "database is locked"
        helper_cpu_s = nothing_else if server is None else server.cpu_s
        requests = partial(new_requests, points)
        with contestant(name, argv, port, requests, accept=accept, helper_cpu_s=helper_cpu_s) as baseline:
            create_postos(port, points)
            yield baseline


def new_requests(points: int) -> MakeRequest:
    """Requests are spread evenly over the postos, in scattered order."""
    start = int.from_bytes(os.urandom(4))

    def make_request(index: int) -> bytes:
        # A multiplier of the golden ratio spreads any run of indices evenly over the postos.
        posto = ((start + index) * 0x9E3779B1 >> 8) % points
        body = f'{{"server_id":"server1","nome_posto":"posto-{posto}","nome_cliente":"cliente-{index % 1000}"}}'
        return encode_request("/reservar", body.encode())

    return make_request


def create_postos(port: int, points: int) -> None:
    """Create the postos over HTTP."""
    for number in range(points):
        posto = {
            "nome": f"posto-{number}",
            "localizacao": "Centro",
            "potencia_maxima": 50,
            "tipo_conector": "CCS2",
            "preco_kwh": 1.5,
        }
        url = f"http://127.0.0.1:{port}/?{urllib.parse.urlencode(posto)}"
        with urllib.request.urlopen(urllib.request.Request(url, method="POST")) as response:
            response.read()


def main() -> None:
    """Serve on the port of the command line."""
    port, url, *options = sys.argv[1:]
    defaults = options == ["--defaults"]
    serve(create_app(open_engine(url, defaults=defaults), threads=defaults), int(port))


if __name__ == "__main__":
    main()
