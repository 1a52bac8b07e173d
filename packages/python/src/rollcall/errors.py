"""Errors of the client."""

from __future__ import annotations

import json
from typing import Any, Literal

#: Codes of requests that can succeed later or on another node.
RETRYABLE = frozenset(
    {
        "agent_offline",
        "card_unavailable",
        "clock_skew",
        "internal_error",
        "node_not_ready",
        "overloaded",
        "rate_limited",
        "registry_full",
        "storage_unavailable",
        "timeout",
        "unreachable",
    }
)


class RollcallError(Exception):
    """A failed request, or heartbeats that the registry ended.

    `code` is the error code of the node (docs/errors.md), or `unreachable` if no node answered. Programs should use it
    instead of the message, which can change.
    """

    def __init__(
        self,
        code: str,
        message: str,
        *,
        status: int | None = None,
        request_id: str | None = None,
        details: object = None,
        ran: Literal["no", "maybe"] | None = None,
        retry_after: float | None = None,
    ) -> None:
        super().__init__(f"{code}: {message}" + ("" if request_id is None else f" (request {request_id})"))
        self.code = code
        self.message = message
        #: HTTP status, or None without a response.
        self.status = status
        #: Identifies the request in the log of the node.
        self.request_id = request_id
        #: Further members that some codes have (docs/api.md).
        self.details: dict[str, Any] = details if isinstance(details, dict) else {}
        #: For a call of a tool or a step of a task: `no` if nothing has run, so that it is safe to repeat.
        self.ran = ran
        #: Seconds that the node asks a caller to wait.
        self.retry_after = retry_after

    @property
    def retryable(self) -> bool:
        """True if the same request can succeed later or on another node."""
        return self.code in RETRYABLE


def error_of_response(status: int, body: bytes) -> RollcallError:
    """Converts a response other than 2xx. Proxies send bodies in other formats."""
    try:
        answer = json.loads(body)
        code, message, request_id = answer["error"], answer["message"], answer["request_id"]
        return RollcallError(code, message, status=status, request_id=request_id, details=answer.get("details"))
    except ValueError, KeyError, TypeError:
        code = "unreachable" if status >= 500 else "malformed"
        return RollcallError(code, f"unexpected HTTP status {status}; check that this is a registry", status=status)
