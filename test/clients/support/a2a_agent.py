"""An agent on the official A2A SDK for Python. It asks once, and then answers. Arguments: the port and the binding."""

import asyncio
import sys

import uvicorn
from a2a.helpers import new_task_from_user_message, new_text_part
from a2a.server.agent_execution import AgentExecutor
from a2a.server.request_handlers import DefaultRequestHandler
from a2a.server.routes import create_agent_card_routes, create_jsonrpc_routes, create_rest_routes
from a2a.server.tasks import InMemoryTaskStore, TaskUpdater
from a2a.types import AgentCapabilities, AgentCard, AgentInterface, AgentSkill
from starlette.applications import Starlette


class Translator(AgentExecutor):
    async def execute(self, context, event_queue):
        task = context.current_task or new_task_from_user_message(context.message)
        updater = TaskUpdater(event_queue, task.id, task.context_id)
        if context.current_task is None:
            await event_queue.enqueue_event(task)
            await updater.requires_input(updater.new_agent_message([new_text_part("Formal or informal?")]))
            return
        await updater.add_artifact([new_text_part(f"Bonjour ({context.get_user_input()})")])
        # Until the agent sets a new status, the task still shows the state of the question.
        # The agent works until that has been read.
        if not is_rpc:
            await was_read.wait()
        await updater.complete()

    async def cancel(self, context, event_queue):
        await TaskUpdater(event_queue, context.task_id, context.context_id).cancel()


class Handler(DefaultRequestHandler):
    async def on_get_task(self, params, context):
        task = await super().on_get_task(params, context)
        if task.artifacts:
            was_read.set()
        return task


port, binding = int(sys.argv[1]), sys.argv[2]
is_rpc = binding == "JSONRPC"
was_read = asyncio.Event()
card = AgentCard(
    name="translator",
    description="Translates texts.",
    version="1.0.0",
    capabilities=AgentCapabilities(streaming=is_rpc),
    skills=[AgentSkill(id="translate", name="translate", description="Translates into French.")],
    supported_interfaces=[
        AgentInterface(url=f"http://127.0.0.1:{port}/a2a", protocol_binding=binding, protocol_version="1.0")
    ],
)
handler = Handler(agent_executor=Translator(), task_store=InMemoryTaskStore(), agent_card=card)
routes = create_jsonrpc_routes(handler, "/a2a") if is_rpc else create_rest_routes(handler, path_prefix="/a2a")
uvicorn.run(Starlette(routes=[*create_agent_card_routes(card), *routes]), port=port, log_level="error")
