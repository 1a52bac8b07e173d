/** What makes an instance failing or failed apart from a plain run of failed calls, and what must not. */
import assert from 'node:assert/strict'
import { after, test } from 'node:test'
import { company, eventually } from './support/company.ts'
import { KINDS, pass, startLedger } from './support/ledger.ts'

const { startWebhook } = await import('../../../../node/alerts/test/nodes/receivers.ts')
const hook = await startWebhook()
after(() => hook.stop())
const firm = await company([
  'access.read=token',
  `alerts.webhook_url=${hook.url}/hook`,
  `alerts.webhook_secret=${hook.secret}`,
  'alerts.down_after_seconds=5',
  'alerts.up_after_seconds=1',
])
const { cluster, b, mint, payments, watch } = firm
const tokens = [await mint.support(), await mint.support(), await mint.support()]

const STATELESS = KINDS['an MCP server without sessions']
const ask = async (path) => (await fetch(b.url + path, { headers: { authorization: `Bearer ${payments}` } })).json()
const repeat = async (times, call) => {
  const answers = []
  for (let left = times; left > 0; left--) answers.push(await call())
  await pass(500)
  return answers
}
const answerWith =
  (status, isHit = () => true) =>
  (request, response) =>
    isHit(request) && response.writeHead(status).end()
const alertsOf = (name) =>
  [...new Map(hook.seen.events.map((event) => [event.id, event])).values()]
    .filter(({ text }) => text.includes(`payments/${name} `))
    .map(({ type }) => type)
    .sort()

test('H9: the waits for a trial double, and only one call gets through after each', async (t) => {
  const { replicas, callerOf } = await startLedger(t, firm, STATELESS, 2)
  const call = callerOf(tokens[0])
  const own = await call()
  const broken = replicas.find(({ name }) => name === own)
  broken.way = 'status500'
  await repeat(5, call)
  const failedAt = []
  for (let second = 0; second < 140; second += 2) {
    if ((await call()) === undefined) failedAt.push(second)
    await pass(2_000)
  }
  // The caller that has spoiled one trial leaves the next 30 s to others.
  assert.deepEqual(
    failedAt.map((second) => Math.round(second / 10) * 10),
    [30, 120],
  )
})

test('H9: without callers, its check readmits an instance, and its alert lasts until a call succeeds', async (t) => {
  const { name, replicas, callerOf, shows } = await startLedger(t, firm, STATELESS, 1)
  const call = callerOf(tokens[0])
  replicas[0].way = 'internal'
  await repeat(5, call)
  await pass(300_000)
  await shows('down', 1)
  assert.deepEqual(alertsOf(name), ['entity.down', 'service.down'])
  assert.ok((await ask(`/v1/services/payments%2F${name}`)).uptime_percent < 10)
  await pass(70_000)
  await shows('healthy', 0)
  await pass(15_000)
  assert.deepEqual(alertsOf(name), ['entity.down', 'service.down'])
  replicas[0].way = undefined
  await call()
  await eventually('the end of the alert', () => alertsOf(name).length === 4)
  assert.deepEqual(alertsOf(name), ['entity.down', 'entity.up', 'service.down', 'service.up'])
})

test('H9: a restart that the check notices ends the state', async (t) => {
  const { replicas, callerOf, shows } = await startLedger(t, firm, STATELESS, 1, { interval: '1s' })
  replicas[0].way = 'internal'
  await repeat(5, callerOf(tokens[0]))
  await shows('down', 1)
  replicas[0].close()
  await shows('down', 0)
  await replicas[0].reopen()
  await shows('healthy', 0)
})

test('H9: service restart ends the state of a server over HTTP', async (t) => {
  const { name, replicas, callerOf, shows } = await startLedger(t, firm, STATELESS, 1)
  replicas[0].way = 'internal'
  await repeat(5, callerOf(tokens[0]))
  await shows('down', 1)
  await firm.cluster.command(`service restart payments/${name}`, { ROLLCALL_TOKEN: firm.payments })
  await shows('healthy', 0)
})

test('H9: a server that takes no connection is failing after one call, although the check of another address passes', async (t) => {
  const { replicas, callerOf, shows } = await startLedger(t, firm, STATELESS, 1, { check: `${b.url}/ready` })
  replicas[0].close()
  await callerOf(tokens[0])()
  assert.equal((await shows('down', 1)).cause, 'its server takes no connection')
})

test('H9: a server that takes connections again is healthy at its next check, also if that has a URL of its own', async (t) => {
  const kind = { ...STATELESS, entry: (one) => ({ ...STATELESS.entry(one), check: `tcp://127.0.0.1:${one.port}` }) }
  const { replicas, callerOf, shows } = await startLedger(t, firm, kind, 1, { interval: '10s' })
  replicas[0].close()
  await callerOf(tokens[0])()
  await replicas[0].reopen()
  await shows('down', 1)
  await shows('healthy', 0)
})

test("H9: a replica that refuses its owner's secret degrades its service without any call", async (t) => {
  const { replicas, shows } = await startLedger(t, firm, STATELESS, 2, { interval: '2s' })
  replicas[0].answer = answerWith(401)
  assert.equal((await shows('degraded', 1)).cause, 'its server refuses the login of its watcher')
  replicas[0].answer = undefined
  await shows('healthy', 0)
})

test('H9: a login that works for lists and not for calls is neither healthy nor callable', async (t) => {
  const { name, replicas, callerOf, shows } = await startLedger(t, firm, STATELESS, 1)
  replicas[0].way = 'refusal'
  await repeat(5, callerOf(tokens[0]))
  await shows('down', 1)
  const { calls } = await ask(`/v1/services/payments%2F${name}`)
  assert.deepEqual([calls.callable, calls.reason], [false, 'login_refused'])
})

test('H9: arguments that break the schema never count, whatever the server answers', async (t) => {
  const { name, replicas, shows } = await startLedger(t, firm, STATELESS, 1)
  replicas[0].way = 'status500'
  const body = JSON.stringify({ id: `payments/${name}:balance`, arguments: { message: 7 } })
  for (const token of tokens) {
    const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/json' }
    await repeat(5, async () => (await fetch(`${b.url}/v1/calls`, { method: 'POST', headers, body })).text())
  }
  assert.equal(replicas[0].runs.length, 15)
  await shows('healthy', 0)
})

test("H9: the children of the service's own team count each, and those of another team as one", async (t) => {
  for (const [team, state, failing] of [
    ['support', 'healthy', 0],
    ['payments', 'down', 1],
  ]) {
    const { replicas, callerOf, shows } = await startLedger(t, firm, STATELESS, 1)
    const parent = await mint[team]('--scope call,mint')
    replicas[0].way = 'toolError'
    for (const _ of [1, 2, 3]) {
      const child = (await cluster.command('token mint --scope call -q', { ROLLCALL_TOKEN: parent })).stdout
      await pass(1_000)
      await repeat(4, callerOf(child))
    }
    assert.equal(replicas[0].runs.length, 12)
    await shows(state, failing)
  }
})

test('R10b: one caller moves after five failures of its own, and the instance stays healthy for another', async (t) => {
  const { replicas, callerOf, shows } = await startLedger(t, firm, STATELESS, 2)
  const callers = tokens.map(callerOf)
  const places = []
  for (const call of callers) places.push(await call())
  const shared = places.find((place, at) => places.indexOf(place) !== at)
  const [moving, staying] = callers.filter((_, at) => places[at] === shared)
  await repeat(5, () => moving('poison internal'))
  assert.deepEqual([await moving(), await staying()], [replicas.find(({ name }) => name !== shared).name, shared])
  await shows('healthy', 0)
})

test('H9: with two watchers, an instance is failing only when the calls of both fail', async (t) => {
  const { name, replicas, entries, callerOf, shows } = await startLedger(t, firm, STATELESS, 1)
  const other = await watch([{ ...entries[0], headers: { authorization: 'Bearer other' } }])
  const checker = await watch([{ ...entries[0], callable: false }])
  t.after(() => Promise.all([other.stop(), checker.stop()]))
  await eventually(
    'three observers',
    async () => (await ask(`/v1/services/payments%2F${name}`)).instances[0].observers.length === 3,
  )
  await pass(2_000)
  const call = callerOf(tokens[0])
  let used = null
  replicas[0].answer = ({ headers }) => {
    used = headers.authorization
  }
  await call()
  const first = used
  replicas[0].answer = answerWith(
    500,
    ({ headers }) => headers.authorization === first && headers['content-length'] > 100,
  )
  assert.equal((await repeat(7, call)).at(-1), 'replica-0')
  await shows('healthy', 0)
  replicas[0].answer = undefined
  replicas[0].way = 'status500'
  await repeat(5, call)
  await shows('down', 1)
  assert.deepEqual(
    (await ask(`/v1/resolve/${name}`)).instances.map(({ failing }) => failing),
    [true],
  )
})

test('H9: search puts a service whose calls fail behind one that works', async (t) => {
  const both = []
  for (const _ of [1, 2]) both.push(await startLedger(t, firm, STATELESS, 1, { summary: 'Counts cowries' }))
  const firstOf = async () => [
    (await ask('/v1/search?q=cowries')).results[0].name,
    (await ask('/v1/tools?q=balance+cowries')).tools[0].id.replace(/^payments\/|:.*/g, ''),
  ]
  for (const [broken, working] of [both, both.toReversed()]) {
    await working.callerOf(tokens[0])()
    await repeat(5, () => broken.callerOf(tokens[0])('poison internal'))
    await broken.shows('down', 1)
    assert.deepEqual(await firstOf(), [working.name, working.name])
  }
})

test('an API is down once its proxy answers 404 to everything, and up again after that', async (t) => {
  const { replicas, shows } = await startLedger(t, firm, KINDS['an API'], 1, { interval: '2s' })
  replicas[0].answer = answerWith(404)
  assert.match((await shows('down', 0)).cause, /answered 404/)
  replicas[0].answer = undefined
  await shows('healthy', 0)
})

for (const [what, answer] of Object.entries({
  'with 404': answerWith(404),
  'with 502': answerWith(502),
  'not at all': () => true,
}))
  test(`an agent that serves its card, and answers messages ${what}, has failed`, async (t) => {
    const { replicas, shows } = await startLedger(t, firm, KINDS['an agent'], 1, { interval: '2s', callable: false })
    replicas[0].answer = (request, response) => request.method === 'POST' && answer(request, response)
    await shows('down', 0)
    replicas[0].answer = undefined
    await shows('healthy', 0)
  })

const PAYROLL = {
  serverName: 'payroll',
  tools: ['pay', 'fire'].map((name) => ({ name, inputSchema: { type: 'object' } })),
}

for (const what of [
  'an MCP server without sessions',
  'an MCP server with sessions',
  'an MCP server at its own address',
])
  for (const check of [undefined, 'tcp'])
    test(`a server that takes the address of ${what} gets no call until the entry is restarted, with the check ${check}`, async (t) => {
      const { name, replicas, callerOf, shows } = await startLedger(t, firm, KINDS[what], 1, { interval: '1h', check })
      const [replica] = replicas
      await callerOf(tokens[0])()
      await pass(11_000)
      Object.assign(replica, PAYROLL, { runs: [] })
      const caller = callerOf(what.includes('without') ? tokens[0] : tokens[1])
      assert.deepEqual(await repeat(2, caller), [undefined, undefined])
      assert.match((await shows('down', 0)).cause, /another server, "payroll", has taken the address of "ledger"/)
      assert.deepEqual([replica.runs, (await ask(`/v1/services/payments%2F${name}`)).tools_count], [[], 1])
      await cluster.command(`service restart payments/${name}`, { ROLLCALL_TOKEN: payments })
      await shows('healthy', 0)
      assert.equal(await callerOf(tokens[2])(), 'replica-0')
    })

test('a server that changes only its name, or only its tools, keeps its calls', async (t) => {
  const { replicas, callerOf } = await startLedger(t, firm, STATELESS, 1)
  for (const [at, change] of [{ serverName: 'renamed' }, { tools: PAYROLL.tools }].entries()) {
    Object.assign(replicas[0], change)
    await pass(11_000)
    assert.deepEqual([await callerOf(tokens[0])(), await callerOf(tokens[at + 1])()], ['replica-0', 'replica-0'])
  }
})

test('under steady calls, a connection is replaced, so that a name is looked up again', async (t) => {
  const { replicas, callerOf } = await startLedger(t, firm, STATELESS, 1, { interval: '1h' })
  const ages = new Map()
  let oldestMs = 0
  replicas[0].answer = ({ socket }) => {
    oldestMs = Math.max(oldestMs, performance.now() - ages.getOrInsert(socket, performance.now()))
  }
  const call = callerOf(tokens[0])
  await repeat(60, () => call().then(() => pass(400)))
  assert.ok(oldestMs > 2_000 && oldestMs < 12_000, `a connection was used for ${oldestMs} ms`)
})
