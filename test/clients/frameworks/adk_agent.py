"""An agent on Google's ADK, with a stub model that thinks aloud. The argument is its port."""

import asyncio
import sys

import uvicorn
from google.adk.a2a.utils.agent_to_a2a import to_a2a
from google.adk.agents import Agent
from google.adk.models import BaseLlm, LlmResponse
from google.adk.tools import FunctionTool
from google.genai.types import Content, Part


def ship():
    """Ships the order."""
    return "yes"


def said(*parts, partial=False):
    return LlmResponse(content=Content(role="model", parts=list(parts)), partial=partial)


class Stub(BaseLlm):
    async def generate_content_async(self, llm_request, stream=False):
        last = llm_request.contents[-1].parts[0]
        if last.text == "fail":
            raise ValueError("The ledger is locked")
        if last.text == "slow":
            await asyncio.sleep(50)
        if last.function_response:
            yield said(Part(text=f"Shipped: {last.function_response.response.get('result', 'no')}"))
        elif last.text == "ask":
            yield said(Part.from_function_call(name="ship", args={}))
        elif last.text == "stream":
            for word in ["Do ", "not ", "ship ", "today."]:
                yield said(Part(text=word), partial=True)
            yield said(Part(text="Do not ship today."))
        else:
            yield said(Part(text="Maybe a greeting", thought=True), Part(text="Hello world"))


port = int(sys.argv[1])
agent = Agent(name="agent", model=Stub(model="stub"), tools=[FunctionTool(ship, require_confirmation=True)])
uvicorn.run(to_a2a(agent, host="127.0.0.1", port=port), port=port, log_level="error")
