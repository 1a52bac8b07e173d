"""An ordinary FastAPI service. Prints its port, and serves until it is ended."""

import socket
from typing import Annotated

import uvicorn
from fastapi import Cookie, FastAPI, Form, Header, HTTPException, Query, Response
from pydantic import BaseModel, Field

app = FastAPI(title="Orders")


class Part(BaseModel):
    id: int = Field(gt=0)
    note: str | None = None
    parts: list[Part] = []


@app.get("/orders/{id}", operation_id="get_order")
def get_order(
    id: str,
    tag: Annotated[list[str] | None, Query()] = None,
    x_note: Annotated[str | None, Header()] = None,
    theme: Annotated[str | None, Cookie()] = None,
):
    if id == "0":
        raise HTTPException(404, "no such order")
    return {"id": id, "tags": tag, "note": x_note, "theme": theme}


@app.get("/orders/{id}/card", operation_id="read_card")
def read_card(id: str):
    return {"card": "not offered"}


@app.post("/orders", operation_id="add_order", status_code=201)
def add_order(part: Part):
    return part


@app.delete("/orders/{id}", operation_id="delete_order", status_code=204)
def delete_order(id: str):
    return Response(status_code=204)


@app.post("/search", operation_id="search_order")
def search_order(text: Annotated[str, Form()], tag: Annotated[list[str], Form()]):
    return [text, *tag]


listener = socket.create_server(("127.0.0.1", 0))
print(listener.getsockname()[1], flush=True)
uvicorn.Server(uvicorn.Config(app, log_level="error")).run([listener])
