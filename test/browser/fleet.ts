/** Services with instances on real nodes. An instance has a connection of its own, so that it can crash alone. */
import assert from 'node:assert/strict'
import {
  formatSignature,
  formatSignedRequest,
  type GoodbyeReason,
  ID_LABEL,
  type JsonObject,
  nativeBeatBytes,
  nonceWithReason,
  type Operation,
  parseNodeId,
  type Verdict,
  WATCHER_CATEGORY,
  watcherProofJson,
} from '@rollcall/protocol'
import { Agent } from '../../packages/registry/runtime/test/support/agent.ts'
import { Developer } from '../../packages/registry/runtime/test/support/developer.ts'
import { Service, secretKey } from '../../packages/registry/runtime/test/support/service.ts'
import { type Frame, FrameSocket } from '../e2e/support/frame-socket.ts'
import { call } from '../e2e/support/zynd-agent.ts'

const SECRET = secretKey(1)

const post = async (url: string, operation: Operation): Promise<void> => {
  const reply = await call(url, { method: 'POST', body: formatSignedRequest(operation) })
  assert.equal(reply.status, 201, JSON.stringify(reply))
}

export class Instance {
  readonly agent: Agent
  readonly #url: string
  readonly #health: JsonObject | undefined
  #connection: { readonly socket: FrameSocket; readonly challenge: Frame; readonly timer: NodeJS.Timeout } | undefined
  #beatMs = 0

  constructor(agent: Agent, url: string, health: JsonObject | undefined) {
    this.agent = agent
    this.#url = url
    this.#health = health
  }

  async start(): Promise<void> {
    const socket = await FrameSocket.open(`${this.#url}/v1/session`)
    const challenge = await socket.nextOf('challenge')
    socket.send({ type: 'hello', entities: [this.agent.id], protocol: challenge.protocol, client: 'test' })
    const { interval_seconds: seconds } = await socket.nextOf('welcome')
    this.#connection = { socket, challenge, timer: setInterval(() => this.#send(), 1_000 * Number(seconds)) }
    this.#send()
    await socket.nextOf('ack')
  }

  /** Without a reason, it ends as by a crash. */
  async end(reason?: GoodbyeReason): Promise<void> {
    clearInterval(this.#connection?.timer)
    if (reason !== undefined) this.#send(reason)
    await this.#connection?.socket.close()
    this.#connection = undefined
  }

  #send(reason?: GoodbyeReason): void {
    const { socket, challenge } = this.#connection ?? assert.fail('not running')
    this.#beatMs = Math.max(Date.now(), this.#beatMs + 1)
    const signed = nativeBeatBytes({
      entityId: this.agent.id,
      node: parseNodeId(String(challenge.node_id)) ?? assert.fail('the challenge has no node id'),
      nonce: nonceWithReason(String(challenge.nonce), reason),
      timeMs: this.#beatMs,
      status: reason === undefined ? 'active' : 'inactive',
    })
    socket.send({
      type: reason === undefined ? 'heartbeat' : 'goodbye',
      entity_id: this.agent.id,
      timestamp_ms: this.#beatMs,
      signature: formatSignature(this.agent.signer.sign(signed)),
      health: this.#health,
      reason,
    })
  }
}

export interface Watcher {
  readonly name: string
  readonly self: Instance
  readonly entries: Instance[]
}

interface Start {
  readonly url?: string
  readonly fields?: JsonObject
  readonly health?: JsonObject
  readonly watcher?: Watcher
}

/** Ends a watcher as by a crash. */
export const killWatcher = async ({ self, entries }: Watcher): Promise<void> => {
  await Promise.all([self, ...entries].map((instance) => instance.end()))
}

/** Returns an environment in which the clock of a node is behind. */
export const clockBehind = (ms: number): NodeJS.ProcessEnv => ({
  NODE_OPTIONS: `${process.env.NODE_OPTIONS ?? ''} --import=data:text/javascript,Date.now=(now=>()=>now()-${ms})(Date.now)`,
})

export class Fleet {
  readonly #url: string
  readonly #instances: Instance[] = []
  #count: number

  /** @param first number of its first key; fleets of one cluster need different keys */
  constructor(url: string, first = 0) {
    this.#url = url
    this.#count = first
  }

  async owner(handle: string, nowMs = Date.now()): Promise<Developer> {
    const owner = new Developer(this.#count++)
    await post(`${this.#url}/v1/developers`, owner.registration(nowMs, { handle }))
    return owner
  }

  async service(owner: Developer, name: string, nowMs = Date.now()): Promise<Service> {
    const service = new Service(owner, name)
    await post(`${this.#url}/v1/services`, service.creation(nowMs, SECRET))
    return service
  }

  /** Starts an instance of a declared service, or of an implied one. */
  async start(
    service: Service | undefined,
    { url = this.#url, fields, health, watcher }: Start = {},
  ): Promise<Instance> {
    const agent = new Agent(this.#count++)
    const observed = watcher && {
      observed_by: watcher.name,
      watcher_proof: watcherProofJson(watcher.self.agent.signer, agent.signer.publicKey),
    }
    const all = { ...fields, ...observed, ...service?.proofOf(agent, SECRET) }
    await post(`${url}/v1/entities`, agent.registration(Date.now(), all))
    const instance = new Instance(agent, url, health)
    this.#instances.push(instance)
    await instance.start()
    return instance
  }

  async watcher(name: string, sources = 'docker'): Promise<Watcher> {
    const fields = { name, category: WATCHER_CATEGORY, observed_by: name, summary: sources, version: '0.3.0' }
    return { name, self: await this.start(undefined, { fields }), entries: [] }
  }

  /** Lists a container as a watcher does. Without a verdict, its check passes. */
  async observe(watcher: Watcher, container: string, fields: JsonObject, verdict?: Verdict): Promise<void> {
    const place = { entity_url: `http://${container}:8080`, labels: { [ID_LABEL]: container } }
    const entry = await this.start(undefined, { watcher, fields: { ...place, ...fields, ...(verdict && { verdict }) } })
    watcher.entries.push(entry)
    if (verdict !== undefined && verdict.state !== 'not_checked') await entry.end('check_failed')
  }

  async stop(): Promise<void> {
    await Promise.all(this.#instances.map((instance) => instance.end()))
  }
}
