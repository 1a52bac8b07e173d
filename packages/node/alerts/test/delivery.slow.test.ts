/** Who sends an event, to whom, and how often. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Agent } from '../../../registry/runtime/test/support/agent.ts'
import { eventsOf, receiver, World } from './world.ts'

const fail = async (world: World, name: string, turn = 2): Promise<void> =>
  world.goodbye(await world.agent(name, world.node(turn)), 'exited')

test('W4: the next node sends if the first dies before it has an answer, with the same id', async () => {
  const world = await World.start()
  world.answer = ({ node }) => (node === world.node(0) ? undefined : { status: 200 })
  await fail(world, 'a')
  await world.pass(12)
  assert.equal(world.sent.length, 1, 'the others wait for a slow receiver')
  await world.crash(world.node(0))
  await world.pass(5)
  const [first, second] = world.sent
  assert.deepEqual([second?.headers['webhook-id'], second?.body], [first?.headers['webhook-id'], first?.body])
  await world.startAll(15)
  assert.deepEqual(world.take(), ['entity.down a'])
})

test('W4: a node that cannot reach the receiver leaves the retry to the next', async () => {
  const world = await World.start()
  world.answer = ({ node }) => (node === world.node(2) ? { status: 200 } : { error: 'no route' })
  await fail(world, 'a')
  await world.pass(15)
  assert.deepEqual(
    world.sent.map(({ node }) => node.id),
    [0, 1, 2].map((turn) => world.node(turn).id),
  )
  const [delivery] = world.alerts(0).deliveries(10)
  assert.deepEqual([delivery?.state, delivery?.attempts, delivery?.error], ['delivered', 3, undefined])
})

test('W3, W4: both sides of a partition send, with equal ids, and nothing is repeated afterwards', async () => {
  const world = await World.start()
  const agent = await world.agent('a', world.node(2))
  world.kill(agent)
  await world.pass(10)
  world.cluster.network.partition([world.node(0).id], [world.node(1).id, world.node(2).id])
  await world.pass(60)
  const ids = world.sent.flatMap(eventsOf).flatMap(({ type, id }) => (type === 'entity.down' ? [id] : []))
  assert.deepEqual(ids, [ids[0], ids[0]])
  world.take()
  world.cluster.network.heal()
  await world.pass(60)
  assert.deepEqual(world.take(), ['alert.ended node-0, alert.ended node-1, alert.ended node-2'])
})

test('W2: an agent that a cut-off node reported is up again after the partition, once', async () => {
  const world = await World.start(2)
  await world.agent('a', world.node(1))
  await world.pass(1)
  world.cluster.network.partition([world.node(0).id], [world.node(1).id])
  await world.pass(420)
  assert.equal(world.take().filter((text) => text.includes('entity.down a')).length, 1)
  world.cluster.network.heal()
  await world.pass(180)
  assert.deepEqual(world.take(), ['alert.ended node-0, alert.ended node-1, entity.up a'])
})

test('W6: a retry keeps its id, respects Retry-After and survives a crash of the only node; later events follow', async () => {
  const world = await World.start(1)
  world.answer = () => ({ status: 429, retryAfter: '120' })
  await fail(world, 'a', 0)
  await world.pass(5)
  await fail(world, 'b', 0)
  await world.pass(5)
  await world.crash(world.node(0))
  world.answer = () => ({ status: 200 })
  await world.startAll()
  assert.equal(world.sent.length, 1)
  await world.pass(70)
  assert.equal(world.sent[0]?.headers['webhook-id'], world.sent[1]?.headers['webhook-id'])
  assert.deepEqual(world.take(), ['entity.down a', 'entity.down b'])
  assert.doesNotMatch(world.node(0).warned.join(), /secret-path/)
})

test('W6: a receiver that hangs, redirects, rejects a message or is gone delays no other', async () => {
  const answers = { hangs: undefined, moved: { status: 302 }, rejects: { status: 400 }, gone: { status: 410 } }
  const world = await World.start(
    1,
    [...Object.keys(answers), 'ops'].map((name) => receiver(name)),
  )
  world.answer = ({ to }) => (to === 'ops' ? { status: 200 } : answers[to as keyof typeof answers])
  for (const name of ['a', 'b']) {
    await fail(world, name, 0)
    await world.pass(3)
    assert.deepEqual(world.take(), [`entity.down ${name}`])
  }
  await world.pass(900)
  const attempts = (name: string): string[] =>
    world.sent.filter(({ to }) => to === name).map((sent) => eventsOf(sent)[0]?.name ?? '')
  assert.deepEqual(attempts('gone'), ['a'])
  assert.deepEqual(attempts('rejects').slice(9, 11), ['a', 'b'])
  assert.deepEqual(new Set(attempts('moved')), new Set('a'))
  assert.ok(attempts('moved').length <= 12, 'retries slow down')
  const hanging = world
    .alerts(0)
    .deliveries(10)
    .find(({ receiver }) => receiver === 'hangs')
  assert.equal(hanging?.error, 'no answer within 15 s')
})

test('W4: nodes with different receivers each serve theirs, and a node that rejects the protocol is not waited for', async () => {
  const world = new World(3, [receiver('ops')])
  world.receivers.set(world.node(0), [])
  world.receivers.set(world.node(2), [receiver('ops', { name: 'other name' }), receiver('extra')])
  await world.startNode(world.node(0))
  const old = world.node(0).mesh ?? assert.fail()
  const answer = old.answer.bind(old)
  const asked: number[] = []
  old.answer = async (protocol, body, from) => {
    if (protocol !== '/rollcall/alerts/1') return answer(protocol, body, from)
    asked.push(body.length)
    return { ok: false }
  }
  await world.startAll()
  await fail(world, 'a', 0)
  await world.pass(3)
  assert.deepEqual([world.take(), world.take('extra')], [['entity.down a'], ['entity.down a']])
  await world.pass(60)
  assert.deepEqual(world.sent, [])
  assert.ok(asked.length <= 6 && Math.max(...asked) < 200, `it got requests of ${asked} bytes`)
})

test('W5: filters select by team, label and type', async () => {
  const env = (value?: string) => [{ key: 'env', value }]
  const world = new World(1, [])
  await world.startAll()
  const [node, pay, find] = [world.node(0), await world.service('shop', 'pay'), await world.service('docs', 'find')]
  world.receivers.set(node, [
    receiver('handle', { teams: ['shop'] }),
    receiver('id', { teams: [find.owner.id], types: ['service.down'] }),
    receiver('prod', { labels: env('PROD') }),
    receiver('ups', { labels: env(), types: ['entity.up'] }),
    receiver('both', { teams: ['shop'], types: ['service.down'] }),
    receiver('both', { types: ['service.down', 'entity.up'] }),
  ])
  await world.crash(node)
  await world.startAll()
  const first = await world.instance(pay, node, { labels: { env: 'test' } })
  await world.goodbye(first, 'exited')
  await world.goodbye(await world.instance(find, node, { labels: { env: 'prod' } }), 'exited')
  await world.pass(5)
  await world.connect(first, node)
  await world.pass(40)
  assert.deepEqual(
    ['handle', 'id', 'prod', 'ups', 'both'].map((name) => world.take(name)),
    [
      ['entity.down pay, service.down pay', 'entity.up pay, service.up pay'],
      ['service.down find'],
      ['entity.down find, service.down find'],
      ['entity.up pay'],
      ['service.down find, service.down pay', 'entity.up pay'],
    ],
  )
})

test('W3, W5: a mute holds on all nodes and after restarts, hides what ends within it, and delays what does not', async () => {
  const world = await World.start(2)
  const [service, node] = [await world.service('shop', 'pay'), world.node(1)]
  await world.cluster.until(world.alerts(1).mute(service.id, { name: 'pay', forMs: 110_000, reason: 'upgrade' }))
  await world.pass(1)
  for (const turn of [1, 0]) await world.crash(world.node(turn))
  await world.startAll(10)
  const instance = await world.instance(service, node)
  assert.equal(world.alerts(0).mutes()[0]?.reason, 'upgrade')
  await world.goodbye(instance, 'check_failed')
  await world.pass(10)
  await world.connect(instance, node)
  await world.pass(40)
  await world.goodbye(instance, 'check_failed')
  await world.pass(40)
  assert.deepEqual(world.take(), [])
  await world.pass(20)
  assert.deepEqual(world.take(), ['entity.down pay, service.down pay'])
  await world.cluster.until(world.alerts(0).mute(service.id, { name: 'pay', forMs: 3_600_000, reason: '' }))
  await world.connect(instance, node)
  await world.pass(70)
  assert.deepEqual(world.take(), ['entity.up pay, service.up pay'], 'the end of a reported outage passes')
  await world.goodbye(instance, 'check_failed')
  await world.pass(10)
  assert.equal(await world.cluster.until(world.alerts(1).unmute(service.id)), true)
  await world.pass(5)
  assert.deepEqual([world.take(), world.alerts(0).mutes()], [['entity.down pay, service.down pay'], []])
})

test('W3: of two mutes of a service in one millisecond, the second holds', async () => {
  const world = await World.start(1)
  const { id } = await world.service('shop', 'pay')
  const mute = (reason: string) => world.alerts(0).mute(id, { name: 'pay', forMs: 60_000, reason })
  const [, second] = await world.cluster.until(Promise.all([mute('first'), mute('second')]))
  await world.pass(1)
  assert.deepEqual(world.alerts(0).mutes(), [second])
})

test('W5: what is still down after a renewed mute of a week is reported then, once', async () => {
  const world = await World.start(1, [receiver('ops'), receiver('pager', { format: 'alertmanager' })])
  const [service, node] = [await world.service('shop', 'pay'), world.node(0)]
  const mute = (days: number) =>
    world.cluster.until(world.alerts(0).mute(service.id, { name: 'pay', forMs: days * 86_400_000, reason: '' }))
  const skip = async (days: number): Promise<void> => {
    await world.crash(node)
    await world.cluster.clock.advance(days * 86_400_000)
    await world.startAll(70)
  }
  await mute(1)
  await world.goodbye(await world.instance(service, node), 'exited')
  await world.pass(5)
  await mute(7)
  await skip(4)
  assert.deepEqual(world.sent, [])
  await skip(3)
  assert.deepEqual(world.take(), ['service.down pay'])
  await skip(4)
  assert.deepEqual(world.take(), [])
})

test('W3, W5: a thousand deaths are one message that lists all ids, and a node that joins later repeats none', async () => {
  const world = new World(2, [receiver('ops'), receiver('chat', { format: 'slack' }), receiver('small')])
  world.answer = ({ to, body }) => ({ status: to === 'small' && body.length > 50_000 ? 413 : 200 })
  const node = world.node(1)
  node.join = []
  await world.startNode(node)
  const agents = Array.from({ length: 1_000 }, (_, number) => new Agent(number))
  const connect = async (agent: Agent, number: number) => {
    const registration = agent.registration(world.nowMs, { name: `<!channel> *${number}* & <http://a.invalid|b>` })
    await node.registry.entities.register(registration, { requestId: 'r', address: '127.0.0.1' })
    const session = node.session(agent)
    assert.equal(await node.send(agent, session), 'accepted')
    return session
  }
  for (const session of await world.cluster.until(Promise.all(agents.map(connect)))) session.close()
  await world.pass(40)
  await world.startAll(20)
  const [full, chat, short, ...more] = world.sent
    .filter(({ isAccepted }) => isAccepted)
    .map(({ body }) => JSON.parse(body))
  assert.deepEqual(
    more.map((message) => /has a new member/.test(JSON.stringify(message))),
    [true, true, true],
  )
  const ids = full.data.event_ids
  assert.deepEqual([new Set(ids).size, full.data.events.length, short.data.event_ids], [1_000, 1_000, ids])
  assert.deepEqual(JSON.stringify(chat).match(/evt_\w+/g), ids.slice(0, 10))
  assert.ok(JSON.stringify(chat).length < 5_000, 'Slack gets a short message')
  const texts = chat.blocks.map((block: { text?: object; elements?: object[] }) => block.text ?? block.elements?.at(-1))
  for (const { type, text } of texts) assert.ok(type === 'plain_text' && !/[<>]/.test(text), text)
  assert.match(texts[1].text, /^&lt;!channel&gt; \*\d+\* &amp; &lt;http:\/\/a.invalid\|b&gt; is down/)
  assert.match(chat.text, /^&lt;!channel&gt; \*\d+\* .* and 995 more: 1000 × entity\S+down$/)
  assert.doesNotMatch(chat.text, /http:\/\/|[<>]/)
  assert.equal(world.alerts(0).deliveries(4)[3]?.eventCount, 1_000)
})

test('W4: the next node takes over from one that is connected but does nothing', async () => {
  const world = await World.start(2)
  world.kill(await world.agent('a', world.node(1)))
  await world.pass(32)
  await world.cluster.until(world.alerts(0).stop())
  await world.pass(7)
  assert.deepEqual(world.take(), ['entity.down a'])
})
