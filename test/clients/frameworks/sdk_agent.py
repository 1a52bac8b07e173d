"""An agent on the official A2A SDK for Python. Its slow answer begins before the pause. The argument is its port."""

import asyncio
import sys

import uvicorn
from a2a.helpers import new_task_from_user_message, new_text_part
from a2a.server.agent_execution import AgentExecutor
from a2a.server.request_handlers import DefaultRequestHandler
from a2a.server.routes import create_agent_card_routes, create_jsonrpc_routes
from a2a.server.tasks import InMemoryTaskStore, TaskUpdater
from a2a.types import AgentCapabilities, AgentCard, AgentInterface
from starlette.applications import Starlette


class Shipper(AgentExecutor):
    async def execute(self, context, event_queue):
        task = context.current_task or new_task_from_user_message(context.message)
        updater, asked = TaskUpdater(event_queue, task.id, task.context_id), context.get_user_input()

        def said(text):
            return updater.new_agent_message([new_text_part(text)])

        if context.current_task:
            return await updater.complete(said(f"Shipped: {asked}"))
        await event_queue.enqueue_event(task)
        if asked == "fail":
            raise ValueError("The ledger is locked")
        if asked == "ask":
            return await updater.requires_input(said("Ship it?"))
        if asked == "stream":
            for word in ["Do ", "not ", "ship ", "today."]:
                await updater.start_work(said(word))
        else:
            await updater.add_artifact([new_text_part("Hel")], "answer")
            await asyncio.sleep(50 if asked == "slow" else 0)
            await updater.add_artifact([new_text_part("lo world")], "answer", append=True)
        return await updater.complete()

    async def cancel(self, context, event_queue):
        raise NotImplementedError


port = int(sys.argv[1])
interface = AgentInterface(url=f"http://127.0.0.1:{port}/", protocol_binding="JSONRPC", protocol_version="1.0")
card = AgentCard(
    name="agent",
    description="Ships.",
    version="1",
    capabilities=AgentCapabilities(streaming=True),
    supported_interfaces=[interface],
)
handler = DefaultRequestHandler(agent_executor=Shipper(), task_store=InMemoryTaskStore(), agent_card=card)
routes = [*create_agent_card_routes(card), *create_jsonrpc_routes(handler, "/")]
uvicorn.run(Starlette(routes=routes), port=port, log_level="error")
