"""Decides for heartbeats when their record is written again, and whether a refusal ends them."""

import logging
import random
import time

from .errors import RollcallError
from .kept_record import KeptRecord
from .nodes import PAUSE_SECONDS_MAX

log = logging.getLogger("rollcall")

#: Errors of a session that a write repairs, or explains.
ABOUT_RECORD = frozenset({"entity_not_found", "entity_deregistered", "secret_revoked"})


class Repairs:
    def __init__(self, record: KeptRecord) -> None:
        self.record = record
        self._failures = 0
        #: Earliest time of the next attempt while a session lives.
        self._retry = 0.0
        #: Codes of the refusals since the last write.
        self._warned: set[str] = set()

    def served(self, updated_ms: object) -> None:
        """Notes the time of the record at the node of a new session."""
        self.record.served(updated_ms)
        self._retry = 0.0

    def write_if_due(self, url: str) -> None:
        """Raises RollcallError if the entity has ended."""
        if self.record.is_due and time.monotonic() >= self._retry:
            self.write(url)

    def write(self, url: str) -> bool:
        """Returns True if the record had to be registered again. Raises RollcallError if the entity has ended."""
        try:
            entity = self.record.repair(url)
        except Exception as error:
            # The function for the token can raise anything, for example while its file is replaced.
            refusal = error if isinstance(error, RollcallError) else RollcallError("unauthenticated", str(error))
            if self.record.is_end(refusal):
                raise refusal from None
            self._retry = time.monotonic() + random.uniform(0, min(PAUSE_SECONDS_MAX, 2.0**self._failures))
            self._failures = min(self._failures + 1, 10)
            if refusal.code not in self._warned:
                self._warned.add(refusal.code)
                log.warning("%s; the program keeps running and trying all nodes", refusal)
            return False
        self._failures = 0
        self._warned.clear()
        return entity.get("message") == "registered"
