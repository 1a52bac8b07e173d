/** Runs a node, started as the command starts it, with monitors of its event loop and of its links to other nodes. */

import diagnostics from 'node:diagnostics_channel'
import { Socket } from 'node:net'
import { loadConfig, type NodeOptions, type RunningNode, startNode } from '@rollcall/node'
import { WebSocket } from 'ws'
import { StallMonitor, type Stalls } from './stalls.ts'

export type NodeCommand =
  | { readonly type: 'start'; readonly options: NodeOptions }
  /** Without them, each ping counts as answered and never reaches the socket. */
  | { readonly type: 'pings'; readonly areSent: boolean }
  | { readonly type: 'state' }
  | { readonly type: 'look' }
  /** Starts to record when each entity becomes active and can be found by its name. */
  | { readonly type: 'note-activations' }
  | { readonly type: 'activations' }
  | { readonly type: 'stop' }

export interface NodeStarted {
  readonly url: string
  readonly nodeId: string
  readonly pid: number
  /** Milliseconds until the API was available. */
  readonly startMs: number
}

/** State reported by a node. */
export interface NodeState {
  readonly digest: string
  readonly active: number
  readonly inactive: number
  /** Number of connected nodes. */
  readonly connected: number
}

/** Resources that the process used since the last call. */
export interface NodeLook extends Stalls {
  /** CPU time of all threads, in milliseconds. */
  readonly cpuMs: number
  readonly residentBytes: number
  /** Bytes in both directions since the start of the process, by remote port, for links that this process dialed. */
  readonly linkBytes: Readonly<Record<number, number>>
}

/** Tracks the links that this process dialed. */
class Links {
  readonly #sockets = new Map<Socket, number>()
  readonly #ended = new Map<number, number>()

  constructor() {
    diagnostics.subscribe('net.client.socket', (message) => {
      const socket = typeof message === 'object' && message !== null && 'socket' in message ? message.socket : undefined
      if (socket instanceof Socket) this.#watch(socket)
    })
  }

  /** Returns the bytes in both directions by port. */
  bytes(): Readonly<Record<number, number>> {
    const total = new Map(this.#ended)
    for (const [socket, port] of this.#sockets) total.set(port, (total.get(port) ?? 0) + bytesOf(socket))
    return Object.fromEntries(total)
  }

  #watch(socket: Socket): void {
    socket.once('connect', () => {
      const port = socket.remotePort ?? 0
      this.#sockets.set(socket, port)
      socket.once('close', () => {
        this.#sockets.delete(socket)
        this.#ended.set(port, (this.#ended.get(port) ?? 0) + bytesOf(socket))
      })
    })
  }
}

const bytesOf = (socket: Socket): number => socket.bytesRead + socket.bytesWritten

const links = new Links()
const stalls = new StallMonitor()
let node: RunningNode | undefined
let cpu = process.cpuUsage()

const start = async (options: NodeOptions): Promise<NodeStarted> => {
  const loaded = loadConfig(options, { ROLLCALL_LOG_FORMAT: 'json' })
  if (!loaded.ok) throw new Error(loaded.problems.join(' '))
  const startedMs = performance.now()
  node = await startNode(loaded.config)
  const startMs = performance.now() - startedMs
  return { url: node.url, nodeId: node.registry.cluster.nodeId, pid: process.pid, startMs }
}

const state = (): NodeState => {
  if (node === undefined) throw new Error('the node was not started')
  const { counts, digest } = node.registry.cluster.self()
  const others = node.registry.cluster.view().nodes.filter((line) => line.connected && !line.self)
  return { digest, active: counts.active, inactive: counts.inactive, connected: others.length }
}

const look = (): NodeLook => {
  const used = process.cpuUsage(cpu)
  cpu = process.cpuUsage()
  const cpuMs = (used.user + used.system) / 1_000
  return { ...stalls.take(), cpuMs, residentBytes: process.memoryUsage.rss(), linkBytes: links.bytes() }
}

const activations: Record<string, number> = {}

/** Returns the monotonic clock shared by all processes of the machine, in milliseconds. */
const machineMs = (): number => Number(process.hrtime.bigint()) / 1e6

const noteActivations = (): void => {
  const registry = node?.registry
  registry?.events.subscribe({
    listener: ({ type, entityId, name = '' }) => {
      if (type !== 'active' || entityId === undefined) return
      void registry.search.query({ text: name, status: 'active', limit: 5, offset: 0 }).then((found) => {
        if (found.ok && found.value.hits.some(({ entity }) => entity.record.id === entityId)) {
          activations[entityId] = machineMs()
        }
      })
    },
  })
}

const { ping } = WebSocket.prototype

function answerPing(this: WebSocket): void {
  setImmediate(() => this.emit('pong'))
}

const execute = async (command: NodeCommand): Promise<object> => {
  switch (command.type) {
    case 'start':
      return start(command.options)
    case 'pings':
      WebSocket.prototype.ping = command.areSent ? ping : answerPing
      return {}
    case 'note-activations':
      noteActivations()
      return {}
    case 'activations':
      return { atMs: activations }
    case 'state':
      return state()
    case 'look':
      return look()
    case 'stop':
      await node?.stop()
      return {}
  }
}

process.on('message', (command: NodeCommand) => {
  execute(command).then(
    (answer) => process.send?.({ answer }),
    (error: unknown) => process.send?.({ error: error instanceof Error ? error.message : String(error) }),
  )
})
