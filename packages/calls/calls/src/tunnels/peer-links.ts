/** Keeps one session to each connected node that has a relay, and follows the tunnels of that node. */
import type { Duplex } from 'node:stream'
import type { EntityId, NodeId } from '@rollcall/protocol'
import { READ_AHEAD_BYTES, Sender } from '@rollcall/tunnel'
import type { CallsHost } from '../host.ts'
import type { Directory } from './directory.ts'
import { parseTunnelLine, TUNNELS_PATH } from './peer-messages.ts'

/** Pause before a node without a relay is asked again. If it gets one, it opens a stream itself, which ends the pause. */
const NO_RELAY_MS = 60_000
/** The highest value of `relay.tunnels`. */
const TUNNELS_MAX = 100_000
const LINE_CHARS_MAX = 256

export class PeerLinks {
  readonly #init: CallsHost
  readonly #directory: Directory
  readonly #senders = new Map<NodeId, Sender>()
  readonly #opening = new Set<NodeId>()
  readonly #pausedUntilMs = new Map<NodeId, number>()
  #isStopped = false

  constructor(init: CallsHost, directory: Directory) {
    this.#init = init
    this.#directory = directory
  }

  get senders(): ReadonlyMap<NodeId, Sender> {
    return this.#senders
  }

  sweep(): void {
    const nowMs = this.#init.clock.monotonicMs()
    const connected = this.#init.peers.connected()
    for (const [peer, untilMs] of this.#pausedUntilMs)
      if (untilMs <= nowMs || !connected.includes(peer)) this.#pausedUntilMs.delete(peer)
    for (const peer of connected) if (!this.#pausedUntilMs.has(peer)) void this.open(peer)
  }

  /** Opens the session unless there is one. Never rejects. */
  async open(peer: NodeId): Promise<void> {
    if (this.#senders.has(peer) || this.#opening.has(peer) || this.#isStopped) return
    const { peers, clock, log } = this.#init
    this.#opening.add(peer)
    this.#pausedUntilMs.delete(peer)
    try {
      const transport = await peers.open(peer, READ_AHEAD_BYTES)
      if (transport === undefined) this.#pausedUntilMs.set(peer, clock.monotonicMs() + NO_RELAY_MS)
      else if (this.#isStopped) transport.destroy()
      else this.#use(transport, peer)
    } catch (error) {
      log.debug('relay stream to a peer failed', { peer, error: String(error) })
    } finally {
      this.#opening.delete(peer)
    }
  }

  stop(): void {
    this.#isStopped = true
    for (const sender of this.#senders.values()) sender.destroy()
  }

  #use(transport: Duplex, peer: NodeId): void {
    const sender = new Sender(transport, () => {
      this.#senders.delete(peer)
      this.#directory.remove(peer)
    })
    this.#senders.set(peer, sender)
    if (this.#init.config.node.mode === 'edge') return
    const tunnels = new Map<EntityId, number>()
    this.#directory.add(peer, tunnels)
    let rest = ''
    const feed = sender.send({ ':path': TUNNELS_PATH }, false)
    feed?.once('close', () => sender.destroy())
    feed?.setEncoding('latin1').on('data', (text: string) => {
      const lines = (rest + text).split('\n')
      rest = lines.pop()?.slice(0, LINE_CHARS_MAX) ?? ''
      for (const line of lines) {
        const [id, openedMs = 0] = parseTunnelLine(line) ?? []
        if (id === undefined) continue
        if (openedMs === 0) tunnels.delete(id)
        else if (tunnels.size < TUNNELS_MAX || tunnels.has(id)) tunnels.set(id, openedMs)
      }
    })
  }
}
