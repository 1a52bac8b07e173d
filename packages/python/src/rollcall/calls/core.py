"""The logic of `Client` and `AsyncClient`, which describe its methods."""

import math
from collections.abc import AsyncGenerator, Callable, Iterable, Mapping
from contextlib import aclosing
from typing import Any
from urllib.parse import urlencode

from ..errors import RollcallError
from .failures import Patience
from .task import HeldTask, TaskInput, arguments_of
from .transport import STREAM_SILENCE_SECONDS, Request, Transport, body_of
from .values import Callability, End, FoundTool, JsonObject, Progress, Question, ToolError, ToolResult, object_in

#: Arguments by name, or an object as a JSON text.
type Arguments = Mapping[str, Any] | str

#: For how long a start waits for a node that is busy or not ready.
START_SECONDS = 15.0


class Calls:
    def __init__(self, transport: Transport, task_patience: float) -> None:
        self._transport = transport
        self._task_patience = task_patience

    async def find_tools(self, query: str, limit: int | None, service: str | None, callable: bool) -> list[FoundTool]:
        filters = {"limit": "" if limit is None else limit, "service": service or "", "callable": str(callable).lower()}
        answer = await self._transport.get("/v1/tools", q=query, **filters)
        tools = [{**tool, "weak": answer.get("weak") is True} for tool in answer["tools"]]
        # Later releases may add members.
        return [FoundTool(**{name: tool[name] for name in FoundTool.__match_args__ if name in tool}) for tool in tools]

    async def describe_tool(self, id: str) -> JsonObject:
        return await self._transport.get("/v1/tools/definition", id=id)

    async def call(
        self, id: str, arguments: Arguments | None, on_progress: Callable[[Progress], object] | None
    ) -> ToolResult:
        # `on_progress` runs outside of `_run`, so that an error that it raises is never taken for that of a node.
        async with aclosing(self._run(id, {} if arguments is None else arguments)) as steps:
            async for step in steps:
                if isinstance(step, ToolResult):
                    result = step
                elif on_progress is not None:
                    await self._transport.io.settle(on_progress(step))
        return result

    async def start_task(self, target: str, input: TaskInput) -> HeldTask:
        body = body_of(arguments_of(input), id=target)
        patience = Patience(self._transport.io, START_SECONDS)
        while True:
            try:
                return self.task(target, await self._transport.step("/v1/tasks", body))
            except RollcallError as error:
                # A program may start more tasks at once than a node or a watcher takes calls, or start them too early.
                if error.ran != "no" or error.code not in ("rate_limited", "overloaded", "node_not_ready"):
                    raise
                await patience.outlast(error)

    def task(self, target: str, begun: JsonObject | str) -> HeldTask:
        return HeldTask(self._transport, self._task_patience, target, begun)

    async def watch_callable(self, services: str | Iterable[str]) -> AsyncGenerator[Callability]:
        """Each node begins with the present state, so a lost connection leaves no gap."""
        path = "/v1/callable?" + urlencode({"services": services if isinstance(services, str) else ",".join(services)})
        known: dict[str, bool] = {}
        async with aclosing(self._transport.follow(lambda: path, Patience(self._transport.io, math.inf))) as lines:
            async for line in lines:
                match line:
                    case {"service": str(service), "callable": bool(now)} if known.get(service) != now:
                        known[service] = now
                        yield Callability(service, now, line.get("reason"))

    async def _run(self, id: str, arguments: Arguments) -> AsyncGenerator[Progress | ToolResult]:
        """Yields the progress of a call, and then its result."""
        request = Request("/v1/calls", STREAM_SILENCE_SECONDS, body_of(arguments, id=id, stream=True))
        try:
            async with aclosing(self._transport.send(request, "result")) as lines:
                async for line in lines:
                    if isinstance(line.get("progress"), int | float):
                        yield Progress(line["progress"], line.get("total"), line.get("message"))
        except RollcallError as error:
            begun = error.details.get("task")
            if not isinstance(begun, str):
                raise
        else:
            result = ToolResult.of_line(line)
            begun = _task_in(result)
            if begun is None:
                if result.is_error:
                    raise ToolError(f"the tool {id} reports an error", result)
                yield result
                return
        async with aclosing(self._finish(self.task(id, begun))) as steps:
            async for step in steps:
                yield step

    async def _finish(self, task: HeldTask) -> AsyncGenerator[Progress | ToolResult]:
        """Follows the task that a call has begun. Nobody else has its id, so a caller who leaves cancels it."""
        statuses = 0
        try:
            async with aclosing(task.events()) as events:
                async for event in events:
                    if event.type == "status":
                        statuses += 1
                        yield Progress(statuses, message=event.text)
                    elif isinstance(event, Question | End):
                        last = event
        except RollcallError:
            # It has the id of the task.
            raise
        except BaseException:
            await self._transport.io.shield(task.abandon())
            raise
        yield task.result_of(last)


def _task_in(result: ToolResult) -> JsonObject | None:
    """Returns the state of the task in the result of a call, in the form of the routes for tasks."""
    match object_in(result.raw.get("_meta")).get("rollcall/task"):
        case {"task": str(task), "state": str(state)} if task.startswith("task_"):
            kind = "working" if state == "working" else "question" if state.endswith("_required") else "end"
            # The last part tells a model what to do next.
            own = {**result.raw, "content": result.content[:-1]}
            return {**result.notes, "type": kind, "task": task, "state": state, "result": own}
    return None
