"""The text of `rollcall team token` (SPEC.md, P6): a token, the name of the team and its key, separated by dots."""

import hashlib
import re
import zlib
from base64 import b64decode

from .key import Key


def without_team_key(token: str) -> str:
    """Returns the part of a token that a node may see."""
    return token.partition(".")[0] if token.startswith("rcc_") else token


def team_key(token: str | None) -> Key | None:
    """Returns None for a token without a key. Raises ValueError, whose message does not contain the token."""
    text = (token or "").strip()
    if without_team_key(text) == text:
        return None
    parts = re.fullmatch(r"([\w-]+\.[a-z0-9-]+\.([0-9a-f]{64}))([0-9a-f]{8})", text, re.ASCII)
    if parts is None or f"{zlib.crc32(parts[1].encode()):08x}" != parts[3]:
        raise ValueError("the token of the team is incomplete or was changed; copy all of it")
    return Key(bytes.fromhex(parts[2]))


def instances_seed(team: Key, service: str) -> bytes:
    """Returns the key with which all holders of a team's key sign the instances of one service."""
    signature = team.sign("rollcall/instances-key/1", service).removeprefix("ed25519:")
    return hashlib.sha256(b64decode(signature)).digest()
