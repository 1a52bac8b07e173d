"""Tools and long texts, which a request carries beside the signed text. That text names them by their hashes."""

import hashlib
import json
from collections.abc import Mapping
from typing import Any

from .errors import RollcallError

CONTENTS_MEDIA_TYPE = "application/vnd.rollcall.contents+json"
LONG_FIELDS = ("tags", "summary", "tools", "instructions", "server_json")
INLINE_BYTES_MAX = 2048
CONTENT_BYTES_MAX = 1024 * 1024


def split_contents(fields: Mapping[str, Any]) -> tuple[dict[str, Any], list[str]]:
    """Returns the body to sign, and the texts that it names. Raises RollcallError if one is too long."""
    body = dict(fields)
    contents = []
    for field in LONG_FIELDS:
        value = fields.get(field)
        if not value:
            continue
        # The payload escapes all but ASCII. Instances share their tools, however few.
        if field != "tools" and len(json.dumps(value)) <= INLINE_BYTES_MAX:
            continue
        try:
            text = json.dumps(value, ensure_ascii=False, separators=(",", ":"), allow_nan=False)
            data = text.encode()
        except ValueError as error:
            raise RollcallError("validation_failed", f"{field} is not valid JSON: {error}") from error
        if len(data) > CONTENT_BYTES_MAX:
            message = f"{field} has {len(data)} bytes as JSON, at most {CONTENT_BYTES_MAX} are allowed"
            raise RollcallError("validation_failed", message)
        body[field] = {"content_sha256": hashlib.sha256(data).hexdigest(), "bytes": len(data)}
        contents.append(text)
    return body, contents


def same_value(field: str, known: Any, wanted: Any) -> bool:
    """Compares a field. Nodes omit unset fields, and JSON has lists only."""
    if field == "tools":
        return same_tools(known, wanted)
    return (known or None) == ((list(wanted) if isinstance(wanted, tuple) else wanted) or None)


def same_tools(known: Any, wanted: Any) -> bool:
    """Ignores the order of the tools, which servers need not keep."""

    def normal(tools: Any) -> list[str]:
        # A node writes 1.0 as 1, and keeps numbers as doubles.
        return sorted(json.dumps(tool, sort_keys=True) for tool in json.loads(json.dumps(tools or []), parse_int=float))

    return normal(known) == normal(wanted)
