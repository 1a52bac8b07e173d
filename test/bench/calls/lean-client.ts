/** An MCP client that takes little CPU time. The official one would take as much as the server, and so hide what a gateway adds. */
import { Agent, request } from 'node:http'

const VERSION = '2025-06-18'

/** Begins a session, and returns a function that makes one call and rejects unless the result is `hi`. */
export const leanCaller = async ({ url, token, params }) => {
  const agent = new Agent({ keepAlive: true, timeout: 4_000 })
  const headers = {
    accept: 'application/json, text/event-stream',
    'content-type': 'application/json',
    ...(token && { authorization: `Bearer ${token}` }),
  }
  const send = (message) =>
    new Promise((resolve, reject) => {
      const onResponse = (response) => {
        let text = ''
        if (response.headers['mcp-session-id']) headers['mcp-session-id'] = response.headers['mcp-session-id']
        response.on('data', (piece) => (text += piece))
        response.on('error', reject).on('end', () => resolve(text))
      }
      request(url, { method: 'POST', agent, headers }, onResponse)
        .on('error', reject)
        .end(JSON.stringify({ jsonrpc: '2.0', ...message }))
    })
  let id = 0
  const clientInfo = { name: 'bench', version: '1' }
  await send({ id, method: 'initialize', params: { protocolVersion: VERSION, capabilities: {}, clientInfo } })
  headers['mcp-protocol-version'] = VERSION
  await send({ method: 'notifications/initialized' })
  const call = async () => {
    const text = await send({ id: ++id, method: 'tools/call', params })
    if (!text.includes('"text":"hi"')) throw new Error(`the call at ${url} has failed: ${text}`)
    return true
  }
  await call()
  return call
}
