"""Finds and calls tools, and holds tasks.

The logic exists once, as coroutines in `core`, `task` and `transport`. They wait only through an `Io` of `connections`.
`AsyncClient` gives them one that awaits. `Client` gives them one that blocks, so that they never suspend and need no
event loop.
"""

TASK_PATIENCE_SECONDS = 300.0
