/**
 * Processes beside the relay benchmark. `server` is the agent, and prints its port. `load ROOT TOKEN STREAMS` opens streams,
 * prints a line, and then downloads at full speed and prints the bytes and open streams every 250 ms.
 */
import { once } from 'node:events'
import { get, type IncomingMessage } from 'node:http'
import { startAgentServer } from '../../../packages/calls/calls/test/nodes/relay/support/agent-server.ts'

const [role, root, token, streams] = process.argv.slice(2)

const open = async (path: string): Promise<IncomingMessage> => {
  const [response] = await once(get(root + path, { headers: { authorization: `Bearer ${token}` } }), 'response')
  if (response.statusCode !== 200) throw new Error(`${path}: status ${response.statusCode}`)
  return response
}

if (role === 'server') {
  const { port } = await startAgentServer('agent', {
    '/ticks': (_, response) => {
      response.writeHead(200, { 'content-type': 'text/event-stream' }).write(': open\n\n')
      const timer = setInterval(() => response.write('data: tick\n\n'), 1_000)
      response.once('close', () => clearInterval(timer))
    },
  })
  console.log(port)
} else {
  const state = { bytes: 0, streams: 0 }
  while (state.streams < Number(streams)) {
    for (const response of await Promise.all(Array.from({ length: 100 }, () => open('/ticks')))) {
      state.streams++
      response.resume().once('close', () => state.streams--)
    }
  }
  setInterval(() => console.log(JSON.stringify(state)), 250)
  for (;;) for await (const chunk of await open('/download?bytes=1000000000')) state.bytes += chunk.length
}
