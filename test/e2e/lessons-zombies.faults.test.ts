/**
 * Tests that entities deregistered during the absence of a node do not reappear when it returns. The absence is shorter than,
 * equal to and ten times as long as the retention time. All old requests and beats are replayed to every node.
 */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { areEqual } from './support/cluster-view.ts'
import { NativeSession, nativeOperation, nativeProfile } from './support/native-agent.ts'
import { Cluster, type NodeProcess } from './support/node-process.ts'
import { until } from './support/wait.ts'
import { call, type Reply, search, ZyndAgent } from './support/zynd-agent.ts'

const SECOND = 1_000
const RETENTION_MS = 2_500

/** Settings with a short retention time, after which nodes also forget absent members. */
const SHORT: readonly string[] = [
  'heartbeat.interval_seconds=0.5',
  'heartbeat.inactive_threshold_seconds=5',
  'heartbeat.max_clock_skew_seconds=1',
  'sync.interval_seconds=0.5',
  `tombstone.retention_seconds=${RETENTION_MS / SECOND}`,
  `tombstone.forget_after_seconds=${RETENTION_MS / SECOND}`,
]

let cluster: Cluster
let nodes: readonly NodeProcess[] = []
/** All requests sent so far. */
const sent: { readonly method: string; readonly path: string; readonly body: string }[] = []
/** All beats sent so far. */
const beats: { readonly id: string; readonly frame: string }[] = []

before(async () => {
  cluster = await Cluster.start(3, SHORT)
  nodes = cluster.nodes
})

after(() => cluster?.stop())

const urls = (): string[] => nodes.map(({ url }) => url)

const everywhere = (agent: ZyndAgent, status: unknown): Promise<unknown> =>
  until(10 * SECOND, `${agent.name} ${status} everywhere`, async () =>
    (await Promise.all(urls().map((url) => agent.status(url)))).every((one) => one === status),
  )

/** On a busy machine, a delayed message of a peer can make a node doubt its own clock, and refuse requests for a moment. */
const whenReady = async <T>(send: () => Promise<T>, errorOf: (answer: T) => unknown): Promise<T> => {
  const { value: sending } = await until(30 * SECOND, 'a node that is ready', async () => {
    const answer = send()
    // `until` would also try again after an exception.
    const [outcome] = await Promise.allSettled([answer])
    const error = outcome.status === 'fulfilled' && errorOf(outcome.value)
    return error !== 'node_not_ready' && error !== 'storage_unavailable' && { answer }
  })
  return sending.answer
}

/** Sends a native operation and records it for the replay. */
const sendOperation = (url: string, agent: ZyndAgent, kind: 'register' | 'update' | 'deregister'): Promise<Reply> => {
  const about = kind === 'register' ? nativeProfile(agent) : { entity_id: agent.id }
  const body = nativeOperation(agent, kind, {
    body: { ...about, ...(kind === 'update' ? { summary: 'Changed.' } : {}) },
  })
  const method = { register: 'POST', update: 'PUT', deregister: 'DELETE' }[kind]
  const path = kind === 'register' ? '/v1/entities' : `/v1/entities/${agent.id}`
  sent.push({ method, path, body })
  return call(url + path, { method, body })
}

const operation: typeof sendOperation = (...args) =>
  whenReady(
    () => sendOperation(...args),
    ({ body }) => body.error,
  )

/** Sends a beat to a node and records it for the replay. */
const sendBeat = async (url: string, agent: ZyndAgent) => {
  const session = await NativeSession.open(url, [agent])
  const frame = session.frame(agent)
  beats.push({ id: agent.id, frame })
  session.socket.send(frame)
  let answer = await session.socket.next()
  while (answer.type !== 'ack' && answer.type !== 'error') answer = await session.socket.next()
  await session.socket.close()
  return answer
}

const beat = async (url: string, agent: ZyndAgent): Promise<void> => {
  const answer = await whenReady(
    () => sendBeat(url, agent),
    ({ error }) => error,
  )
  assert.deepEqual([answer.type, answer.status], ['ack', 'active'], JSON.stringify(answer))
}

/** Replays all requests and beats to every node and checks that none is accepted. */
const replayAll = async (): Promise<void> => {
  for (const { url } of nodes) {
    const answers = await Promise.all(sent.map(({ method, path, body }) => call(url + path, { method, body })))
    const taken = answers.filter(({ status }) => status < 400)
    assert.deepEqual(taken, [], `accepted by ${url}`)
    for (const { id, frame } of beats) {
      const session = await NativeSession.challenged(url)
      // A node that still has the entity accepts the hello, but the beat was signed for another session.
      session.hello([id])
      session.socket.send(frame)
      await session.socket.nextError()
      session.socket.ws.terminate()
    }
  }
}

for (const [words, times] of [
  ['less than', 0.5],
  ['exactly', 1],
  ['ten times', 10],
] as const) {
  test(`Zombies, T2: an entity deregistered while a node is down for ${words} the retention time does not reappear, and can be registered again`, async (t) => {
    const [here, there, away] = nodes
    assert.ok(here && there && away)
    const agent = new ZyndAgent(`zombie ${words}`)
    assert.equal((await operation(here.url, agent, 'register')).status, 201)
    await everywhere(agent, 'inactive')
    assert.equal((await operation(there.url, agent, 'update')).status, 200)
    await beat(away.url, agent)
    await everywhere(agent, 'active')
    await until(10 * SECOND, 'equal digests', () => areEqual(urls()))

    await away.kill('SIGKILL')
    const sinceMs = performance.now()
    assert.equal((await operation(here.url, agent, 'deregister')).status, 200)
    await until(5 * SECOND, 'deregistered there', async () => (await agent.status(there.url)) === 404)
    await until(
      15 * RETENTION_MS,
      'the end of the absence',
      async () => performance.now() - sinceMs >= times * RETENTION_MS,
    )
    const { error } = (await agent.get(there.url)).body
    t.diagnostic(`down for ${((performance.now() - sinceMs) / SECOND).toFixed(1)} s: ${error}`)
    if (times === 10) assert.equal(error, 'entity_not_found')
    await away.start()
    // Replay also before the node has synced.
    await replayAll()
    await everywhere(agent, 404)
    await until(10 * SECOND, 'equal digests', () => areEqual(urls()))
    await replayAll()
    await everywhere(agent, 404)
    for (const url of urls()) assert.deepEqual(await search(url, { query: agent.name, status: 'any' }), [])

    assert.equal((await operation(away.url, agent, 'register')).status, 201)
    await everywhere(agent, 'inactive')
    await beat(there.url, agent)
    await everywhere(agent, 'active')
    assert.equal((await operation(away.url, agent, 'deregister')).status, 200)
    await everywhere(agent, 404)
  })
}
