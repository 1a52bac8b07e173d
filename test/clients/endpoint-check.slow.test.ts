/** The checks of both client libraries against real MCP servers: they open no session, end none and start no process. */
import assert from 'node:assert/strict'
import { type ChildProcess, spawn } from 'node:child_process'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { after, type TestContext, test } from 'node:test'
import { EndpointCheck, type EndpointKind, systemClock } from '@rollcall/client'
import { repoRoot } from '../../scripts/repo.ts'
import { freePort } from '../e2e/support/free-port.ts'
import { killWithThisProcess } from '../e2e/support/node-process.ts'
import { startPython, withoutPython } from '../e2e/support/python-sources.ts'
import { until } from '../e2e/support/wait.ts'
import { pypiProgram } from '../pypi/install.ts'
import { newServer, olderServers, type Route, serve } from './support/mcp-servers.ts'
import { npmPackage } from './support/npm-package.ts'

const BRIDGE = 'supergateway@4.5.0'
const [sdk, bridge, pythonSdk] = await Promise.all([
  npmPackage('@modelcontextprotocol/sdk@1.32.3'),
  npmPackage(BRIDGE),
  pypiProgram('mcp-1'),
])
const skip = [sdk, bridge, pythonSdk].flatMap((one) => ('missing' in one ? [one.missing] : []))[0] ?? withoutPython

/** Runs the next check, and resolves with its detail. */
type Check = () => Promise<string>

const typescriptCheck = (url: string, kind: EndpointKind = 'mcp'): Check => {
  let next = (): void => check.start()
  let done = (): void => undefined
  const schedule = (_: number, work: () => void) => {
    next = work
    done()
    return () => undefined
  }
  const check = new EndpointCheck({ url, kind, onChange: () => undefined, clock: { ...systemClock, schedule } })
  return () =>
    new Promise((resolve) => {
      done = () => resolve(check.detail)
      next()
    })
}

const PYTHON = `
import sys
from rollcall.endpoint_check import EndpointCheck
checks = {}
for line in sys.stdin:
    check = checks.setdefault(line, EndpointCheck(line.split()[1], print, line.split()[2]))
    print(check._problem() or "ok", flush=True)`

const python = skip ? undefined : startPython(PYTHON)
after(() => python?.kill())
const answers = python?.stdout ? createInterface({ input: python.stdout })[Symbol.asyncIterator]() : undefined
let pythonChecks = 0

const pythonCheck = (url: string, kind: EndpointKind = 'mcp'): Check => {
  const line = `${pythonChecks++} ${url} ${kind}\n`
  return async () => {
    python?.stdin?.write(line)
    return (await answers?.next())?.value
  }
}

const LIBRARIES = { TypeScript: typescriptCheck, Python: pythonCheck }

interface Server {
  readonly url: string
  /** Sessions or processes that it has started so far. */
  readonly opened: () => Promise<number>
}

const served = async (t: TestContext, route: Route): Promise<string> => {
  const { url, close } = await serve({ '/mcp': route })
  t.after(close)
  return `${url}/mcp`
}

/** Serves a path of version 1 of the SDK, behind `front`. */
const older = async (t: TestContext, path: string, front = (route: Route): Route => route) => {
  const { routes, sessions } = await olderServers('missing' in sdk ? assert.fail(sdk.missing) : sdk.load)
  const { mock } = t.mock.method(sessions, 'set')
  const url = await served(t, front(routes[path] ?? assert.fail(path)))
  return { url, sessions, opened: async () => mock.callCount() }
}

const listening = async (t: TestContext, start: (port: string) => ChildProcess): Promise<string> => {
  const port = String(await freePort())
  const child = start(port)
  killWithThisProcess(child)
  t.after(() => child.kill())
  await until(60_000, 'the server', async () => (await fetch(`http://127.0.0.1:${port}/`)).text())
  return `http://127.0.0.1:${port}`
}

const bridged = async (t: TestContext, ...options: string[]): Promise<Server> => {
  const folder = await mkdtemp(join(tmpdir(), 'rollcall-bridge-'))
  t.after(() => rm(folder, { recursive: true }))
  const starts = join(folder, 'starts')
  await writeFile(starts, '')
  const program = join(repoRoot, 'node_modules/.cache', BRIDGE, 'node_modules/supergateway/dist/index.js')
  const args = [program, '--stdio', `echo >> ${starts}`, '--outputTransport', 'streamableHttp', ...options]
  const url = await listening(t, (port) => spawn(process.execPath, [...args, '--port', port], { stdio: 'ignore' }))
  return { url: `${url}/mcp`, opened: async () => (await readFile(starts)).length }
}

const SERVERS: Readonly<Record<string, (t: TestContext) => Promise<Server>>> = {
  'the SDK for TypeScript, without sessions': async (t) => {
    const { route, close } = newServer('tides')
    t.after(close)
    let posts = 0
    const url = await served(t, (request, response) => {
      if (request.method === 'POST') posts++
      return route(request, response)
    })
    return { url, opened: async () => posts }
  },
  'the SDK for TypeScript, with sessions': (t) => older(t, '/old'),
  'the SDK for Python': async (t) => {
    const program = 'missing' in pythonSdk ? assert.fail(pythonSdk.missing) : pythonSdk.program
    const script = join(repoRoot, 'test/clients/support/mcp_server.py')
    const url = await listening(t, (port) => spawn(program, [script, port], { stdio: 'ignore' }))
    return { url: `${url}/mcp`, opened: async () => Number(await (await fetch(`${url}/opened`)).text()) }
  },
  'supergateway, without sessions': (t) => bridged(t),
  'supergateway, with sessions': (t) => bridged(t, '--stateful'),
}

/** Runs `work` for each library as a test of its own. */
const forLibraries = async (t: TestContext, work: (checkOf: typeof typescriptCheck) => Promise<void>) => {
  for (const [name, checkOf] of Object.entries(LIBRARIES)) await t.test(name, () => work(checkOf))
}

/** Returns what three checks, which must pass, make the server start. */
const costOf = async (check: Check, { opened }: Server): Promise<number> => {
  const before = await opened()
  assert.deepEqual([await check(), await check(), await check()], ['ok', 'ok', 'ok'])
  return (await opened()) - before
}

for (const [name, start] of Object.entries(SERVERS)) {
  test(`checks start no session or process at ${name}`, { skip }, async (t) => {
    const server = await start(t)
    await forLibraries(t, async (checkOf) => assert.equal(await costOf(checkOf(server.url), server), 0))
  })
}

/** Their answers without a session prove nothing. */
const GREETED: Readonly<Record<string, (t: TestContext) => Promise<Server & { sessions: Map<string, unknown> }>>> = {
  'the SSE transport': (t) => older(t, '/sse'),
  'a server that fails on an unknown session': (t) =>
    older(
      t,
      '/old',
      (route) => (request, response) =>
        request.headers['mcp-session-id']?.includes('0000-4000')
          ? response.writeHead(500).end('Internal Server Error')
          : route(request, response),
    ),
}

for (const [name, start] of Object.entries(GREETED)) {
  test(`only the first check opens a session at ${name}, and ends it`, { skip }, async (t) => {
    const server = await start(t)
    await forLibraries(t, async (checkOf) => {
      assert.equal(await costOf(checkOf(server.url), server), 1)
      await until(10_000, 'no session', async () => server.sessions.size === 0)
    })
  })
}

test('the only session of a server outlives the checks', { skip }, async (t) => {
  const server = await older(t, '/old', (route) => (request, response) => {
    const [transport] = server.sessions.values()
    return transport === undefined ? route(request, response) : transport.handleRequest(request, response)
  })
  const post = (method: string, params: object, headers = {}) =>
    fetch(server.url, {
      method: 'POST',
      headers: { accept: 'application/json, text/event-stream', 'content-type': 'application/json', ...headers },
      body: JSON.stringify({ jsonrpc: '2.0', id: 1, method, params }),
    })
  const hello = { protocolVersion: '2025-06-18', capabilities: {}, clientInfo: { name: 'user', version: '1' } }
  const session = { 'mcp-session-id': (await post('initialize', hello)).headers.get('mcp-session-id') }
  await forLibraries(t, async (checkOf) => {
    assert.equal(await costOf(checkOf(server.url), server), 0)
    assert.match(await (await post('tools/list', {}, session)).text(), /high_water/)
  })
})

test('a server that never answers a GET passes by its POST', { skip }, async (t) => {
  const server = await older(
    t,
    '/old',
    (route) => (request, response) => request.method === 'GET' || route(request, response),
  )
  await forLibraries(t, async (checkOf) => assert.equal(await costOf(checkOf(server.url), server), 0))
})

const NO_SERVERS: Readonly<Record<string, Route>> = {
  'a web page': (_, response) => response.writeHead(200, { 'content-type': 'text/html' }).end('<p>Hello'),
  'another stream': (_, response) =>
    response.writeHead(200, { 'content-type': 'text/event-stream' }).end('data: 1\n\n'),
  'a proxy without its server': (_, response) => response.writeHead(502).end(),
  'an error': (_, response) => response.writeHead(500).end(),
}

test('checks fail while something else answers in place of the server', { skip }, async (t) => {
  for (const path of ['/old', '/sse']) {
    let other: Route | undefined
    const server = await older(t, path, (route) => (request, response) => (other ?? route)(request, response))
    await forLibraries(t, async (checkOf) => {
      const check = checkOf(server.url)
      for (const [name, route] of Object.entries(NO_SERVERS)) {
        other = undefined
        assert.equal(await check(), 'ok')
        other = route
        assert.match(await check(), /is not an MCP server|answered 50\d/, name)
      }
    })
  }
})

const alive: Route = (_, response) =>
  response.writeHead(200, { 'content-type': 'application/json' }).end('{"jsonrpc":"2.0","id":1,"result":{}}')

/** Redirects to itself until it gets both of its cookies back. It sets one at a time. */
const behindCookies =
  (route: Route, status = 302): Route =>
  (request, response) => {
    const missing = ['a=1', 'b=x=='].find((pair) => !request.headers.cookie?.split('; ').includes(pair))
    if (missing === undefined) return route(request, response)
    const cookies = [`${missing}; Path=/; Domain=localhost; Secure`, 'other=1; Expires=Fri, 01 Jan 2100 00:00:00 GMT']
    return response.writeHead(status, { location: '/mcp', 'set-cookie': cookies }).end()
  }

test('an application that redirects until it gets its cookies back is up', { skip }, async (t) => {
  const url = await served(t, behindCookies(alive))
  await forLibraries(t, async (checkOf) => {
    for (const kind of ['http', 'mcp'] as const) assert.equal(await checkOf(url, kind)(), 'ok', kind)
  })
  assert.equal(await typescriptCheck(url, 'a2a')(), 'ok')
})

test('a POST keeps its body and gets its cookies after a 307', { skip }, async (t) => {
  const server = await older(t, '/old', (route) =>
    behindCookies((request, response) => (request.method === 'POST' ? route(request, response) : response.end()), 307),
  )
  await forLibraries(t, async (checkOf) => assert.equal(await costOf(checkOf(server.url), server), 0))
})

test('cookies go only to their origin, and end with their request', { skip }, async (t) => {
  const received: (string | undefined)[] = []
  const other = await served(t, (request, response) => {
    received.push(request.headers.cookie)
    return request.headers.cookie
      ? alive(request, response)
      : response.writeHead(302, { location: '/mcp', 'set-cookie': 'own=1' }).end()
  })
  const url = await served(
    t,
    behindCookies((_, response) => response.writeHead(302, { location: other }).end()),
  )
  await forLibraries(t, async (checkOf) => {
    const check = checkOf(url, 'http')
    assert.deepEqual([await check(), await check()], ['ok', 'ok'])
    assert.deepEqual(received.splice(0), [undefined, 'own=1', undefined, 'own=1'])
  })
})

test('a cookie that the application deletes is not sent again', { skip }, async (t) => {
  for (const expiry of ['Max-Age=0', 'Expires=Thu, 01 Jan 1970 00:00:00 GMT']) {
    const url = await served(t, (request, response) => {
      const { cookie } = request.headers
      if (cookie === 'done=1') return alive(request, response)
      const cookies = cookie === undefined ? 'step=1' : [`step=; ${expiry}`, 'done=1']
      return response.writeHead(302, { location: '/mcp', 'set-cookie': cookies }).end()
    })
    await forLibraries(t, async (checkOf) => assert.equal(await checkOf(url, 'http')(), 'ok', expiry))
  }
})

test('an endless loop of redirects is down, with or without cookies', { skip }, async (t) => {
  for (const cookies of [[], ['a=1']]) {
    const url = await served(t, (_, response) =>
      response.writeHead(307, { location: '/mcp', 'set-cookie': cookies }).end(),
    )
    await forLibraries(t, async (checkOf) => {
      for (const kind of ['http', 'mcp'] as const)
        assert.match(await checkOf(url, kind)(), /redirect count exceeded|307/)
    })
  }
})
