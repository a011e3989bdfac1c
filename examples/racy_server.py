"""A reservation server with a double booking: it checks, and then writes (docs/tutorials/test_your_server.md).

Start it with: uvicorn --app-dir examples racy_server:app --port 8000
"""

import os
from contextlib import suppress

from fastapi import APIRouter, FastAPI, HTTPException
from sqlalchemy.exc import OperationalError
from sqlmodel import Field, Session, SQLModel, create_engine, select


class Posto(SQLModel, table=True):
    """A charging point."""

    nome: str = Field(primary_key=True)
    disponivel: bool = True
    cliente: str | None = None


class Reserva(SQLModel):
    """A request to reserve. There is one server, so ``server_id`` is ignored."""

    nome_posto: str
    nome_cliente: str


engine = create_engine(os.environ.get("DATABASE_URL", "sqlite:///postos.db"))
with suppress(OperationalError):  # another worker has just created the table
    SQLModel.metadata.create_all(engine)
points = APIRouter()


@points.post("/")
def criar(posto: Posto) -> dict[str, str]:
    """Create a point."""
    with Session(engine) as session:
        session.add(posto)
        session.commit()
    return {"message": "Posto criado"}


@points.get("/")
def listar() -> list[Posto]:
    """List all points."""
    with Session(engine) as session:
        return list(session.exec(select(Posto)))


app = FastAPI()
app.include_router(points)


@app.post("/reservar")
def reservar(reserva: Reserva) -> dict[str, str]:
    """Reserve a point. SQLite has no FOR UPDATE, and SQLAlchemy leaves it out without a word."""
    with Session(engine) as session:
        posto = session.get(Posto, reserva.nome_posto, with_for_update=True)
        if posto is None:
            raise HTTPException(404, "Posto não encontrado")
        if not posto.disponivel:  # the check
            raise HTTPException(409, "Posto ocupado")
        posto.disponivel = False
        posto.cliente = reserva.nome_cliente
        session.commit()  # the write
    return {"message": "Reserva realizada"}
