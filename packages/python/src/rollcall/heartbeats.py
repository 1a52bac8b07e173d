"""Signed heartbeats over a WebSocket, sent by a thread."""

from __future__ import annotations

import json
import logging
import math
import threading
import time
from collections.abc import Callable, Iterable, Mapping
from contextlib import AbstractContextManager
from types import TracebackType
from typing import Any

from websockets.exceptions import ConnectionClosed, WebSocketException
from websockets.sync.client import ClientConnection, connect

from .endpoint_check import EndpointCheck
from .errors import RollcallError
from .kept_record import KeptRecord
from .key import Key
from .nodes import Nodes
from .proxy import proxy_for
from .repairs import ABOUT_RECORD, Repairs
from .token_watch import watch_token

log = logging.getLogger("rollcall")

PROTOCOL = 1
HEALTH_BYTES_MAX = 1024
#: Time for each answer of a node: to the connection, the hello and each heartbeat.
ANSWER_SECONDS = 5.0
GOODBYE_SECONDS = 2.0
#: An accepted session that lasted this long resets the pause before the next attempt.
STABLE_SECONDS = 10.0
#: Nodes reject a heartbeat that is further ahead. A time beyond that came from a wrong clock, and is forgotten.
AHEAD_MS_MAX = 60_000

#: Errors that end heartbeats without a record, with the close codes of docs/errors.md.
FINAL = {
    4403: "removed",
    4409: "superseded",
    4410: "entity_deregistered",
    4411: "secret_revoked",
    4426: "protocol_incompatible",
}

Health = Callable[[], Mapping[str, Any]]


class Heartbeats:
    """Keeps a registered agent active until the `with` statement ends. A signed goodbye then makes it inactive at once.

    A lost connection moves to the next node. Problems are logged by the logger `rollcall`.
    """

    def __init__(
        self,
        registries: str | Iterable[str],
        key: Key,
        *,
        health: Health | None = None,
        check: str | None = None,
        check_kind: str = "http",
        register: Callable[[], None] | None = None,
        record: KeptRecord | None = None,
    ) -> None:
        """`health` returns up to 1 KiB of JSON, which the registry shows with the agent.

        `check` is a URL of the agent. Heartbeats are sent only while it answers. `register` is called if the registry
        no longer knows the agent. `Client.heartbeats` and `instance` pass `record`.
        """
        self._nodes = Nodes(registries)
        self._key = key
        self.agent_id = key.agent_id
        self._health = health
        self._register = register
        self._repairs_if_admitted = None if record is None else Repairs(record)
        #: True from an accepted heartbeat to an accepted goodbye.
        self._is_listed = False
        self._reason = "stopped"
        self._thread = threading.Thread(target=self._run, name="rollcall-heartbeats", daemon=True)
        #: Held while a heartbeat or the goodbye is sent, so that no heartbeat follows the goodbye.
        self._sending = threading.Lock()
        self._session: _Session | None = None
        #: Time at which the current node accepted the session.
        self._accepted = math.inf
        self._stopping = threading.Event()
        self._answered = threading.Event()
        #: Set while the agent answers, and at the end.
        self._up = threading.Event()
        self._check = None if check is None else EndpointCheck(check, self._checked, check_kind)
        self._latest_ms = 0
        #: Codes of the refusals since the last accepted heartbeat. Each is worth one warning.
        self._refusals: set[str] = set()
        #: The reason if the registry ended the heartbeats. `superseded`: another process uses the same key.
        self.error: RollcallError | None = None

    def __enter__(self) -> Heartbeats:
        if self._check is None:
            self._up.set()
        else:
            self._check.start()
        self._thread.start()
        if self._repairs is not None:
            arguments = (self._repairs.record, self._stopping)
            threading.Thread(target=watch_token, args=arguments, name="rollcall-token", daemon=True).start()
        return self

    def __exit__(self, _type: type[BaseException] | None, error: object, _trace: TracebackType | None) -> None:
        if self._check is not None:
            self._check.stop()
        # KeyboardInterrupt and SystemExit are planned ends.
        self._reason = "exited" if isinstance(error, Exception) else "stopped"
        self._stopping.set()
        self._say_goodbye()
        self._up.set()
        self._thread.join(GOODBYE_SECONDS)

    def wait_active(self, timeout: float | None = None) -> bool:
        """Waits for the first accepted heartbeat. Returns False if there was none within `timeout` seconds."""
        return self._answered.wait(timeout) and self.error is None

    def wait(self) -> None:
        """Blocks until the registry ends the heartbeats, and raises the RollcallError."""
        while self._thread.is_alive():
            # Without a timeout, Ctrl-C has no effect on Windows.
            self._thread.join(1)
        if self.error is not None:
            raise self.error

    def update(self, **fields: Any) -> dict[str, Any]:
        """Sets fields of `Client.ensure` while the program runs, and returns the entity.

        Raises RollcallError. Unless the fields were the reason, they are then written later.
        """
        if self._repairs is None:
            raise ValueError("update needs the heartbeats of `instance`, or those of a client after `ensure`")
        record = self._repairs.record
        return record.update(record.client._checked(fields))

    @property
    def _repairs(self) -> Repairs | None:
        repairs = self._repairs_if_admitted
        return repairs if repairs is not None and repairs.record.is_admitted else None

    def _checked(self, is_up: bool, detail: str) -> None:
        if is_up:
            log.info("the endpoint answers")
            self._up.set()
        else:
            log.warning("no heartbeats until the endpoint answers: %s", detail)
            self._reason = "check_failed"
            self._up.clear()
            self._say_goodbye()
            # The end may have set it before it was cleared here.
            if self._stopping.is_set():
                self._up.set()

    def _say_goodbye(self) -> None:
        with self._sending:
            if self._session is None:
                return
            try:
                self._session.send("goodbye", self._next_ms(), self._check_result() or None, self._reason)
            except (OSError, WebSocketException) as error:
                log.warning("the goodbye was not sent: %s", error)

    def _run(self) -> None:
        while self.error is None:
            if self._is_listed and (self._stopping.is_set() or not self._up.is_set()):
                self._say_goodbye_elsewhere()
            self._up.wait()
            if not self._stopping.is_set():
                self._attempt(self._nodes.current)
            elif not self._is_listed:
                return

    def _attempt(self, url: str) -> None:
        """Sends heartbeats to one node. After a failure, selects the next node and waits."""
        self._accepted = math.inf
        try:
            self._serve(url)
            return
        except _Moved as moved:
            reason, level = "the node is stopping", logging.WARNING
            self._nodes.learn(moved.nodes)
            if self._accepted < math.inf:
                self._nodes.lost(was_stable=True)
            self._nodes.failed(was_stable=True)
            self._nodes.move(moved.nodes)
        except (RollcallError, OSError, WebSocketException) as error:
            self.error = self._end_by(error, url)
            if self.error is not None:
                log.error("heartbeats ended by %s: %s", url, self.error)
                self._answered.set()
                return
            reason = str(error) or type(error).__name__
            code = error.code if isinstance(error, RollcallError) else None
            level = logging.DEBUG if code in self._refusals else logging.WARNING
            if code is not None:
                self._refusals.add(code)
            was_stable = time.monotonic() - self._accepted > STABLE_SECONDS
            if self._accepted < math.inf:
                self._nodes.lost(was_stable=was_stable)
            self._nodes.failed(was_stable=was_stable)
            self._nodes.advance()
        pause = self._nodes.pause()
        if not self._stopping.is_set():
            log.log(level, "heartbeats to %s failed: %s; trying %s in %.1f s", url, reason, self._nodes.current, pause)
        self._stopping.wait(pause)

    def _end_by(self, cause: Exception, url: str) -> RollcallError | None:
        """Returns the error if a failure ends the heartbeats for good. Registers an agent that the node does not know."""
        refusal, repairs = _refusal(cause), self._repairs
        if refusal is None:
            return None
        if repairs.record.is_end(refusal) if repairs is not None else refusal.code in FINAL.values():
            return refusal
        try:
            is_registered = self._register_again(refusal, url)
        except RollcallError as error:
            if repairs is not None or not error.retryable:
                return error
            log.warning("not registered again: %s", error)
            return None
        if is_registered:
            self._nodes.lost(was_stable=self._is_listed)
            self._is_listed = False
        return None

    def _register_again(self, refusal: RollcallError, url: str) -> bool:
        if self._repairs is not None:
            return refusal.code in ABOUT_RECORD and not self._stopping.is_set() and self._repairs.write(url)
        if self._register is None or refusal.code != "entity_not_found":
            return False
        self._register()
        return True

    def _serve(self, url: str) -> None:
        """Sends heartbeats to one node. Returns when it has acknowledged the goodbye."""
        with _connect(url, ANSWER_SECONDS) as socket:
            session = _Session(socket, self._key)
            self._accepted = time.monotonic()
            interval = session.welcome["interval_seconds"]
            self._nodes.learn(session.welcome["nodes"])
            if self._repairs is not None:
                self._repairs.served(session.welcome.get("updated_ms", {}).get(self.agent_id))
            log.info("sending heartbeats to %s every %s s", url, interval)
            try:
                while self._beat(session):
                    self._is_listed = session.answer() == "active"
                    if self._is_listed:
                        self._answered.set()
                        self._refusals.clear()
                        if self._repairs is not None:
                            self._repairs.write_if_due(url)
                        self._is_listed = session.rest(interval) == "active"
                    if not self._is_listed:
                        return
            finally:
                with self._sending:
                    self._session = None

    def _say_goodbye_elsewhere(self) -> None:
        """Tries each node once with a goodbye that found no connection."""
        self._is_listed = False
        for url in self._nodes.in_order():
            try:
                with _connect(url, GOODBYE_SECONDS / 2) as socket:
                    session = _Session(socket, self._key)
                    session.send("goodbye", self._next_ms(), self._check_result() or None, self._reason)
                    session.answer()
                    return
            except (RollcallError, OSError, WebSocketException, _Moved) as error:
                log.warning("the goodbye did not reach %s: %s", url, error)

    def _beat(self, session: _Session) -> bool:
        """Returns False if no heartbeat may be sent."""
        health = self._health_data()
        with self._sending:
            if self._stopping.is_set() or not self._up.is_set():
                return False
            session.send("heartbeat", self._next_ms(), health)
            self._session = session
            return True

    def _health_data(self) -> Mapping[str, Any] | None:
        """Returns the health data. A faulty callback must not make the agent inactive."""
        check = self._check_result()
        if self._health is None:
            return check or None
        try:
            health = {**check, **self._health()}
            if len(json.dumps(health).encode()) <= HEALTH_BYTES_MAX:
                return health
            log.warning("health data exceeds %d bytes; sending the heartbeat without it", HEALTH_BYTES_MAX)
        except Exception:
            log.exception("health callback failed; sending the heartbeat without its data")
        return None

    def _check_result(self) -> dict[str, str]:
        return {} if self._check is None else {"check": self._check.detail}

    def _next_ms(self) -> int:
        """Returns the current time, but a later one at each call. Nodes ignore a heartbeat that is not newer."""
        now_ms = time.time_ns() // 1_000_000
        was_wrong = self._latest_ms - now_ms > AHEAD_MS_MAX
        self._latest_ms = now_ms if was_wrong else max(now_ms, self._latest_ms + 1)
        return self._latest_ms


def _connect(url: str, seconds: float) -> AbstractContextManager[ClientConnection]:
    """The connection answers pings from a thread of its own, also while the program is busy."""
    proxy = proxy_for(url)
    through = None if proxy is None else proxy.url()
    address = url.replace("http", "ws", 1) + "/v1/session"
    return connect(address, proxy=through, open_timeout=seconds, close_timeout=1, compression=None)


class _Moved(Exception):
    """The node is about to stop and names others."""

    def __init__(self, nodes: list[str]) -> None:
        super().__init__()
        self.nodes = nodes


class _Session:
    """An accepted connection to a node."""

    def __init__(self, socket: ClientConnection, key: Key) -> None:
        self._socket = socket
        self._key = key
        self._challenge = self._receive("challenge", ANSWER_SECONDS)
        hello = {"type": "hello", "entities": [key.agent_id], "protocol": PROTOCOL, "client": "rollcall-python"}
        socket.send(json.dumps(hello))
        self.welcome = self._receive("welcome", ANSWER_SECONDS)

    def send(self, kind: str, time_ms: int, health: Mapping[str, Any] | None = None, reason: str = "") -> None:
        """Sends a heartbeat or a goodbye. The signature is valid in this session only."""
        stated = {"reason": reason} if reason in self.welcome.get("goodbye_reasons", ()) else {}
        nonce = " ".join([self._challenge["nonce"], *stated.values()])
        status = "active" if kind == "heartbeat" else "inactive"
        entity_id = self._key.agent_id
        signed = (self._challenge["node_id"], nonce, entity_id, str(time_ms), status)
        signature = self._key.sign("rollcall/beat/1", *signed)
        frame = {"type": kind, "entity_id": entity_id, "timestamp_ms": time_ms, "signature": signature, **stated}
        self._socket.send(json.dumps(frame if health is None else {**frame, "health": health}))

    def answer(self) -> str:
        """Waits for an acknowledgment. Returns `inactive` if it was for the goodbye."""
        status: str = self._receive("ack", ANSWER_SECONDS)["status"]
        return status

    def rest(self, seconds: float) -> str:
        """Waits until the next heartbeat is due, or for the acknowledgment of a goodbye."""
        try:
            status: str = self._receive("ack", seconds)["status"]
            return status
        except TimeoutError:
            return "active"

    def _receive(self, kind: str, seconds: float) -> dict[str, Any]:
        """Returns the next frame of this kind. Ignores unknown frames of newer nodes."""
        deadline = time.monotonic() + seconds
        while True:
            try:
                frame: dict[str, Any] = json.loads(self._socket.recv(max(0, deadline - time.monotonic())))
            except TimeoutError:
                raise TimeoutError(f"no {kind} within {seconds:g} s") from None
            if frame["type"] == kind:
                return frame
            if frame["type"] == "error":
                raise RollcallError(frame["error"], frame["message"], details=frame.get("details"))
            if frame["type"] == "moved":
                raise _Moved(frame["nodes"])


def _refusal(error: Exception) -> RollcallError | None:
    """Returns what the node has refused, or None for a lost connection."""
    if isinstance(error, RollcallError):
        return error
    if isinstance(error, ConnectionClosed) and error.rcvd is not None and error.rcvd.code in FINAL:
        return RollcallError(FINAL[error.rcvd.code], f"the node closed the connection with {error.rcvd.code}")
    return None
