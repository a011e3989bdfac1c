"""The mend that holds for any number of processes: the database checks and writes in one statement.

Start it with: uvicorn --app-dir examples mended_server:app --port 8000 --workers 2
"""

from fastapi import FastAPI, HTTPException
from racy_server import Posto, Reserva, engine, points
from sqlmodel import Session, col, update

app = FastAPI()
app.include_router(points)


@app.post("/reservar")
def reservar(reserva: Reserva) -> dict[str, str]:
    """Reserve a point if it is still free."""
    if_free = update(Posto).where(col(Posto.nome) == reserva.nome_posto, col(Posto.disponivel))
    with Session(engine) as session:
        changed = session.exec(if_free.values(disponivel=False, cliente=reserva.nome_cliente)).rowcount
        session.commit()
        if changed:
            return {"message": "Reserva realizada"}
        if session.get(Posto, reserva.nome_posto) is None:
            raise HTTPException(404, "Posto não encontrado")
    raise HTTPException(409, "Posto ocupado")
