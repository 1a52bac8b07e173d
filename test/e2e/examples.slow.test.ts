/** Runs the agents of docs/examples and the Python package on three nodes with the default settings for heartbeats. */
import assert from 'node:assert/strict'
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdir, mkdtemp, readdir, readFile, rm } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { promisify } from 'node:util'
import { CLIENT_ERRORS } from '@rollcall/client'
import { mintToken } from '@rollcall/node'
import { ERRORS } from '@rollcall/protocol'
import { repoRoot } from '../../scripts/repo.ts'
import { PYTHON } from '../pypi/environments.ts'
import { findPython, installEnvironment } from '../pypi/install.ts'
import { checkAgent, copyExample, withAddresses } from './support/example-agent.ts'
import { Cluster } from './support/node-process.ts'
import { until, within } from './support/wait.ts'

const execute = promisify(execFile)

// The folder is inside the checkout so that module resolution finds the packages.
await mkdir(join(repoRoot, '.data'), { recursive: true })
const folder = await mkdtemp(join(repoRoot, '.data/examples-'))
const environment = await installEnvironment('client', join(folder, 'venv'))
const python = 'program' in environment ? environment.program : ''
const withoutPython = 'missing' in environment ? environment.missing : false
const withoutGo = await execute('go', ['mod', 'download'], { cwd: join(repoRoot, 'docs/examples/go') }).then(
  () => false,
  (error) => `no Go, or its modules cannot be downloaded: ${error}`,
)

/** Builds the wheel of packages/python and installs it. pip checks the dependencies that the wheel declares. */
const installWheel = async (into: string): Promise<void> => {
  const pip = (...args: string[]) => execute(findPython(PYTHON), ['-m', 'pip', '--python', python, ...args])
  await pip('wheel', '--no-deps', '--no-build-isolation', '--wheel-dir', into, join(repoRoot, 'packages/python'))
  await pip('install', '--no-index', ...(await readdir(into)).map((name) => join(into, name)))
}

let cluster: Cluster

before(async () => {
  cluster = await Cluster.start(3, [])
  if (withoutPython === false) await installWheel(await folderOf('wheel'))
})

after(async () => {
  await cluster.stop()
  await rm(folder, { recursive: true, force: true })
})

/** Creates the folder of one example, which also receives its key. */
const folderOf = async (language: string): Promise<string> => {
  const path = join(folder, language)
  await mkdir(path)
  return path
}

test('the agent in TypeScript is active on all nodes until it ends', async () => {
  const path = await folderOf('typescript')
  await copyExample(cluster, path, 'agent.ts')
  await checkAgent(cluster, path, [process.execPath, 'agent.ts'])
})

test('the agent in Go is active on all nodes until it ends', { skip: withoutGo }, async () => {
  const path = await folderOf('go')
  await copyExample(cluster, path, 'go/agent.go', 'go/rollcall.go', 'go/go.mod', 'go/go.sum')
  // A clean machine first compiles Go's standard library, which is faster without optimizations and debug information.
  const flags = ['-gcflags=all=-N -l -dwarf=false', '-ldflags=-w']
  await execute('go', ['build', ...flags, '-o', 'agent', '.'], { cwd: path, env: { ...process.env, CGO_ENABLED: '0' } })
  await checkAgent(cluster, path, [join(path, 'agent')])
})

test('the agent in Python is active on all nodes until it ends', { skip: withoutPython }, async () => {
  const path = await folderOf('python')
  await copyExample(cluster, path, 'agent.py')
  await checkAgent(cluster, path, [python, 'agent.py'])
})

test('the Python package continues its heartbeats at another node after a crash', { skip: withoutPython }, async () => {
  const [home, other] = [cluster.node(0), cluster.node(1)]
  const program = `
import sys
from rollcall import Client, Key

client = Client(["${home.url}", "${other.url}"], Key.generate())
print(client.ensure("moving", entity_url="http://127.0.0.1:5000")["entity_id"], flush=True)
with client.heartbeats():
    sys.stdin.read()
`
  const child = spawn(python, ['-c', program])
  try {
    let errors = ''
    child.stderr.on('data', (data) => {
      errors += String(data)
    })
    const failed = once(child, 'exit').then(() => assert.fail(errors))
    const [id] = await within(10_000, 'the registration', Promise.race([once(child.stdout, 'data'), failed]))
    const url = `${other.url}/v1/entities/${String(id).trim()}?consistency=local`
    const lastBeat = async (): Promise<string | null> => (await (await fetch(url)).json()).last_heartbeat
    const first = await until(10_000, 'a heartbeat', async () => (await lastBeat()) ?? false)
    await home.kill()
    await until(20_000, 'a heartbeat at another node', async () => (await lastBeat()) !== first.value)
  } finally {
    child.kill('SIGKILL')
    await home.start()
    await cluster.connected()
  }
})

test('the Python package sends heartbeats only while the checked endpoint answers', {
  skip: withoutPython,
}, async (t) => {
  let status = 200
  const endpoint = createServer((_, response) => response.writeHead(status).end())
  await once(endpoint.listen(0, '127.0.0.1'), 'listening')
  const { port } = endpoint.address() as AddressInfo
  const program = `
import sys
from rollcall import Client, Key, endpoint_check

endpoint_check.INTERVAL_SECONDS = 0.1
client = Client(["${cluster.node(0).url}"], Key.generate())
print(client.ensure("checked", entity_url="http://127.0.0.1:${port}")["entity_id"], flush=True)
with client.heartbeats(check="http://127.0.0.1:${port}/health"):
    sys.stdin.read()
`
  const child = spawn(python, ['-c', program])
  t.after(() => {
    child.kill('SIGKILL')
    endpoint.close()
  })
  let errors = ''
  child.stderr.on('data', (data) => {
    errors += String(data)
  })
  const failed = once(child, 'exit').then(() => assert.fail(errors))
  const [id] = await within(10_000, 'the registration', Promise.race([once(child.stdout, 'data'), failed]))
  const entity = async () => (await fetch(`${cluster.node(0).url}/v1/entities/${String(id).trim()}`)).json()
  const becomes = (wanted: string) => until(20_000, wanted, async () => (await entity()).status === wanted)
  await becomes('active')
  status = 500
  await becomes('inactive')
  assert.match(JSON.stringify((await entity()).health), /answered 500/)
  status = 401
  await becomes('active')
})

test('the example in the README of the Python package finds its agent', { skip: withoutPython }, async () => {
  const page = await readFile(join(repoRoot, 'packages/python/README.md'), 'utf8')
  const program = /^```python\n([\s\S]*?)^```/m.exec(page)?.[1] ?? assert.fail('the README has no example')
  const { stdout } = await execute(python, ['-c', withAddresses(cluster, program)], { cwd: await folderOf('readme') })
  assert.match(stdout, /^weather active http/m)
})

test('B4: with a token, the Python package registers at a node that accepts no strangers', {
  skip: withoutPython,
}, async () => {
  const file = join(await folderOf('token'), 'tokens')
  const { token } = mintToken(file, 'test')
  const program = `
import sys
from rollcall import Client, Key, RollcallError

url, token = sys.argv[1:]
client = Client([url], Key.generate())
try:
    client.ensure("member", entity_url="http://127.0.0.1:5000")
except RollcallError as error:
    print(error.code)
print(client.ensure("member", entity_url="http://127.0.0.1:5000", admin_token=token + "\\n")["name"])
print(client.ensure("renamed", admin_token=token)["name"])`
  const closed = await Cluster.start(1, [`security.admin_token_file=${file}`, 'registration.policy=token'])
  try {
    const { stdout } = await execute(python, ['-c', program, closed.node(0).url, token])
    assert.deepEqual(stdout.trim().split('\n'), ['unauthenticated', 'member', 'renamed'])
  } finally {
    await closed.stop()
  }
})

test('a search of the Python package returns more results than one page', { skip: withoutPython }, async () => {
  const program = `
from urllib.parse import parse_qsl, urlsplit
from rollcall import Client

def answer(_, path):
    query = dict(parse_qsl(urlsplit(path).query))
    start = int(query.get("cursor", 0))
    end = min(250, start + min(100, int(query["limit"])))
    return {"results": [{"entity_id": n} for n in range(start, end)], "next_cursor": str(end) if end < 250 else None}

client = Client(["http://a"])
client._request = answer
print(*(len(client.search(limit=limit)) for limit in (20, 150, 1_000)))`
  const { stdout } = await execute(python, ['-c', program])
  assert.equal(stdout.trim(), '20 150 250')
})

test('the Python package registers texts that are long only as JSON', { skip: withoutPython }, async () => {
  const program = `
import sys
from rollcall import Client, Key
fields = {"summary": "🙂" * 200, "tags": [f"{n}{'ü' * 30}" for n in range(20)]}
client = Client([sys.argv[1]], Key.generate())
entity = client.get(client.ensure("wordy", entity_url="http://127.0.0.1:5000", **fields)["entity_id"])
print(*(entity[name] == value for name, value in fields.items()))`
  const { stdout } = await execute(python, ['-c', program, cluster.node(0).url])
  assert.equal(stdout.trim(), 'True True')
})

test('the Python package rejects fields that a node would ignore', { skip: withoutPython }, async () => {
  const program = `
from rollcall import Client, Key
for field in ("sumary", "entity_type"):
    try:
        Client(["http://127.0.0.1:1"], Key.generate()).ensure("weather", **{field: "service"})
    except TypeError as error:
        print(str(error).split(";")[0])`
  const { stdout } = await execute(python, ['-c', program])
  assert.equal(stdout.trim(), 'unknown fields: sumary\nunknown fields: entity_type')
})

test('the Python package rejects unknown filters of a search', { skip: withoutPython }, async () => {
  const program = `
import sys
from rollcall import Client
client = Client([sys.argv[1]])
client.search(category="data", tag=["a", "b"], status="any", offset=1)
try:
    client.search(catgory="data")
except TypeError as error:
    print(error)`
  const { stdout } = await execute(python, ['-c', program, cluster.nodes[0]?.url ?? ''])
  assert.equal(stdout.trim(), 'unknown filters: catgory')
})

test('the Python package starts with the node that rejected the previous request', {
  skip: withoutPython,
}, async () => {
  const program = `
from rollcall import Client, RollcallError, client
asked = []
def exchange(_method, url, *_):
    asked.append(url[:8])
    raise RollcallError(*(("unreachable", "") if url[7] == "a" else ("entity_not_found", "")), request_id="r-1")
client._exchange = exchange
registry = Client(["http://a", "http://b"])
for _ in range(2):
    try:
        registry.get("zns:1")
    except RollcallError:
        pass
print(*asked)`
  const { stdout } = await execute(python, ['-c', program])
  assert.equal(stdout.trim(), 'http://a http://b http://b')
})

test('the Python package delays only the attempts at nodes that failed, also after days', {
  skip: withoutPython,
}, async () => {
  const program = `
from rollcall.nodes import Nodes
nodes = Nodes(["http://a", "http://unknown", "http://b"])
nodes.current = "http://unknown"
for _ in range(2_000):
    nodes.failed(was_stable=False)
tried = []
for _ in range(4):
    nodes.advance()
    tried.append(nodes.current)
    assert nodes.pause() <= 1
print(*tried)`
  const { stdout } = await execute(python, ['-c', program])
  assert.equal(stdout.trim(), 'http://b http://a http://b http://a')
})

test('the Python package waits longer for a node that hangs', { skip: withoutPython }, async () => {
  const program = `
import time
from rollcall import Key, heartbeats

def hang(*_, **__):
    now = time.monotonic() + 15
    time.monotonic = lambda: now
    raise TimeoutError

heartbeats.connect = hang
beats = heartbeats.Heartbeats(["http://a"], Key.generate())
found = []
def failed(*, was_stable):
    found.append(was_stable)
    beats._stopping.set()
beats._nodes.failed = failed
beats._up.set()
beats._run()
print(*found)`
  const { stdout } = await execute(python, ['-c', program])
  assert.equal(stdout.trim(), 'False')
})

test('the Python package retries after the same errors as the client for TypeScript', {
  skip: withoutPython,
}, async () => {
  const { stdout } = await execute(python, ['-c', 'from rollcall.errors import RETRYABLE; print(*sorted(RETRYABLE))'])
  const retryable = Object.entries({ ...ERRORS, ...CLIENT_ERRORS }).filter(([, spec]) => spec.retryable)
  assert.deepEqual(stdout.trim().split(' '), retryable.map(([code]) => code).sort())
})
