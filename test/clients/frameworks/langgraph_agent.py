"""An agent on LangGraph's server, with a stub model. The argument is its port."""

import asyncio
import sys

from langchain_core.language_models.fake_chat_models import GenericFakeChatModel
from langchain_core.messages import AIMessage
from langgraph.graph import START, MessagesState, StateGraph
from langgraph.types import interrupt


async def work(state):
    asked = state["messages"][-1].text
    if asked == "fail":
        raise ValueError("The ledger is locked")
    if asked == "ask":
        return {"messages": [AIMessage(f"Shipped: {interrupt('Ship it?')}")]}
    if asked == "slow":
        await asyncio.sleep(50)
    if asked == "stream":
        model = GenericFakeChatModel(messages=iter(["Do not ship today."]))
        return {"messages": [await model.ainvoke(state["messages"])]}
    return {"messages": [AIMessage("Hello world")]}


graph = StateGraph(MessagesState).add_node(work).add_edge(START, "work").compile()

if __name__ == "__main__":
    from langgraph_api.cli import run_server

    run_server(port=int(sys.argv[1]), graphs={"agent": f"{__file__}:graph"}, n_jobs_per_worker=10)
