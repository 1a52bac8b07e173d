"""Reads the URLs of registries as people write them."""

import re
from collections.abc import Iterable
from urllib.parse import quote, urlsplit


def registry_urls(registries: str | Iterable[str]) -> list[str]:
    """Splits texts at commas and spaces, and parses each part. Raises ValueError, without a password."""
    texts = [registries] if isinstance(registries, str) else list(registries)
    # Checked first, because a password may contain a comma.
    if any(re.search(r"^\s*(?:\w+://)?(?:[^/]*|[^/]*:(?![0-9]+/).*)@", text) for text in texts):
        raise ValueError("invalid registry: the URL has a user name or password; remove the part before the @")
    return [parse_registry(part) for text in texts for part in re.split(r"[\s,]+", text) if part]


def parse_registry(text: str) -> str:
    """Returns the URL with a scheme and without a slash at its end. Raises ValueError."""
    default = "https" if re.match(r"[^/]*:443(?:/|$)", text) else "http"
    shown = "" if "@" in text else f" {text!r}"
    try:
        url = urlsplit(text if re.match(r"\w+://|https?:?/", text, re.IGNORECASE) else f"{default}://{text}")
        if url.scheme not in ("http", "https") or not url.netloc:
            problem = "it must start with http:// or https:// and a host"
        elif "@" in url.netloc:
            problem = "it has a user name or password"
        elif url.netloc.count(":") > 1 and not url.netloc.startswith("["):
            problem = "write an IPv6 address in brackets, as in http://[::1]:8081"
        elif not re.fullmatch(r"[\w.:%-]+", url.hostname or ""):
            problem = "its host is neither a name nor an IP address"
        elif url.query or url.fragment:
            problem = "it has a part after ? or #"
        elif url.port == 0:
            problem = "its port is 0"
        else:
            return f"{url.scheme}://{url.netloc}{quote(url.path.rstrip('/'), safe='/%:@!$&()*+=')}"
    except ValueError:
        problem = "its port is not a number from 1 to 65535, or its IPv6 address is invalid"
    raise ValueError(f"invalid registry{shown}: {problem}")
