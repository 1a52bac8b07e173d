"""The calls and tasks of `Client`. They run in the caller's thread, with or without an event loop in it."""

import sys
from collections.abc import AsyncGenerator, Awaitable, Callable, Generator, Iterable
from functools import cached_property
from typing import Self

from ..nodes import Nodes

# An agent that only sends heartbeats never loads these.
lazy from .connections import BlockingIo
lazy from .core import Arguments, Calls
lazy from .task import HeldTask, TaskInput
lazy from .transport import Transport
lazy from .values import Callability, FoundTool, JsonObject, Progress, TaskEvent, TaskState, ToolResult


def _run[T](work: Callable[[], Awaitable[T]]) -> T:
    """Runs a coroutine that waits only through `BlockingIo`."""
    hooks = sys.get_asyncgen_hooks()
    # An event loop that runs in this thread would adopt our generators, and close them when it ends.
    sys.set_asyncgen_hooks(None, None)
    try:
        next(work().__await__())
    except StopIteration as end:
        return end.value
    finally:
        sys.set_asyncgen_hooks(*hooks)
    raise AssertionError("a blocking coroutine has suspended")


def _iterate[T](items: AsyncGenerator[T]) -> Generator[T]:
    try:
        while (item := _run(lambda: anext(items, None))) is not None:
            yield item
    finally:
        _run(items.aclose)


class TaskView:
    """What `Task` and `AsyncTask` know without a request."""

    def __init__(self, held: HeldTask) -> None:
        self._held = held

    @property
    def id(self) -> str:
        """With `target`, this resumes the task in any process of the same caller. Save the newest."""
        return self._held.id

    @property
    def target(self) -> str:
        """The agent, or the tool."""
        return self._held.target

    @property
    def state(self) -> TaskState:
        """As of the last answer."""
        return self._held.state

    def __repr__(self) -> str:
        return f"<{type(self).__name__} at {self.target}: {self.state}>"


class Task(TaskView):
    """A task at an agent. It goes on whatever happens to this program, to the nodes and to the watcher."""

    def events(self) -> Generator[TaskEvent]:
        """Iterates up to the end of the task, or up to a question that the loop does not answer.

        Leaving the loop does not cancel the task. Raises RollcallError `task_lost`, or the last failure after
        `task_patience` seconds without success.
        """
        return _iterate(self._held.events())

    def result(self, *, on_status: Callable[[str], object] | None = None) -> ToolResult:
        """Waits for the end. Raises ToolError if the task has failed or was canceled, or if its agent asks."""
        return _run(lambda: self._held.result(on_status))

    def answer(self, input: TaskInput) -> bool:
        """Answers the question that `events` has given last. After the end, it starts a new task in the conversation.

        Returns False if nothing was sent because the task had gone on; `events` then tells how.
        """
        return _run(lambda: self._held.answer(input))

    def cancel(self) -> TaskState:
        """Returns the state afterwards, which is another than `canceled` if the task had already ended."""
        return _run(self._held.cancel)


class CallClient:
    """The part of `Client` that finds and calls tools. Threads may share it."""

    def __init__(self, nodes: Nodes, token: str | Callable[[], str] | None, task_patience: float) -> None:
        self._nodes = nodes
        self._token = token
        self._task_patience = task_patience

    def find_tools(
        self, query: str = "", *, limit: int | None = None, service: str | None = None, callable: bool = True
    ) -> list[FoundTool]:
        """Returns the tools that fit a task in plain words, best first. An empty text lists them by name.

        `limit` is 5 by default, and at most 50. `callable=False` also finds what this caller cannot call now.
        """
        return _run(lambda: self._calls.find_tools(query, limit, service, callable))

    def describe_tool(self, id: str) -> JsonObject:
        """Returns the definition of a tool in the member `tool`, as MCP has it, and whether it is `callable` now."""
        return _run(lambda: self._calls.describe_tool(id))

    def call(
        self, id: str, arguments: Arguments | None = None, *, on_progress: Callable[[Progress], object] | None = None
    ) -> ToolResult:
        """Calls a tool, at most once. For the skill of an agent, it waits for the end of the task.

        Ctrl-C and an exception in `on_progress` cancel the call. Raises ToolError if the tool reports an error, or a
        RollcallError whose `ran` says whether the call may have run.
        """
        return _run(lambda: self._calls.call(id, arguments, on_progress))

    def start_task(self, target: str, input: TaskInput) -> Task:
        """Starts a task, at most once, and returns as soon as it has an id.

        `target` is an agent, such as `payments/researcher`, or the id of an MCP tool that runs as a task. `input` is a
        message, a mapping with `message` and `data`, or the arguments of the tool.
        Raises RollcallError whose `ran` says whether the task may have begun.
        """
        return Task(_run(lambda: self._calls.start_task(target, input)))

    def task(self, target: str, id: str) -> Task:
        """Returns a task that this caller has started, also in another process. Its events begin with all chunks."""
        return Task(self._calls.task(target, id))

    def watch_callable(self, services: str | Iterable[str]) -> Generator[Callability]:
        """Tells for each service whether this caller can call it now, and then each change. It never ends by itself."""
        return _iterate(self._calls.watch_callable(services))

    def close(self) -> None:
        """Closes the connections that calls keep open. No calls can follow. Tasks go on at their agents."""
        self._io.close()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    @cached_property
    def _io(self) -> BlockingIo:
        # Of threads that make their first call at the same time, all get the same one.
        return vars(self).setdefault("_io", BlockingIo())

    @cached_property
    def _calls(self) -> Calls:
        return Calls(Transport(self._io, self._nodes, self._token), self._task_patience)
