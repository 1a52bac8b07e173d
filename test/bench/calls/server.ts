/** The workshop as a process: `server.ts PORT [FILE]`. It notes each call in the file before it answers. */
import { appendFileSync } from 'node:fs'
import { httpWorkshop } from '../../../packages/calls/calls/test/nodes/support/servers.ts'

const [port, file] = process.argv.slice(2)
const server = await httpWorkshop({ port: Number(port) })
server.ran = { push: (call) => file && appendFileSync(file, `${call.arguments.text}\n`) }
