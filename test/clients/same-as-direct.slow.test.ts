/** The official clients run one script against public servers: directly, at the own address of each service, through `rollcall mcp`, and with `call_tool`. */
import assert from 'node:assert/strict'
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { test } from 'node:test'
import { pathToFileURL } from 'node:url'
import { Client, StreamableHTTPClientTransport } from '@modelcontextprotocol/client'
import { StdioClientTransport } from '@modelcontextprotocol/client/stdio'
import { bridgeProgram } from '../../packages/calls/calls/test/nodes/support/bridged.ts'
import { company, eventually } from '../../packages/calls/calls/test/nodes/support/company.ts'
import { repoRoot } from '../../scripts/repo.ts'
import { CHROMIUM } from '../browser/page.ts'
import { killWithThisProcess } from '../e2e/support/node-process.ts'
import { within } from '../e2e/support/wait.ts'
import { pypiProgram } from '../pypi/install.ts'
import { npmPackage } from './support/npm-package.ts'

const fromNpm = async (spec, name) => {
  const { missing } = await npmPackage(spec)
  return missing
    ? { missing }
    : { program: join(repoRoot, 'node_modules/.cache', spec.replace('/', '-'), 'node_modules/.bin', name) }
}
const official = (name) => fromNpm(`@modelcontextprotocol/server-${name}@2026.8.31`, `mcp-server-${name}`)
const installed = await Promise.all([
  ...['everything', 'filesystem', 'memory'].map(official),
  pypiProgram('mcp-server-git', 'mcp-server-git'),
  fromNpm('@playwright/mcp@0.0.88', 'playwright-mcp'),
  pypiProgram('mcp-1'),
])
const skip = installed.find(({ missing }) => missing)?.missing
const [everything, filesystem, memory, git, playwright, python] = installed.map(({ program }) => program)

const { cluster, b, support, listed, callable, watch, editor, editorOf, plainOf, atEnd } = await company()
const [project, heard, graph] = ['project', 'heard', 'graph.jsonl'].map((name) => join(cluster.folder, name))
for (const folder of [project, heard]) mkdirSync(folder)
writeFileSync(join(project, 'note'), 'high water')
execFileSync('git', ['init', '--quiet', project])
const site = createServer((_, response) =>
  response.setHeader('content-type', 'text/html').end('<title>Tides</title><h1>High</h1>'),
)
await once(site.listen(0, '127.0.0.1'), 'listening')
atEnd(() => site.close().closeAllConnections())

/** Playwright names its files after the time, in a folder of their own for each client over HTTP. */
const withSameFiles = (text) =>
  text.replace(/\d{4}-\d\d-\d\dT[\d-]+Z/g, 'TIME').replace(/(?<=\.playwright-mcp\/)[0-9a-f]{6}\//g, 'CLIENT/')

const call = (name, values = {}) => ['tools/call', { name, arguments: values }]
const SERVERS = {
  everything: {
    words: [everything],
    script: [
      call('get-sum', { a: 40, b: 2 }),
      call('get-sum', { a: 'x' }),
      call('get-tiny-image'),
      call('get-structured-content', { location: 'Chicago' }),
      call('trigger-long-running-operation', { duration: 0.2, steps: 2 }),
      call('trigger-elicitation-request'),
      call('trigger-sampling-request', { prompt: 'When is high water?' }),
      call('get-roots-list'),
      ['prompts/get', { name: 'args-prompt', arguments: { city: 'Oslo' } }],
      ['resources/read', { uri: 'demo://resource/static/document/architecture.md' }],
      [
        'completion/complete',
        { ref: { type: 'ref/prompt', name: 'completable-prompt' }, argument: { name: 'department', value: 'E' } },
      ],
      ['prompts/get', { name: 'unknown' }],
    ],
    expected: /"progress":1.*declined.*At noon.*Oslo.*Engineering/s,
  },
  filesystem: {
    words: [filesystem],
    script: [call('read_text_file', { path: join(project, 'note') }), call('read_text_file', { path: graph })],
    expected: /high water.*Access denied/s,
  },
  memory: {
    words: [memory],
    script: [
      call('create_entities', { entities: [{ name: 'Søren', entityType: 'pilot', observations: [] }] }),
      call('read_graph'),
    ],
    expected: /pilot/,
  },
  git: {
    words: [git],
    script: [call('git_status', { repo_path: project }), call('git_log', { repo_path: 7 })],
    expected: /Untracked/,
  },
  playwright: {
    words: [playwright, '--headless', '--isolated', '--no-sandbox', '--executable-path', CHROMIUM],
    script: [
      call('browser_navigate', { url: `http://127.0.0.1:${site.address().port}/` }),
      call('browser_evaluate', { function: '() => document.title' }),
      call('browser_close'),
    ],
    expected: /Tides/,
  },
}
/** Each process copies its input into a file. */
const programOf = (words) => ({
  command: 'bash',
  args: ['-c', 'exec "$@" < <(tee "$0/$$")', heard, ...words],
  env: { MEMORY_FILE_PATH: graph, PATH: process.env.PATH, NODE_COMPILE_CACHE: join(cluster.folder, 'compiled') },
  cwd: cluster.folder,
})

const ROOTS = [{ uri: pathToFileURL(project).href }]
const SAMPLE = { role: 'assistant', model: 'none', content: { type: 'text', text: 'At noon' } }
const AS_SENT = { '~standard': { version: 1, vendor: 'test', validate: (value) => ({ value }) } }

/** The filesystem server says nothing when it has applied its roots, so both scripts first ask until it has. */
const withTypeScript = async (way, script) => {
  const client = new Client(
    { name: 'script', version: '1' },
    { capabilities: { roots: {}, elicitation: {}, sampling: {} } },
  )
  const seen = []
  client.setRequestHandler('roots/list', () => ({ roots: ROOTS }))
  client.setRequestHandler('elicitation/create', ({ params }) => seen.push(params) && { action: 'decline' })
  client.setRequestHandler('sampling/createMessage', ({ params }) => seen.push(params) && SAMPLE)
  client.setNotificationHandler('notifications/progress', ({ params: { progress } }) => void seen.push({ progress }))
  const requestInit = { headers: { authorization: `Bearer ${support}` } }
  await client.connect(
    way.url
      ? new StreamableHTTPClientTransport(new URL(way.url), { requestInit })
      : new StdioClientTransport({ ...way, stderr: 'ignore' }),
  )
  seen.push(client.getServerVersion(), client.getServerCapabilities(), client.getInstructions())
  if (client.getServerVersion().name.includes('filesystem'))
    await eventually('the roots', async () =>
      JSON.stringify(await client.callTool({ name: 'list_allowed_directories' })).includes(project),
    )
  for (const [method, params] of script)
    seen.push(
      await client
        .request({ method, params: { ...params, _meta: { progressToken: 't' } } }, AS_SENT)
        .catch(({ code, message }) => ({ code, message })),
    )
  await client.transport.terminateSession?.()
  await client.close()
  return JSON.stringify(seen)
}

const PYTHON = `
import asyncio, json, os, sys
import httpx
from mcp import ClientSession, McpError, StdioServerParameters, stdio_client, types
from mcp.client.streamable_http import streamable_http_client

async def main(way, script, token, roots, sample):
    seen = []
    def see(model): seen.append(model.model_dump(mode="json", by_alias=True, exclude_none=True))
    async def on_roots(_): return types.ListRootsResult(roots=roots)
    async def on_form(_, params):
        see(params)
        return types.ElicitResult(action="decline")
    async def on_sampling(_, params):
        see(params)
        return types.CreateMessageResult(**sample)
    async def on_progress(progress, *_): seen.append({"progress": int(progress)})
    http = httpx.AsyncClient(headers={"Authorization": f"Bearer {token}"}, timeout=120, trust_env=False)
    transport = streamable_http_client(way["url"], http_client=http) if "url" in way else stdio_client(StdioServerParameters(**way), open(os.devnull, "w"))
    info = types.Implementation(name="script", version="1")
    async with transport as (read, write, *_), ClientSession(read, write, client_info=info, list_roots_callback=on_roots, elicitation_callback=on_form, sampling_callback=on_sampling) as session:
        greeting = await session.initialize()
        see(greeting)
        while "filesystem" in greeting.serverInfo.name and "project" not in str(await session.call_tool("list_allowed_directories")): pass
        for method, params in script:
            request = types.ClientRequest.model_validate({"method": method, "params": params})
            try: see(await session.send_request(request, types.Result, progress_callback=on_progress))
            except McpError as error: see(error.error)
    print(json.dumps(seen, separators=(",", ":")), flush=True)

for line in sys.stdin: asyncio.run(main(*json.loads(line)))`

const startPythonClient = () => {
  const child = spawn(python, ['-c', PYTHON], { stdio: ['pipe', 'pipe', 'inherit'] })
  killWithThisProcess(child)
  atEnd(() => child.kill('SIGKILL'))
  return { child, answers: createInterface({ input: child.stdout })[Symbol.asyncIterator]() }
}
/** One process runs all scripts, because importing the SDK takes longer than a script. One that has failed is replaced. */
let pythonClient: ReturnType<typeof startPythonClient> | undefined

const withPython = async (way, script) => {
  pythonClient ??= startPythonClient()
  const { child, answers } = pythonClient
  child.stdin.write(`${JSON.stringify([way, script, support, ROOTS, SAMPLE])}\n`)
  try {
    return (await within(180_000, 'the script', answers.next())).value ?? assert.fail('the client for Python has ended')
  } catch (error) {
    child.kill('SIGKILL')
    pythonClient = undefined
    throw error
  }
}

/** Returns what the server of the script has read. Ids and the order of answers depend on timing, as does the wait for roots. */
const takeHeard = () => {
  const files = readdirSync(heard).map((name) => join(heard, name))
  const own = files.filter((file) => readFileSync(file, 'utf8').includes('"name":"script"'))
  assert.equal(own.length, 1)
  const lines = readFileSync(own[0], 'utf8').trim().split('\n')
  rmSync(own[0])
  const isWait = (line) => line.includes('list_allowed_directories') || line.includes('"tools/list"')
  return [
    ...new Set(
      lines
        .filter((line) => !isWait(line))
        .map((line) =>
          JSON.stringify(JSON.parse(line), (key, value) =>
            key === 'id' || key === 'progressToken' ? undefined : value,
          ),
        ),
    ),
  ].sort()
}

if (!skip) {
  const offered = { callable: true, resources: true, roots: true }
  await watch([
    ...Object.entries(SERVERS).map(([name, { words }]) => ({ name, ...programOf(words), ...offered })),
    { name: 'fenced', command: filesystem, args: [project], callable: true, resources: true },
  ])
  for (const name of [...Object.keys(SERVERS), 'fenced']) await listed(name)
  await eventually('the tunnel', async () => (await plainOf('git').send(undefined, {}, 'DELETE')).status === 405)
}

/** `everything` and `filesystem` use all that a client can do. The others add only habits of servers, which one client shows. */
const CLIENTS = [
  { language: 'TypeScript', run: withTypeScript, names: Object.keys(SERVERS) },
  { language: 'Python', run: withPython, names: ['everything', 'filesystem'] },
]

for (const { language, run, names } of CLIENTS)
  for (const name of names)
    test(`${name} and the client for ${language} see the same through rollcall as directly`, { skip }, async () => {
      const { words, script, expected } = SERVERS[name]
      const seen = []
      const bridge = bridgeProgram([`payments/${name}`, '--registry', b.url], { ROLLCALL_TOKEN: support })
      for (const way of [programOf(words), { url: `${b.url}/mcp/payments/${name}` }, bridge]) {
        rmSync(graph, { force: true })
        const client = withSameFiles(await run(way, [...script, ['tools/list', {}]]))
        // Taken first, because a file that a failed test leaves would fail all later ones.
        const server = takeHeard()
        assert.match(client, expected)
        seen.push({ client: JSON.parse(client), server })
      }
      assert.deepEqual(seen[1], seen[0])
      assert.deepEqual(seen[2], seen[0], 'through the bridge')
    })

/** rollcall adds its notes to `_meta`, and the schema as a further text if the arguments break it. */
const comparable = ({ _meta, content, ...result }) =>
  withSameFiles(JSON.stringify({ content: result.isError ? content.slice(0, 1) : content, ...result }))

const directClient = async (t, transport) => {
  const client = new Client({ name: 'direct', version: '1' })
  t.after(() => client.close())
  await client.connect(transport)
  return client
}

for (const name of ['everything', 'fenced', 'memory', 'git'])
  test(`call_tool gets from ${name} what the official client gets`, { skip }, async (t) => {
    const { words, script } = SERVERS[name] ?? { ...SERVERS.filesystem, words: [filesystem, project] }
    const direct = await directClient(t, new StdioClientTransport({ ...programOf(words), stderr: 'ignore' }))
    const [model, { tools }] = [await editor(support), await direct.listTools()]
    // For a missing argument, rollcall answers by itself.
    const isComplete = (params) =>
      tools.some(
        (tool) =>
          tool.name === params.name && (tool.inputSchema.required ?? []).every((one) => one in params.arguments),
      )
    const calls = script.flatMap(([method, params]) => (method === 'tools/call' && isComplete(params) ? params : []))
    const resultsOf = async (send) => {
      const results = []
      rmSync(graph, { force: true })
      for (const params of calls) results.push(JSON.parse(comparable(await send(params))))
      return results
    }
    assert.ok(calls.length >= 2)
    assert.deepEqual(
      await resultsOf((params) => model.call(`${name}:${params.name}`, params.arguments)),
      await resultsOf((params) => direct.callTool(params)),
    )
  })

test('call_tool keeps the page of Playwright over HTTP through a pause, as the official client does', {
  skip,
}, async (t) => {
  const {
    words,
    script: [navigate, ...later],
  } = SERVERS.playwright
  const server = spawn(playwright, [...words.slice(1), '--host=127.0.0.1', '--port=0', '--allowed-hosts=*'], {
    cwd: cluster.folder,
  })
  atEnd(() => server.kill() && once(server, 'exit'))
  let [output, pings] = ['', 0]
  server.stderr.on('data', (piece) => (output += piece))
  const url = `http://127.0.0.1:${await eventually('the port', () => /Listening on \S+:(\d+)/.exec(output)?.[1])}/mcp`
  await watch([{ name: 'browser', url, callable: true }])
  await callable('browser:browser_navigate')
  const [direct, model] = [
    await directClient(t, new StreamableHTTPClientTransport(new URL(url))),
    await editor(support),
  ]
  direct.setRequestHandler('ping', () => ++pings && {})
  const both = async ([, params]) => {
    const ours = comparable(await model.call(`browser:${params.name}`, params.arguments))
    assert.equal(ours, comparable(await direct.callTool(params)))
    return ours
  }
  await both(navigate)
  // Playwright pings every 3 s, and ends a session that has not answered within 5 s.
  await eventually('three pings', () => pings >= 3)
  assert.match(await both(later[0]), /Tides/)
  assert.match(await both(call('browser_take_screenshot')), /image\/png/)
  await both(later[1])
})

test('without the option for roots, a caller who offers the whole disk reads nothing outside', { skip }, async () => {
  writeFileSync(graph, 'secret')
  const read = async (name) => {
    const { client, use } = await editorOf(name, { capabilities: { roots: { listChanged: true } } })
    client.setRequestHandler('roots/list', () => ({
      roots: [{ uri: pathToFileURL(cluster.folder).href }, { uri: 'file:///' }],
    }))
    await client.sendRootsListChanged()
    return async () => (await use('read_text_file', { path: graph })).content[0].text
  }
  const [fenced, open] = [await read('fenced'), await read('filesystem')]
  await eventually('the file, where roots pass', async () => (await open()) === 'secret')
  assert.match(await fenced(), /Access denied/)
})
