/** Calls and tasks of the Python package. Each program is written for `AsyncClient`, and runs with `Client` too. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { createServer as createSecureServer } from 'node:https'
import { text as textOf } from 'node:stream/consumers'
import { describe, test } from 'node:test'
import { newPen, startAgent, startAuthor } from '../../packages/calls/calls/test/nodes/support/agent.ts'
import { company, eventually } from '../../packages/calls/calls/test/nodes/support/company.ts'
import { FAULTS } from '../../packages/calls/calls/test/nodes/support/first-node.ts'
import { startLedger, withTasks } from '../../packages/calls/calls/test/nodes/support/ledger.ts'
import { Running } from '../../packages/command/cli/test/command.ts'
import { startMappingProxy } from '../e2e/support/mapping-proxy.ts'
import { runPython, startPython, withoutPython } from '../e2e/support/python-sources.ts'
import { selfSigned } from '../e2e/support/self-signed.ts'
import { stretched } from '../e2e/support/wait.ts'
import { forkingPython } from './support/forking-python.ts'

const SETTINGS = ['access.read=token']
const { cluster, a, b, mint, payments, support, watch, callable, atEnd } = await company(SETTINGS)
const pen = newPen()
const certificate = selfSigned(cluster.folder)

/** `failure` is a block that prints the code and `ran` of the error that ends it. */
const HELPERS = `
import asyncio, contextlib
NODES, TOKEN = os.environ["NODES"], os.environ["TOKEN"]
@contextlib.contextmanager
def failure():
    try:
        yield
    except RollcallError as error:
        print(error.code, error.ran)
class Leaving(Exception): pass
def leave(_): raise Leaving
`
const indented = (text, spaces) => text.replaceAll('\n', `\n${' '.repeat(spaces)}`)
const asAsync = (body) => `
async def main():
    async with AsyncClient(NODES, token=TOKEN) as rc:${indented(body, 8)}
asyncio.run(main())`
const asSync = (body) =>
  `\nwith Client(NODES, token=TOKEN) as rc:${indented(body, 4)}`
    .replaceAll(/\b(?:async|await) /g, '')
    .replaceAll('anext(', 'next(')
    .replaceAll('AsyncClient', 'Client')

const variablesOf = ({ nodes = [b], token = support, ...variables } = {}) => ({
  NODES: nodes.map(({ url }) => url).join(),
  TOKEN: token,
  ...variables,
})

/** Returns what a program has printed, if it has ended without an error or a warning. */
const linesOf = ({ code, stdout, stderr }) => {
  assert.deepEqual([code, stderr], [0, ''], `${stdout}${stderr}`)
  return stdout.trimEnd().split('\n')
}

/** Starts a program in a new interpreter. */
const start = (t, program, options?) => {
  const env = { PYTHONUNBUFFERED: '1', PYTHONWARNINGS: 'default', ...variablesOf(options) }
  const running = new Running(startPython(HELPERS + program, env))
  t.after(() => running.kill('SIGKILL'))
  return {
    printed: (pattern) => running.printed(pattern, stretched(60_000)),
    /** Ends one `input()`. */
    goOn: () => running.child.stdin.write('\n'),
    interrupt: () => running.kill('SIGINT'),
    lines: async () => linesOf(await running.ended),
  }
}

/** Returns the server, with a function that restarts its watcher. */
const offer = async (name, server, tool, more) => {
  atEnd(server.close)
  const startWatcher = () => watch([{ name, url: server.url, callable: true, ...more }], { name })
  let watcher = await startWatcher()
  await callable(`${name}:${tool}`)
  const restart = async (between) => {
    await watcher.stop()
    between?.()
    watcher = await startWatcher()
  }
  return Object.assign(server, { restart })
}

/** A server in the place of a node. It gives one answer after the other, and notes the requests. */
const fakeNode = async (t, answers, { isReady = true, server = createServer() } = {}) => {
  const asked = []
  server.on('request', async (request, response) => {
    if (request.url === '/ready' && isReady) return response.end('{}')
    const { url, headers, socket } = request
    const answer = answers[Math.min(asked.length, answers.length - 1)]
    asked.push({ url, headers, port: socket.remotePort, body: await textOf(request) })
    answer(response)
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.after(() => server.close().closeAllConnections())
  const { port } = server.address()
  return { url: `http://127.0.0.1:${port}`, port, asked, server }
}
const saying =
  (...lines) =>
  (response) =>
    response.end(lines.map((line) => `${JSON.stringify(line)}\n`).join(''))
const breaking = (response) => response.destroy()
const said = (text, more) => ({ result: { content: [{ type: 'text', text }], ...more } })
const stateOf = (type, state, text = '') => ({ type, state, task: 'task_1_seal', ...said(text) })
const BEGUN = said('call again', { _meta: { 'rollcall/task': { task: 'task_1_seal', state: 'working' } } })

// Programs write no bytecode, so each would spend half of its time on compiling the libraries.
if (!withoutPython)
  await runPython('import compileall, sysconfig\ncompileall.compile_dir(sysconfig.get_path("purelib"), quiet=2)')
const python = withoutPython ? undefined : await forkingPython()
atEnd(() => python?.stop())

const ledger = await offer('ledger', await startLedger(), 'get_balance')
const author = await offer('author', await startAuthor(pen.next, 6), 'report')
const translator = await offer('translator', await startAgent(), 'proofread')

for (const [kind, written] of Object.entries({ sync: asSync, async: asAsync }))
  describe(`the ${kind} client for Python`, { skip: withoutPython }, () => {
    const begin = (t, body, options) => start(t, written(body), options)
    const run = async (body, options?) => linesOf(await python.run(HELPERS + written(body), variablesOf(options)))

    test('finds a tool and calls it, with all digits, and an error of the tool is an error', async (t) => {
      const answers = [said('{"cents":12}'), said('12 cents', { structuredContent: { cents: 12 } })]
      ledger.answer = () => (answers.shift() ?? said('no such account', { isError: true })).result
      t.after(() => Object.assign(ledger, { answer: undefined }))
      const program = `
[tool] = await rc.find_tools("balance of an account", limit=1, service="payments/ledger")
print(tool.id, tool.read_only, (await rc.describe_tool(tool.id))["tool"]["name"])
for arguments in ({"id": 9007199254740993}, '{"id":9007199254740993}'):
    result = await rc.call(tool.id, arguments)
    print(result.text, result.data, result.is_error)
try:
    await rc.call(tool.id)
except ToolError as error:
    print(error.result.text, error.ran)
with failure(): await rc.call("ledger:nothing")
for arguments in ("[1]", {"id": {7}}, {"id": float("nan")}):
    with failure(): await rc.call(tool.id, arguments)`
      assert.deepEqual(await run(program), [
        'payments/ledger:get_balance True get_balance',
        `{"cents":12} {'cents': 12} False`,
        `12 cents {'cents': 12} False`,
        'no such account maybe',
        'tool_not_found no',
        ...Array(3).fill('validation_failed no'),
      ])
      for (const { body } of ledger.ran.slice(-3, -1)) assert.match(body, /"id":9007199254740993/)
    })

    for (const [what, [fail, mayMove, isNeverReady]] of Object.entries(FAULTS))
      test(`R10: if a node ${what}, the call ${mayMove ? 'goes to the next one' : 'is not repeated'}`, async (t) => {
        const first = await fakeNode(t, [fail], { isReady: !isNeverReady })
        if (fail === undefined) await once(first.server.close(), 'close')
        const before = ledger.ran.length
        const program = '\nwith failure(): print((await rc.call("ledger:get_balance")).text)'
        const [line] = await run(program, { nodes: [first, b] })
        assert.deepEqual([line.split(' ').at(-1), ledger.ran.length - before], mayMove ? ['done', 1] : ['maybe', 0])
      })

    test('R10: a call has not run if no node takes the connection', async (t) => {
      const gone = await fakeNode(t, [])
      await once(gone.server.close(), 'close')
      assert.deepEqual(await run('\nwith failure(): await rc.call("a:b")', { nodes: [gone] }), ['unreachable no'])
    })

    test('R10: an error of on_progress is not taken for one of the node', async (t) => {
      const node = await fakeNode(t, [saying({ progress: 1, total: 2, message: 'half' }, said('done'))])
      const program = `
async def on_progress(progress):
    print(progress)
    raise RollcallError("unreachable", "of another call", ran="no")
with failure(): await rc.call("ledger:get_balance", on_progress=on_progress)`
      const before = ledger.ran.length
      const lines = await run(program, { nodes: [node, b] })
      assert.deepEqual(lines, ["Progress(progress=1, total=2, message='half')", 'unreachable no'])
      assert.equal(ledger.ran.length, before)
    })

    test('R14b: a task gives each chunk once, across the stop of its node and restarts of the watcher', async (t) => {
      const title = `lasting-${kind}`
      const c = await cluster.start(title, SETTINGS)
      await callable('author:report', c)
      const program = `
task = await rc.start_task("payments/author", "${title}")
made = ""
async for event in task.events():
    match event:
        case Chunk(text):
            made += text
            print(made)
        case Question(text, state):
            print(event.type, text, state)
            input()
            print(await task.answer("2027"))
print(event.type, task.state, made == event.text == (await task.result()).text)`
      const running = begin(t, program, { nodes: [c, b] })
      await running.printed(/lasting/)
      await cluster.stop(c)
      pen.allow(title)
      await running.printed(/a1/)
      await author.restart(() => pen.allow(title))
      await running.printed(/^question Which year\? input_required$/m)
      await author.restart(running.goOn)
      pen.allow(title, 2)
      const lines = await running.lines()
      assert.deepEqual(lines.slice(-2), [`${title} a1 a2 2027 b1 b2 `, 'end completed True'])
      assert.ok(lines.includes('True'))
      assert.deepEqual([author.runsOf(title).length, author.canceled.includes(author.ran.at(-1).taskId)], [2, false])
    })

    test('R14b: a second process resumes a task, and an answer that it repeats is not sent', async () => {
      const title = `resumed-${kind}`
      const first = `
task = await rc.start_task("payments/author", "${title}")
async for event in task.events():
    break
print(task.id)`
      const [ID] = await run(first)
      pen.allow(title, 4)
      const second = `
task = rc.task("payments/author", os.environ["ID"])
print("".join([event.text async for event in task.events() if event.type == "chunk"]), task.state)
stale = rc.task(task.target, task.id)
print(await task.answer("2027"), (await task.result()).text, await stale.answer("2028"))`
      assert.deepEqual(await run(second, { ID, nodes: [a] }), [
        `${title} a1 a2  input_required`,
        `True ${title} a1 a2 2027 b1 b2  False`,
      ])
    })

    test('R14: only its caller can follow, answer or cancel a task', async () => {
      const program = `
task = await rc.start_task("payments/author", "sealed-${kind}")
async with AsyncClient(NODES, token=os.environ["OTHER"]) as stranger:
    with failure(): await stranger.task(task.target, task.id).result()
    with failure(): await stranger.task(task.target, task.id).answer("2027")
    with failure(): await stranger.task(task.target, task.id).cancel()
async for event in task.events():
    if event.type == "chunk":
        print(await task.cancel())
print(event.type, event.state)
with failure(): await task.result()`
      const before = author.canceled.length
      assert.deepEqual(await run(program, { OTHER: await mint.support(`--note other-${kind}`) }), [
        ...['task_lost maybe', 'task_lost no', 'task_lost no'],
        ...['canceled', 'end canceled', 'tool_error maybe'],
      ])
      assert.equal(author.canceled.length, before + 1)
    })

    test('a call of a skill returns the content of the agent alone, and leaving it cancels the task', async (t) => {
      const program = `
print((await rc.call("translator:proofread", {"message": "hi"})).content)
print((await (await rc.start_task("translator", "chat")).result()).text)
try:
    await rc.call("translator:proofread", {"message": "fail"})
except ToolError as error:
    print(error.message)
with contextlib.suppress(Leaving):
    await rc.call("translator:proofread", {"message": "hold"}, on_progress=leave)
input()`
      const before = translator.canceled.length
      const running = begin(t, program)
      await eventually('the cancellation', () => translator.canceled.length > before)
      running.goOn()
      assert.deepEqual(await running.lines(), [
        "[{'type': 'text', 'text': 'Bonjour (hi)'}]",
        'Salut',
        'the task has failed: I know no Klingon',
      ])
    })

    test('R14b: a tool that runs as a task can be called, and held across a restart of the watcher', async (t) => {
      const server = await startLedger()
      withTasks(server)
      const { tasks, restart } = await offer(`slow-${kind}`, server, 'research')
      const program = `
tool = "slow-${kind}:research"
print((await rc.call(tool, {"topic": "tea"}, on_progress=lambda one: print("call", one.message))).text)
task = await rc.start_task(tool, {"topic": "milk"})
print("started")
print((await task.result(on_status=lambda text: print("task", text))).text)`
      const running = begin(t, program)
      await running.printed(/call reading/)
      tasks[0].status = 'completed'
      await running.printed(/task reading/)
      await restart(() => Object.assign(tasks[1], { status: 'completed' }))
      const results = (await running.lines()).filter((line) => line.startsWith('all'))
      assert.deepEqual([results, tasks.length], [['all about tea', 'all about milk'], 2])
    })

    test('a call follows the task that it has begun, cancels it on leaving, and never says that it has not run', async (t) => {
      const status = { type: 'status', text: 'reading' }
      const node = await fakeNode(t, [
        ...[saying(BEGUN), saying(status, stateOf('end', 'completed', 'first'))],
        saying({ error: 'session_ended', ran: 'maybe', details: { task: 'task_1_seal' } }),
        saying(stateOf('end', 'completed', 'second')),
        ...[saying(BEGUN), saying({ error: 'task_lost', ran: 'no' })],
        ...[saying(BEGUN), saying(status), saying(stateOf('end', 'canceled'))],
      ])
      const program = `
print((await rc.call("a:b", on_progress=lambda one: print(one.message))).text)
print((await rc.call("a:b")).text)
with failure(): await rc.call("a:b")
with contextlib.suppress(Leaving): await rc.call("a:b", on_progress=leave)`
      assert.deepEqual(await run(program, { nodes: [node] }), ['reading', 'first', 'second', 'task_lost maybe'])
      assert.equal(node.asked.at(-1).url, '/v1/tasks/cancel')
    })

    test('R10: a start waits for a node that is not ready, and is not repeated if it may have run', async (t) => {
      const node = await fakeNode(t, [
        ...[saying({ error: 'node_not_ready', ran: 'no' }), saying(stateOf('working', 'working'))],
        saying({ error: 'node_not_ready', ran: 'maybe' }),
      ])
      const program = `
for _ in range(2):
    with failure(): print((await rc.start_task("a", "Go")).state)`
      assert.deepEqual(
        [await run(program, { nodes: [node] }), node.asked.length],
        [['working', 'node_not_ready maybe'], 3],
      )
    })

    test('an answer that may have arrived is repeated only if its id names a question', async (t) => {
      const node = await fakeNode(t, [breaking, saying({ ...stateOf('working', 'working'), sent: false }), breaking])
      const program = `
print(await rc.task("a", "task_1_seal_q1").answer("yes"))
for id in ("task_1_seal", "task_1_seal_end"):
    with failure(): await rc.task("a", id).answer("yes")`
      assert.deepEqual(await run(program, { nodes: [node] }), ['True', ...Array(2).fill('call_interrupted maybe')])
      assert.equal(node.asked.length, 4)
    })

    test('events go on behind their cursor at the next node, and fail when the patience is over', async (t) => {
      const chunk = { type: 'chunk', artifact: 0, content: [{ type: 'text', text: 'a' }], cursor: 'c1' }
      const first = await fakeNode(t, [saying(chunk, { type: 'of a later release' })])
      const second = await fakeNode(t, [saying({ type: 'reset', cursor: 'c2' }, stateOf('end', 'completed')), breaking])
      const program = `
print(*[event.type async for event in rc.task("a", "task_1_seal").events()])
async with AsyncClient(NODES.split(",")[1], task_patience=0.01) as hasty:
    with failure(): await hasty.task("a", "task_1_seal").result()`
      assert.deepEqual(await run(program, { nodes: [first, second] }), ['chunk reset end', 'unreachable maybe'])
      assert.match(second.asked[0].url, /&after=c1$/)
    })

    test('hears once that a service is no longer callable, and nothing old when its node stops', async (t) => {
      const name = `frail-${kind}`
      const c = await cluster.start(name, SETTINGS)
      await callable('ledger:get_balance', c)
      const rule = (verb) => cluster.command(`service ${verb} payments/${name}`, { ROLLCALL_TOKEN: payments })
      const program = `
changes = rc.watch_callable(["payments/ledger", "payments/${name}"])
for count in range(5):
    change = await anext(changes)
    print(count, change.service, change.callable, "disabled" in (change.reason or ""))`
      const running = begin(t, program, { nodes: [c, b] })
      await running.printed(/^1 /m)
      await offer(name, await startLedger(), 'get_balance')
      await running.printed(/^2 /m)
      await rule('disable')
      await running.printed(/^3 /m)
      await cluster.stop(c)
      await rule('enable')
      assert.deepEqual(await running.lines(), [
        '0 payments/ledger True False',
        `1 payments/${name} False False`,
        `2 payments/${name} True False`,
        `3 payments/${name} False True`,
        `4 payments/${name} True False`,
      ])
    })

    test('keeps its connection, asks for the token each time, and sends neither a key nor an invalid token', async (t) => {
      const node = await fakeNode(t, [saying(said('done'))])
      const program = `
tokens = iter(["rcc_one.team.key\\n", "two", "made\\nup"])
async def token():
    return next(tokens)
async with AsyncClient(NODES, token=token) as rotating:
    for _ in range(4):
        with failure(): print((await rotating.call("a:b")).text)`
      assert.deepEqual(await run(program, { nodes: [node] }), ['done', 'done', ...Array(2).fill('unauthenticated no')])
      const tokens = node.asked.map(({ headers }) => headers.authorization)
      assert.deepEqual(tokens, ['Bearer rcc_one', 'Bearer two'])
      assert.equal(node.asked[0].port, node.asked[1].port)
    })

    test('uses the proxy and the CAs of the environment', {
      skip: !certificate && 'openssl is not installed',
    }, async (t) => {
      const node = await fakeNode(t, [saying(said('done'))], { server: createSecureServer(certificate) })
      const address = `127.0.0.1:${node.port}`
      const proxy = await startMappingProxy({ [address]: node.port })
      t.after(() => proxy.stop())
      const program = '\nwith failure(): print((await rc.call("a:b")).text)'
      const options = { nodes: [{ url: `https://${address}` }], HTTPS_PROXY: proxy.address }
      const trusting = { ...options, SSL_CERT_FILE: certificate.certFile }
      assert.deepEqual(await run(program, options), ['unreachable no'])
      assert.deepEqual([await run(program, trusting), proxy.asked], [['done'], []])
      const lines = await run(program, { ...trusting, NO_PROXY: '<-loopback>' })
      assert.deepEqual([lines, proxy.asked], [['done'], [`CONNECT ${address}`]])
    })
  })

describe('the Python package', { skip: withoutPython }, () => {
  test('follows 200 tasks at once in one thread, and calls meanwhile', async (t) => {
    const held = []
    const hold = (response) => {
      if (held.push(response) === 200) response.write('{"type":"status","text":"all"}\n')
    }
    const release = (response) => {
      for (const one of held) saying(stateOf('end', 'completed', 'report'))(one)
      saying(said('done'))(response)
    }
    const node = await fakeNode(t, [...Array(200).fill(hold), release])
    const program = `
import threading
async def on_status(_):
    print(threading.active_count(), (await rc.call("a:b")).text)
results = await asyncio.gather(*(rc.task("a", "task_1_seal").result(on_status=on_status) for _ in range(200)))
print([result.text for result in results].count("report"))`
    assert.deepEqual(await start(t, asAsync(program), { nodes: [node] }).lines(), ['1 done', '200'])
  })

  test('ends quietly after loops that the program has left, and refuses to go on with them', async (t) => {
    const program = `
kept = []
async def main():
    async with AsyncClient(NODES, token=TOKEN) as rc:
        kept.extend(rc.watch_callable("ledger") for _ in range(10))
        for changes in kept:
            await anext(changes)
        async for change in rc.watch_callable("ledger"):
            break
    for late in (anext(kept[0]), rc.call("ledger:get_balance")):
        try:
            await late
        except RuntimeError as error:
            print(str(error).split(";")[0])
asyncio.run(main())`
    assert.deepEqual(await start(t, program).lines(), Array(2).fill('the client is closed'))
  })

  const LEAVING = {
    'a cancellation by asyncio': asAsync(`
call = asyncio.create_task(rc.call("translator:proofread", {"message": "hold"}, on_progress=lambda _: call.cancel()))
await asyncio.wait([call])
print(call.cancelled())
await asyncio.to_thread(input)`),
    'Ctrl-C': asSync(`
import signal
signal.signal(signal.SIGINT, signal.default_int_handler)
try:
    rc.call("translator:proofread", {"message": "hold"}, on_progress=lambda _: print("working"))
except KeyboardInterrupt:
    print(True)
input()`),
  }
  for (const [how, program] of Object.entries(LEAVING))
    test(`cancels a call at ${how}`, async (t) => {
      const before = translator.canceled.length
      const running = start(t, program)
      if (how === 'Ctrl-C') await running.printed(/working\n/).then(running.interrupt)
      await eventually('the cancellation', () => translator.canceled.length > before)
      running.goOn()
      assert.equal((await running.lines()).at(-1), 'True')
    })

  test('calls from threads, from a running loop, from a copy, after a fork, and in one loop after another', async (t) => {
    const node = await fakeNode(t, [
      saying({ service: 'a', callable: true }, { service: 'b', callable: true }, said('done')),
    ])
    const program = `
import pickle
from concurrent.futures import ThreadPoolExecutor
with Client(NODES) as rc:
    rc.call("a:parent")
    if os.fork() == 0:
        rc.call("a:child")
        os._exit(0)
    os.wait()
    with ThreadPoolExecutor(8) as threads:
        print({result.text for result in threads.map(rc.call, ["a:b"] * 50)})
    with pickle.loads(pickle.dumps(rc)) as copied:
        print(copied.call("a:b").text)
    changes = rc.watch_callable("a,b")
    async def cell():
        print(rc.call("a:b").text, next(changes).service)
    asyncio.run(cell())
    print(next(changes).service)
    changes.close()
shared = AsyncClient(NODES)
for _ in range(2):
    print(asyncio.run(shared.call("a:b")).text)`
    const lines = await start(t, program, { nodes: [node], PYTHONWARNINGS: 'ignore::ResourceWarning' }).lines()
    assert.deepEqual(lines, ["{'done'}", 'done', 'done a', 'b', 'done', 'done'])
    assert.notEqual(node.asked[0].port, node.asked[1].port)
  })

  test('loads no library for calls in a program that makes none', async () => {
    const program = 'import sys\nClient("127.0.0.1:1", Key.generate()).heartbeats()\nprint("httpx2" in sys.modules)'
    assert.equal(await runPython(program), 'False\n')
  })
})
