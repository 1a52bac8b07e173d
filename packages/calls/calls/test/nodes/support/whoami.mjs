/** A server over stdio that tells its variables. Like many, it exits at its start if its key is missing or has expired. */
import { createInterface } from 'node:readline'

const { KEY, WHO, NAME, TEAMS, NEEDS_KEY } = process.env
if (KEY) console.error(`starting with ${KEY}`)
if (NEEDS_KEY && (!KEY || KEY.startsWith('expired'))) process.exit(1)

const results = {
  initialize: ({ protocolVersion }) => ({
    protocolVersion,
    capabilities: { tools: {} },
    serverInfo: { name: 'whoami', version: '1' },
  }),
  ping: () => ({}),
  'tools/list': () => ({ tools: [{ name: 'whoami', description: `Uses ${KEY}.`, inputSchema: { type: 'object' } }] }),
  'tools/call': () => {
    const told = {
      key: KEY?.slice(0, 5),
      who: WHO,
      name: NAME,
      teams: TEAMS,
      args: process.argv.slice(2),
      pid: process.pid,
    }
    return { content: [{ type: 'text', text: JSON.stringify(told) }] }
  },
}

for await (const line of createInterface({ input: process.stdin })) {
  const { id, method, params } = JSON.parse(line)
  const answer = results[method] ? { result: results[method](params) } : { error: { code: -32601, message: 'unknown' } }
  if (id !== undefined) console.log(JSON.stringify({ jsonrpc: '2.0', id, ...answer }))
}
