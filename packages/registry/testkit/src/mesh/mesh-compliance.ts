import assert from 'node:assert/strict'
import { afterEach, describe, it } from 'node:test'
import { type Mesh, MeshError, type MeshProtocol, TOPICS, type Topic, type ValidationResult } from '@rollcall/core'
import { LIMITS, type NodeId, parseNodeId } from '@rollcall/protocol'
import { type ComplianceNode, complianceNode, textOf } from './compliance-node.ts'

/** Test environment of a mesh adapter. Created for each test. */
export interface MeshHarness {
  /**
   * Creates a mesh that dials `join`, without starting it. `dropped` returns the number of messages dropped for a
   * reason. A later mesh with an equal `identity` is the same node; without `identity` it is a new one.
   */
  create(options: { readonly join: readonly string[]; readonly identity?: string }): Promise<{
    readonly mesh: Mesh
    dropped(reason: string): number
  }>
  /** Advances time until `condition` holds. Fails with `what` after the deadline of the adapter. */
  until(what: string, condition: () => boolean): Promise<void>
  /** Advances time until `promise` settles. */
  settle<T>(promise: Promise<T>): Promise<T>
  /** Stops everything that `create` returned. */
  close(): Promise<void>
}

const TRANSITIONS: Topic = TOPICS[0]
const STATUS: Topic = TOPICS[1]
const PROTOCOL: MeshProtocol = '/rollcall/entity/1'
const STRANGER = parseNodeId('12D3KooWA4Xop1JaT3MHxwYMkCepYsv4iPVopMXwCz5iHYdBfeSB')
const EASY = { timeoutMs: 10_000, maxResponseBytes: 1 << 16 }

/** Registers the tests that every `Mesh` must pass. */
export const meshCompliance = (adapter: string, makeHarness: () => MeshHarness): void => {
  describe(`${adapter} implements the mesh port`, () => {
    let harness: MeshHarness | undefined
    afterEach(async () => {
      await harness?.close()
      harness = undefined
    })

    /** Starts nodes that each join the previous one: 0 ← 1 ← 2. Resolves when they are connected. */
    const line = async (length: number): Promise<Stage> => {
      harness = makeHarness()
      const nodes: ComplianceNode[] = []
      for (let i = 0; i < length; i++) {
        const join = nodes.at(-1)?.mesh.addresses() ?? []
        const node = complianceNode(await harness.create({ join }))
        await harness.settle(node.mesh.start(node.handlers))
        nodes.push(node)
      }
      const connected = () => nodes.every((node, i) => node.connected.size === neighborsInLine(i, length))
      await harness.until('the line of nodes is connected', connected)
      return new Stage(harness, nodes)
    }

    broadcastTests(line)
    requestTests(line)
    peerTests(line)
  })
}

type Line = (length: number) => Promise<Stage>

const neighborsInLine = (index: number, length: number): number => (index > 0 ? 1 : 0) + (index < length - 1 ? 1 : 0)

/** Nodes and harness of one test. */
class Stage {
  readonly harness: MeshHarness
  readonly #nodes: readonly ComplianceNode[]

  constructor(harness: MeshHarness, nodes: readonly ComplianceNode[]) {
    this.harness = harness
    this.#nodes = nodes
  }

  node(index: number): ComplianceNode {
    const node = this.#nodes[index]
    assert.ok(node, `this test has no node ${index}`)
    return node
  }

  /**
   * Publishes marker messages from `from` until one arrives at `at`. Earlier messages have then had time to arrive.
   * Repeats them because broadcasts are best effort.
   */
  async flush(from: ComplianceNode, at: ComplianceNode): Promise<void> {
    let round = 0
    await this.harness.until('a marker message arrives', () => {
      from.publish(TRANSITIONS, `marker ${round++}`)
      return at.received.some(({ text }) => text.startsWith('marker'))
    })
  }

  ask(from: ComplianceNode, to: ComplianceNode, body: Uint8Array, options = EASY): Promise<Uint8Array> {
    return this.harness.settle(from.mesh.request(to.mesh.nodeId, PROTOCOL, body, options))
  }
}

const failsWith = (code: MeshError['code']) => (error: unknown) => error instanceof MeshError && error.code === code

const broadcastTests = (line: Line): void => {
  it('P10: a peer that a node does not serve gets no broadcast and no answer from it, except reports', async () => {
    const stage = await line(3)
    const [other, node, unserved] = [stage.node(0), stage.node(1), stage.node(2)]
    const body = new Uint8Array(1)
    node.serves = (peer) => peer !== unserved.mesh.nodeId
    await stage.harness.until('the other peer has received it', () => {
      node.publish(TRANSITIONS, 'secret')
      return other.has('secret')
    })
    await assert.rejects(stage.ask(unserved, node, body), MeshError)
    await assert.rejects(stage.ask(node, unserved, body), failsWith('unreachable'))
    await stage.harness.settle(unserved.mesh.request(node.mesh.nodeId, '/rollcall/report/1', body, EASY))
    assert.equal(unserved.has('secret'), false)
  })

  it('G1: a broadcast reaches every other node once, over one or two hops, and not its sender', async () => {
    const stage = await line(3)
    const sender = stage.node(0)
    sender.publish(TRANSITIONS, 'one')
    await stage.harness.until('both other nodes have received it', () => [1, 2].every((i) => stage.node(i).has('one')))
    await stage.flush(sender, stage.node(2))
    assert.deepEqual(
      [0, 1, 2].map((i) => stage.node(i).count('one')),
      [0, 1, 1],
    )
    assert.equal(stage.node(1).received[0]?.topic, TRANSITIONS)
  })

  it('G1: equal messages on different topics are both delivered', async () => {
    const stage = await line(2)
    stage.node(0).publish(TRANSITIONS, 'same')
    stage.node(0).publish(STATUS, 'same')
    await stage.harness.until('it has arrived on both topics', () => stage.node(1).count('same') === 2)
    assert.deepEqual(new Set(stage.node(1).received.map(({ topic }) => topic)), new Set([TRANSITIONS, STATUS]))
  })

  for (const verdict of ['ignore', 'reject', 'throw'] as const) {
    it(`G3: a message with the validation result ${verdict} is not forwarded, an accepted one is`, async () => {
      const stage = await line(3)
      stage.node(1).validate = (text) => {
        if (text !== 'bad') return 'accept'
        if (verdict === 'throw') throw new Error('validator failed')
        return verdict satisfies ValidationResult
      }
      stage.node(0).publish(TRANSITIONS, 'bad')
      await stage.harness.until('the middle node has validated it', () => stage.node(1).has('bad'))
      await stage.flush(stage.node(0), stage.node(2))
      assert.equal(stage.node(2).count('bad'), 0)
    })
  }

  it('publishing without peers, twice, or after stop does not throw', async () => {
    const stage = await line(1)
    const node = stage.node(0)
    node.publish(STATUS, 'no receiver')
    node.publish(STATUS, 'no receiver')
    await stage.harness.settle(node.mesh.stop())
    node.publish(STATUS, 'too late')
    assert.equal(node.dropped('stopped'), 1)
  })

  it('a message over the limit is dropped and counted, and the next one is delivered', async () => {
    const stage = await line(2)
    stage.node(0).mesh.publish(TRANSITIONS, new Uint8Array((1 << 20) + 1))
    assert.equal(stage.node(0).dropped('oversize'), 1)
    await stage.flush(stage.node(0), stage.node(1))
    assert.equal(
      stage.node(1).received.every(({ text }) => text.startsWith('marker')),
      true,
    )
  })

  it('the caller may reuse its buffer after publish', async () => {
    const stage = await line(2)
    const bytes = new TextEncoder().encode('before')
    stage.node(0).mesh.publish(TRANSITIONS, bytes)
    bytes.fill(0)
    await stage.harness.until('it has arrived', () => stage.node(1).received.length > 0)
    assert.equal(stage.node(1).received[0]?.text, 'before')
  })
}

const requestTests = (line: Line): void => {
  it('a request is answered by the peer, whose handler receives sender and protocol', async () => {
    const stage = await line(2)
    const [asker, asked] = [stage.node(0), stage.node(1)]
    asked.answer = async (protocol, body, from) => new TextEncoder().encode(`${protocol} ${textOf(body)} ${from}`)
    const answer = await stage.ask(asker, asked, new TextEncoder().encode('question'))
    assert.equal(textOf(answer), `${PROTOCOL} question ${asker.mesh.nodeId}`)
  })

  it('requests and responses may be empty', async () => {
    const stage = await line(2)
    assert.equal((await stage.ask(stage.node(1), stage.node(0), new Uint8Array())).byteLength, 0)
  })

  it('G6: a request and a response of maximum size arrive intact, and one byte more is too_large', async () => {
    const stage = await line(2)
    const options = { timeoutMs: 20_000, maxResponseBytes: LIMITS.requestBytesMax }
    const body = new Uint8Array(LIMITS.requestBytesMax).map((_, i) => (i * 31) ^ (i >> 11))
    const answer = await stage.ask(stage.node(0), stage.node(1), body, options)
    assert.equal(Buffer.compare(answer, body), 0)
    const longer = stage.ask(stage.node(0), stage.node(1), new Uint8Array(body.length + 1), options)
    await assert.rejects(longer, failsWith('too_large'))
  })

  it('a handler that never answers causes a timeout', async () => {
    const stage = await line(2)
    stage.node(1).answer = () => new Promise(() => undefined)
    const asked = stage.ask(stage.node(0), stage.node(1), new Uint8Array(1), { ...EASY, timeoutMs: 200 })
    await assert.rejects(asked, failsWith('timeout'))
  })

  it('a handler that throws causes rejected without details, and the next request is answered', async () => {
    const stage = await line(2)
    stage.node(1).answer = () => {
      throw new Error('a secret detail')
    }
    await assert.rejects(
      stage.ask(stage.node(0), stage.node(1), new Uint8Array(1)),
      (error) => failsWith('rejected')(error) && !String(error).includes('secret'),
    )
    stage.node(1).answer = async (_protocol, body) => body
    assert.deepEqual(await stage.ask(stage.node(0), stage.node(1), Uint8Array.of(7)), Uint8Array.of(7))
  })

  it('a peer without a connection is unreachable', async () => {
    const stage = await line(1)
    assert.ok(STRANGER)
    const asked = stage.node(0).mesh.request(STRANGER, PROTOCOL, new Uint8Array(1), EASY)
    await assert.rejects(stage.harness.settle(asked), failsWith('unreachable'))
  })

  it('a response over maxResponseBytes is too_large, one of exactly that size is not', async () => {
    const stage = await line(2)
    const body = new Uint8Array(100_000)
    const ask = (maxResponseBytes: number) =>
      stage.ask(stage.node(0), stage.node(1), body, { timeoutMs: 10_000, maxResponseBytes })
    for (const maxBytes of [0, 1, 99_999]) await assert.rejects(ask(maxBytes), failsWith('too_large'))
    assert.equal((await ask(100_000)).byteLength, 100_000)
  })

  it('three hundred concurrent requests each receive their own response', async () => {
    const stage = await line(2)
    const bodies = Array.from({ length: 300 }, (_, i) => new TextEncoder().encode(`question ${i}`))
    const asked = Promise.all(
      bodies.map((body) => stage.node(0).mesh.request(stage.node(1).mesh.nodeId, PROTOCOL, body, EASY)),
    )
    const answers = await stage.harness.settle(asked)
    assert.deepEqual(answers.map(textOf), bodies.map(textOf))
  })

  it('stop can be repeated; running and later requests fail with stopped', async () => {
    const stage = await line(2)
    stage.node(1).answer = () => new Promise(() => undefined)
    const [asker, asked] = [stage.node(0), stage.node(1)]
    const request = asker.mesh.request(asked.mesh.nodeId, PROTOCOL, new Uint8Array(1), EASY)
    const underWay = assert.rejects(request, failsWith('stopped'))
    await stage.harness.settle(Promise.all([asker.mesh.stop(), asker.mesh.stop()]))
    await stage.harness.settle(asker.mesh.stop())
    await underWay
    await assert.rejects(stage.ask(asker, asked, new Uint8Array(1)), failsWith('stopped'))
  })
}

const peerTests = (line: Line): void => {
  it('both ends report a connection once gossip works, and the remaining one reports its end', async () => {
    const stage = await line(2)
    const [first, second] = [stage.node(0), stage.node(1)]
    assert.deepEqual(first.connected, new Set([second.mesh.nodeId]))
    assert.deepEqual(first.mesh.connectedPeers(), [second.mesh.nodeId])
    first.publish(TRANSITIONS, 'at once')
    await stage.harness.until('gossip works', () => second.has('at once'))
    await stage.harness.settle(second.mesh.stop())
    await stage.harness.until('the disconnection is reported', () => first.connected.size === 0)
    assert.deepEqual(first.mesh.connectedPeers(), [])
  })

  it('G5: a learned peer is dialed; learning it again, or the node itself, has no effect', async () => {
    const stage = await line(3)
    const [first, last] = [stage.node(0), stage.node(2)]
    for (let i = 0; i < 3; i++) first.mesh.learn(last.mesh.nodeId, last.mesh.addresses())
    first.mesh.learn(first.mesh.nodeId, first.mesh.addresses())
    await stage.harness.until('they are connected', () => first.connected.has(last.mesh.nodeId))
    const ids: NodeId[] = [stage.node(1).mesh.nodeId, last.mesh.nodeId]
    assert.deepEqual(first.mesh.connectedPeers(), ids.sort(), 'ascending order of id')
  })

  it('C2: a peer that is not admitted does not connect until it is', async () => {
    const stage = await line(3)
    const [first, last] = [stage.node(0), stage.node(2)]
    let rejections = 0
    last.admits = () => {
      rejections++
      return false
    }
    first.mesh.learn(last.mesh.nodeId, last.mesh.addresses())
    await stage.harness.until('it was rejected twice', () => rejections >= 2)
    assert.deepEqual([first.connected.has(last.mesh.nodeId), last.connected.has(first.mesh.nodeId)], [false, false])
    const request = first.mesh.request(last.mesh.nodeId, PROTOCOL, new Uint8Array(1), EASY)
    await assert.rejects(stage.harness.settle(request), failsWith('unreachable'))
    last.admits = () => true
    await stage.harness.until('they are connected', () => first.connected.has(last.mesh.nodeId))
  })

  it('G5: a peer that reconnects with the same id is reported again', async () => {
    const stage = await line(1)
    const first = stage.node(0)
    for (let life = 1; life <= 2; life++) {
      const made = await stage.harness.create({ join: first.mesh.addresses(), identity: 'comes and goes' })
      const guest = complianceNode(made)
      await stage.harness.settle(guest.mesh.start(guest.handlers))
      await stage.harness.until('the guest is connected', () => first.connections.length === life)
      first.publish(TRANSITIONS, `life ${life}`)
      await stage.harness.until('the guest receives a message', () => guest.has(`life ${life}`))
      await stage.harness.settle(guest.mesh.stop())
      await stage.harness.until('its disconnection is reported', () => first.connected.size === 0)
    }
    assert.equal(new Set(first.connections).size, 1)
  })

  it('addresses are empty before start and contain the node id afterwards', async () => {
    const stage = await line(1)
    const { mesh } = stage.node(0)
    assert.ok(mesh.addresses().length > 0)
    for (const address of mesh.addresses()) assert.ok(address.endsWith(`/p2p/${mesh.nodeId}`), address)
    const { mesh: unstarted } = await stage.harness.create({ join: [] })
    assert.deepEqual(unstarted.addresses(), [])
  })
}
