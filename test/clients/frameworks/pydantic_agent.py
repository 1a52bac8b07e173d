"""An agent on Pydantic AI and FastA2A, with a stub model. It cannot ask back. The argument is its port."""

import asyncio
import sys

import uvicorn
from fasta2a.pydantic_ai import agent_to_a2a
from pydantic_ai import Agent
from pydantic_ai.models.function import FunctionModel


async def stub(messages, _):
    asked = messages[-1].parts[-1].content
    if asked == "fail":
        raise ValueError("The ledger is locked")
    if asked == "slow":
        await asyncio.sleep(50)
    for word in ["Do ", "not ", "ship ", "today."] if asked == "stream" else ["Hello world"]:
        yield word


port = int(sys.argv[1])
app = agent_to_a2a(Agent(FunctionModel(stream_function=stub)), name="agent", url=f"http://127.0.0.1:{port}")
uvicorn.run(app, port=port, log_level="error")
