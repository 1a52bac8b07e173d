/**
 * Fetches the contents that the records of peers name, and serves this node's (K3). A request is `[[[hash, offset], …]]`. The
 * answer is `[[part, …]]` with as many parts as fit, in the same order; a part is null if the node lacks the content.
 */
import {
  contentsToFetch,
  isBeyondCapacity,
  type Log,
  type Mesh,
  type Metrics,
  type RegistryState,
  UNIT_BYTES,
} from '@rollcall/core'
import {
  base16,
  Content,
  type ContentRef,
  type Delta,
  decodeWith,
  encode,
  fillContents,
  fromBase16,
  fromUtf8,
  LIMITS,
  type NodeId,
  recordIn,
  utf8,
} from '@rollcall/protocol'
import { connectedFullNodes } from './full-nodes.ts'

export interface ContentExchangeInit {
  readonly state: RegistryState
  readonly mesh: Mesh
  readonly log: Log
  readonly metrics: Metrics
}

const HASH_BYTES = 32
const PARTS_MAX = 64
const ANSWER_BYTES_MAX = 256 * 1024
const TIMEOUT_MS = 5_000
/** Bytes that one peer can make this node wait for: more than the records of one slice of a sync can name. The next sync brings further records. */
const PENDING_BYTES_MAX = 96 * 1024 * 1024
/** Other nodes that are asked for what the sender lacks: an edge node has no contents, and a full one may have freed them. */
const OTHERS_MAX = 2

interface Download extends ContentRef {
  readonly parts: Uint8Array[]
  received: number
}

export const namesContents = (delta: Delta): boolean =>
  delta.kind === 'entry' && recordIn(delta.entry)?.contents !== undefined

export class ContentExchange {
  readonly #init: ContentExchangeInit
  /** Contents that are under way, by sender. Fifty instances that start together cause one download. */
  readonly #pending = new Map<string, Promise<Content | undefined>>()
  /** The downloads from each peer run one after the other, because it serves only a few requests at a time (G7). */
  readonly #lanes = new Map<NodeId, { last: Promise<unknown>; bytes: number }>()

  constructor(init: ContentExchangeInit) {
    this.#init = init
  }

  /** Returns the contents that this node needs before it can apply a delta. */
  missingFor(delta: Delta): readonly ContentRef[] {
    const { state } = this.#init
    // The engine rejects what does not fit (B3).
    if (delta.kind !== 'entry' || !namesContents(delta) || isBeyondCapacity(state, delta.entry)) return []
    return contentsToFetch(state, delta.entry)
  }

  /** Gives verified entries their contents. The engine rejects those that still lack some. Never rejects. */
  async complete(deltas: readonly Delta[], from: NodeId): Promise<void> {
    const missing = new Map(deltas.flatMap((delta) => this.missingFor(delta)).map((ref) => [ref.hash, ref]))
    if (missing.size === 0) return
    this.#start(
      [...missing.values()].filter(({ hash }) => !this.#pending.has(`${from} ${hash}`)),
      from,
    )
    const found = await Promise.all([...missing.keys()].map((hash) => this.#pending.get(`${from} ${hash}`)))
    for (const delta of deltas) {
      const record = delta.kind === 'entry' ? recordIn(delta.entry) : undefined
      if (record !== undefined) fillContents(record, (hash) => found.find((content) => content?.hash === hash))
    }
  }

  #start(wanted: readonly ContentRef[], from: NodeId): void {
    const lane = this.#lanes.get(from) ?? { last: Promise.resolve(), bytes: 0 }
    const refs: ContentRef[] = []
    // The capacity of a node follows its heap, so a small node waits for less.
    const bytesMax = Math.min(PENDING_BYTES_MAX, (this.#init.state.settings.entitiesMax * UNIT_BYTES) / 4)
    let bytes = 0
    for (const ref of wanted) {
      if (lane.bytes + bytes > bytesMax) break
      refs.push(ref)
      bytes += ref.size
    }
    if (refs.length < wanted.length)
      this.#init.metrics.count('dropped_total', { queue: 'contents', reason: 'full' }, wanted.length - refs.length)
    if (bytes === 0) return
    lane.bytes += bytes
    this.#lanes.set(from, lane)
    const fetched = lane.last.then(() => this.#fetch(refs, from))
    lane.last = fetched.then(() => {
      lane.bytes -= bytes
      if (lane.bytes === 0) this.#lanes.delete(from)
      for (const { hash } of refs) this.#pending.delete(`${from} ${hash}`)
    })
    for (const { hash } of refs)
      this.#pending.set(
        `${from} ${hash}`,
        fetched.then((found) => found.get(hash)),
      )
  }

  async #fetch(refs: readonly ContentRef[], from: NodeId): Promise<ReadonlyMap<string, Content>> {
    const { state, log } = this.#init
    const found = new Map<string, Content>()
    const others = connectedFullNodes(this.#init).filter((peer) => peer !== from)
    for (const peer of [...(state.isEdge(from) ? [] : [from]), ...others.slice(0, OTHERS_MAX)]) {
      for (const { hash } of refs) {
        const content = state.contents.get(hash)
        if (content !== undefined) found.set(hash, content)
      }
      try {
        await this.#download(
          refs.filter(({ hash }) => !found.has(hash)),
          peer,
          found,
        )
      } catch (error) {
        log.debug('fetching contents failed', { peer, error })
      }
    }
    return found
  }

  /** Adds to `found` the contents that the peer has. Rejects if it does not answer, or sends other bytes. */
  async #download(refs: readonly ContentRef[], peer: NodeId, found: Map<string, Content>): Promise<void> {
    const left = refs.map(({ hash, size }): Download => ({ hash, size, parts: [], received: 0 }))
    while (left.length > 0) {
      const parts = await this.#ask(left.slice(0, PARTS_MAX), peer)
      const unfinished: Download[] = []
      for (const [at, download] of left.splice(0, parts.length).entries()) {
        const part = parts[at]
        if (part === undefined) continue
        download.parts.push(part)
        download.received += part.length
        if (download.received >= download.size) found.set(download.hash, assembled(download))
        // A peer that sends a few bytes at a time would keep this node waiting.
        else if (at === 0 && part.length < ANSWER_BYTES_MAX) throw new Error(`a part of ${download.hash} is too short`)
        else unfinished.push(download)
      }
      left.unshift(...unfinished)
    }
  }

  async #ask(downloads: readonly Download[], peer: NodeId): Promise<readonly (Uint8Array | undefined)[]> {
    const { mesh, metrics } = this.#init
    const request = encode([downloads.map(({ hash, received }) => [fromBase16(hash), received])])
    const options = { timeoutMs: TIMEOUT_MS, maxResponseBytes: LIMITS.requestBytesMax }
    const answer = await mesh.request(peer, '/rollcall/content/1', request, options)
    metrics.count('sync_bytes_total', { direction: 'in' }, answer.length)
    const parts = decodeWith('contents', answer, LIMITS.requestBytesMax, (reader) =>
      reader.list('parts', downloads.length, (items) => items.optional(() => items.bytes('part', ANSWER_BYTES_MAX))),
    )
    if (!parts.ok || parts.value.length === 0) throw new Error(parts.ok ? 'the answer has no part' : parts.message)
    return parts.value
  }

  /** Throws if the request is malformed; the peer then receives `rejected`. */
  answer(body: Uint8Array): Uint8Array {
    const wanted = decodeWith('content request', body, LIMITS.requestBytesMax, (reader) =>
      reader.list('wanted', PARTS_MAX, (items) =>
        items.nested('part', (fields) => ({
          hash: base16(fields.bytesExactly('hash', HASH_BYTES)),
          offset: fields.uint('offset', LIMITS.contentBytesMax),
        })),
      ),
    )
    if (!wanted.ok) throw new Error(wanted.message)
    const parts: (Uint8Array | null)[] = []
    let room = ANSWER_BYTES_MAX
    for (const { hash, offset } of wanted.value) {
      if (room === 0) break
      const content = this.#init.state.contents.get(hash)
      const part =
        content === undefined || offset >= content.size ? null : utf8(content.text).subarray(offset, offset + room)
      parts.push(part)
      // Each content is encoded whole, so a part of it ends the answer.
      room = part !== null && offset > 0 ? 0 : room - (part?.length ?? 0)
    }
    const answer = encode([parts])
    this.#init.metrics.count('sync_bytes_total', { direction: 'out' }, answer.length)
    return answer
  }
}

const assembled = ({ hash, parts, received }: Download): Content => {
  const bytes = new Uint8Array(received)
  let at = 0
  for (const part of parts) {
    bytes.set(part, at)
    at += part.length
  }
  const text = fromUtf8(bytes)
  const content = text === undefined ? undefined : new Content(text, bytes)
  if (content?.hash !== hash) throw new Error(`the bytes do not have the hash ${hash}`)
  return content
}
