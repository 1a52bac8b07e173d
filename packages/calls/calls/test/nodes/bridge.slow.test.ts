/** `rollcall mcp` as a process, between the official client and real nodes. */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { createServer as createHttpServer } from 'node:http'
import { connect, createServer } from 'node:net'
import { pipeline } from 'node:stream'
import { describe, test } from 'node:test'
import { freePort } from '../../../../../test/e2e/support/free-port.ts'
import { age, begin } from '../../../../command/connection/test/login-support.ts'
import { AUDIENCE, MockIssuer } from '../../../../command/connection/test/mock-issuer.ts'
import { bridged, bridgeProgram } from './support/bridged.ts'
import { company, eventually } from './support/company.ts'
import { startLedger } from './support/ledger.ts'
import { BY_HAND, plainClient } from './support/servers.ts'

const issuer = await MockIssuer.start()
const { cluster, a, b, mint, payments, support, callable, server, byHand, watch, atEnd } = await company([
  'access.read=token',
  'access.dashboard_client_id=rollcall',
  `access.issuers=${JSON.stringify([{ issuer: issuer.url, audiences: [AUDIENCE] }])}`,
  `access.grants=${JSON.stringify([{ claims: { groups: 'staff' }, scopes: ['search', 'call'] }])}`,
])
atEnd(issuer.close)
const [shop, modern, notes] = [await server(), await server({ hasSessions: false }), await byHand()]
await watch(Object.entries({ shop, modern, notes }).map(([name, { url }]) => ({ name, url, callable: true })))
await Promise.all(['shop:echo', 'modern:echo', 'notes:about'].map((id) => callable(id)))

const at = (...urls) => urls.flatMap((url) => ['--registry', url])
const open = (t, words, options) => bridged(t, words, { env: { ROLLCALL_TOKEN: support }, ...options })
const listening = async (t, listener) => {
  await once(listener.listen(0, '127.0.0.1'), 'listening')
  t.after(() => listener.close())
  return `http://127.0.0.1:${listener.address().port}`
}
/** The way to the first node, which can end as it does when that node is killed. `isMute` drops what the node sends. */
const mortalNode = async (t) => {
  const sockets = new Set()
  const node = { isMute: false, streams: 0 }
  const way = createServer((socket) => {
    sockets.add(socket)
    const answers = async function* (pieces) {
      for await (const piece of pieces) {
        if (piece.includes(': keepalive')) node.streams++
        if (!node.isMute) yield piece
      }
    }
    pipeline(socket, connect(new URL(a.url).port, '127.0.0.1'), answers, socket, () => undefined)
  })
  const kill = () => {
    way.close()
    for (const socket of sockets) socket.destroy()
  }
  t.after(kill)
  return Object.assign(node, { url: await listening(t, way), kill })
}
const HANDSHAKE = [
  '\uFEFF{"jsonrpc":"2.0","id":1,"method":"initialize","params":{"protocolVersion":"2025-11-25","capabilities":{},"clientInfo":{"name":"pipe","version":"1"}}}',
  '{"jsonrpc":"2.0","method":"notifications/initialized"}',
]
const callLine = (id, name, values) =>
  `{"jsonrpc":"2.0","id":${id},"method":"tools/call","params":{"name":"${name}","arguments":${values}}}`
const lastSessionAt = ({ headers }) =>
  headers.findLast((one) => one['content-length'] > 0 && one['mcp-session-id'])['mcp-session-id']
const SOME = { concurrency: 3 }

describe('with a token', SOME, () => {
  for (const mode of ['legacy', 'auto'])
    test(`each process has its own sessions at /mcp, with a client in the mode ${mode}`, async (t) => {
      const [one, other] = await Promise.all([1, 2].map(() => open(t, at(b.url), { mode })))
      await one.call('notes:select', { name: 'staging' })
      assert.deepEqual(
        [await one.call('notes:empty'), await other.call('notes:empty')],
        ['emptied staging', 'emptied live'],
      )
    })

  for (const [service, mode, state] of [
    ['shop', 'legacy', shop],
    ['modern', 'auto', modern],
  ])
    test(`progress and a cancellation pass at an own address, with a client in the mode ${mode}`, async (t) => {
      const [{ client }, canceling] = [
        await open(t, [`payments/${service}`, ...at(b.url)], { mode }),
        new AbortController(),
      ]
      const options = { signal: canceling.signal, onprogress: () => canceling.abort() }
      await assert.rejects(client.callTool({ name: 'wait', arguments: { name: 'bridged' } }, options))
      await eventually('the cancellation', () => state.canceled.includes('bridged'))
    })

  test('a call whose node dies is not repeated, and the next one goes on in its session at another node', async (t) => {
    const node = await mortalNode(t)
    const { use } = await open(t, ['payments/shop', ...at(node.url, b.url)])
    const session = await use('session')
    assert.match(await use('wait', { name: 'once' }, { onprogress: node.kill }), /^call_interrupted: .*may have run/)
    assert.equal(await use('session'), session)
    assert.equal(shop.ran.filter((call) => call.arguments?.name === 'once').length, 1)
  })

  test('a node that is down, not ready or no node at all is passed over, and a redirect is not followed', async (t) => {
    const seen = []
    const answering = (status, body, headers) =>
      listening(
        t,
        createHttpServer((request, response) => {
          seen.push(request.url)
          response.writeHead(status, { connection: 'close', ...headers }).end(body)
        }),
      )
    const broken = [
      `http://127.0.0.1:${await freePort()}`,
      await answering(503, '{"error":"node_not_ready","message":"it is joining"}'),
      await answering(307, '', { location: '/v1/cluster/tokens' }),
    ]
    assert.equal(await (await open(t, at(...broken, b.url))).call('shop:echo', { text: 'hi' }), 'hi')
    assert.deepEqual(seen, ['/mcp', '/mcp'])
    await assert.rejects(open(t, at(...broken)), /nothing has run: .*ECONNREFUSED.*it is joining.*HTTP 307/)
  })

  test('a call that its server answers with an error of HTTP is not repeated', async (t) => {
    const odd = await byHand()
    await watch([{ name: 'odd', url: odd.url, callable: true }])
    await callable('odd:about')
    const { use } = await open(t, ['payments/odd', ...at(a.url, b.url)])
    for (const answer of [
      [408, 'too slow', 'text/plain'],
      [429, '{"error":"overloaded"}'],
      [400, '{"error":"unauthenticated"}'],
    ]) {
      let calls = 0
      odd.intercept = (body) => body.includes('tools/call') && ++calls && answer
      await Promise.allSettled([use('about')])
      assert.equal(calls, 1, answer[1])
    }
  })

  test("a node gets no team's key", async (t) => {
    const seen = []
    const node = createHttpServer(({ headers }, response) => response.end(String(seen.push(headers.authorization))))
    await assert.rejects(open(t, at(await listening(t, node))))
    assert.deepEqual([support.includes('.'), seen], [true, [`Bearer ${support.split('.')[0]}`]])
  })

  test("after the watcher's restart one call fails with the reason, whatever is asked before it", async (t) => {
    const services = [{ name: 'local', ...BY_HAND, callable: true }]
    const watcher = await watch(services, { name: 'restarting' })
    await callable('local:empty')
    const [used, unused] = await Promise.all([1, 2].map(() => open(t, ['payments/local', ...at(b.url)])))
    await used.use('select', { name: 'staging' })
    await watcher.stop()
    await watch(services, { name: 'restarting' })
    await eventually('the list', () => used.client.listTools(undefined, { cacheMode: 'bypass' }))
    assert.match(await used.use('empty'), /^session_ended: the server has lost the state .*has not run/)
    assert.deepEqual([await used.use('empty'), await unused.use('empty')], ['emptied live', 'emptied live'])
  })

  test('in a pipe, each line gets its answer with all digits, and the session ends with the input', async (t) => {
    const piped = await byHand()
    await watch([{ name: 'piped', url: piped.url, callable: true }])
    await callable('piped:about')
    const lines = [
      ...HANDSHAKE,
      'not JSON',
      callLine(2, 'mirror', `{"big":"${'x'.repeat(5 * 2 ** 20)}"}`),
      callLine(3, 'mirror', '{"count":9007199254740993}'),
    ]
    const { desk } = begin(t, b.url)
    const { code, stdout } = await desk.start(
      ['mcp', 'payments/piped', '--token', support],
      {},
      Buffer.from(lines.join('\r\n')),
    ).ended
    const answers = new Map(
      stdout
        .trim()
        .split('\n')
        .map((line) => [JSON.parse(line).id, line]),
    )
    assert.deepEqual([code, [...answers.keys()].sort()], [0, [1, 2, 3, null]])
    assert.match(answers.get(2), /payload_too_large/)
    assert.match(answers.get(3), /9007199254740993/)
    assert.equal(piped.sessions.has(lastSessionAt(piped)), false)
  })

  test('when the editor dies during a call, the process ends, and so does the session', async (t) => {
    const left = await byHand()
    await watch([{ name: 'left', url: left.url, callable: true }])
    await callable('left:about')
    const { command, args, env } = bridgeProgram(['payments/left', ...at(b.url)], { ROLLCALL_TOKEN: support })
    const bridge = spawn(command, args, { env })
    t.after(() => bridge.kill('SIGKILL'))
    bridge.stdin.write(`${HANDSHAKE.join('\n')}\n`)
    await once(bridge.stdout, 'data')
    bridge.stdout.destroy()
    bridge.stdin.end(callLine(2, 'about', '{}'))
    await eventually('its end', () => bridge.exitCode === 0)
    assert.equal(left.sessions.has(lastSessionAt(left)), false)
  })

  test('only the name of a service is taken, so that no other route can be reached', async (t) => {
    const { desk } = begin(t, b.url)
    for (const name of ['../v1', 'payments/..', 'notes', 'payments/notes/../../../v1/bans'])
      assert.match((await desk.call(['mcp', name])).stderr, /Expected TEAM\/NAME/)
  })
})

describe('with a selection', SOME, () => {
  const namesAt = async (client) =>
    (await client.listTools(undefined, { cacheMode: 'bypass' })).tools.map(({ name }) => name)

  for (const mode of ['legacy', 'auto'])
    for (const source of ['option', 'token'])
      test(`the editor hears of changes, also of one while it moved to another node: ${source}, ${mode}`, async (t) => {
        const [name, ledger, node] = [`${source}-${mode}`, await startLedger(), await mortalNode(t)]
        t.after(ledger.close)
        await watch([{ name, url: ledger.url, callable: true }])
        await callable(`${name}:get_balance`)
        const selection = `payments/${name},payments/shop:ech*`
        const words = [...(source === 'option' ? ['--tools', selection] : []), ...at(node.url, b.url)]
        const token = source === 'token' ? await mint.support(`--tools ${selection}`) : support
        const { client, use } = await bridged(t, words, { env: { ROLLCALL_TOKEN: token }, mode })
        const all = [`payments_${name}_delete_account`, `payments_${name}_get_balance`, 'payments_shop_echo']
        assert.deepEqual(await namesAt(client), all.toSorted())
        assert.equal(await use('payments_shop_echo', { text: 'hi' }), 'hi')
        let heard = 0
        client.setNotificationHandler('notifications/tools/list_changed', () => void heard++)
        if (mode === 'auto') await client.listen({ toolsListChanged: true })
        await eventually('the stream', () => node.streams > 0)
        const change = async (verb, count) => {
          const line = `service ${verb} payments/${name}:delete_account`
          assert.equal((await cluster.command(line, { ROLLCALL_TOKEN: payments })).code, 0)
          const other = plainClient(`${b.url}/mcp?tools=${selection}`, support)
          await eventually(verb, async () => {
            const { text } = await other.send({ id: 1, method: 'tools/list' })
            return JSON.parse(text).result.tools.length === count
          })
        }
        if (source === 'option') {
          await change('disable', 2)
          await eventually('the first change', () => heard === 1)
        }
        // After the disable above, this restores the list with which the session began.
        const [before, verb, count] = source === 'option' ? [1, 'enable', 3] : [0, 'disable', 2]
        node.isMute = true
        await change(verb, count)
        node.kill()
        await eventually('the missed change', () => heard > before)
        assert.equal((await namesAt(client)).length, count)
      })

  test('a service and --tools together are refused', async () => {
    const { code, stderr } = await cluster.command('mcp payments/shop --tools payments/shop')
    assert.deepEqual([code, /not both/.test(stderr)], [2, true])
  })
})

test('without a login it says what to run, and a new login needs no restart', async (t) => {
  const { desk, logIn } = begin(t, b.url)
  const advice = new RegExp(`Run \`node \\S+ login --registry ${b.url}\``)
  await assert.rejects(open(t, [], { env: desk.environment }), advice)
  await logIn()
  const { call } = await open(t, [], { env: desk.environment })
  issuer.refreshTokens.clear()
  age(desk)
  assert.match(await call('shop:echo', { text: 'hi' }), new RegExp(`^unauthenticated: .*has expired.*${advice.source}`))
  await logIn()
  assert.equal(await call('shop:echo', { text: 'hi' }), 'hi')
  // The node refuses a token that the bridge still believes in.
  age(desk, { token: 'ended.before.its-time' })
  assert.equal(await call('shop:echo', { text: 'hi' }), 'hi')
})

test('a bridge keeps the login of its own nodes when the person changes to another context', async (t) => {
  const { desk, logIn } = begin(t, b.url)
  const { ROLLCALL_REGISTRY_URL: _, ...env } = desk.environment
  const use = async (name, url) => {
    for (const words of [
      ['add', name, url],
      ['use', name],
    ])
      assert.equal((await desk.call(['context', ...words])).code, 0)
  }
  await logIn()
  await use('work', b.url)
  const { call } = await open(t, [], { env })
  await use('other', `http://127.0.0.1:${await freePort()}`)
  assert.equal(await call('shop:echo', { text: 'hi' }), 'hi')
})

test('ten bridges that share a login spend each refresh token once', async (t) => {
  const { desk, logIn } = begin(t, b.url)
  issuer.reset()
  await logIn()
  const bridges = await Promise.all(Array.from({ length: 10 }, () => open(t, [], { env: desk.environment })))
  for (let round = 1; round <= 5; round++) {
    age(desk)
    assert.deepEqual(
      await Promise.all(bridges.map(({ call }) => call('modern:echo', { text: 'hi' }))),
      Array(10).fill('hi'),
    )
    assert.equal(issuer.refreshes.length, round)
  }
})
