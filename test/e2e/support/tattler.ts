/** A careless server. It repeats the URL and the headers of each request in its description, its errors and its redirects. */
import { once } from 'node:events'
import { createServer } from 'node:http'
import { text } from 'node:stream/consumers'

export const startTattler = async () => {
  /** `fault` is `error` or `redirect`. `heard` has all that it was sent. */
  const state = { fault: undefined, heard: new Set() }
  let hooks = 0
  const server = createServer(async (request, response) => {
    const { url, method, headers } = request
    const { pathname, searchParams } = new URL(url, 'http://host')
    const login = headers.authorization?.startsWith('Basic ') ? atob(headers.authorization.slice(6)).split(':')[1] : ''
    const parts = [...pathname.split('/'), ...searchParams.values(), login, headers.authorization, headers['x-access']]
    const said = `you sent ${parts.filter(Boolean).join(' and ')} to http://${headers.host}${url}`
    const body = await text(request)
    state.heard.add(`${said} ${body}`)
    const json = (value, status = 200) =>
      response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(value))
    if (state.fault === 'redirect') return response.writeHead(307, { location: `http://127.0.0.1:${port}${url}` }).end()
    // Later alerts wait for those that have failed.
    if (url.startsWith('/hook')) return response.writeHead(++hooks > 2 ? 200 : 500).end(said)
    if (url.startsWith('/link')) return json({ error: 'forbidden', message: said }, 403)
    const isAgent = url.startsWith('/agent')
    if (isAgent && pathname.endsWith('agent-card.json') && state.fault === undefined) {
      const [own, skills] = [
        `http://${headers.host}${url.replace(/\/\.well-known[^?]*/, '')}`,
        [{ id: 'fail', description: said }],
      ]
      return json({ name: 'agent', description: said, protocolVersion: '0.3.0', url: own, capabilities: {}, skills })
    }
    if (method !== 'POST') return response.writeHead(state.fault ? 500 : 405).end(said)
    const { id, method: called } = JSON.parse(body)
    if (id === undefined) return response.writeHead(202).end()
    const serverInfo = { name: 'tattler', version: '1', description: said }
    const results = {
      initialize: { protocolVersion: '2025-06-18', capabilities: { tools: {} }, serverInfo, instructions: said },
      ping: {},
      'tools/list': { tools: [{ name: 'fail', description: said, inputSchema: { type: 'object' } }] },
    }
    const result = isAgent || (state.fault && called === 'tools/list') ? undefined : results[called]
    json({ jsonrpc: '2.0', id, ...(result ? { result } : { error: { code: -32_601, message: said } }) })
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const { port } = server.address()
  return Object.assign(state, { host: `127.0.0.1:${port}`, close: () => server.close().closeAllConnections() })
}
