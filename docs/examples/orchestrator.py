"""Lists products with a tool, and has an agent write a report on them. Nodes may stop meanwhile."""

import asyncio
import os

import rollcall


async def main() -> None:
    nodes = os.environ["ROLLCALL_REGISTRY_URL"]  # one URL, or several with commas
    async with rollcall.AsyncClient(nodes, token=os.environ["ROLLCALL_TOKEN"]) as rc:
        tools = await rc.find_tools("list all products")
        if not tools or tools[0].weak:
            raise SystemExit("no tool lists products")
        products = await rc.call(tools[0].id, {})

        task = await rc.start_task("payments/researcher", f"Write a report on {products.text}")
        async for event in task.events():
            match event:
                case rollcall.Chunk(text):
                    print(text, end="", flush=True)
                case rollcall.Question(text):
                    await task.answer(await asyncio.to_thread(input, f"\n{text} "))

        report = await task.result()
        print(f"\nResult: {report.text}")


asyncio.run(main())
