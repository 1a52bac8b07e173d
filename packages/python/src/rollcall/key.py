"""Ed25519 keys, and the files that the command `rollcall` reads and writes too."""

from __future__ import annotations

import hashlib
import json
import os
from base64 import b64decode, b64encode
from pathlib import Path

from cryptography.exceptions import InvalidSignature
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey, Ed25519PublicKey

SEED_BYTES = 32
FILE_BYTES_MAX = 1024 * 1024


class Key:
    """The identity of an agent. Its id is derived from the key, so keep the file and use it at every start."""

    def __init__(self, seed: bytes) -> None:
        self._private = Ed25519PrivateKey.from_private_bytes(seed)
        self._seed = seed
        public = self._private.public_key().public_bytes_raw()
        self.public_key = "ed25519:" + b64encode(public).decode()
        self.agent_id = "zns:" + hashlib.sha256(public).hexdigest()[:32]

    @classmethod
    def generate(cls) -> Key:
        return cls(os.urandom(SEED_BYTES))

    @classmethod
    def load(cls, path: str | os.PathLike[str]) -> Key:
        """Reads a key file. Raises ValueError if it is not one, and OSError if it cannot be read."""
        with Path(path).expanduser().open("rb") as stream:
            content = stream.read(FILE_BYTES_MAX + 1)
        if len(content) > FILE_BYTES_MAX:
            raise ValueError(f"{path} is not a key file: it is larger than {FILE_BYTES_MAX} bytes")
        try:
            # Detects UTF-16 and byte order marks.
            file = json.loads(content)
            # Some tools append the public key to the seed.
            secret = b64decode(file["private_key"].strip(), validate=True)
            public = file.get("public_key")
        except json.JSONDecodeError as error:
            # The original error holds the text of the file.
            raise ValueError(f"{path} is not JSON: line {error.lineno}, column {error.colno}: {error.msg}") from None
        except UnicodeDecodeError:
            raise ValueError(f"{path} is not a key file: it is neither UTF-8 nor UTF-16") from None
        except (ValueError, KeyError, TypeError, AttributeError, RecursionError) as error:
            raise ValueError(f"{path} is not a key file: expected a JSON object with private_key in base64") from error
        if len(secret) not in (SEED_BYTES, 2 * SEED_BYTES):
            raise ValueError(f"{path} is not a key file: private_key has {len(secret)} bytes, expected 32 or 64")
        key = cls(secret[:SEED_BYTES])
        if public is not None and str(public).strip().removeprefix("ed25519:") != key.public_key.removeprefix("ed25519:"):
            raise ValueError(f"{path} is damaged: public_key does not match private_key")
        return key

    @classmethod
    def load_or_create(cls, path: str | os.PathLike[str]) -> Key:
        """Reads a key file, or creates it with a new key if it does not exist."""
        try:
            return cls.load(path)
        except FileNotFoundError:
            key = cls.generate()
            key.save(path)
            return key

    def save(self, path: str | os.PathLike[str]) -> None:
        """Writes a key file that only its owner can read. Raises FileExistsError instead of replacing one."""
        path = Path(path).expanduser()
        path.parent.mkdir(parents=True, exist_ok=True)
        file = {"public_key": self.public_key.removeprefix("ed25519:"), "private_key": b64encode(self._seed).decode()}
        with open(os.open(path, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600), "w", encoding="utf-8") as stream:
            stream.write(json.dumps(file, indent=2) + "\n")
            stream.flush()
            os.fsync(stream.fileno())

    def sign(self, domain: str, *parts: str | bytes) -> str:
        """Signs a domain and parts, each preceded by its length (SPEC.md, signed bytes)."""
        return "ed25519:" + b64encode(self._private.sign(_signed_bytes(domain, *parts))).decode()

    def __repr__(self) -> str:
        return f"<Key {self.agent_id}>"


def is_signed(public_key: str, signature: str, domain: str, *parts: str) -> bool:
    """Verifies what `Key.sign` returns."""
    try:
        key = Ed25519PublicKey.from_public_bytes(b64decode(public_key.removeprefix("ed25519:")))
        key.verify(b64decode(signature.removeprefix("ed25519:")), _signed_bytes(domain, *parts))
    except (InvalidSignature, ValueError):
        return False
    return True


def _signed_bytes(*parts: str | bytes) -> bytes:
    texts = [text.encode() if isinstance(text, str) else text for text in parts]
    return b"".join(len(text).to_bytes(4, "big") + text for text in texts)
