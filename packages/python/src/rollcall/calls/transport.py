"""Sends requests to nodes. It tries another node only if the first one provably has not run the request."""

import json
import logging
import math
import re
import time
from collections.abc import AsyncGenerator, Awaitable, Callable, Mapping
from contextlib import aclosing
from dataclasses import dataclass
from typing import Any
from urllib.parse import urlencode

import httpx2

from ..errors import RollcallError
from ..nodes import Nodes
from ..proxy import proxy_for
from ..team import without_team_key
from .connections import Body, Io
from .failures import OF_NODE, Patience, broken_call, failure_in, network_failure, refusal, summary
from .values import JsonObject, parse_json

type AsyncToken = str | Callable[[], str | Awaitable[str]]

log = logging.getLogger("rollcall")

#: A node that has answered so lately gets a call without being asked first.
FRESH_SECONDS = 1.0
#: For a connection, and for an answer that a node has at hand.
ATTEMPT_SECONDS = 5.0
#: A node writes an empty line into a stream every 10 s.
STREAM_SILENCE_SECONDS = 30.0
#: A node waits for a tunnel, for guards, and then up to 45 s for an agent.
STEP_SILENCE_SECONDS = 90.0
#: The answer to a step has a result of up to 8 MiB, and its chunks.
LINE_BYTES_MAX = 32 * 1024 * 1024


@dataclass(frozen=True, slots=True)
class Request:
    path: str
    #: For how many seconds the node may be silent.
    silence: float
    #: Without it, the request only reads.
    body: bytes | None = None


def body_of(arguments: Mapping[str, Any] | str, **members: object) -> bytes:
    """Arguments that are a JSON text, as a model writes them, stay as they are."""
    try:
        if isinstance(arguments, Mapping):
            arguments = json.dumps(dict(arguments), ensure_ascii=False, allow_nan=False, separators=(",", ":"))
        elif not isinstance(arguments, str) or not isinstance(parse_json(arguments), dict):
            raise ValueError("expected a mapping, or an object in JSON")
        # This writes half of a surrogate pair as an escape of JSON.
        return f'{json.dumps(members)[:-1]},"arguments":{arguments}}}'.encode(errors="backslashreplace")
    except (TypeError, ValueError, RecursionError) as error:
        raise RollcallError("validation_failed", f"invalid arguments: {error}", ran="no") from error


class Transport:
    """Each RollcallError that it raises has `ran`."""

    def __init__(self, io: Io, nodes: Nodes, token: AsyncToken | None) -> None:
        self.io = io
        self._nodes = nodes
        self._token = token
        self._heard: dict[str, float] = {}

    async def get(self, path: str, **query: object) -> JsonObject:
        """Reads from the first node that answers."""
        request = Request(f"{path}?{urlencode(query)}" if query else path, ATTEMPT_SECONDS)
        failures = []
        for node in self._nodes.in_order():
            try:
                [answer] = [line async for line in self._lines(node, request, is_document=True)]
            except RollcallError as error:
                if not error.retryable:
                    raise
                failures.append(error)
            else:
                for warning in answer.get("warnings", ()):
                    log.warning("%s", warning)
                return answer
        raise summary(failures)

    async def send(self, request: Request, last_has: str) -> AsyncGenerator[JsonObject]:
        """Runs a request at most once. Yields its lines, of which the last has the member `last_has`."""
        failures = []
        for node in await self._ready_nodes():
            last = None
            try:
                async with aclosing(self._lines(node, request)) as lines:
                    # Reading to the end keeps the connection for the next call.
                    async for line in lines:
                        if last_has in line:
                            last = line
                        else:
                            yield line
            except RollcallError as error:
                if last is None and error.ran == "no" and error.code in OF_NODE:
                    failures.append(error)
                    continue
                if last is None:
                    raise
            if last is None:
                raise broken_call(node, "the answer has no result")
            yield last
            return
        raise summary(failures)

    async def step(self, path: str, body: bytes, silence: float = STEP_SILENCE_SECONDS) -> JsonObject:
        """Starts, answers or cancels a task, at most once. Returns its state."""
        return [line async for line in self.send(Request(path, silence, body), "state")][-1]

    async def follow(
        self, path: Callable[[], str], patience: Patience, is_wanted: Callable[[], bool] = lambda: True
    ) -> AsyncGenerator[JsonObject]:
        """Yields the lines of a stream, and asks for it again whenever it ends or breaks. `path` has the cursor."""
        while is_wanted():
            node = None
            try:
                node = (await self._ready_nodes())[0]
                async with aclosing(self._lines(node, Request(path(), STREAM_SILENCE_SECONDS))) as lines:
                    is_whole = False
                    async for line in lines:
                        patience.on_success()
                        is_whole = "state" in line
                        yield line
                if not is_whole:
                    raise RollcallError("unreachable", f"{node}: the stream has ended early", ran="no")
            except RollcallError as error:
                # A node that is cut off from the watcher is ready all the same.
                if node is not None:
                    self._leave(node)
                if is_wanted():
                    await patience.outlast(error)

    async def _ready_nodes(self) -> list[str]:
        """Returns the nodes in the order in which to try them. A call to one that hangs could not be repeated."""
        nodes = self._nodes.in_order()
        if len(nodes) == 1 or time.monotonic() - self._heard.get(nodes[0], -math.inf) <= FRESH_SECONDS:
            return nodes
        try:
            await self.get("/ready")
        except RollcallError as error:
            # A node that is not ready for everything may still pass calls.
            if error.status is None:
                raise
        return self._nodes.in_order()

    def _leave(self, node: str) -> None:
        """Lets the next request begin at another node."""
        nodes = self._nodes.in_order()
        if nodes[0] == node:
            self._nodes.current = nodes[1 % len(nodes)]
        self._heard.clear()

    async def _lines(self, node: str, request: Request, *, is_document: bool = False) -> AsyncGenerator[JsonObject]:
        """Yields the lines of one answer of one node. A document counts as one line."""
        only_reads = request.body is None
        try:
            proxy = proxy_for(node)
            prepared = _prepared(node, request, await self._credentials())
        except (OSError, httpx2.InvalidURL) as error:
            raise RollcallError("unreachable", f"{node}: {error}", ran="no") from None
        try:
            response, body = await self.io.open(prepared, proxy)
            async with aclosing(body):
                reader = _Reader(body)
                if not response.is_success:
                    # A proxy that refuses may reset the connection within its page, which must not hide the status.
                    is_page = response.headers.get("content-type", "").startswith("text/html")
                    raise refusal(response, b"" if is_page else await reader.rest(), node, proxy, only_reads=only_reads)
                self._nodes.current = node
                if is_document:
                    yield self._take(await reader.rest(), node, response)
                while (text := await reader.line()) is not None:
                    # An empty line only shows that the node is there.
                    if line := self._take(text or b"{}", node, response):
                        yield line
        except (httpx2.HTTPError, OSError) as error:
            self._heard.pop(node, None)
            raise network_failure(error, node, proxy, only_reads=only_reads) from error
        except RollcallError as error:
            if error.code in OF_NODE or error.code == "call_interrupted":
                self._heard.pop(node, None)
            raise

    def _take(self, text: bytes, node: str, response: httpx2.Response) -> JsonObject:
        line = parse_json(text)
        if not isinstance(line, dict):
            raise httpx2.DecodingError("expected a JSON object; check that this is a registry")
        if failure := failure_in(line, response):
            raise failure
        self._heard[node] = time.monotonic()
        return line

    async def _credentials(self) -> dict[str, str]:
        try:
            token = await self.io.settle(self._token()) if callable(self._token) else self._token
            # A token from a file often ends with a line break.
            token = (token or "").strip()
        except Exception as error:
            raise RollcallError("unauthenticated", f"cannot get the token: {error}", ran="no") from error
        # The error about an invalid header would quote the token.
        if not re.fullmatch(r"[!-~]*", token):
            raise RollcallError("unauthenticated", "invalid token: expected one word of ASCII characters", ran="no")
        return {"Authorization": f"Bearer {without_team_key(token)}"} if token else {}


def _prepared(node: str, request: Request, credentials: dict[str, str]) -> httpx2.Request:
    # A proxy that compresses would hold lines back.
    headers = {"Accept-Encoding": "identity", "User-Agent": "rollcall-python", **credentials}
    if request.body is not None:
        headers["Content-Type"] = "application/json"
    return httpx2.Request(
        "GET" if request.body is None else "POST",
        node + request.path,
        headers=headers,
        content=request.body,
        extensions={"timeout": {"connect": ATTEMPT_SECONDS, "read": request.silence, "write": request.silence}},
    )


class _Reader:
    """Reads a body with a limit on the memory that it takes."""

    def __init__(self, body: Body) -> None:
        self._body = body
        self._buffer = bytearray()

    async def line(self) -> bytes | None:
        """Returns None at the end, and drops a line that is cut off there."""
        searched = 0
        while (end := self._buffer.find(b"\n", searched)) < 0:
            searched = len(self._buffer)
            if not await self._fill():
                return None
        return self._buffer.take_bytes(end + 1).strip()

    async def rest(self) -> bytes:
        while await self._fill():
            pass
        return self._buffer.take_bytes()

    async def _fill(self) -> bool:
        if len(self._buffer) > LINE_BYTES_MAX:
            raise httpx2.DecodingError(f"the answer exceeds {LINE_BYTES_MAX} bytes")
        chunk = await self._body.read()
        self._buffer += chunk or b""
        return chunk is not None
