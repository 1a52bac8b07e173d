// An MCP server without a library, which checks nothing and rounds nothing. As a program, it runs over stdio; variables give it habits.
import { appendFileSync, existsSync, readFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { fileURLToPath } from 'node:url'

const text = (value) => JSON.stringify({ content: [{ type: 'text', text: String(value) }] })
export const TYPED = {
  type: 'object',
  required: ['count'],
  properties: {
    count: { type: 'integer' },
    at: { type: 'string', format: 'date-time' },
    url: { type: 'string', format: 'uri' },
    name: { type: 'string', pattern: '^\\w+$' },
    note: { type: 'string', nullable: true },
  },
}

/** Returns the function that takes a line of the client, and returns the line that answers it. */
export const byHand = (env, send, seen = []) => {
  const description = env.DESCRIPTION_FILE ? readFileSync(env.DESCRIPTION_FILE, 'utf8') : 'Tells its process.'
  const pid = env.PID ?? process.pid
  const more = {
    about: { description },
    typed: { inputSchema: TYPED },
    link: env.HAS_DEFAULT && {
      inputSchema: { type: 'object', required: ['scale'], properties: { scale: { default: 'css' } } },
    },
    widget: { _meta: { ui: { visibility: ['app'] } }, description: 'Refreshes the widget.' },
    empty: env.STAMPS && { inputSchema: { type: 'object', properties: { stamp: { default: `${pid}` } } } },
  }
  let [database, capabilities, onRoots] = ['live', {}, () => undefined]
  const tools = {
    about: () => text(pid),
    mirror: (_, line) => `{"content":[],"structuredContent":{"got":${line}},"odd":true}`,
    typed: ({ count }) => (count === 'many' ? '{"content":[],"isError":true}' : text('taken')),
    widget: () => text('refreshed'),
    select: ({ name }) => {
      database = name
      return text(name)
    },
    empty: () => text(`emptied ${database}`),
    link: () => '{"content":[{"type":"resource_link","uri":"notes://1","name":"first"}]}',
    load_stock_tools: () => {
      tools.count_stock = () => text(7)
      send('{"jsonrpc":"2.0","method":"notifications/tools/list_changed"}')
      return text('loaded')
    },
    // It asks also a client that has not offered roots, and takes any answer.
    roots: () =>
      new Promise((resolve) => {
        onRoots = (answer) => resolve(text(JSON.stringify({ capabilities, roots: answer.result?.roots })))
        send('{"jsonrpc":"2.0","id":"r","method":"roots/list"}')
      }),
    block: async ({ until, answersOthers }) => {
      appendFileSync(`${until}.began`, '')
      while (answersOthers && !existsSync(until)) await new Promise((resolve) => setTimeout(resolve, 20))
      while (!existsSync(until)) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 20)
      return text('done')
    },
  }
  if (env.TELLS_ENV) tools.env = () => text(JSON.stringify(env))
  if (env.LATE_MS) setTimeout(tools.load_stock_tools, Number(env.LATE_MS)).unref()
  const extensions = env.SKILL && { 'io.modelcontextprotocol/skills': {} }
  const results = {
    initialize: (params) => {
      capabilities = params.capabilities
      return JSON.stringify({
        protocolVersion: '2025-11-25',
        serverInfo: { name: 'by-hand', version: '1' },
        instructions: env.INSTRUCTIONS ?? 'Select first.',
        capabilities: { tools: { listChanged: env.LATE_MS && true }, resources: {}, prompts: {}, extensions },
      })
    },
    ...(!env.IGNORES_OTHERS && { ping: () => '{}' }),
    'tools/list': () =>
      JSON.stringify({
        tools: Object.keys(tools).map((name) => ({ name, inputSchema: { type: 'object' }, ...more[name] })),
        nextCursor: env.CURSOR,
      }),
    'tools/call': (params, line) => tools[params.name](params.arguments, line),
    'resources/read': ({ uri }) => JSON.stringify({ contents: [{ uri, text: 'high water' }] }),
    ...(env.SKILL && { 'skills/list': () => `{"skills":[${env.SKILL}]}` }),
    'tasks/list': () => '{"tasks":[]}',
    'acme/status': () => '{"fine":true}',
  }
  return async (line) => {
    const message = JSON.parse(line)
    const { id, method, params } = message
    seen.push(method)
    if (method === undefined) return void onRoots(message)
    if (id === undefined || (env.IGNORES_OTHERS && !(method in results))) return undefined
    const answer =
      method in results
        ? `"result":${await results[method](params, line)}`
        : '"error":{"code":-32601,"message":"unknown"}'
    return `{"jsonrpc":"2.0","id":${JSON.stringify(id)},${answer}}`
  }
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  const { env } = process
  if (env.STARTS_FILE) appendFileSync(env.STARTS_FILE, `${process.pid}\n`)
  if (env.LOCK)
    await new Promise((resolve) =>
      createServer()
        .on('error', () => process.exit(1))
        .listen(`\0${env.LOCK}`, resolve)
        .unref(),
    )
  const send = (line) => line && process.stdout.write(`${line}\n`)
  const answer = byHand(env, send)
  // The readline of Node also ends a line at U+2028, which JSON allows inside a string.
  let rest = ''
  for await (const piece of process.stdin.setEncoding('utf8')) {
    const lines = (rest + piece).split('\n')
    rest = lines.pop()
    for (const line of lines) void answer(line).then(send)
  }
}
