"""Client of rollcall, a distributed registry for AI agents.

`Key` is the identity of an agent. `Client` registers, searches and deregisters. `Heartbeats` keeps the agent active.
`instance` runs an instance of a service, and `Services` manages services.
`Client` and `AsyncClient` find and call tools, and give tasks to agents.
"""

from .calls.blocking import Task
from .client import Client
from .errors import RollcallError
from .heartbeats import Heartbeats
from .key import Key
from .services import Services, instance

# An agent that only sends heartbeats never loads these.
lazy from .calls.asynchronous import AsyncClient, AsyncTask
lazy from .calls.values import (
    Callability,
    Chunk,
    End,
    FoundTool,
    Progress,
    Question,
    Reset,
    Status,
    TaskEvent,
    TaskState,
    ToolError,
    ToolResult,
)

__all__ = [
    "AsyncClient",
    "AsyncTask",
    "Callability",
    "Chunk",
    "Client",
    "End",
    "FoundTool",
    "Heartbeats",
    "Key",
    "Progress",
    "Question",
    "Reset",
    "RollcallError",
    "Services",
    "Status",
    "Task",
    "TaskEvent",
    "TaskState",
    "ToolError",
    "ToolResult",
    "instance",
]
