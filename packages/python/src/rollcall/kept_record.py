"""Repairs the record of a running program, and tells its end from trouble at the registry (SPEC.md, M9 and O9)."""

import copy
import threading
import time
from collections.abc import Mapping
from datetime import datetime
from typing import Any

from .contents import same_value
from .errors import RollcallError
from .key_evidence import KeyEvidence

# The client imports this module.
lazy from .client import Client, Entity

#: Refusals that every node would repeat.
ABOUT_FIELDS = frozenset({"validation_failed", "payload_too_large", "quota_exceeded", "conflict_duplicate_name"})


class KeptRecord:
    def __init__(self, client: Client) -> None:
        self.client = client
        #: Held during writes, which come from the program and from the thread of its heartbeats.
        self.lock = threading.RLock()
        self.admin_token: str | None = None
        self._proof: Mapping[str, str] | None = None
        self._key: KeyEvidence | None = None
        self._wanted: dict[str, Any] = {}
        #: Time of the record after the last write of each field. A wanted field without one is due.
        self._written_ms: dict[str, int] = {}
        #: Time of the latest registration that a node has confirmed.
        self._registered_ms: int | None = None
        #: Time of the latest operation of a record that needs no repair.
        self._compared_ms: int | None = None

    @property
    def is_admitted(self) -> bool:
        return self._registered_ms is not None

    @property
    def is_due(self) -> bool:
        """True if the record may need a repair."""
        return self._compared_ms is None

    def admitted(
        self, fields: Mapping[str, Any], entity: Entity, admin_token: str | None, proof: Mapping[str, str] | None
    ) -> None:
        """Notes what `Client.ensure` has written, and the answer."""
        registered_ms = time_ms(entity.get("registered_at")) or time.time_ns() // 1_000_000
        # Fields of a registration that the program has replaced must not return.
        if registered_ms > (self._registered_ms or 0):
            self._wanted, self._written_ms = {}, {}
        if proof is not None and proof != self._proof:
            self._proof, self._key = proof, KeyEvidence(proof, registered_ms)
        self.admin_token = admin_token or self.admin_token
        self._wanted.update(copy.deepcopy(dict(fields)))
        self._accepted(fields, entity)
        # The node may have lost fields of an earlier call.
        if self._wanted.keys() != fields.keys():
            self._compared_ms = None

    def served(self, updated_ms: object) -> None:
        """Notes the time of the record at the node of a new session."""
        if updated_ms != self._compared_ms:
            self._compared_ms = None

    def is_end(self, error: RollcallError) -> bool:
        """Returns True if the owner or the operator has ended the entity. Any other refusal may pass."""
        if error.code in ("removed", "banned"):
            return True
        if error.code == "superseded":
            return self._key is None
        if error.code == "entity_deregistered":
            ended_ms = time_ms(error.details.get("deregistered_at"))
            return ended_ms is not None and self._registered_ms is not None and ended_ms > self._registered_ms
        return self._key is not None and self._key.has_ended(error.details, time.time() * 1000)

    def update(self, changes: Mapping[str, Any]) -> Entity:
        """Writes these fields. If that fails for another reason than the fields, they stay wanted."""
        with self.lock:
            before = self._wanted
            self._wanted = {**before, **copy.deepcopy(dict(changes))}
            for field in changes:
                self._written_ms.pop(field, None)
            try:
                return self.repair(self.client._nodes.current)
            except Exception as error:
                if not isinstance(error, RollcallError) or error.code in ABOUT_FIELDS:
                    self._wanted = before
                raise

    def repair(self, first: str) -> Entity:
        """Writes what is due or lost, with one attempt per configured node. Leaves later updates of the owner alone."""
        with self.lock:
            self._compared_ms = None
            failures = []
            for url in sorted(self.client._nodes.in_order(), key=lambda url: url != first):
                try:
                    return self._repair_at(self.client._at(url))
                except RollcallError as error:
                    if error.code in ABOUT_FIELDS or self.is_end(error):
                        raise
                    failures.append(error)
            # The answer of a node says more than a failed connection.
            raise min(failures, key=lambda error: (error.retryable, error.status is None))

    def _repair_at(self, node: Client) -> Entity:
        try:
            held = node._get_with_times()
        except RollcallError as error:
            if error.code not in ("entity_not_found", "entity_deregistered") or self.is_end(error):
                raise
            return self._accepted(self._wanted, node._register(self._wanted, self.admin_token, self._proof))
        due = {field: value for field, value in self._wanted.items() if self._is_due(field, held)}
        # A write whose answer is lost must not pass for one of the owner.
        for field in due:
            self._written_ms.pop(field, None)
        return self._accepted(due, node._update(due) if due else held)

    def _is_due(self, field: str, held: Entity) -> bool:
        written_ms = self._written_ms.get(field)
        if written_ms is None:
            return True
        updated_ms = time_ms(held["field_times"].get(field))
        # A node may show a registered value in another spelling.
        if (updated_ms or -1) >= written_ms or time_ms(held.get("registered_at")) == written_ms:
            return False
        return not same_value(field, held.get(field), self._wanted[field])

    def _accepted(self, written: Mapping[str, Any], entity: Entity) -> Entity:
        self._compared_ms = time_ms(entity.get("updated_at")) or 0
        self._written_ms.update(dict.fromkeys(written, self._compared_ms))
        self._registered_ms = max(self._registered_ms or 0, time_ms(entity.get("registered_at")) or 0)
        if self._key is not None:
            self._key.admitted(entity)
        return entity


def time_ms(text: object) -> int | None:
    """Parses an ISO 8601 time in an answer."""
    try:
        return round(datetime.fromisoformat(str(text)).timestamp() * 1000)
    except ValueError:
        return None
