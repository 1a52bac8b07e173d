/** The ways to a service. Each opens a window: `client` if it speaks MCP, `call` and `describe` for a tool by its own name, and `close`. */
import { Client, SSEClientTransport, StreamableHTTPClientTransport } from '@modelcontextprotocol/client'
import { StdioClientTransport } from '@modelcontextprotocol/client/stdio'
import { CfWorkerJsonSchemaValidator } from '@modelcontextprotocol/client/validators/cf-worker'
import { Lines } from '@rollcall/protocol'
import { Bridge } from '../../../../../command/editors/src/bridge/bridge.ts'
import { Nodes } from '../../../../../command/editors/src/bridge/nodes.ts'
import { listedName } from '../../../src/selections/tool-names.ts'
import { scripts } from '../support/programs.ts'

// `rollcall mcp`, with other streams than those of this process.
scripts.set('bridge', ({ stdin, stdout, exit }, [url, token]) => {
  const bridge = new Bridge({
    nodes: new Nodes([url], { token: async () => token, renew: async () => undefined, explain: (refusal) => refusal }),
    isOwnAddress: new URL(url).pathname !== '/mcp',
    toEditor: async (text) => void stdout.write(`${text}\n`),
    log: () => undefined,
  })
  const lines = new Lines(Number.POSITIVE_INFINITY)
  stdin.setEncoding('utf8').on('data', (piece) => {
    for (const line of lines.push(piece)) bridge.take(line)
  })
  stdin.on('end', () => bridge.stop().then(() => exit(0)))
})

/** The official client. `heard` collects what the server sends beside its responses. */
const connect = async (transport, revision) => {
  const client = new Client(
    { name: 'editor', version: '1' },
    {
      capabilities: { elicitation: { form: {} } },
      jsonSchemaValidator: new CfWorkerJsonSchemaValidator(),
      ...(revision === '2026-07-28'
        ? { versionNegotiation: { mode: 'auto' } }
        : { supportedProtocolVersions: [revision] }),
    },
  )
  const heard = { progress: [], logs: [], questions: [], changes: [] }
  const calls = { latest: undefined }
  client.fallbackNotificationHandler = async ({ method }) => void heard.changes.push(method)
  client.setNotificationHandler('notifications/message', ({ params }) => void heard.logs.push(params.data))
  // The client's own handler drops progress that arrives together with the result.
  client.setNotificationHandler('notifications/progress', ({ params: { progressToken, progress, total, message } }) => {
    heard.progress.push({ progressToken, progress, total, message })
    calls.latest?.abort()
  })
  client.setRequestHandler('elicitation/create', ({ params }) => {
    heard.questions.push(params.message)
    return { action: 'accept', content: { sure: true } }
  })
  await client.connect(transport)
  let listing = null
  const describe = async (name) => {
    listing ??= client.listTools()
    return (await listing).tools.find((tool) => tool.name === name)
  }
  return {
    client,
    heard,
    call: (name, values, canceling) => {
      calls.latest = canceling
      return client.callTool(
        { name, arguments: values, _meta: { progressToken: 'mine' } },
        { signal: canceling?.signal },
      )
    },
    describe,
    close: async () => {
      await Promise.allSettled([transport.terminateSession?.()])
      await client.close()
    },
  }
}

export const directly = ({ entry: { url, headers, command, args }, habits }) => {
  if (command) return connect(new StdioClientTransport({ command, args }), habits.client)
  const Transport = habits.transport === 'sse' ? SSEClientTransport : StreamableHTTPClientTransport
  return connect(new Transport(new URL(url), { requestInit: { headers } }), habits.client)
}

const overHttp = (url, token) =>
  new StreamableHTTPClientTransport(new URL(url), { requestInit: { headers: { authorization: `Bearer ${token}` } } })
const overBridge = (url, token) => new StdioClientTransport({ command: process.execPath, args: ['bridge', url, token] })

const atOwnAddress = (over) => (service) =>
  connect(over(`${service.node}/mcp/payments/${service.name}`, service.token), service.habits.client)

const withGeneralTools = (over) => async (service) => {
  const window = await connect(over(`${service.node}/mcp`, service.token), service.habits.client)
  const idOf = (name) => `payments/${service.name}:${name}`
  return {
    ...window,
    call: (name, values, canceling) => window.call('call_tool', { id: idOf(name), arguments: values }, canceling),
    describe: async (name) => (await window.call('describe_tool', { id: idOf(name) })).structuredContent?.tool,
  }
}

const inSelection = (over) => async (service) => {
  const url = `${service.node}/mcp?tools=payments/${service.name}`
  const window = await connect(over(url, service.token), service.habits.client)
  const listed = (name) => listedName({ team: 'payments', service: service.name }, name)
  return {
    ...window,
    call: (name, ...rest) => window.call(listed(name), ...rest),
    describe: async (name) => ({ ...(await window.describe(listed(name))), name }),
  }
}

const withApi = async ({ node, name: service, token }) => {
  const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/json' }
  const heard = { progress: [], logs: [], questions: [], changes: [] }
  const idOf = (name) => `payments/${service}:${name}`
  const call = async (name, values, canceling) => {
    const body = JSON.stringify({ id: idOf(name), arguments: values, stream: true })
    const response = await fetch(`${node}/v1/calls`, { method: 'POST', headers, body, signal: canceling?.signal })
    const lines = new Lines(Number.POSITIVE_INFINITY)
    for await (const piece of response.body.pipeThrough(new TextDecoderStream()))
      for (const line of lines
        .push(piece)
        .filter(Boolean)
        .map((one) => JSON.parse(one))) {
        if (line.result) return line.result
        // In the form that it has at `/mcp`.
        if (line.error) return { isError: true, content: [{ type: 'text', text: `${line.error}: ${line.message}` }] }
        heard.progress.push({ progressToken: 'mine', ...line })
        canceling?.abort()
        canceling?.signal.throwIfAborted()
      }
  }
  const describe = async (name) =>
    (await (await fetch(`${node}/v1/tools/definition?id=${encodeURIComponent(idOf(name))}`, { headers })).json()).tool
  return { heard, call, describe, close: async () => undefined }
}

/** At the own address of a service, the client speaks with the server itself. Elsewhere, the watcher is the server's client. */
export const ENTRANCES = [
  { name: '/mcp/TEAM/NAME', isOwnAddress: true, open: atOwnAddress(overHttp) },
  { name: 'rollcall mcp TEAM/NAME', isOwnAddress: true, isBridge: true, open: atOwnAddress(overBridge) },
  { name: '/mcp', open: withGeneralTools(overHttp) },
  { name: 'rollcall mcp', isBridge: true, open: withGeneralTools(overBridge) },
  { name: '/mcp?tools=', isSelection: true, open: inSelection(overHttp) },
  { name: 'POST /v1/calls', isApi: true, open: withApi },
]
