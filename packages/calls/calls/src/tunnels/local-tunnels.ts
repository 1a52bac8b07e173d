/** The tunnels that end at this node. */
import type { IncomingMessage } from 'node:http'
import type { Duplex } from 'node:stream'
import { ANONYMOUS, type Cluster, type Principal } from '@rollcall/core'
import { AddressCounts, rateLimited } from '@rollcall/http'
import { type DeveloperId, type EntityId, type Failure, fail } from '@rollcall/protocol'
import {
  ignoreError,
  MESSAGE_BYTES_MAX,
  PING_MS,
  PlainSender,
  type RequestSender,
  Sender,
  SILENCE_MS,
  socketStream,
} from '@rollcall/tunnel'
import { type WebSocket, WebSocketServer } from 'ws'
import { handshake, type TunnelsInit } from './handshake.ts'

/** An agent that moves has two tunnels for a moment, and one that lost its network leaves dead ones behind. */
const PER_ENTITY_MAX = 4

const TOKEN_ENDED: Principal = {
  ...ANONYMOUS,
  rejection: fail('unauthenticated', 'the token was revoked or has expired'),
}

const errorFrame = ({ code, message }: Failure): string => JSON.stringify({ type: 'error', error: code, message })

interface Tunnel {
  readonly socket: WebSocket
  readonly sender: RequestSender
  readonly openedMs: number
  readonly isOfWatcher: boolean
}

interface Connection {
  id?: EntityId
  team?: DeveloperId | undefined
  /** Loses its rights when its token ends. */
  caller?: Principal
  heardMs: number
  pingedMs: number
  isMoved: boolean
}

export class LocalTunnels {
  /** Time at which the newest tunnel of each entity opened. */
  readonly times = new Map<EntityId, number>()
  readonly #init: TunnelsInit
  readonly #cluster: Cluster
  readonly #onChange: (id: EntityId, openedMs: number) => void
  readonly #server: WebSocketServer
  /** All sockets, also those in the handshake and those that only complete their calls. */
  readonly #connections = new Map<WebSocket, Connection>()
  readonly #perAddress = new AddressCounts()
  /** Tunnels that take calls, newest last. */
  readonly #byEntity = new Map<EntityId, readonly Tunnel[]>()

  /** `onChange` gets the time 0 when an entity has no tunnel anymore. */
  constructor(init: TunnelsInit, onChange: (id: EntityId, openedMs: number) => void) {
    this.#init = init
    this.#cluster = init.registry.cluster
    this.#onChange = onChange
    const options = { noServer: true, clientTracking: false, perMessageDeflate: false, closeTimeout: 1_000 }
    this.#server = new WebSocketServer({ ...options, maxPayload: MESSAGE_BYTES_MAX })
  }

  /** True while an exposed agent takes calls here. */
  get hasAgents(): boolean {
    return [...this.#byEntity.values()].some(([tunnel]) => tunnel?.isOfWatcher === false)
  }

  senderOf(id: EntityId): RequestSender | undefined {
    return this.#byEntity.get(id)?.at(-1)?.sender
  }

  /** Takes over the upgrade, unless it returns a failure. */
  accept(request: IncomingMessage, raw: Duplex, head: Buffer, address: string): Failure | undefined {
    const { config, clock, log } = this.#init
    if (this.#connections.size >= config.relay.tunnels) return rateLimited('too many tunnels (relay.tunnels)', 30)
    if (this.#perAddress.of(address) >= (config.limits.socketsPerAddress || Number.POSITIVE_INFINITY))
      return rateLimited('too many tunnels from your address', 30)
    this.#server.handleUpgrade(request, raw, head, (socket) => {
      const connection = { heardMs: clock.monotonicMs(), pingedMs: clock.monotonicMs(), isMoved: false }
      this.#connections.set(socket, connection)
      this.#perAddress.add(address, 1)
      // On a slow line, a pong waits behind the data.
      raw.on('data', () => {
        connection.heardMs = clock.monotonicMs()
      })
      socket.on('error', ignoreError).once('close', () => {
        this.#connections.delete(socket)
        this.#perAddress.add(address, -1)
      })
      this.#open(socket, connection, request).catch((error: unknown) => {
        log.error('tunnel handshake failed', { address, error })
        socket.terminate()
      })
    })
    return undefined
  }

  /** Pings the agents, and drops those that stay silent. */
  sweep(): void {
    const nowMs = this.#init.clock.monotonicMs()
    for (const [socket, connection] of this.#connections) {
      // The token may have ended, or the team may have become managed.
      const denial = connection.caller && this.#cluster.teams.denial(connection.team, connection.caller)
      if (denial !== undefined) {
        socket.send(errorFrame(denial))
        socket.terminate()
        continue
      }
      if (connection.id === undefined || nowMs - connection.pingedMs < PING_MS) continue
      // Compares with the last ping, so that a pause of this process drops nobody. Pongs can be queued by pings, too.
      const isDead = connection.pingedMs - connection.heardMs > SILENCE_MS - PING_MS
      if (isDead || socket.bufferedAmount > UNREAD_BYTES_MAX) socket.terminate()
      else socket.ping()
      connection.pingedMs = nowMs
    }
    this.#init.metrics.gauge('relay_tunnels', this.#byEntity.size)
  }

  /** Asks each agent, once, to open a tunnel elsewhere. Its present one works until then. */
  move(): void {
    const frame = JSON.stringify({ type: 'moved', nodes: this.#cluster.urls() })
    for (const [socket, connection] of this.#connections) {
      if (connection.id === undefined || connection.isMoved) continue
      connection.isMoved = true
      socket.send(frame)
    }
  }

  /** Ends the tunnels and calls of one entity, or of all. */
  terminate(only?: EntityId): void {
    if (only !== undefined && !this.#byEntity.has(only)) return
    for (const [socket, { id }] of this.#connections) if (only === undefined || id === only) socket.terminate()
  }

  async #open(socket: WebSocket, connection: Connection, request: IncomingMessage): Promise<void> {
    const { clock, authenticator } = this.#init
    const [entity, caller] = await Promise.all([handshake(socket, this.#init), authenticator.principalOf(request)])
    const greeted = (entity.ok && this.#cluster.teams.denial(entity.value.team, caller)) || entity
    if (socket.readyState !== socket.OPEN) return
    if (!greeted.ok) {
      socket.send(errorFrame(greeted))
      return socket.close(1008)
    }
    const { id, team, url, isPlain } = greeted.value
    Object.assign(connection, { id, team, caller })
    const onTokenEnd = (): void => {
      // A node that cannot check tokens any more must not tell the watcher that its own has ended.
      const readiness = this.#cluster.readiness('reads')
      connection.caller = readiness.ready
        ? TOKEN_ENDED
        : { ...ANONYMOUS, rejection: fail('node_not_ready', readiness.reason) }
    }
    socket.once('close', authenticator.watch(caller, onTokenEnd))
    socket.send(JSON.stringify({ type: 'welcome', url, nodes: this.#cluster.urls(), plain: isPlain || undefined }))
    const onClosing = (): void =>
      this.#set(
        id,
        this.#of(id).filter((one) => one !== tunnel),
      )
    const sender = isPlain ? new PlainSender(socket, onClosing) : new Sender(socketStream(socket), onClosing)
    const tunnel: Tunnel = { socket, sender, openedMs: Math.round(clock.wallMs()), isOfWatcher: url === '' }
    for (const old of this.#of(id).slice(0, 1 - PER_ENTITY_MAX)) old.socket.terminate()
    this.#set(id, [...this.#of(id), tunnel])
  }

  #of(id: EntityId): readonly Tunnel[] {
    return this.#byEntity.get(id) ?? []
  }

  #set(id: EntityId, tunnels: readonly Tunnel[]): void {
    const newest = tunnels.at(-1)
    if (newest === undefined) {
      this.#byEntity.delete(id)
      this.times.delete(id)
    } else {
      this.#byEntity.set(id, tunnels)
      this.times.set(id, newest.openedMs)
    }
    this.#onChange(id, newest?.openedMs ?? 0)
  }
}

/** Far above the window of a session. */
const UNREAD_BYTES_MAX = 8 * 1024 * 1024
