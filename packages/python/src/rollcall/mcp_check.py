"""Checks an MCP server of any generation and transport. Reads a bounded amount, and opens no session if it can."""

import json
import time
from collections.abc import Iterator
from contextlib import suppress
from http.client import HTTPException
from typing import Any, NamedTuple
from urllib.error import HTTPError
from urllib.parse import urljoin
from urllib.request import OpenerDirector, Request

VERSION = "2026-07-28"
UNSUPPORTED_VERSION = -32022
BYTES_MAX = 2 * 1024 * 1024
REDIRECTS_MAX = 5
_CLIENT = {"name": "rollcall", "version": "1"}
_META = {"io.modelcontextprotocol/protocolVersion": VERSION, "io.modelcontextprotocol/clientCapabilities": {}}
_POST = {"Accept": "application/json, text/event-stream", "Content-Type": "application/json"}
#: Python's server opens a session for every request that names none, also for one that it rejects.
_NO_SESSION = {"Mcp-Session-Id": "00000000-0000-4000-8000-000000000000"}


def _message(method: str, params: dict[str, Any]) -> bytes:
    return json.dumps({"jsonrpc": "2.0", "id": 1, "method": method, "params": params}).encode()


#: Body, headers, and the member of the result that proves MCP. The newest generation comes first.
_GREETINGS: tuple[tuple[bytes | None, dict[str, str], str], ...] = (
    (
        _message("server/discover", {"_meta": _META}),
        {**_POST, "MCP-Protocol-Version": VERSION, "Mcp-Method": "server/discover", **_NO_SESSION},
        "supportedVersions",
    ),
    (
        _message("initialize", {"protocolVersion": "2025-06-18", "capabilities": {}, "clientInfo": _CLIENT}),
        _POST,
        "protocolVersion",
    ),
    (None, {"Accept": "text/event-stream"}, ""),
)
#: Body and headers.
_Ask = tuple[bytes | None, dict[str, str]]
#: Requests that open no session. A bridge without sessions starts a process for every POST, so the GET comes first.
_GET: _Ask = (None, {"Accept": "application/json", **_NO_SESSION})
_PING: _Ask = (_message("ping", {}), {**_POST, **_NO_SESSION})
#: Several libraries refuse an unknown session in plain words. A web page is longer.
REFUSAL_BYTES_MAX = 300
#: What a proxy answers for a server that is gone.
PROXY_ERRORS = (502, 503, 504)
ASKS_FOR_LOGIN = (401, 403)
FIRST_ASK_SECONDS = 2.0


class _Reply(NamedTuple):
    is_alive: bool
    #: Status and media type.
    shape: tuple[int, str]


class McpCheck:
    """Sends a request that the server refuses or answers by itself. Any JSON-RPC answer proves life, also an error."""

    def __init__(self, opener: OpenerDirector, url: str, timeout: float) -> None:
        self._opener, self._url, self._timeout = opener, url, timeout
        #: The request that suits the server, once that is known.
        self._ask: _Ask | None = None
        #: Of a server without a JSON-RPC answer: the shape of its answer at a time when it proved to be an MCP server.
        self._usual: tuple[int, str] | None = None

    def problem(self) -> str | None:
        """Like `mcp_problem`. Greets only a server whose answers tell nothing without a session."""
        is_sse = False
        if self._ask is None:
            # A server that takes the GET for a stream may stay silent. The POST reports other failures.
            with suppress(OSError, HTTPException):
                first = self._reply(_GET, FIRST_ASK_SECONDS)
                is_sse = first.is_alive and first.shape[1] == "text/event-stream"
                if first.is_alive and not is_sse:
                    return self._passed(_GET, first)
        ask = self._ask or _PING
        reply = self._reply(ask, self._timeout)
        if reply.is_alive or reply.shape == self._usual:
            return self._passed(ask, reply)
        if reply.shape[0] in PROXY_ERRORS:
            return f"{self._url} answered {reply.shape[0]}"
        problem = None if is_sse else mcp_problem(self._opener, self._url, self._timeout)
        if problem is None:
            self._ask, self._usual = _PING, (reply if ask is _PING else self._reply(_PING, self._timeout)).shape
        return problem

    def _passed(self, ask: _Ask, reply: _Reply) -> str | None:
        # A proxy that asks for a login does not show what the server behind it answers.
        if reply.shape[0] not in ASKS_FOR_LOGIN:
            self._ask = ask
        return None

    def _reply(self, ask: _Ask, timeout: float) -> _Reply:
        deadline = time.monotonic() + timeout
        with _open(self._opener, Request(self._url, *ask), timeout) as response:
            is_alive = response.status in ASKS_FOR_LOGIN or _is_of_server(response, deadline)
            return _Reply(is_alive, (response.status, response.headers.get_content_type()))


def _is_of_server(response: Any, deadline: float) -> bool:
    media_type = response.headers.get_content_type()
    if media_type == "text/event-stream":
        return _is_mcp(response, None, deadline)
    if media_type == "text/html" and response.status < 300:
        return False
    text = b"".join(_chunks(response, deadline))
    is_refusal = response.status in (400, 404) and len(text) <= REFUSAL_BYTES_MAX and b"session" in text.lower()
    return is_refusal or _verdict(text, None) is True


def mcp_problem(opener: OpenerDirector, url: str, timeout: float) -> str | None:
    """Returns why the URL is no MCP server, or None if it is one or needs a login. Raises OSError, HTTPException."""
    deadline = time.monotonic() + timeout
    statuses = []
    for body, headers, proof in _GREETINGS:
        response = _open(opener, Request(url, body, headers), timeout)
        try:
            with response:
                if response.status in ASKS_FOR_LOGIN or _is_mcp(response, proof, deadline):
                    return None
        finally:
            # The session that a refusal names may be that of a user.
            if response.status < 300 and (session := response.headers.get("Mcp-Session-Id")):
                with suppress(OSError, HTTPException):
                    _open(opener, Request(url, headers={"Mcp-Session-Id": session}, method="DELETE"), timeout).close()
        statuses.append(response.status)
    return f"{url} is not an MCP server (HTTP {statuses[1]})"


def _open(opener: OpenerDirector, request: Request, timeout: float, redirects: int = 0) -> Any:
    """Also returns errors as responses. Follows the redirects of a POST, such as from `/mcp` to `/mcp/`."""
    try:
        return opener.open(request, timeout=timeout)
    except HTTPError as error:
        target = urljoin(request.full_url, error.headers.get("Location", ""))
        if error.code not in (307, 308) or redirects == REDIRECTS_MAX or not target.startswith("http"):
            return error
        error.close()
        moved = Request(target, request.data, dict(request.headers), unverifiable=True, method=request.get_method())
        return _open(opener, moved, timeout, redirects + 1)


def _is_mcp(response: Any, proof: str | None, deadline: float) -> bool:
    media_type = response.headers.get_content_type()
    if media_type.endswith("json"):
        return _verdict(b"".join(_chunks(response, deadline)), proof) is True
    if media_type != "text/event-stream":
        return False
    pending = data = b""
    for chunk in _chunks(response, deadline):
        *lines, pending = (pending + chunk).split(b"\n")
        for line in lines:
            field, _, value = line.partition(b":")
            if field == b"event" and value.strip() == b"endpoint":
                return True
            if field == b"data":
                data += value
            elif not line.strip():
                if (verdict := _verdict(data, proof)) is not None:
                    return verdict
                data = b""
    return False


def _verdict(data: bytes, proof: str | None) -> bool | None:
    """Returns None if the data is no answer. Without a `proof`, any JSON-RPC answer counts."""
    try:
        message = json.loads(data)
        if proof is None:
            return (message["jsonrpc"] == "2.0" and ("result" in message or "error" in message)) or None
        if "result" in message:
            return proof in message["result"]
        error = message["error"]
        return error["code"] == UNSUPPORTED_VERSION and max(error["data"]["supported"]) >= VERSION
    except ValueError, TypeError, KeyError, RecursionError:
        return False if b'"error"' in data else None


def _chunks(response: Any, deadline: float) -> Iterator[bytes]:
    size = 0
    while chunk := response.read1(65536):
        size += len(chunk)
        if size > BYTES_MAX:
            raise HTTPException("it sent more than 2 MiB")
        if time.monotonic() > deadline:
            raise TimeoutError("it did not finish its answer in time")
        yield chunk
