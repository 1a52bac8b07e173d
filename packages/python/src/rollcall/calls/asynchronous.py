"""The client for asyncio."""

from collections.abc import AsyncGenerator, Callable, Iterable
from typing import Self

from ..nodes import Nodes
from . import TASK_PATIENCE_SECONDS
from .blocking import TaskView

# `from rollcall import *` does not load the library for HTTP either.
lazy from .connections import AsyncIo
lazy from .core import Arguments, Calls
lazy from .task import HeldTask, TaskInput
lazy from .transport import AsyncToken, Transport
lazy from .values import Callability, FoundTool, JsonObject, Progress, TaskEvent, TaskState, ToolResult


class AsyncTask(TaskView):
    """A task at an agent. It goes on whatever happens to this program, to the nodes and to the watcher."""

    def __init__(self, held: HeldTask, io: AsyncIo) -> None:
        super().__init__(held)
        self._io = io

    def events(self) -> AsyncGenerator[TaskEvent]:
        """Iterates up to the end of the task, or up to a question that the loop does not answer.

        Neither leaving the loop nor a cancellation by asyncio cancels the task. Raises RollcallError `task_lost`, or
        the last failure after `task_patience` seconds without success.
        """
        return self._io.iterate(self._held.events())

    async def result(self, *, on_status: Callable[[str], object] | None = None) -> ToolResult:
        """Waits for the end. Raises ToolError if the task has failed or was canceled, or if its agent asks."""
        return await self._held.result(on_status)

    async def answer(self, input: TaskInput) -> bool:
        """Answers the question that `events` has given last. After the end, it starts a new task in the conversation.

        Returns False if nothing was sent because the task had gone on; `events` then tells how.
        """
        return await self._held.answer(input)

    async def cancel(self) -> TaskState:
        """Returns the state afterwards, which is another than `canceled` if the task had already ended."""
        return await self._held.cancel()


class AsyncClient:
    """Finds and calls tools, and holds tasks. Use it in an `async with` statement.

    The arguments are those of `Client`. `token`, `on_progress` and `on_status` may also be async functions.
    """

    def __init__(
        self,
        registries: str | Iterable[str],
        *,
        token: AsyncToken | None = None,
        task_patience: float = TASK_PATIENCE_SECONDS,
    ) -> None:
        self._io = AsyncIo()
        self._calls = Calls(Transport(self._io, Nodes(registries), token), task_patience)

    async def find_tools(
        self, query: str = "", *, limit: int | None = None, service: str | None = None, callable: bool = True
    ) -> list[FoundTool]:
        """Returns the tools that fit a task in plain words, best first. An empty text lists them by name.

        `limit` is 5 by default, and at most 50. `callable=False` also finds what this caller cannot call now.
        """
        return await self._calls.find_tools(query, limit, service, callable)

    async def describe_tool(self, id: str) -> JsonObject:
        """Returns the definition of a tool in the member `tool`, as MCP has it, and whether it is `callable` now."""
        return await self._calls.describe_tool(id)

    async def call(
        self, id: str, arguments: Arguments | None = None, *, on_progress: Callable[[Progress], object] | None = None
    ) -> ToolResult:
        """Calls a tool, at most once. For the skill of an agent, it waits for the end of the task.

        A cancellation, as by `asyncio.timeout`, cancels the call. Raises ToolError if the tool reports an error, or a
        RollcallError whose `ran` says whether the call may have run.
        """
        return await self._calls.call(id, arguments, on_progress)

    async def start_task(self, target: str, input: TaskInput) -> AsyncTask:
        """Starts a task, at most once, and returns as soon as it has an id.

        `target` is an agent, such as `payments/researcher`, or the id of an MCP tool that runs as a task. `input` is a
        message, a mapping with `message` and `data`, or the arguments of the tool.
        Raises RollcallError whose `ran` says whether the task may have begun.
        """
        return AsyncTask(await self._calls.start_task(target, input), self._io)

    def task(self, target: str, id: str) -> AsyncTask:
        """Returns a task that this caller has started, also in another process. Its events begin with all chunks."""
        return AsyncTask(self._calls.task(target, id), self._io)

    def watch_callable(self, services: str | Iterable[str]) -> AsyncGenerator[Callability]:
        """Tells for each service whether this caller can call it now, and then each change. It never ends by itself."""
        return self._io.iterate(self._calls.watch_callable(services))

    async def aclose(self) -> None:
        """Closes all connections. No calls can follow. Tasks go on at their agents."""
        await self._io.aclose()

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.aclose()
