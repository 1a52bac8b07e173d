/**
 * Tests that acknowledged operations survive SIGKILL (S5). The kernel keeps unsynced writes after SIGKILL, so these tests prove
 * only that the write precedes the response. The tests of the store prove that it is synced.
 */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { cases, SeededRandom } from '@rollcall/testkit'
import { inParallel, listed, type Registration, signRegistrations } from './support/many-agents.ts'
import { Cluster, type NodeProcess } from './support/node-process.ts'
import { until } from './support/wait.ts'
import { call, ZyndAgent } from './support/zynd-agent.ts'

const ROUNDS = cases(2).numRuns
const REGISTRATIONS = 400
const CONCURRENCY = 50
/** Maximum delay between a response and SIGKILL. */
const MOMENT_MS = 4

let cluster: Cluster
let node: NodeProcess

before(async () => {
  cluster = await Cluster.start(1, ['limits.registrations_per_address_per_minute=0'])
  node = cluster.node(0)
})

after(() => cluster?.stop())

const crash = async (): Promise<void> => {
  await node.kill('SIGKILL')
  await node.start()
}

const local = (id: string): ReturnType<typeof call> => call(`${node.url}/v1/entities/${id}?consistency=local`)

test('S5: an acknowledged operation survives an immediate SIGKILL', async () => {
  const agent = new ZyndAgent('durable')
  assert.equal((await agent.register(node.url)).status, 201)
  await crash()
  const registered = await local(agent.id)
  assert.equal(registered.status, 200)
  assert.equal(registered.body.name, 'durable')
  assert.equal(registered.body.status, 'inactive')

  assert.equal((await agent.update(node.url, { summary: 'Changed.' })).status, 200)
  await crash()
  assert.equal((await local(agent.id)).body.summary, 'Changed.')

  assert.equal((await agent.deregister(node.url)).status, 200)
  await crash()
  const gone = await local(agent.id)
  assert.equal(gone.status, 404)
  assert.equal(gone.body.error, 'entity_deregistered')
})

test('S5, L4: after SIGKILL of its home node, an active entity is still active and a new registration is kept', async () => {
  const [first, second] = [new ZyndAgent('at home'), new ZyndAgent('newcomer')]
  assert.equal((await first.register(node.url)).status, 201)
  const socket = await first.connect(node.url)
  socket.send(first.frame())
  await until(2_000, 'active', async () => (await first.status(node.url)) === 'active')
  assert.equal((await second.register(node.url)).status, 201)
  await crash()
  assert.equal((await local(second.id)).status, 200)
  const alive = await local(first.id)
  assert.equal(alive.body.status, 'active', 'its lease goes on')
  assert.equal(alive.body.home_node, node.nodeId)
})

test(`S5: no acknowledged registration is lost when SIGKILL interrupts ${REGISTRATIONS} registrations, ${ROUNDS} times`, async (t) => {
  const seed = process.env.ROLLCALL_TEST_SEED ?? String(Date.now())
  t.diagnostic(`ROLLCALL_TEST_SEED=${seed}`)
  const random = new SeededRandom(seed)
  const answered: string[] = []
  for (let round = 1; round <= ROUNDS; round++) {
    const registrations = signRegistrations(`${seed}-${round}`, REGISTRATIONS)
    const cutAfter = 1 + random.below(REGISTRATIONS - CONCURRENCY)
    const cut = await registerUntilKilled(registrations, cutAfter, random.next() * MOMENT_MS)
    answered.push(...cut.answered)
    await node.start()
    const present = await listed(node.url)
    const lost = answered.filter((id) => !present.has(id))
    const kept = cut.inDoubt.filter((id) => present.has(id))
    t.diagnostic(
      `round ${round}: ${cut.answered.length} answered, ${lost.length} lost; ${cut.inDoubt.length} in doubt, ${kept.length} of them kept`,
    )
    assert.deepEqual(lost, [])
  }
  assert.deepEqual(node.faults, [])
})

/** Registers entities and kills the node `afterMs` after the `count`th response. */
const registerUntilKilled = async (
  registrations: readonly Registration[],
  count: number,
  afterMs: number,
): Promise<{ readonly answered: readonly string[]; readonly inDoubt: readonly string[] }> => {
  const answered: string[] = []
  const inDoubt: string[] = []
  let killed: Promise<unknown> | undefined
  const register = async ({ id, body }: Registration): Promise<void> => {
    try {
      const reply = await call(`${node.url}/v1/entities`, { method: 'POST', body })
      // On a busy machine the node sheds load, and has then promised nothing.
      if (reply.body.error === 'overloaded') return await register({ id, body })
      assert.equal(reply.status, 201, JSON.stringify(reply.body))
      answered.push(id)
    } catch (error) {
      if (killed === undefined) throw error
      inDoubt.push(id)
    }
    if (answered.length < count || killed !== undefined) return
    const sinceMs = performance.now()
    while (performance.now() - sinceMs < afterMs) await new Promise(setImmediate)
    killed ??= node.kill('SIGKILL')
  }
  await inParallel(registrations, CONCURRENCY, register, () => killed !== undefined)
  await killed
  return { answered, inDoubt }
}
