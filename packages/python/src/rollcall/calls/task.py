"""A task that a program holds. It goes on at its agent whatever happens to the program, the nodes and the watcher."""

import json
import re
from collections import deque
from collections.abc import AsyncGenerator, Callable, Mapping
from contextlib import aclosing, suppress
from typing import Any
from urllib.parse import urlencode

from ..errors import RollcallError
from .failures import Patience
from .transport import STEP_SILENCE_SECONDS, Transport, body_of
from .values import (
    Chunk,
    End,
    JsonObject,
    Question,
    Reset,
    Status,
    TaskEvent,
    TaskState,
    ToolError,
    ToolResult,
    parts_in,
    texts_of,
)

#: A text is a message for an agent. A mapping has `message` and `data` for an agent, or the arguments of a tool.
type TaskInput = str | Mapping[str, Any]

#: The last part of such an id names the question that the caller has seen.
ID_WITH_QUESTION = re.compile(r"task_[^_]+_[^_]+_(?!end$)[^_]+")
#: For how long a caller who leaves tries to cancel the task of its call.
ABANDON_SECONDS = 5.0

ENDS = {
    "input_required": "the agent waits for an answer",
    "auth_required": "the agent waits for an authorization",
    "failed": "the task has failed",
    "rejected": "the agent has rejected the task",
    "canceled": "the task was canceled",
}


def arguments_of(input: TaskInput) -> Mapping[str, Any]:
    return {"message": input} if isinstance(input, str) else input


class HeldTask:
    """The logic of `Task` and `AsyncTask`, which describe its methods."""

    def __init__(self, transport: Transport, patience: float, target: str, begun: JsonObject | str) -> None:
        """`begun` is the answer to the request that has started the task, or else its id."""
        self.target = target
        self.id = begun if isinstance(begun, str) else ""
        self.state: TaskState = "working"
        self._transport = transport
        self._patience = patience
        self._cursor = ""
        #: The chunks that have come with the answer to a step.
        self._unread: deque[JsonObject] = deque()
        #: Answers and cancellations so far.
        self._steps = 0
        #: The question or the end, until a loop over the events has got it. The end stays.
        self._stop: Question | End | None = None
        if not isinstance(begun, str):
            self._step(begun)

    async def events(self) -> AsyncGenerator[TaskEvent]:
        while True:
            while self._unread:
                if chunk := self._event_in(self._unread.popleft()):
                    yield chunk
            try:
                while self._stop is None:
                    async with aclosing(self._follow()) as events:
                        async for event in events:
                            yield event
            except RollcallError as error:
                # The task has begun, whatever has become of the request that followed it.
                error.ran = "maybe"
                error.details.setdefault("task", self.id)
                raise
            stop = self._stop
            steps = self._steps
            # The task may go on without an answer, as after an authorization.
            if stop.type == "question":
                self._stop = None
            yield stop
            if steps == self._steps:
                return

    async def result(self, on_status: Callable[[str], object] | None = None) -> ToolResult:
        async with aclosing(self.events()) as events:
            async for event in events:
                if event.type == "status" and on_status is not None:
                    await self._transport.io.settle(on_status(event.text))
                elif isinstance(event, Question | End):
                    last = event
        return self.result_of(last)

    def result_of(self, last: Question | End) -> ToolResult:
        if last.state == "completed" and not last.result.is_error:
            return last.result
        message = ENDS.get(last.state, "the task reports an error")
        raise ToolError(message, last.result, {"task": self.id, "state": last.state})

    async def answer(self, input: TaskInput) -> bool:
        # The id is already that of a question which the program has not seen.
        if isinstance(self._stop, Question):
            return False
        patience = Patience(self._transport.io, self._patience)
        was_over = self._has_ended()
        to = {"id": self.target, "task": self.id, "after": "" if was_over else self._cursor}
        body = body_of(arguments_of(input), **to)
        # The watcher gives such an answer only to the question in the id.
        is_repeatable = ID_WITH_QUESTION.fullmatch(self.id) is not None
        may_be_sent = False
        while True:
            try:
                line = await self._transport.step("/v1/tasks/answer", body)
            except RollcallError as error:
                may_be_sent = may_be_sent or error.ran == "maybe"
                if may_be_sent:
                    error.ran = "maybe"
                    if not is_repeatable:
                        raise
                    body = body_of(arguments_of(input), **to, repeat=True)
                await patience.outlast(error)
            else:
                if was_over:
                    self._cursor = ""
                self._step(line)
                return may_be_sent or line.get("sent") is not False

    async def cancel(self) -> TaskState:
        await self._cancel(self._patience, STEP_SILENCE_SECONDS)
        return self.state

    async def abandon(self) -> None:
        """Cancels the task for a caller who is leaving, and wants neither to wait nor to hear of a failure."""
        with suppress(RollcallError, RuntimeError):
            await self._cancel(ABANDON_SECONDS, ABANDON_SECONDS)

    async def _cancel(self, limit: float, silence: float) -> None:
        patience = Patience(self._transport.io, limit)
        body = json.dumps({"id": self.target, "task": self.id}).encode()
        while not self._has_ended():
            try:
                return self._step(await self._transport.step("/v1/tasks/cancel", body, silence))
            except RollcallError as error:
                await patience.outlast(error)

    async def _follow(self) -> AsyncGenerator[TaskEvent]:
        """Returns once the task has a question or has ended."""

        def path() -> str:
            return "/v1/tasks/events?" + urlencode({"id": self.target, "task": self.id, "after": self._cursor})

        patience = Patience(self._transport.io, self._patience)
        async with aclosing(self._transport.follow(path, patience, lambda: self._stop is None)) as lines:
            async for line in lines:
                # `cancel` has brought the end meanwhile.
                if self._has_ended():
                    return
                if "state" in line:
                    self._take(line)
                elif event := self._event_in(line):
                    yield event

    def _event_in(self, line: JsonObject) -> Chunk | Reset | Status | None:
        """Skips the events of later releases."""
        self._cursor = line.get("cursor", self._cursor)
        match line:
            case {"type": "chunk"}:
                content = parts_in(line.get("content"))
                return Chunk("".join(texts_of(content)), content, line.get("artifact", 0))
            case {"type": "reset"}:
                return Reset()
            case {"type": "status", "text": str(text)}:
                return Status(text)
        return None

    def _has_ended(self) -> bool:
        return isinstance(self._stop, End)

    def _step(self, line: JsonObject) -> None:
        self._steps += 1
        self._unread = deque(parts_in(line.get("events")))
        self._take(line)

    def _take(self, line: JsonObject) -> None:
        self.id = line.get("task", self.id)
        self.state = line["state"]
        result = ToolResult.of_line(line)
        match line.get("type"):
            case "end":
                self._stop = End(result.text, self.state, result)
            case "question":
                message = "\n".join(texts_of(result.content[line.get("message_at", 0) :]))
                self._stop = Question(message or result.text, self.state, result)
            case _:
                self._stop = None
