"""Runs instances of a service, and manages services for their owner."""

import builtins
import contextlib
import json
import math
import os
import re
import time
from collections.abc import Iterable, Mapping
from functools import partial
from pathlib import Path
from typing import Any
from urllib.parse import quote

from .client import Client, Token, query_string
from .errors import RollcallError
from .heartbeats import Health, Heartbeats
from .kept_record import time_ms
from .key import SEED_BYTES, Key
from .key_evidence import KeyEvidence
from .service_secret import ServiceSecret, key_bytes, service_id
from .team import instances_seed, team_key

Service = dict[str, Any]
"""A service as the API returns it: `service_id`, `name`, `status`, `counts`, … (docs/api.md)."""

PAGE = 1000
REVOKED_KEYS_MAX = 32
OVERLAP_SECONDS = 600


def instance(
    entity_url: str,
    *,
    secret: str | None = None,
    name: str | None = None,
    registries: str | Iterable[str] | None = None,
    token: Token | None = None,
    health: Health | None = None,
    check: str | None = None,
    check_kind: str = "http",
    **fields: Any,
) -> Heartbeats:
    """Registers a new instance of a service and returns its heartbeats. Use them in a `with` statement.

    `secret`, `registries` and `token` default to the variables ROLLCALL_SERVICE, ROLLCALL_REGISTRY_URL and
    ROLLCALL_TOKEN or ROLLCALL_TOKEN_FILE. Fields are those of `Client.ensure`. The key exists only in memory.
    With the token of a team, `name` takes the place of the secret, and a missing service is created.
    After the registration, trouble at the registry only causes a warning, and the record is repaired.

    Raises ValueError for an invalid secret, and RollcallError, such as `secret_revoked` or `service_not_found`.
    """
    secret = secret or os.environ.get("ROLLCALL_SERVICE")
    key = Key.generate()
    file = os.environ.get("ROLLCALL_TOKEN_FILE")
    token = token or os.environ.get("ROLLCALL_TOKEN") or (partial(_newest_token, file) if file else None)
    client = Client(registries or os.environ.get("ROLLCALL_REGISTRY_URL") or "http://127.0.0.1:8081", key, token=token)
    team = None if secret else _TeamService(token, name)
    service = team.secret if team else ServiceSecret.parse(secret or "")
    if name is not None and _folded(name) != service.name:
        raise ValueError(f"an instance has the name of its service, {service.name}")
    client._provide = team.provide if team else None
    refusals: list[RollcallError] = []
    for url in client._nodes.in_order():
        client._nodes.current = url
        try:
            client.ensure(service.name, service_proof=service.proof(key), entity_url=entity_url, **fields)
        except RollcallError as error:
            refusals.append(error)
            # This node may have missed a change of the service.
            if error.code in ("secret_revoked", "service_not_found") and not _shows_end(error, service.proof(key)):
                continue
            break
        if team:
            team.is_starting = False
        # Gossip may not have reached the other nodes yet, so the heartbeats start at the one that answered.
        nodes = client._nodes.in_order()
        return Heartbeats(nodes, key, health=health, check=check, check_kind=check_kind, record=client._record)
    raise refusals[0]


def _shows_end(error: RollcallError, proof: Mapping[str, str]) -> bool:
    return KeyEvidence(proof, registered_ms=math.inf).has_ended(error.details, time.time() * 1000)


class _TeamService:
    """The service that a program with the token of a team joins. It is created when a node turns out to lack it."""

    def __init__(self, token: Token | None, name: str | None) -> None:
        team = team_key(_text(token))
        if team is None:
            raise ValueError(
                "an instance needs the argument `secret` or the environment variable ROLLCALL_SERVICE, "
                "or a token from `rollcall team token`"
            )
        if not name:
            raise ValueError("with the token of a team, an instance needs the argument `name` of its service")
        self.secret = ServiceSecret(_folded(name), key_bytes(team), instances_seed(team, _folded(name)))
        self.is_starting = True
        self._token = token

    def provide(self, refusal: RollcallError, url: str) -> bool:
        evidence = refusal.details.get("service_keys") or {}
        removed_ms = refusal.details.get("removed_ms")
        if evidence.get("kind") == "remove_service":
            removed_ms = json.loads(evidence["payload"])["issued_at"]
        if refusal.code not in ("service_not_found", "secret_revoked"):
            return False
        # Running programs would otherwise undo the end of a service or of its key.
        if not self.is_starting and (removed_ms is not None or refusal.code == "secret_revoked"):
            return False
        services = Services(url, token=self._token)
        services._open_to_team(self.secret.name, removed_ms, exists=refusal.code == "secret_revoked")
        return True


class Services:
    """The services of a registry. Changes need the key of the developer who owns the service, or a team's token."""

    def __init__(self, registries: str | Iterable[str], key: Key | None = None, *, token: Token | None = None) -> None:
        # A token that cannot be read yet is reported by the requests that need it.
        with contextlib.suppress(OSError):
            key = key or team_key(_text(token))
        self._token = token
        self._client = Client(registries, key, token=token)

    def get(self, service: str, **filters: Any) -> Service:
        """Returns a service, given as name, `handle/name` or id, with its `instances`.

        Filters for the instances: `version`, `labels`, `tags`, `all_tags`, `limit` and `offset`.
        """
        return self._client._request("GET", f"{_path(service)}?{query_string(filters)}")

    def list(self, **filters: str) -> builtins.list[Service]:
        """Returns all services in the order of their names. Filters: `name` and `developer`."""
        found: dict[str, Service] = {}
        offset = 0
        while True:
            query = query_string({**filters, "limit": PAGE, "offset": offset})
            page = self._client._request("GET", f"/v1/services?{query}")
            found.update({service["service_id"]: service for service in page["services"]})
            offset += PAGE
            if offset >= page["total"] or not page["services"]:
                return list(found.values())

    def create(self, name: str, *, expire_seconds: float | None = None, admin_token: str | None = None) -> str:
        """Creates a service and returns its secret, which no node stores."""
        expiry = {} if expire_seconds is None else {"expire_seconds": expire_seconds}
        keys = [self._team_key(name)] if team_key(_text(self._token)) else []
        return self._with_new_secret("create-service", name, {**expiry, "keys": keys}, admin_token)

    def rotate(self, name: str, *, overlap_seconds: float = OVERLAP_SECONDS) -> str:
        """Returns a new secret for a service of this key. Instances of earlier secrets end after the overlap."""
        now = time.time()
        service = self.get(self._id(name), limit=1)
        of_team = self._team_key(name)
        secrets = [key for key in service["keys"] if key["public_key"] != of_team["public_key"]]
        earlier = []
        for key in secrets:
            until = now + overlap_seconds
            if "until" in key:
                until = min(until, (time_ms(key["until"]) or 0) / 1000)
            if until > now:
                earlier.append({"public_key": key["public_key"], "until": round(until * 1000)})
        fields: dict[str, Any] = {"keys": earlier if len(secrets) == len(service["keys"]) else [*earlier, of_team]}
        if overlap_seconds == 0:
            # Other rotations leave this field alone, so one in another partition cannot bring a leaked secret back.
            leaked = [*(key["public_key"] for key in secrets), *service.get("revoked_keys", [])]
            fields["revoked_keys"] = leaked[:REVOKED_KEYS_MAX]
        elif overlap_seconds < OVERLAP_SECONDS:
            fields["key_ends"] = earlier
        return self._with_new_secret("update-service", name, fields)

    def set_expiry(self, name: str, seconds: float) -> Service:
        """Sets the time after which inactive instances of a service of this key disappear."""
        return self._write("update-service", name, {"expire_seconds": seconds})

    def remove(self, name: str) -> None:
        """Removes a service of this key and ends its instances."""
        self._write("remove-service", name, {})

    def _team_key(self, name: str) -> dict[str, Any]:
        return {"public_key": Key(instances_seed(self._client._require_key(), _folded(name))).public_key}

    def _open_to_team(self, name: str, removed_ms: int | None, *, exists: bool) -> None:
        """Creates a service with the key of the team, or adds that key. Whoever does so meanwhile lists the same."""
        of_team = self._team_key(name)
        others = [
            {**key, "until": time_ms(key["until"])} if "until" in key else key
            for key in (self.get(self._id(name), limit=1)["keys"] if exists else [])
            if key["public_key"] != of_team["public_key"]
        ]
        fields: dict[str, Any] = {"keys": [*others, of_team]}
        if removed_ms is not None and not exists:
            # Another clock dated the removal, and the instance that follows must be later by this one.
            fields["removed_at"] = min(removed_ms, time.time_ns() // 1_000_000 - 1)
        try:
            self._write("update-service" if exists else "create-service", name, fields)
        except RollcallError as error:
            if error.code not in ("already_registered", "stale_write"):
                raise

    def _id(self, name: str) -> str:
        return service_id(key_bytes(self._client._require_key()), _folded(name))

    def _with_new_secret(self, kind: str, name: str, fields: Mapping[str, Any], admin_token: str | None = None) -> str:
        secret = ServiceSecret(_folded(name), key_bytes(self._client._require_key()), os.urandom(SEED_BYTES))
        key = {"public_key": Key(secret.seed).public_key}
        try:
            self._write(kind, name, {**fields, "keys": [key, *fields["keys"]]}, admin_token)
        except RollcallError as error:
            # The answer to an earlier attempt may have been lost.
            if error.code != "already_registered" or key not in self.get(self._id(name), limit=1)["keys"]:
                raise
        return secret.text()

    def _write(self, kind: str, name: str, fields: Mapping[str, Any], admin_token: str | None = None) -> Service:
        body = {"developer_public_key": self._client._require_key().public_key, "name": _folded(name), **fields}
        if kind == "create-service":
            return self._client._write("POST", "/v1/services", kind, body, admin_token)
        return self._client._write("DELETE" if kind == "remove-service" else "PUT", _path(self._id(name)), kind, body)


def _newest_token(file: str) -> str:
    """A new token is appended to the file, perhaps to a line without an end."""
    appended = r"(?<=[\w.)!?])rcc_[\w-]{43}(?=rcc_|[^\w-]|$)"
    text = re.sub(appended, r"\n\g<0>", Path(file).read_text(encoding="utf-8-sig"))
    return ["", *re.sub(r"(?:^|\s)#.*", "", text).split()][-1]


def _text(token: Token | None) -> str | None:
    return token() if callable(token) else token


def _folded(name: str) -> str:
    return name.strip().lower()


def _path(service: str) -> str:
    return "/v1/services/" + quote("/".join(service.strip().removeprefix("@").split("/")[-2:]), safe=":/")
