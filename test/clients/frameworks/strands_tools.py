"""An agent on Strands. The first argument is its MCP address, and its model calls the tools that the others name."""

import json
import os
import sys

from strands import Agent
from strands.models import Model
from strands.tools.mcp import MCPClient

url, *script = sys.argv[1:]
seen = {"tools": [], "results": []}


class Scripted(Model):
    def get_config(self):
        return {}

    def update_config(self, **_):
        pass

    def structured_output(self, *_, **__):
        raise NotImplementedError

    async def stream(self, messages, tool_specs, *_, **__):
        seen["tools"] = [tool["name"] for tool in tool_specs]
        if result := messages[-1]["content"][-1].get("toolResult"):
            seen["results"].append(result["content"][0]["text"])
        name = script.pop(0) if script else None
        yield {"messageStart": {"role": "assistant"}}
        if name:
            yield {"contentBlockStart": {"start": {"toolUse": {"name": name, "toolUseId": name}}}}
        else:
            yield {"contentBlockDelta": {"delta": {"text": "done"}}}
        yield {"contentBlockStop": {}}
        yield {"messageStop": {"stopReason": "tool_use" if name else "end_turn"}}


tools = MCPClient(url=url, headers={"Authorization": f"Bearer {os.environ['ROLLCALL_TOKEN']}"})
agent = Agent(model=Scripted(), tools=[tools], callback_handler=None)
agent("Do the task.")
agent.cleanup()
print(json.dumps(seen))
