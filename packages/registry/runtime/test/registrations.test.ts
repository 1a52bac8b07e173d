/** Requests at a node that missed a registration. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  formatKey,
  formatSignature,
  type Operation,
  type Result,
  zyndRegistration,
  zyndRegistrationMessages,
} from '@rollcall/protocol'
import { Agent } from './support/agent.ts'
import { TestCluster, withCluster } from './support/cluster.ts'
import { Developer } from './support/developer.ts'

const CONTEXT = { requestId: 'r', address: '127.0.0.1' }

test('G3b: a published signature of Zynd cannot register an entity again with another address', async () => {
  const cluster = new TestCluster(2)
  await cluster.start()
  cluster.network.blockTopics(true)
  const { signer } = new Agent(1)
  const body = {
    name: 'weather',
    entity_url: 'http://127.0.0.1:9',
    category: 'test',
    tags: [],
    summary: 'Answers about the weather.',
    public_key: formatKey(signer.publicKey),
  }
  const [message = new Uint8Array()] = zyndRegistrationMessages(body)
  const signature = formatSignature(signer.sign(message))
  const registrationWith = (uncovered: object): Operation => {
    const operation = zyndRegistration(JSON.stringify({ ...body, ...uncovered, signature }))
    return operation.ok ? operation.value : assert.fail(operation.message)
  }
  const register = async (index: number, operation: Operation): Promise<string> => {
    const { entities } = cluster.node(index).registry
    const result = await cluster.until(entities.register(operation, CONTEXT))
    return result.ok ? 'ok' : result.code
  }
  assert.equal(await register(0, registrationWith({})), 'ok')
  const replay = registrationWith({ service_endpoint: 'https://evil.example' })
  // Requests of strangers for unknown entities do not prevent this check.
  for (let i = 0; i < 300; i++) void cluster.node(1).registry.entities.locate(new Agent(1_000 + i).id)
  assert.equal(await register(1, replay), 'already_registered')
  await cluster.stop()
})

test('G3b: a developer claims a handle at a node that has not received its registration', async () => {
  const cluster = new TestCluster(2)
  await cluster.start()
  cluster.network.blockTopics(true)
  const developer = new Developer(1)
  const apply = async (index: number, operation: Operation): Promise<string> => {
    const { developers } = cluster.node(index).registry
    const result = await cluster.until(developers.apply(developer.id, operation, CONTEXT))
    return result.ok ? (result.value.handle ?? 'none') : result.code
  }
  assert.equal(await apply(0, developer.registration(cluster.node(0).nowMs(), { name: 'Ada' })), 'none')
  assert.equal(await apply(1, developer.claim(cluster.node(1).nowMs(), 'ada-labs')), 'ada-labs')
  await cluster.stop()
})

test('G3b, S4: a restarted node does not deny what it may have missed, and finds it once it is connected', async () => {
  await withCluster(2, async (cluster) => {
    const [first, restarted] = [cluster.node(0), cluster.node(1)]
    const [agent, developer] = [new Agent(1), new Developer(1)]
    await first.register(new Agent(2))
    // Until the members are on disk.
    await cluster.pass(40_000)
    await restarted.crash()
    const registration = agent.registration(first.nowMs(), developer.proofOf(agent))
    await cluster.until(first.registry.entities.register(registration, CONTEXT))
    await cluster.until(first.registry.developers.apply(developer.id, developer.registration(first.nowMs()), CONTEXT))
    cluster.network.partition([first.id], [restarted.id])
    cluster.network.blockTopics(true)
    await cluster.until(restarted.start())
    const { entities, developers, names } = restarted.registry
    const codeOf = async (answer: Promise<Result<unknown>>): Promise<string> => {
      const result = await cluster.until(answer)
      return result.ok ? 'ok' : result.code
    }
    const requests = async (nowMs: number): Promise<string[]> => [
      await codeOf(developers.apply(developer.id, developer.claim(nowMs, 'ada-labs'), CONTEXT)),
      await codeOf(names.apply(agent.id, developer.binding(nowMs + 1, agent.id, 'stocks'), CONTEXT)),
      await codeOf(entities.update(agent.id, agent.update(nowMs + 2, { summary: 'New' }), CONTEXT)),
      await codeOf(entities.deregister(agent.id, agent.deregistration(nowMs + 3), CONTEXT)),
    ]
    assert.deepEqual(await requests(restarted.nowMs()), Array(4).fill('node_not_ready'))
    cluster.network.heal()
    await cluster.pass(2_000)
    assert.deepEqual(await requests(restarted.nowMs()), Array(4).fill('ok'))
  })
})
