"""Decides from signed operations of the owner whether the key of an instance has ended (SPEC.md, O8 and O9)."""

import json
import math
from collections.abc import Mapping
from typing import Any, NamedTuple

from .key import is_signed

DOMAINS = {f"{verb}_service": f"rollcall/{verb}-service/1" for verb in ("create", "update", "remove")}


class _Evidence(NamedTuple):
    time_ms: float
    #: End of the key, or None if the operation does not list it.
    until_ms: float | None


class KeyEvidence:
    def __init__(self, proof: Mapping[str, str], registered_ms: float) -> None:
        self._proof = proof
        #: Stands in for `_listed_ms` if no node has sent the operation: the key was listed at the registration.
        self._registered_ms = registered_ms
        #: Time of the latest operation that is known to list the key.
        self._listed_ms: float | None = None
        #: End that a refusal has shown. It is kept because the clock of the node may be ahead of this one.
        self._until_ms = math.inf

    def admitted(self, entity: Mapping[str, Any]) -> None:
        """Notes the answer of a node that accepts the key."""
        listing = self._verified(entity.get("service_keys"))
        if listing is not None and listing.until_ms is not None and listing.time_ms > (self._listed_ms or -1):
            self._listed_ms = listing.time_ms
            self._until_ms = math.inf

    def has_ended(self, details: Mapping[str, Any], now_ms: float) -> bool:
        """Returns True if the details of this refusal, or those of an earlier one, show that the key has ended."""
        listed_ms = self._registered_ms if self._listed_ms is None else self._listed_ms
        removed_ms = details.get("removed_ms")
        if isinstance(removed_ms, int) and removed_ms > listed_ms:
            return True
        shown = self._verified(details.get("service_keys"))
        if shown is not None and shown.until_ms is None and shown.time_ms > listed_ms:
            return True
        if shown is not None and shown.until_ms is not None:
            self._until_ms = min(self._until_ms, shown.until_ms)
        return self._until_ms <= now_ms

    def _verified(self, operation: Any) -> _Evidence | None:
        """Returns None for anything but an operation of the owner that sets the keys of this service or removes it."""
        owner = self._proof["developer_public_key"]
        try:
            if not is_signed(owner, operation["signature"], DOMAINS[operation["kind"]], operation["payload"]):
                return None
            payload = json.loads(operation["payload"])
            body = payload["body"]
            if (body["developer_public_key"], body["name"]) != (owner, self._proof["name"]):
                return None
            keys = [] if operation["kind"] == "remove_service" else body["keys"]
            ends = [key.get("until") for key in keys if key["public_key"] == self._proof["public_key"]]
            until_ms = max((math.inf if end is None else float(end) for end in ends), default=None)
            return _Evidence(float(payload["issued_at"]), until_ms)
        except AttributeError, KeyError, TypeError, ValueError:
            return None
