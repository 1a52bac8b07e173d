"""Checks if the agent itself answers. A process that runs but does not answer should not appear as active."""

from __future__ import annotations

import threading
from collections.abc import Callable
from http.client import HTTPException
from urllib.error import HTTPError
from urllib.parse import urlsplit
from urllib.request import ProxyHandler, build_opener

from .mcp_check import McpCheck
from .redirect_cookies import RedirectCookies

INTERVAL_SECONDS = 10.0
TIMEOUT_SECONDS = 5.0
FAILURES_MAX = 3
#: An agent that asks for credentials answers.
ASKS_FOR_CREDENTIALS = (401, 403)
#: Fits into the health data of a heartbeat.
DETAIL_CHARS_MAX = 240


class EndpointCheck:
    """Requests `url` from a thread. One success or three failures in a row are a change."""

    def __init__(self, url: str, on_change: Callable[[bool, str], None], kind: str = "http") -> None:
        """`on_change` is called with the first result and with each change: whether the agent answers, and why not."""
        if kind not in ("http", "mcp"):
            raise ValueError(f"invalid kind of check: {kind!r}; expected http or mcp")
        url = url.strip() if "://" in url else f"http://{url.strip()}"
        if "@" in urlsplit(url).netloc:
            raise ValueError("invalid check: the URL has a user name or password, which the registry would publish")
        self._url = url
        # A proxy would answer in place of the agent.
        self._opener = build_opener(ProxyHandler({}), RedirectCookies())
        self._mcp = McpCheck(self._opener, url, TIMEOUT_SECONDS) if kind == "mcp" else None
        self._on_change = on_change
        self._stopping = threading.Event()
        self._thread = threading.Thread(target=self._run, name="rollcall-endpoint-check", daemon=True)
        #: Result of the latest request.
        self.detail = "not checked yet"

    def start(self) -> None:
        self._thread.start()

    def stop(self) -> None:
        self._stopping.set()

    def _run(self) -> None:
        was_up: bool | None = None
        failures = 0
        while not self._stopping.is_set():
            problem = self._problem()
            self.detail = (problem or "ok")[:DETAIL_CHARS_MAX]
            failures = 0 if problem is None else failures + 1
            is_up = failures == 0 or (was_up is True and failures < FAILURES_MAX)
            if is_up is not was_up and not self._stopping.is_set():
                was_up = is_up
                self._on_change(is_up, self.detail)
            self._stopping.wait(INTERVAL_SECONDS)

    def _problem(self) -> str | None:
        """Returns the reason why the agent does not answer, or None if it does."""
        try:
            if self._mcp is not None:
                return self._mcp.problem()
            with self._opener.open(self._url, timeout=TIMEOUT_SECONDS):
                return None
        except HTTPError as error:
            error.close()
            return None if error.code in ASKS_FOR_CREDENTIALS else f"{self._url} answered {error.code}"
        except (OSError, HTTPException) as error:
            return f"{self._url} is unreachable: {getattr(error, 'reason', error)}"
