"""HTTPS through a proxy. The standard library accepts only 200 for CONNECT, although any 2xx opens a tunnel."""

from contextlib import closing
from functools import partial
from http.client import HTTPConnection, HTTPResponse, HTTPSConnection
from typing import Any
from urllib.request import HTTPSHandler, Request

from .proxy import Proxy


class _Tunnel(HTTPConnection):
    proxy: Proxy

    def connect(self) -> None:
        host = self.host.encode("idna").decode()
        target = f"[{host}]:{self.port}" if ":" in host else f"{host}:{self.port}"
        with closing(HTTPConnection(self.proxy.address, timeout=self.timeout)) as way:
            way.request("CONNECT", target, headers={"Host": target, **self.proxy.headers()})
            # `getresponse` would close the socket of an answer that has no length.
            with HTTPResponse(way.sock, method="CONNECT") as answer:
                answer.begin()
            if not 200 <= answer.status < 300:
                raise OSError(f"Tunnel connection failed: {answer.status} {answer.reason}")
            self.sock, way.sock = way.sock, None


class _SecureTunnel(HTTPSConnection, _Tunnel):
    """`HTTPSConnection` adds TLS to the socket that the next base class opens."""

    def __init__(self, proxy: Proxy, host: str, **options: Any) -> None:
        super().__init__(host, **options)
        self.proxy = proxy


class TunnelHandler(HTTPSHandler):
    def __init__(self, proxy: Proxy) -> None:
        super().__init__()
        self._proxy = proxy

    def https_open(self, req: Request) -> HTTPResponse:
        return self.do_open(partial(_SecureTunnel, self._proxy), req)
