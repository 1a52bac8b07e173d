/**
 * Failures of other registries, tested with node processes and real clients: false signs of life, old connections that end
 * late, rejected requests that were applied, and restarts of the whole cluster. A second cluster only sends heartbeats.
 */
import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, afterEach, before, test } from 'node:test'
import { HEARTBEAT_BACKOFF } from '@rollcall/client'
import { mintToken } from '@rollcall/node'
import { FailoverAgent } from './support/beating.ts'
import { areEqual } from './support/cluster-view.ts'
import { DelayProxy } from './support/delay-proxy.ts'
import { agentsNamed, inParallel } from './support/many-agents.ts'
import { beatCounts, metricsOf } from './support/metrics.ts'
import { NativeSession } from './support/native-agent.ts'
import { Cluster, FAST, type NodeProcess } from './support/node-process.ts'
import { until } from './support/wait.ts'
import { Witness } from './support/witness.ts'
import { call, search, type ZyndAgent } from './support/zynd-agent.ts'

const SECOND = 1_000

/** Returns settings with two beats per second and a short threshold (L11). */
const brisk = (thresholdSeconds: number, skewSeconds: number): readonly string[] => [
  'heartbeat.interval_seconds=0.5',
  `heartbeat.inactive_threshold_seconds=${thresholdSeconds}`,
  `heartbeat.max_clock_skew_seconds=${skewSeconds}`,
  `limits.socket_idle_seconds=${thresholdSeconds + 1}`,
  'sync.interval_seconds=1',
]

const THRESHOLD_MS = 5 * SECOND
const BRISK = brisk(5, 1)

const joined = async (size: number, settings: readonly string[]): Promise<Cluster> => {
  const cluster = await Cluster.start(size, settings)
  const urls = cluster.nodes.map(({ url }) => url)
  await until(10 * SECOND, 'equal digests', () => areEqual(urls))
  return cluster
}

let quiet: Cluster
let quietWitness: Witness
let quietAgents: readonly FailoverAgent[] = []
let quietSinceMs = 0
const clusters: Cluster[] = []
/** Agents to stop after each test. A running session would keep the process alive. */
let beating: FailoverAgent[] = []

/** Registers agents and waits until all of these nodes know them. */
const registered = async (nodes: readonly NodeProcess[], name: string, count = 1): Promise<readonly ZyndAgent[]> => {
  const agents = agentsNamed(name, count)
  const [first] = nodes
  for (const agent of agents) assert.equal((await agent.register(first?.url ?? '')).status, 201)
  for (const agent of agents) await shown(nodes, agent, 'inactive')
  return agents
}

const shown = async (
  nodes: readonly NodeProcess[],
  agent: ZyndAgent,
  status: unknown,
  withinMs: number = 10 * SECOND,
): Promise<void> => {
  await until(withinMs, `${agent.name} ${status} everywhere`, async () => {
    const all = await Promise.all(nodes.map(({ url }) => agent.status(url)))
    return all.every((one) => one === status)
  })
}

before(async () => {
  quiet = await joined(2, BRISK)
  clusters.push(quiet)
  const agents = await registered(quiet.nodes, 'quiet', 2)
  quietAgents = agents.map((agent, at) => new FailoverAgent(agent, [quiet.node(at).url]))
  for (const agent of agents) await shown(quiet.nodes, agent, 'active')
  quietWitness = new Witness(quiet.nodes)
  quietSinceMs = performance.now()
})

afterEach(async () => {
  await Promise.all(beating.map((agent) => agent.stop()))
  beating = []
})

after(async () => {
  await Promise.all(quietAgents.map((agent) => agent.stop()))
  await quietWitness?.stop()
  for (const cluster of clusters) await cluster.stop()
})

const beats = (agent: ZyndAgent, urls: readonly string[]): FailoverAgent => {
  const faithful = new FailoverAgent(agent, urls)
  beating.push(faithful)
  return faithful
}

const withCluster = async (
  size: number,
  settings: readonly string[],
  run: (cluster: Cluster, witness: Witness) => Promise<void>,
): Promise<void> => {
  const cluster = await joined(size, settings)
  clusters.push(cluster)
  const witness = new Witness(cluster.nodes)
  try {
    await run(cluster, witness)
  } finally {
    await witness.stop()
    await cluster.stop()
  }
}

/** Opens a native session whose client does not answer pings. */
const openWithoutPongs = async (url: string, agent: ZyndAgent): Promise<NativeSession> => {
  const session = await NativeSession.open(url, [agent])
  // Disables the automatic pong of the library, to simulate a client that hangs.
  Object.defineProperty(session.socket.ws, 'pong', { value: () => undefined })
  return session
}

test('Liveness that lies: any frame keeps a socket open, but only valid beats keep an entity active and update its last heartbeat', async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'rollcall-tokens-'))
  t.after(() => rm(folder, { recursive: true }))
  const { token } = mintToken(join(folder, 'tokens'), 'test')
  await withCluster(
    2,
    [...BRISK, `security.admin_token_file=${join(folder, 'tokens')}`],
    async ({ nodes }, witness) => {
      const [a] = nodes
      assert.ok(a)
      const [lives, chats, mute] = await registered(nodes, 'signs', 3)
      assert.ok(lives && chats && mute)
      const living = beats(lives, [a.url])
      const [talk, silence] = [await NativeSession.open(a.url, [chats]), await openWithoutPongs(a.url, mute)]
      const timeMs = Date.now()
      const captured = talk.frame(chats, { timeMs })
      talk.socket.send(captured)
      await talk.socket.nextOf('ack')
      await silence.beat(mute, timeMs)
      for (const agent of [lives, chats, mute]) await shown(nodes, agent, 'active')
      // Sends frames that are not new valid beats: a replay and one with a wrong signature.
      const chatter = setInterval(() => {
        talk.socket.send(captured)
        talk.socket.send(talk.frame(chats, { signer: mute }))
      }, 200)
      try {
        assert.deepEqual(await silence.socket.closed(3 * THRESHOLD_MS), { code: 4408, reason: 'idle' })
        for (const agent of [chats, mute]) await shown(nodes, agent, 'inactive')
      } finally {
        clearInterval(chatter)
      }
      assert.ok(talk.socket.isOpen)
      witness.neverInactive([lives.id])
      for (const agent of [chats, mute]) {
        for (const { url } of nodes) {
          const { body } = await agent.get(url)
          assert.equal(Date.parse(String(body.last_heartbeat)), timeMs, 'only a valid beat updates last_heartbeat')
        }
      }
      const backMs = Date.now()
      let back = await talk.beat(chats, backMs)
      // Skip the acknowledgements of earlier frames.
      while (back.timestamp_ms !== backMs) back = await talk.socket.nextOf('ack')
      assert.equal(back.status, 'active')
      assert.equal(await chats.status(a.url), 'active')
      await living.stop()
      await a.kill('SIGKILL')
      await a.start()
      // The status must come from the disk, and only a reader with a token gets an answer before the node has synced (P9).
      const { body } = await call(`${a.url}/v1/entities/${chats.id}`, { headers: { authorization: `Bearer ${token}` } })
      assert.equal(body.status ?? body.message, 'active')
      assert.equal(Date.parse(String(body.last_heartbeat)), backMs)
    },
  )
})

test('Fencing, L3, L8a: an old connection that closes late does not affect the new one, even if the link between the nodes is slow', async () => {
  const cluster = await joined(1, BRISK)
  clusters.push(cluster)
  const a = cluster.node(0)
  const proxy = await DelayProxy.before(Number(/\/tcp\/(\d+)\//.exec(a.mesh)?.[1]))
  proxy.open()
  const b = await cluster.add({ join: [`/ip4/127.0.0.1/tcp/${proxy.port}/ws`] })
  await b.ready()
  const witness = new Witness(cluster.nodes)
  const agents = await registered(cluster.nodes, 'fenced', 2)
  const older = await Promise.all(agents.map((agent) => NativeSession.open(a.url, [agent])))
  for (const [i, agent] of agents.entries()) await older[i]?.beat(agent)
  for (const agent of agents) await shown(cluster.nodes, agent, 'active')
  proxy.delayMs = 1_200
  // One agent reconnects to the same node, the other to the node behind the slow link.
  const newer = await Promise.all(agents.map((agent, i) => NativeSession.open([a, b][i]?.url ?? '', [agent])))
  const beat = async (): Promise<void> => {
    for (const [i, agent] of agents.entries()) assert.equal((await newer[i]?.beat(agent))?.status, 'active')
  }
  await beat()
  for (const session of older) if (session.socket.isOpen) session.socket.ws.close()
  const sinceMs = performance.now()
  await until(10 * THRESHOLD_MS, 'two thresholds of beats', async () => {
    await beat()
    return performance.now() - sinceMs > 2 * THRESHOLD_MS
  })
  for (const agent of agents) await shown(cluster.nodes, agent, 'active')
  for (const [i, agent] of agents.entries()) {
    for (const { url } of cluster.nodes) assert.equal((await agent.get(url)).body.home_node, [a, b][i]?.nodeId)
  }
  witness.neverInactive(agents.map(({ id }) => id))
  for (const { socket } of newer) assert.ok(socket.isOpen)
  await witness.stop()
  await cluster.stop()
  proxy.stop()
})

test('A 503 that then ran: a node that shuts down applies the registrations answered with 201 and none answered with 503', async (t) => {
  await withCluster(2, FAST, async ({ nodes }) => {
    const [other, stopping] = nodes
    assert.ok(other && stopping)
    const answers = new Map<ZyndAgent, number>()
    for (let round = 0; round < 5 && ![...answers.values()].includes(503); round++) {
      const { url } = stopping
      let stopped: Promise<number | null> | undefined
      await inParallel(agentsNamed(`stopping-${round}`, 400), 40, async (agent) => {
        const attempt = call(`${url}/v1/entities`, { method: 'POST', body: agent.registration() })
        if (answers.size > 100 + 400 * round) stopped ??= stopping.kill('SIGTERM')
        // 0: the connection failed, so the outcome is unknown.
        answers.set(
          agent,
          await attempt.then(
            ({ status }) => status,
            () => 0,
          ),
        )
      })
      assert.equal(await stopped, 0)
      await stopping.start()
      await stopping.ready()
    }
    const of = (status: number): ZyndAgent[] =>
      [...answers].filter((each) => each[1] === status).map(([agent]) => agent)
    const [created, rejected, unknown] = [of(201), of(503), of(0)]
    t.diagnostic(
      `${created.length} responses 201, ${rejected.length} responses 503, ${unknown.length} failed connections`,
    )
    assert.equal(created.length + rejected.length + unknown.length, answers.size)
    assert.ok(created.length > 0 && rejected.length > 0)
    await until(10 * SECOND, 'equal digests', () => areEqual(nodes.map(({ url }) => url)))
    for (const { url } of nodes) {
      for (const agent of created) assert.equal(await agent.status(url), 'inactive')
      // A busy node answers 503 if the other one did not say in time whether it knows the agent.
      for (const agent of rejected)
        await until(10 * SECOND, 'the answer 404', async () => (await agent.status(url)) === 404)
    }
  })
})

test('Mass restart, S5, T1: every status survives two simultaneous restarts of all nodes in different orders', async () => {
  await withCluster(3, FAST, async ({ nodes }) => {
    const urls = nodes.map(({ url }) => url)
    const [first = '', second = ''] = urls
    const [alive, left, deregistered, registeredAgain] = await registered(nodes, 'truth', 4)
    assert.ok(alive && left && deregistered && registeredAgain)
    const sessions = [alive, left, deregistered, registeredAgain].map((agent) => beats(agent, urls))
    for (const agent of [alive, left, deregistered, registeredAgain]) await shown(nodes, agent, 'active')
    // The deregistrations run on different nodes, so their order must not depend on a single clock.
    await sessions[1]?.session.stop({ goodbye: true })
    assert.equal((await deregistered.deregister(first)).status, 200)
    assert.equal((await registeredAgain.deregister(second)).status, 200)
    for (const agent of [deregistered, registeredAgain]) await shown(nodes, agent, 404)
    assert.equal((await registeredAgain.register(first)).status, 201)
    await shown(nodes, registeredAgain, 'inactive')
    beats(registeredAgain, urls)
    await shown(nodes, registeredAgain, 'active')
    for (const [order, signals] of [
      [
        [2, 0, 1],
        ['SIGKILL', 'SIGKILL', 'SIGKILL'],
      ],
      [
        [1, 2, 0],
        ['SIGTERM', 'SIGKILL', 'SIGKILL'],
      ],
    ] as const) {
      await Promise.all(nodes.map((node, at) => node.kill(signals[at])))
      for (const at of order) await nodes[at]?.start()
      for (const node of nodes) await node.ready()
      // Clients that found every node down may wait for the maximum backoff.
      for (const agent of [alive, registeredAgain]) await shown(nodes, agent, 'active', HEARTBEAT_BACKOFF.capMs)
      await shown(nodes, left, 'inactive')
      await shown(nodes, deregistered, 404)
      await until(10 * SECOND, 'equal digests', () => areEqual(urls))
      for (const url of urls) {
        const hits = await search(url, { query: 'truth', status: 'any', max_results: 10 })
        assert.deepEqual(hits.sort(), [alive.id, left.id, registeredAgain.id].sort())
      }
    }
  })
})

test('Liveness that lies, L5: with regular beats, no entity changes its status and no socket is closed during twenty thresholds', async (t) => {
  const sessions = quietAgents.map(({ session }) => session)
  await until(25 * THRESHOLD_MS, 'twenty thresholds', async () => performance.now() - quietSinceMs > 20 * THRESHOLD_MS)
  t.diagnostic(`${quietAgents.map(({ acks }) => acks).join(' and ')} beats acknowledged`)
  const events = quietWitness.of(quietAgents.map(({ agent }) => agent.id))
  assert.deepEqual(
    events.filter(({ type }) => type !== 'registered' && type !== 'active'),
    [],
  )
  // The event streams include one earlier activation per agent and node.
  assert.equal(events.filter(({ type }) => type === 'active').length, 2 * quietAgents.length)
  for (const { agent } of quietAgents) await shown(quiet.nodes, agent, 'active')
  for (const { url } of quiet.nodes) {
    // On a busy machine, beats may exceed the short clock skew of this cluster.
    const { accepted, skew: _, ...rejected } = await beatCounts(url)
    assert.ok((accepted ?? 0) > 0)
    assert.deepEqual(rejected, {})
    const closes = [...(await metricsOf(url))].filter(([name]) => name.startsWith('rollcall_session_closes_total'))
    assert.deepEqual(closes, [])
  }
  for (const session of sessions) assert.equal(await Promise.race([session.stopped, undefined]), undefined)
})
