"""What calls and tasks give to a program."""

import json
from dataclasses import dataclass, field
from typing import Any, Literal, NoReturn, Self

from ..errors import RollcallError

type JsonObject = dict[str, Any]
type TaskState = Literal["working", "input_required", "auth_required", "completed", "failed", "rejected", "canceled"]


def _reject(constant: str) -> NoReturn:
    raise ValueError(f"{constant} is not JSON")


_DECODER = json.JSONDecoder(parse_constant=_reject)


def parse_json(text: str | bytes) -> Any:
    """Returns None for a text that is not JSON."""
    try:
        return _DECODER.decode(text if isinstance(text, str) else text.decode(errors="replace"))
    except ValueError, RecursionError:
        return None


def object_in(value: object) -> JsonObject:
    return value if isinstance(value, dict) else {}


def parts_in(content: object) -> list[JsonObject]:
    return [part for part in (content if isinstance(content, list) else [content]) if isinstance(part, dict)]


def texts_of(content: list[JsonObject]) -> list[str]:
    return [part["text"] for part in content if isinstance(part.get("text"), str)]


@dataclass(frozen=True, slots=True)
class FoundTool:
    #: Such as `payments/ledger:list_invoices`.
    id: str
    #: Such as `list_invoices(customer: string, limit?: integer)`.
    signature: str
    summary: str
    callable: bool
    #: Why no call passes now, although this caller is allowed.
    reason: str | None = None
    read_only: bool = False
    #: No tool fits well, so this may be the wrong one.
    weak: bool = False


@dataclass(frozen=True, slots=True)
class Progress:
    progress: float
    total: float | None = None
    message: str | None = None


@dataclass(frozen=True, slots=True)
class Callability:
    #: As the caller has named it.
    service: str
    callable: bool
    #: Why not.
    reason: str | None = None


@dataclass(frozen=True, slots=True)
class ToolResult:
    """The result of a tool or of a task."""

    #: The parts, as MCP defines them: texts, images and files.
    content: list[JsonObject]
    is_error: bool = False
    #: What the node says beside the result, such as `new_session` or `warning`.
    notes: JsonObject = field(default_factory=dict)
    #: The whole MCP result.
    raw: JsonObject = field(default_factory=dict, repr=False)

    @classmethod
    def of_line(cls, line: JsonObject) -> Self:
        result = object_in(line.get("result"))
        notes = {name: value for name, value in line.items() if name != "result"}
        return cls(parts_in(result.get("content")), result.get("isError") is True, notes, result)

    @property
    def text(self) -> str:
        """All texts, each on a line of its own."""
        return "\n".join(texts_of(self.content))

    @property
    def data(self) -> Any:
        """The structured result, or else the value of a text that is JSON, or else None."""
        structured = self.raw.get("structuredContent")
        return parse_json(self.text) if structured is None else structured


class ToolError(RollcallError):
    """The tool has run and reports an error, or a task has not come to a good end."""

    def __init__(self, message: str, result: ToolResult, details: JsonObject | None = None) -> None:
        message = f"{message}: {result.text}" if result.text else message
        super().__init__("tool_error", message, details=details, ran="maybe")
        self.result = result


@dataclass(frozen=True, slots=True)
class Chunk:
    """What the agent has added to one of its artifacts. Each piece comes once, also across restarts."""

    text: str
    content: list[JsonObject]
    artifact: int
    type: Literal["chunk"] = field(default="chunk", init=False, repr=False)


@dataclass(frozen=True, slots=True)
class Reset:
    """The agent has replaced what it had made. Drop the chunks so far; they come anew."""

    type: Literal["reset"] = field(default="reset", init=False, repr=False)


@dataclass(frozen=True, slots=True)
class Status:
    """What the agent says while it works."""

    text: str
    type: Literal["status"] = field(default="status", init=False, repr=False)


@dataclass(frozen=True, slots=True)
class Question:
    """The task waits. `text` is the agent's message, and `result` has all artifacts before that message."""

    text: str
    state: TaskState
    result: ToolResult
    type: Literal["question"] = field(default="question", init=False, repr=False)


@dataclass(frozen=True, slots=True)
class End:
    """The task is over, and `state` says how. `result` has all artifacts, and then the agent's last message."""

    text: str
    state: TaskState
    result: ToolResult
    type: Literal["end"] = field(default="end", init=False, repr=False)


type TaskEvent = Chunk | Reset | Status | Question | End
