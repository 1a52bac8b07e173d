/**
 * Keeps entities active: connects to one node at a time and switches to another one if it fails, without limit.
 *
 * @example
 * const session = new HeartbeatSession({ registries: ['http://127.0.0.1:8081'], entities: [{ signer }] })
 * session.on('acked', (event) => console.log(event.entityId, event.status))
 * session.start()
 * …
 * await session.stop({ goodbye: true })
 */
import {
  type EntityId,
  type EntityType,
  type GoodbyeReason,
  type JsonObject,
  LIMITS,
  type Signer,
} from '@rollcall/protocol'
import { type Clock, type Random, systemClock, systemRandom } from '../clock.ts'
import { Roster } from '../roster.ts'
import { platformWebSocket, type WebSocketClass, type WebSocketLike } from '../sockets.ts'
import { CLIENT_NAME } from '../version.ts'
import { describeEvent, type IsEnd, type SessionEvent, type StopReason } from './events.ts'
import { sessionEntity } from './frames.ts'
import { SessionMachine } from './machine.ts'
import type { Action, Input } from './states.ts'

export interface HeartbeatOptions {
  /** HTTP URLs of nodes, in order of preference. Nodes announce more while the session runs. */
  readonly registries: readonly string[]
  /** At most 256 entities. `type` defaults to `agent` and determines the id (I1). */
  readonly entities: readonly { readonly signer: Signer; readonly type?: EntityType }[]
  /** Called before each heartbeat. Returns the health of the entity as JSON of at most 1 KiB. Default: none. */
  readonly health?: (id: EntityId) => JsonObject | undefined
  /**
   * Asked before a node's word ends an entity. If it returns false, the session keeps the entity and announces it again.
   * `KeptRecord` has such a method. Default: always true.
   */
  readonly isEnd?: IsEnd
  /** Receives one log line per important event. Default: none. */
  readonly log?: (line: string) => void
  /** Name and version of the program, for the log of the node. */
  readonly client?: string
  /**
   * Default: the WebSocket of the platform. On Node, `nodeWebSocket` of `@rollcall/client/node` can also end the connection
   * to a node that hangs, which would otherwise keep the process alive.
   */
  readonly WebSocket?: WebSocketClass
  readonly clock?: Clock
  readonly random?: Random
}

export interface StopOptions {
  /** Says goodbye without a heartbeat before it, so that the registry shows the reason and the health data. */
  readonly evenIfNeverActive?: boolean
  /** Default true. */
  readonly goodbye?: boolean
  /** Default `stopped`, the only planned one. Nodes that know no reasons get a goodbye without one. */
  readonly reason?: GoodbyeReason
}

export type SessionEventKind = SessionEvent['kind']
export type SessionEventOf<K extends SessionEventKind> = Extract<SessionEvent, { readonly kind: K }>

export class HeartbeatSession {
  readonly #machine: SessionMachine
  readonly #clock: Clock
  readonly #WebSocket: WebSocketClass
  readonly #log: (line: string) => void
  readonly #listeners = new Map<SessionEventKind, Set<(event: SessionEvent) => void>>()
  readonly #stopped: Promise<StopReason | undefined>
  #resolveStopped: (reason: StopReason | undefined) => void = () => undefined
  #socket: WebSocketLike | undefined
  #cancelWake: () => void = () => undefined

  /** @throws RangeError without registries or entities, with an invalid URL, or with too many entities. */
  constructor(options: HeartbeatOptions) {
    const { entities } = options
    if (entities.length === 0 || entities.length > LIMITS.sessionEntitiesMax) {
      throw new RangeError(
        `invalid number of entities: expected 1 to ${LIMITS.sessionEntitiesMax}, got ${entities.length}`,
      )
    }
    const random = options.random ?? systemRandom
    this.#clock = options.clock ?? systemClock
    this.#WebSocket = options.WebSocket ?? platformWebSocket()
    this.#log = options.log ?? (() => undefined)
    this.#machine = new SessionMachine({
      roster: new Roster(options.registries),
      entities: entities.map(({ signer, type }) => sessionEntity(signer, type)),
      client: options.client ?? CLIENT_NAME,
      random: () => random.next(),
      healthOf: options.health ?? (() => undefined),
      isEnd: options.isEnd,
    })
    this.#stopped = new Promise((resolve) => {
      this.#resolveStopped = resolve
    })
  }

  /** Entities of this session. Excludes those that a node has revoked (L8c, T1). */
  get entityIds(): readonly EntityId[] {
    return this.#machine.entityIds
  }

  /** Resolves when the session has ended: with the reason if a node ended it, with undefined after `stop`. */
  get stopped(): Promise<StopReason | undefined> {
    return this.#stopped
  }

  /** Calls `listener` for each event of this kind. Returns a function that removes the listener. */
  on<K extends SessionEventKind>(kind: K, listener: (event: SessionEventOf<K>) => void): () => void {
    const listeners = this.#listeners.get(kind) ?? new Set()
    this.#listeners.set(kind, listeners)
    const taken = (event: SessionEvent): void => listener(event as SessionEventOf<K>)
    listeners.add(taken)
    return () => listeners.delete(taken)
  }

  /** Connects and sends heartbeats until stopped. A stopped session cannot be restarted. */
  start(): void {
    this.#feed({ kind: 'start' })
  }

  /**
   * Starts the heartbeats of further entities. One with `goodbye` instead becomes inactive and then leaves the session,
   * which ends with its last entity. A node admits 256 different entities on a connection, including those that left.
   */
  change(entities: readonly (HeartbeatOptions['entities'][number] & { goodbye?: GoodbyeReason | undefined })[]): void {
    const changes = entities.map(({ signer, type, goodbye }) => ({ entity: sessionEntity(signer, type), goodbye }))
    this.#feed({ kind: 'change', changes })
  }

  /** Connects or sends the next heartbeats without the usual pause, for example after a new registration. */
  beatNow(): void {
    this.#feed({ kind: 'beat_now' })
  }

  /**
   * Ends the session. With `goodbye` (default), sends a signed goodbye, so that the entities become inactive
   * immediately. Resolves when the node has acknowledged it, or after two seconds.
   */
  async stop({ goodbye = true, reason = 'stopped', evenIfNeverActive = false }: StopOptions = {}): Promise<void> {
    this.#feed({ kind: 'stop', goodbye, reason, evenIfNeverActive })
    await this.#stopped
  }

  #feed(input: Input): void {
    const now = { monotonicMs: this.#clock.monotonicMs(), wallMs: this.#clock.wallMs() }
    for (const action of this.#machine.handle(input, now)) this.#perform(action)
    this.#cancelWake()
    const wakeAtMs = this.#machine.wakeAtMs
    this.#cancelWake =
      wakeAtMs === undefined
        ? () => undefined
        : this.#clock.schedule(Math.max(0, wakeAtMs - this.#clock.monotonicMs()), () => this.#feed({ kind: 'woken' }))
  }

  #perform(action: Action): void {
    switch (action.kind) {
      case 'connect':
        this.#connect(sessionUrl(action.url))
        break
      case 'send':
        this.#socket?.send(action.text)
        break
      case 'drop':
        this.#drop(action.code, action.reason)
        break
      case 'emit':
        this.#emit(action.event)
        break
    }
  }

  #connect(url: string): void {
    this.#drop(1000, 'replaced')
    let socket: WebSocketLike
    try {
      socket = new this.#WebSocket(url)
    } catch (error) {
      // The URL is invalid. Report it like any other failure, but after the current step of the machine.
      queueMicrotask(() => this.#feed({ kind: 'lost', code: 0, reason: messageOf(error) }))
      return
    }
    this.#socket = socket
    let failure = ''
    const isCurrent = (): boolean => this.#socket === socket
    socket.addEventListener('message', ({ data }) => {
      if (isCurrent()) this.#feed({ kind: 'received', text: typeof data === 'string' ? data : '' })
    })
    // The first error event has the reason. The close event follows.
    socket.addEventListener('error', (event) => {
      failure ||= 'message' in event && typeof event.message === 'string' ? event.message : 'connection failed'
    })
    socket.addEventListener('close', ({ code, reason }) => {
      if (!isCurrent()) return
      this.#socket = undefined
      // The platform reports 1005 for a close frame without a code and 1006 for a missing close frame.
      const sent = code !== 1005 && code !== 1006
      this.#feed({ kind: 'lost', code: sent ? code : 0, reason: reason === '' ? failure : reason })
    })
  }

  #drop(code: number, reason: string): void {
    const socket = this.#socket
    if (socket === undefined) return
    this.#socket = undefined
    // Close frames allow 123 bytes for the reason. Ours are short ASCII.
    socket.close(code, reason.slice(0, 100))
    // A hanging node would never complete the closing handshake.
    if (socket.terminate === undefined) return
    const cancel = this.#clock.schedule(1_000, () => socket.terminate?.())
    // The timer would delay the end of the program.
    socket.addEventListener('close', cancel)
  }

  #emit(event: SessionEvent): void {
    const line = describeEvent(event)
    if (line !== undefined) this.#log(line)
    for (const listener of this.#listeners.get(event.kind) ?? []) {
      try {
        listener(event)
      } catch (error) {
        // Errors in listeners must not stop the heartbeats. Rethrow them as uncaught errors.
        queueMicrotask(() => {
          throw error
        })
      }
    }
    if (event.kind === 'stopped') this.#resolveStopped(event.error)
  }
}

/** Returns the WebSocket URL of a registry. */
const sessionUrl = (registry: string): string => `${registry.replace(/^http/i, 'ws')}/v1/session`

const messageOf = (error: unknown): string => (error instanceof Error ? error.message : String(error))
