"""The two ways to wait for the network: by blocking, and with asyncio.

Both use the transports of httpx2 without its clients, which would keep cookies, log the ids of tasks, and choose
proxies and CAs by other rules than the rest of this package.
"""

import inspect
import os
import ssl
import time
from abc import ABC, abstractmethod
from collections.abc import AsyncGenerator, Awaitable, Callable, Coroutine, Hashable
from contextlib import aclosing
from typing import Any, Self, cast, override
lazy import asyncio

import httpx2

from ..proxy import Proxy

#: Each task that is followed holds a connection, so a limit would block calls. Load balancers often close an idle
#: connection after 60 s, and a call that meets this could not be repeated.
LIMITS = httpx2.Limits(max_connections=None, max_keepalive_connections=64, keepalive_expiry=30)

CLOSED = "the client is closed; use it and its tasks only inside its `with` statement"


class Io[Pool = Any](ABC):
    """Keeps the connections of one client."""

    def __init__(self) -> None:
        self._pools: dict[tuple[Hashable, Proxy | None, bool], Pool] = {}
        self._is_closed = False

    def __reduce__(self) -> tuple[type[Self], tuple[()]]:
        """A copy of a client opens its own connections."""
        return type(self), ()

    @abstractmethod
    async def open(self, request: httpx2.Request, proxy: Proxy | None) -> tuple[httpx2.Response, Body]:
        """Sends a request, and returns once its answer has begun."""

    @abstractmethod
    async def sleep(self, seconds: float) -> None: ...

    @abstractmethod
    async def settle[T](self, value: T | Awaitable[T]) -> T:
        """Returns the outcome of a function that the program has passed."""

    @abstractmethod
    async def shield(self, work: Coroutine[Any, Any, None]) -> None:
        """Does work that must go on if the caller is canceled again."""

    def _pool(self, make: Callable[..., Pool], owner: Hashable, request: httpx2.Request, proxy: Proxy | None) -> Pool:
        """`owner` is the process or the event loop, because neither can use the sockets of another."""
        if self._is_closed:
            raise RuntimeError(CLOSED)
        is_secure = request.url.scheme == "https"
        key = (owner, proxy, is_secure)
        if key not in self._pools:
            # Loading the CAs takes longer than many calls.
            trust = ssl.create_default_context() if is_secure else ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
            self._pools.setdefault(key, make(verify=trust, proxy=_way_through(proxy), limits=LIMITS))
        return self._pools[key]

    def _release(self, owner: Hashable) -> list[Pool]:
        """Returns the pools that this owner must close."""
        self._is_closed = True
        pools, self._pools = self._pools, {}
        return [pool for key, pool in pools.items() if key[0] == owner]


def _way_through(proxy: Proxy | None) -> httpx2.Proxy | None:
    if proxy is None:
        return None
    trust = ssl.create_default_context() if proxy.scheme == "https" else None
    return httpx2.Proxy(str(proxy), auth=proxy.credentials, ssl_context=trust)


class Body(ABC):
    @abstractmethod
    async def read(self) -> bytes | None:
        """Returns the bytes that arrive next, or None at the end."""

    @abstractmethod
    async def aclose(self) -> None:
        """Before the end, this closes the connection, which cancels a call."""


class _BlockingBody(Body):
    def __init__(self, response: httpx2.Response) -> None:
        self._response = response
        self._chunks = response.iter_raw()

    @override
    async def read(self) -> bytes | None:
        return next(self._chunks, None)

    @override
    async def aclose(self) -> None:
        self._response.close()


class BlockingIo(Io[httpx2.HTTPTransport]):
    """None of its coroutines ever suspends."""

    @override
    async def open(self, request: httpx2.Request, proxy: Proxy | None) -> tuple[httpx2.Response, Body]:
        response = self._pool(httpx2.HTTPTransport, os.getpid(), request, proxy).handle_request(request)
        return response, _BlockingBody(response)

    @override
    async def sleep(self, seconds: float) -> None:
        time.sleep(seconds)

    @override
    async def settle[T](self, value: T | Awaitable[T]) -> T:
        if inspect.iscoroutine(value):
            value.close()
            raise TypeError("Client cannot await a function; pass a plain one, or use AsyncClient")
        return cast(T, value)

    @override
    async def shield(self, work: Coroutine[Any, Any, None]) -> None:
        await work

    def close(self) -> None:
        for pool in self._release(os.getpid()):
            pool.close()


class _AsyncBody(Body):
    def __init__(self, response: httpx2.Response) -> None:
        self._response = response
        self._chunks = response.aiter_raw()

    @override
    async def read(self) -> bytes | None:
        return await anext(self._chunks, None)

    @override
    async def aclose(self) -> None:
        async with aclosing(self._response):
            await self._chunks.aclose()


class AsyncIo(Io[httpx2.AsyncHTTPTransport]):
    def __init__(self) -> None:
        super().__init__()
        #: The event loop keeps only weak references to its tasks.
        self._shielded: set[asyncio.Task[None]] = set()
        #: Those that wait for the program to ask for the next item.
        self._paused: set[AsyncGenerator[Any]] = set()

    @override
    async def open(self, request: httpx2.Request, proxy: Proxy | None) -> tuple[httpx2.Response, Body]:
        # A program may call `asyncio.run` again and again with one client.
        for key in list(self._pools):
            if cast(asyncio.AbstractEventLoop, key[0]).is_closed():
                self._pools.pop(key, None)
        pool = self._pool(httpx2.AsyncHTTPTransport, asyncio.get_running_loop(), request, proxy)
        response = await pool.handle_async_request(request)
        return response, _AsyncBody(response)

    @override
    async def sleep(self, seconds: float) -> None:
        await asyncio.sleep(seconds)

    @override
    async def settle[T](self, value: T | Awaitable[T]) -> T:
        return await value if inspect.isawaitable(value) else value

    @override
    async def shield(self, work: Coroutine[Any, Any, None]) -> None:
        task = asyncio.create_task(work)
        self._shielded.add(task)
        task.add_done_callback(self._shielded.discard)
        await asyncio.shield(task)

    async def iterate[T](self, items: AsyncGenerator[T]) -> AsyncGenerator[T]:
        """Passes the items on, so that `aclose` can end a loop that the program has left.

        The event loop would close all nested generators at the same time, and print errors about that.
        """
        async for item in items:
            self._paused.add(items)
            try:
                yield item
            except BaseException:
                await self._end(items)
                raise
            if items not in self._paused:
                raise RuntimeError(CLOSED)
            self._paused.remove(items)

    async def _end(self, items: AsyncGenerator[Any]) -> None:
        if items in self._paused:
            self._paused.remove(items)
            await self.shield(items.aclose())

    async def aclose(self) -> None:
        try:
            for items in list(self._paused):
                await self._end(items)
            if self._shielded:
                await asyncio.wait(self._shielded)
        finally:
            for pool in self._release(asyncio.get_running_loop()):
                await pool.aclose()
