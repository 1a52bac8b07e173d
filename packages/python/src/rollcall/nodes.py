"""The list of nodes that a client or its heartbeats use."""

from __future__ import annotations

import random
import time
from collections.abc import Iterable

from .registry_urls import parse_registry, registry_urls

NODES_MAX = 64
#: The pause after a failure is random. Its limit starts at 1 s and doubles up to this.
PAUSE_SECONDS_MAX = 60.0
#: Maximum pause before an attempt in a hurry.
HURRY_SECONDS = 0.2


class Nodes:
    """URLs of nodes in order of preference. The current one is used until it fails."""

    def __init__(self, urls: str | Iterable[str]) -> None:
        self._urls: list[str] = []
        self._failures: dict[str, int] = {}
        #: Earliest time of the next attempt. A node that never answers does not delay the attempts at the others.
        self._due: dict[str, float] = {}
        self._untried: set[str] = set()
        self.learn(registry_urls(urls))
        if not self._urls:
            raise ValueError("invalid registries: expected a list of http or https URLs")
        self.current = self._urls[0]

    def learn(self, urls: Iterable[str]) -> None:
        """Adds nodes that the cluster reports. They come last, because this machine may not reach them."""
        for url in urls:
            try:
                url = parse_registry(url)
            except ValueError:
                continue
            if url not in self._urls and len(self._urls) < NODES_MAX:
                self._urls.append(url)

    def in_order(self) -> list[str]:
        """Returns all nodes, the current one first."""
        at = self._urls.index(self.current)
        return self._urls[at:] + self._urls[:at]

    def lost(self, *, was_stable: bool) -> None:
        """Gives each node one attempt without a pause: an agent that is not back in 2 s becomes suspect.

        A node that accepts and closes again and again gets the normal pauses.
        """
        self._untried = set(self._urls) if was_stable or self.current not in self._failures else set()

    def failed(self, *, was_stable: bool) -> None:
        """Delays the next attempt at the current node."""
        failures = 0 if was_stable else self._failures.get(self.current, 0)
        # Powers of large numbers overflow after hours without a node.
        self._failures[self.current] = min(failures + 1, 10)
        self._due[self.current] = time.monotonic() + random.uniform(0, min(PAUSE_SECONDS_MAX, 2.0**failures))

    def advance(self) -> None:
        """Selects the node that is due first, in the order of the list. The first one follows the last one."""
        following = [*self.in_order()[1:], self.current]
        untried = [url for url in following if url in self._untried]
        if untried:
            self.current = min(untried, key=lambda url: self._failures.get(url, 0))
        else:
            self.current = min(following, key=self._remaining)

    def pause(self) -> float:
        """Returns the seconds until the next attempt. They spread the clients of a lost node."""
        if self.current in self._untried:
            self._untried.remove(self.current)
            return random.uniform(0, HURRY_SECONDS)
        return max(self._remaining(self.current), random.uniform(0, 1))

    def _remaining(self, url: str) -> float:
        return max(0.0, self._due.get(url, 0.0) - time.monotonic())

    def move(self, urls: Iterable[str]) -> None:
        """Selects one of these nodes at random, so that the clients of a stopping node spread."""
        self.learn(urls)
        others = [url for url in self._urls if url != self.current and url in {one.rstrip("/") for one in urls}]
        if others:
            self.current = random.choice(others)
        else:
            self.advance()
