"""An agent on Strands, with a stub model. The argument is its port."""

import asyncio
import sys

from strands import Agent, ToolContext, tool
from strands.models import Model
from strands.multiagent.a2a import A2AServer


@tool(context=True)
def ship(tool_context: ToolContext):
    """Ships the order."""
    return tool_context.interrupt("approval", reason="Ship it?")


class Stub(Model):
    def get_config(self):
        return {}

    def update_config(self, **_):
        pass

    def structured_output(self, *_, **__):
        raise NotImplementedError

    async def stream(self, messages, *_, **__):
        last = messages[-1]["content"][-1]
        asked = last.get("text")
        if asked == "fail":
            raise ValueError("The ledger is locked")
        if asked == "slow":
            await asyncio.sleep(50)
        words = ["Do ", "not ", "ship ", "today."] if asked == "stream" else ["Hello world"]
        if "toolResult" in last:
            words = [f"Shipped: {last['toolResult']['content'][0]['text']}"]
        yield {"messageStart": {"role": "assistant"}}
        if asked == "ask":
            yield {"contentBlockStart": {"start": {"toolUse": {"name": "ship", "toolUseId": "one"}}}}
        else:
            for word in words:
                yield {"contentBlockDelta": {"delta": {"text": word}}}
        yield {"contentBlockStop": {}}
        yield {"messageStop": {"stopReason": "tool_use" if asked == "ask" else "end_turn"}}


def agent(_):
    return Agent(name="agent", description="Ships.", model=Stub(), tools=[ship], callback_handler=None)


A2AServer(agent_factory=agent, port=int(sys.argv[1])).serve(log_level="error")
