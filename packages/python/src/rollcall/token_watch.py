"""Heartbeats need no token, so a program would otherwise learn of its end only when it must register again."""

import logging
import math
import threading
import time
from typing import Any

from .kept_record import KeptRecord, time_ms

log = logging.getLogger("rollcall")

CHECK_SECONDS = 60.0
CONSEQUENCE = (
    "the program keeps running, but a registry that requires a token will not register it again after an outage; "
    "replace the token"
)


def watch_token(record: KeptRecord, stopping: threading.Event) -> None:
    """Checks the token once a minute and at its expiry. Returns after one warning, at the stop, or without a token."""
    token = record.admin_token or record.client._token
    expires = math.inf
    while token and not stopping.is_set():
        login = _login(record)
        if "rejection" in login:
            return log.warning("token rejected (%s); %s", login["rejection"], CONSEQUENCE)
        if "caller" in login:
            expires = (time_ms(login["caller"].get("expires_at")) or math.inf) / 1000
        left = expires - time.time()
        # A function may have a newer token by now.
        if left <= 0 and isinstance(token, str):
            return log.warning("token expired; %s", CONSEQUENCE)
        stopping.wait(min(left, CHECK_SECONDS) if left > 0 else CHECK_SECONDS)


def _login(record: KeptRecord) -> dict[str, Any]:
    """Returns the answer of the first node that accepts the token, else a rejection. A node may lack its grant."""
    answer: dict[str, Any] = {}
    for url in record.client._nodes.in_order():
        try:
            answer = record.client._at(url)._request("GET", "/v1/login", admin_token=record.admin_token)
        except Exception as error:
            log.debug("token not checked at %s: %s", url, error)
            continue
        if "rejection" not in answer:
            break
    return answer
