"""Registers, searches and deregisters over HTTP."""

from __future__ import annotations

import json
import logging
import secrets
import time
from collections.abc import Callable, Iterable, Mapping, Sequence
from functools import cached_property
from http.client import HTTPException
from typing import Any
from urllib.error import HTTPError
from urllib.parse import quote, urlencode
from urllib.request import HTTPRedirectHandler, ProxyHandler, Request, build_opener

from .calls import TASK_PATIENCE_SECONDS
from .calls.blocking import CallClient
from .contents import CONTENTS_MEDIA_TYPE, same_value, split_contents
from .errors import RollcallError, error_of_response
from .heartbeats import Heartbeats
from .kept_record import KeptRecord
from .key import Key
from .nodes import Nodes
from .proxy import proxy_for
from .registry_urls import registry_urls
from .team import without_team_key
from .tunnel import TunnelHandler

Entity = dict[str, Any]
"""An entity as the API returns it: `entity_id`, `name`, `entity_url`, `status`, … (docs/api.md)."""

Token = str | Callable[[], str]

log = logging.getLogger("rollcall")

TIMEOUT_SECONDS = 5.0

#: Fields that the owner of an agent sets, apart from its name.
FIELDS = frozenset(
    {
        "callable",
        "capability_summary",
        "category",
        "entity_name",
        "entity_pricing",
        "entity_url",
        "instructions",
        "labels",
        "observed_by",
        "openapi_url",
        "relay_allow",
        "server_json",
        "service_endpoint",
        "summary",
        "tags",
        "tools",
        "transport",
        "verdict",
        "version",
        "watcher_proof",
    }
)


class _NoRedirects(HTTPRedirectHandler):
    """Nodes never redirect. Following a redirect could send a signed request elsewhere."""

    def redirect_request(self, *_: Any) -> None:
        return None


# `_exchange` chooses the proxy.
_opener = build_opener(_NoRedirects, ProxyHandler({}))


class Client(CallClient):
    """Client of a registry. Requests go to the first node that answers.

    `registries` are URLs of nodes, for example `["http://127.0.0.1:8081"]`. Searches, calls and tasks need no key.

    `token` goes with every request, for private registries and for those that limit registrations. A function is called
    for each request, for tokens that rotate. Without a token, a key still reads what it owns.

    `task_patience` is for how many seconds a task may be out of reach before its methods fail.
    """

    def __init__(
        self,
        registries: str | Iterable[str],
        key: Key | None = None,
        *,
        token: Token | None = None,
        task_patience: float = TASK_PATIENCE_SECONDS,
    ) -> None:
        self._registries = registry_urls(registries)
        super().__init__(Nodes(self._registries), token, task_patience)
        self._key = key
        #: Called with the refusal of a registration. Returns True if it has created what was missing.
        self._provide: Callable[[RollcallError, str], bool] | None = None

    def ensure(
        self, name: str, *, admin_token: str | None = None, service_proof: Mapping[str, str] | None = None, **fields: Any
    ) -> Entity:
        """Registers the agent of this key, or updates the given fields that differ. Call it at every start.

        Fields: `entity_url`, `category`, `tags`, `summary`, `tools`, `service_endpoint`, `version` and the others in
        `FIELDS`. Nodes whose `registration.policy` is `token` need `admin_token` for the registration. `instance` passes
        `service_proof`.

        Raises RollcallError, for example with code `validation_failed`, and TypeError for unknown fields.
        """
        self._require_key()
        fields = {"name": name, **self._checked(fields)}
        with self._record.lock:
            entity = self._ensure(fields, admin_token, service_proof)
            self._record.admitted(fields, entity, admin_token, service_proof)
            return entity

    def register(self, name: str, **fields: Any) -> Entity:
        """The same as `ensure`."""
        return self.ensure(name, **fields)

    def heartbeats(
        self, health: Callable[[], Mapping[str, Any]] | None = None, *, check: str | None = None, check_kind: str = "http"
    ) -> Heartbeats:
        """Returns heartbeats for the agent of this key. Use them in a `with` statement.

        With `check`, a URL of the agent, they are sent only while the agent answers. An MCP server needs
        `check_kind="mcp"`. After `ensure`, they also repair the record if the registry loses it or some of its fields.
        """
        key = self._require_key()
        return Heartbeats(self._registries, key, health=health, check=check, check_kind=check_kind, record=self._record)

    def deregister(self) -> None:
        """Removes the agent of this key from the registry. Has no effect if it is already deregistered."""
        key = self._require_key()
        try:
            self._write("DELETE", _path(key.agent_id), "deregister", {"entity_id": key.agent_id})
        except RollcallError as error:
            if error.code != "entity_deregistered":
                raise

    def get(self, entity_id: str, *, federated: bool = False) -> Entity:
        """Returns one entity. With `federated`, it may be in a linked registry.

        Raises RollcallError `entity_not_found` or `entity_deregistered`.
        """
        return self._request("GET", _path(entity_id) + ("?federated=true" if federated else ""))

    def search(
        self, query: str = "", *, limit: int = 20, **filters: str | int | Sequence[str] | Mapping[str, str]
    ) -> list[Entity]:
        """Returns up to `limit` active agents, best matches first. Without words it returns the newest ones.

        Filters: `status="any"`, `category`, `tag`, `all_tags`, `version`, `labels={"env": "prod"}` and others of
        docs/api.md. Raises TypeError for unknown ones.

        `federated=True` also searches the linked registries, and logs a warning if one of them did not answer.
        """
        found: dict[str, Entity] = {}
        while True:
            parameters = query_string({"query": query, "limit": limit - len(found), **filters})
            page = self._request("GET", f"/v1/search?{parameters}")
            # Without this, a misspelled filter would return all agents.
            if page.get("ignored_fields"):
                raise TypeError(f"unknown filters: {', '.join(page['ignored_fields'])}")
            links = page.get("links", {})
            if missing := [*links.get("late", ()), *(link["name"] for link in links.get("failed", ()))]:
                log.warning("incomplete results: no valid answer from %s", ", ".join(missing))
            elif page.get("complete") is False:
                log.warning("incomplete results: the node is still indexing tools")
            # An agent that changes meanwhile can be on two pages.
            found.update({agent["entity_id"]: agent for agent in page["results"]})
            cursor = page.get("next_cursor")
            if len(found) >= limit or cursor in (None, filters.get("cursor")):
                return list(found.values())
            filters.update(cursor=cursor, offset=0)

    @cached_property
    def _record(self) -> KeptRecord:
        """Made on demand, because its lock would keep a client that only searches from being copied or pickled."""
        return KeptRecord(self)

    @staticmethod
    def _checked(fields: Mapping[str, Any]) -> Mapping[str, Any]:
        """Nodes ignore unknown fields. A misspelled one would be missing, and sent again at every start."""
        unknown = fields.keys() - FIELDS
        if unknown:
            raise TypeError(f"unknown fields: {', '.join(sorted(unknown))}; expected {', '.join(sorted(FIELDS))}")
        return fields

    def _ensure(self, fields: Mapping[str, Any], admin_token: str | None, proof: Mapping[str, str] | None) -> Entity:
        entity_id = self._require_key().agent_id
        known = self._find(entity_id)
        if known is None:
            try:
                return self._register(fields, admin_token, proof)
            except RollcallError as error:
                # The answer to an earlier attempt was lost, or another process registered the same key.
                if error.code != "already_registered":
                    raise
                known = self._request("GET", _path(entity_id) + "?consistency=local")
        changed = {field: value for field, value in fields.items() if not same_value(field, known.get(field), value)}
        return self._update(changed) if changed else known

    def _register(self, fields: Mapping[str, Any], admin_token: str | None, proof: Mapping[str, str] | None) -> Entity:
        key = self._require_key()
        body = {**fields, "entity_id": key.agent_id, "entity_type": "agent", "public_key": key.public_key}
        if proof is not None:
            body["service_proof"] = proof
        try:
            return self._write("POST", "/v1/entities", "register", body, admin_token)
        except RollcallError as error:
            if self._provide is None or not self._provide(error, self._nodes.current):
                raise
            return self._write("POST", "/v1/entities", "register", body, admin_token)

    def _update(self, fields: Mapping[str, Any]) -> Entity:
        entity_id = self._require_key().agent_id
        return self._write("PUT", _path(entity_id), "update", {**fields, "entity_id": entity_id})

    def _get_with_times(self) -> Entity:
        return self._request("GET", _path(self._require_key().agent_id) + "?federated=false&field_times=true")

    def _at(self, url: str) -> Client:
        """Returns a client that asks only this node."""
        client = Client(url, self._key, token=self._token)
        client._provide = self._provide
        return client

    def _find(self, entity_id: str) -> Entity | None:
        try:
            entity = self.get(entity_id)
        except RollcallError as error:
            if error.code in ("entity_not_found", "entity_deregistered"):
                return None
            raise
        # An entity of a linked registry is not registered here.
        return None if "registry" in entity else entity

    def _write(
        self, method: str, path: str, operation: str, body: Mapping[str, Any], admin_token: str | None = None
    ) -> Entity:
        key = self._require_key()
        short, contents = split_contents(body)
        beside = {"contents": contents} if contents else {}

        # Signed again for each node: a repeated update is then newer than a first one whose answer was lost.
        def signed() -> bytes:
            issued_at = time.time_ns() // 1_000_000
            payload = json.dumps({"body": short, "issued_at": issued_at, "nonce": secrets.token_hex(16)})
            signature = key.sign(f"rollcall/{operation}/1", payload)
            return json.dumps({"payload": payload, "signature": signature, **beside}).encode()

        return self._request(method, path, signed, admin_token, has_contents=bool(contents))

    def _request(
        self,
        method: str,
        path: str,
        body: Callable[[], bytes] = lambda: b"",
        admin_token: str | None = None,
        has_contents: bool = False,
    ) -> Entity:
        """Tries each node once, until one answers or rejects the request for good."""
        failures: list[RollcallError] = []
        token = admin_token or (self._token() if callable(self._token) else self._token)
        # A token from a file often ends with a line break, which headers must not contain.
        headers = {"Authorization": f"Bearer {without_team_key(token.strip())}"} if token else {}
        if method == "GET" and self._key is not None:
            now = str(time.time_ns() // 1_000_000)
            headers["X-Rollcall-Key-Proof"] = f"{self._key.public_key} {now} {self._key.sign('rollcall/key-proof/1', now)}"
        for url in self._nodes.in_order():
            try:
                answer = _exchange(method, url + path, body(), headers, has_contents)
                self._nodes.current = url
                for warning in answer.get("warnings", ()):
                    log.warning("%s", warning)
                return answer
            except RollcallError as error:
                if not error.retryable:
                    # Only registries send a request id. Another server must not receive the next request.
                    if error.request_id is not None:
                        self._nodes.current = url
                    raise
                failures.append(error)
        # The answer of a node says more than a failed connection.
        answered = [error for error in failures if error.status is not None] or failures
        # After a timeout the request may still be applied, which the codes of other nodes would deny.
        first = next((error for error in answered if error.code == "timeout"), answered[0])
        message = "; ".join(error.message for error in failures)
        raise RollcallError(first.code, message, status=first.status, request_id=first.request_id) from first

    def _require_key(self) -> Key:
        if self._key is None:
            raise ValueError("this request needs a key: Client(registries, key)")
        return self._key


def _exchange(method: str, url: str, body: bytes, credentials: Mapping[str, str], has_contents: bool = False) -> Entity:
    headers = {"Accept": "application/json", "Content-Type": CONTENTS_MEDIA_TYPE if has_contents else "application/json"}
    headers.update(credentials)
    request = Request(url, data=body or None, headers=headers, method=method)
    proxy = None
    try:
        proxy = proxy_for(url)
        opener = _opener
        if proxy is not None and request.type == "https":
            opener = build_opener(_NoRedirects, ProxyHandler({}), TunnelHandler(proxy))
        elif proxy is not None:
            request.set_proxy(proxy.address, proxy.scheme)
            for name, value in proxy.headers().items():
                request.add_header(name, value)
        with opener.open(request, timeout=TIMEOUT_SECONDS) as response:
            answer = json.load(response)
    except HTTPError as error:
        with error:
            # Nodes answer in JSON. A proxy that refuses a request sends a page.
            if proxy is not None and error.headers.get_content_type() != "application/json":
                message = f"{url}: unexpected HTTP status {error.code} (through the proxy {proxy})"
                raise RollcallError("unreachable", message) from None
            raise error_of_response(error.code, error.read()) from None
    except (OSError, HTTPException) as error:
        through = "" if proxy is None else f" (through the proxy {proxy})"
        raise RollcallError("unreachable", f"{url}: {getattr(error, 'reason', error)}{through}") from error
    except ValueError as error:
        raise RollcallError("unreachable", f"{url}: expected JSON; check that this is a registry") from error
    if not isinstance(answer, dict):
        raise RollcallError("unreachable", f"{url}: expected a JSON object; check that this is a registry")
    return answer


def query_string(parameters: Mapping[str, Any]) -> str:
    """Repeats the name of a list for each item, and writes the items of a mapping as `key:value`."""
    return urlencode(
        {
            name: [f"{key}:{text}" for key, text in value.items()] if isinstance(value, Mapping) else value
            for name, value in parameters.items()
        },
        doseq=True,
    )


def _path(entity_id: str) -> str:
    return f"/v1/entities/{quote(entity_id, safe=':')}"
