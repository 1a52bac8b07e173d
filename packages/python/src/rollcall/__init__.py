"""Client of rollcall, a distributed registry for AI agents.

`Key` is the identity of an agent. `Client` registers, searches and deregisters. `Heartbeats` keeps the agent active.
`instance` runs an instance of a service, and `Services` manages services.
"""

from .client import Client
from .errors import RollcallError
from .heartbeats import Heartbeats
from .key import Key
from .services import Services, instance

__all__ = ["Client", "Heartbeats", "Key", "RollcallError", "Services", "instance"]
