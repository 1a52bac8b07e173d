"""Decides what a failure means: whether the request may have run, and whether another try can help."""

import random
import re
import time
from typing import Literal

import httpx2

from ..errors import RollcallError
from ..proxy import Proxy
from .connections import Io
from .values import JsonObject, object_in, parse_json

#: These are about one node, and not about the call.
OF_NODE = frozenset({"unreachable", "node_not_ready", "overloaded", "storage_unavailable"})
#: These pass when a node or a watcher has restarted.
PASSING = OF_NODE | {"timeout", "internal_error", "call_interrupted", "agent_offline", "session_ended", "rate_limited"}
#: For answers that do not come from a node, but from a load balancer before it.
CODES_OF_STATUSES = {401: "unauthenticated", 403: "forbidden", 413: "payload_too_large", 429: "rate_limited"}

PAUSE_SECONDS_MAX = 2.0
#: A request that has lasted longer has reached its task. A node waits for a watcher at most 10 s.
WORKED_SECONDS = 40.0


def broken_call(node: str, reason: str, status: int | None = None) -> RollcallError:
    message = f"the connection to {node} broke: {reason}. The call may have run"
    return RollcallError("call_interrupted", message, status=status, ran="maybe")


def _through(proxy: Proxy | None) -> str:
    return "" if proxy is None else f" (through the proxy {proxy})"


def network_failure(error: Exception, node: str, proxy: Proxy | None, *, only_reads: bool) -> RollcallError:
    is_silent = isinstance(error, httpx2.TimeoutException)
    reason = ("no answer in time" if is_silent else str(error).rstrip(".") or "no answer") + _through(proxy)
    if only_reads or isinstance(error, httpx2.ConnectError | httpx2.ConnectTimeout | httpx2.ProxyError):
        return RollcallError("unreachable", f"{node}: {reason}", ran="no")
    return broken_call(node, reason)


def refusal(
    response: httpx2.Response, body: bytes, node: str, proxy: Proxy | None, *, only_reads: bool
) -> RollcallError:
    """Converts an answer other than 2xx."""
    status = response.status_code
    answer = object_in(parse_json(body))
    # Other servers send the header X-Request-Id too, but only nodes repeat it in the body.
    if isinstance(answer.get("request_id"), str) and isinstance(answer.get("error"), str):
        error = _told(answer, answer["request_id"], "maybe" if answer.get("ran") == "maybe" else "no")
    else:
        reason = f"unexpected HTTP status {status}{_through(proxy)}"
        # A proxy may have passed the request on before it failed.
        if not only_reads and not response.is_client_error:
            return broken_call(node, reason, status)
        is_on_the_way = proxy is not None or response.is_server_error
        code = "unreachable" if is_on_the_way else CODES_OF_STATUSES.get(status, "malformed")
        error = RollcallError(code, f"{node}: {reason}; check that this is a registry", ran="no")
    error.status = status
    if re.fullmatch(r"[0-9]{1,6}", seconds := response.headers.get("retry-after", "")):
        error.retry_after = float(seconds)
    return error


def failure_in(line: JsonObject, response: httpx2.Response) -> RollcallError | None:
    """Returns the error with which a stream ends."""
    if not isinstance(line.get("error"), str):
        return None
    return _told(line, response.headers.get("x-request-id"), "no" if line.get("ran") == "no" else "maybe")


def _told(answer: JsonObject, request_id: str | None, ran: Literal["no", "maybe"]) -> RollcallError:
    message = str(answer.get("message", "the request failed"))
    return RollcallError(answer["error"], message, request_id=request_id, details=answer.get("details"), ran=ran)


def summary(failures: list[RollcallError]) -> RollcallError:
    """Combines the failures of all nodes, none of which has run the request."""
    if len(failures) == 1:
        return failures[0]
    # The answer of a node says more than a failed connection.
    main = max(reversed(failures), key=lambda error: (error.request_id is not None, error.status is not None))
    return RollcallError(
        main.code,
        f"all {len(failures)} nodes failed: {'; '.join(error.message for error in failures)}",
        status=main.status,
        request_id=main.request_id,
        details=main.details,
        ran="no",
        retry_after=main.retry_after,
    )


class Patience:
    """Waits between the tries of a request that is safe to repeat, while nodes or watchers restart."""

    def __init__(self, io: Io, limit: float) -> None:
        """`limit` is for how many seconds one try after the other may fail."""
        self._io = io
        self._limit = limit
        self._has_failed = False
        self._since = self._tried = time.monotonic()

    def on_success(self) -> None:
        self._has_failed = False

    async def outlast(self, error: RollcallError) -> None:
        """Returns when the next try is due. Raises the error if it will not pass, or has lasted too long."""
        now = time.monotonic()
        is_first = not self._has_failed or now - self._tried > WORKED_SECONDS
        if is_first:
            self._since = now
        self._has_failed = True
        if error.code not in PASSING or now - self._since >= self._limit:
            raise error
        # A random pause spreads the clients of a lost node.
        pause = random.uniform(0, PAUSE_SECONDS_MAX / 2 if is_first else PAUSE_SECONDS_MAX)
        await self._io.sleep(max(pause, error.retry_after or 0))
        self._tried = time.monotonic()
