"""The secret of a service (SPEC.md): `rcs_`, the name, `_`, then owner key, seed and CRC-32 in hexadecimal."""

import hashlib
import re
import zlib
from base64 import b64decode, b64encode
from dataclasses import dataclass, field

from .key import Key


@dataclass(frozen=True)
class ServiceSecret:
    name: str
    owner_key: bytes
    seed: bytes = field(repr=False)

    @classmethod
    def parse(cls, text: str) -> ServiceSecret:
        """Ignores spaces and quotes around the secret. Raises ValueError, whose message does not contain it."""
        word = text.strip().strip("\ufeff\"'")
        if not word.startswith("rcs_"):
            raise ValueError("expected the secret that `rollcall service create` prints, which starts with rcs_")
        parts = re.fullmatch(r"rcs_([a-z0-9-]+)_([0-9a-f]{64})([0-9a-f]{64})[0-9a-f]{8}", word)
        secret = None if parts is None else cls(parts[1], bytes.fromhex(parts[2]), bytes.fromhex(parts[3]))
        if secret is None or secret.text() != word:
            raise ValueError("the secret of the service is incomplete or was changed; copy all of it")
        return secret

    def text(self) -> str:
        text = f"rcs_{self.name}_{self.owner_key.hex()}{self.seed.hex()}"
        return f"{text}{zlib.crc32(text.encode()):08x}"

    def proof(self, instance: Key) -> dict[str, str]:
        """Returns the member `service_proof` for the registration of an instance."""
        key = Key(self.seed)
        return {
            "developer_public_key": "ed25519:" + b64encode(self.owner_key).decode(),
            "name": self.name,
            "public_key": key.public_key,
            "signature": key.sign("rollcall/instance/1", service_id(self.owner_key, self.name), key_bytes(instance)),
        }


def key_bytes(key: Key) -> bytes:
    """Returns the public key."""
    return b64decode(key.public_key.removeprefix("ed25519:"))


def service_id(owner_key: bytes, name: str) -> str:
    return "zns:service:" + hashlib.sha256(owner_key + name.encode()).hexdigest()[:32]
