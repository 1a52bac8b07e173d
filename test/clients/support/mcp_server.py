"""An MCP server of the official SDK for Python. `/opened` tells how many sessions it has started."""

import sys
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

from mcp.server.fastmcp import FastMCP
from starlette.requests import Request
from starlette.responses import JSONResponse

opened = 0


@asynccontextmanager
async def count_session(_: FastMCP) -> AsyncIterator[None]:
    global opened
    opened += 1
    yield


server = FastMCP("tides", port=int(sys.argv[1]), lifespan=count_session, log_level="ERROR")


@server.custom_route("/opened", methods=["GET"])
async def tell_opened(_: Request) -> JSONResponse:
    return JSONResponse(opened)


server.run("streamable-http")
