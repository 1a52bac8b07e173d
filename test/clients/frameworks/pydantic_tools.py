"""The first argument is code that runs an agent with `model`. That model calls the tools that the others name."""

import json
import sys

from pydantic_ai.messages import ModelResponse, TextPart, ToolCallPart
from pydantic_ai.models.function import FunctionModel

definition, *script = sys.argv[1:]
seen = {"tools": [], "results": []}


def answer(messages, info):
    seen["tools"] = [tool.name for tool in info.function_tools]
    if len(messages) > 1:
        seen["results"].append(str(messages[-1].parts[-1].content))
    return ModelResponse([ToolCallPart(script.pop(0), {}) if script else TextPart("done")])


names = {"model": FunctionModel(answer)}
exec(definition, names)
print(json.dumps(seen))
