"""Chooses the proxy for a URL from HTTP_PROXY, HTTPS_PROXY and NO_PROXY."""

import re
from base64 import b64encode
from dataclasses import dataclass, field
from ipaddress import IPv4Address, IPv6Address, ip_address, ip_network
from urllib.parse import quote, unquote, urlsplit
from urllib.request import getproxies, proxy_bypass

#: Entry of NO_PROXY with which loopback uses the proxy too, as in Chromium.
PROXY_LOOPBACK = "<-loopback>"


@dataclass(frozen=True)
class Proxy:
    scheme: str
    address: str
    credentials: tuple[str, str] | None = field(repr=False)

    def __str__(self) -> str:
        return f"{self.scheme}://{self.address}"

    def url(self) -> str:
        """Returns the URL with its password."""
        if self.credentials is None:
            return str(self)
        return f"{self.scheme}://{':'.join(quote(part, safe='') for part in self.credentials)}@{self.address}"

    def headers(self) -> dict[str, str]:
        if self.credentials is None:
            return {}
        return {"Proxy-Authorization": "Basic " + b64encode(":".join(self.credentials).encode()).decode()}


def proxy_for(url: str) -> Proxy | None:
    """Returns the proxy for an http or https URL. Raises OSError, without the password, if its variable is invalid."""
    target = urlsplit(url)
    proxies = getproxies()
    text = proxies.get(target.scheme, "").strip()
    if not text:
        return None
    host = (target.hostname or "").rstrip(".")
    port = target.port or (443 if target.scheme == "https" else 80)
    entries = re.split(r"[\s,;]+", proxies.get("no", "").lower())
    if _is_loopback(host) and PROXY_LOOPBACK not in entries:
        return None
    # macOS and Windows keep exceptions in their settings.
    if any(_covers(entry, host, port) for entry in entries) or proxy_bypass(host):
        return None
    try:
        proxy = urlsplit(text if "://" in text else f"http://{text}")
        is_valid = proxy.scheme in ("http", "https") and proxy.hostname and proxy.port != 0
    except ValueError:
        is_valid = False
    if not is_valid:
        expected = "http://[USER:PASSWORD@]HOST:PORT, with /, ? and # in a password as %2F, %3F and %23"
        raise OSError(f"invalid {target.scheme.upper()}_PROXY: expected {expected}")
    credentials = None if proxy.username is None else (unquote(proxy.username), unquote(proxy.password or ""))
    return Proxy(proxy.scheme, proxy.netloc.rpartition("@")[2], credentials)


def _ip(host: str) -> IPv4Address | IPv6Address | None:
    try:
        return ip_address(host)
    except ValueError:
        return None


def _is_loopback(host: str) -> bool:
    ip = _ip(host)
    return host.rpartition(".")[2] == "localhost" if ip is None else ip.is_loopback or ip.is_unspecified


def _covers(entry: str, host: str, port: int) -> bool:
    """An entry is `*`, a domain with its subdomains, an address or a network. Domains and addresses may have a port."""
    if entry == "*":
        return True
    with_port = re.fullmatch(r"(\[.*\]|[^:]*):([0-9]+)", entry)
    if with_port is not None and int(with_port[2]) != port:
        return False
    name = entry if with_port is None else with_port[1]
    ip = _ip(host)
    if ip is None:
        domain = name.strip("*.")
        return domain != "" and (host == domain or host.endswith(f".{domain}"))
    try:
        return ip in ip_network(name.strip("[]"), strict=False)
    except ValueError:
        return False
