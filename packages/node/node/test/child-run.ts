/** Runs a node as a child process: `child-run.ts OPTIONS`, options as JSON. */
import { runNode } from '@rollcall/node'

process.exitCode = await runNode(JSON.parse(process.argv[2] ?? '{}'))
