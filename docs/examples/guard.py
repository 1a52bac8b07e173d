"""A guard: each caller gets 100 calls a minute, and only payments may refund more than 500. See docs/rules.md."""

import time
from collections import Counter
from typing import Any, TypedDict

from mcp.server import MCPServer


class Caller(TypedDict):
    id: str
    teams: list[str]


server = MCPServer("guard")
calls: Counter[tuple[int, str]] = Counter()


@server.tool()
async def check(caller: Caller, arguments: dict[str, Any], tool: str = "") -> dict[str, Any]:
    """Decides whether a call may run."""
    if tool == "refund" and "payments" not in caller["teams"]:
        amount = arguments.get("amount")
        if not isinstance(amount, int | float) or amount > 500:
            return {"allow": False, "reason": "only payments may refund more than 500"}
    minute = int(time.time() // 60)
    if any(counted < minute for counted, _ in calls):
        calls.clear()
    calls[minute, caller["id"]] += 1
    if calls[minute, caller["id"]] > 100:
        return {"allow": False, "reason": "more than 100 calls in this minute"}
    return {"allow": True}


server.run()
