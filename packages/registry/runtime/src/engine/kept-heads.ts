/** Reads and prunes the old heads that this node has kept of its peers, and asks the peers for those of this node (A1b). */
import {
  type KeptHead,
  type KeyRange,
  keptHeadKey,
  keptHeadLayout,
  nodeName,
  readKeptHead,
  readKeptHeadRow,
  type StoreOp,
  type WitnessedHead,
} from '@rollcall/core'
import { auditHeadCheck, decodeWith, encode, fromUtf8, type NodeId, utf8, WALL_MS_MAX } from '@rollcall/protocol'
import type { AuditChainInit } from './audit-chain.ts'

/** A yearly review still finds all heads since the last one. */
const AGE_MS_MAX: number = 400 * 86_400_000
/** Twice those of a node that never restarts. `rollcall audit verify` reads further ones in pages. */
const HEADS_MAX = 20_000
const ANSWER_BYTES_MAX: number = 128 * HEADS_MAX
const TIMEOUT_MS = 5_000

export class KeptHeads {
  readonly #init: AuditChainInit

  constructor(init: AuditChainInit) {
    this.#init = init
  }

  /** The oldest first. */
  of(node: NodeId, sinceMs: number, limit: number): Promise<readonly KeptHead[]> {
    return this.#read({ gte: keptHeadKey(node, sinceMs), lt: keptHeadKey(node, WALL_MS_MAX), limit })
  }

  async #read(range: KeyRange): Promise<readonly KeptHead[]> {
    const heads: KeptHead[] = []
    for await (const [, value] of this.#init.store.scan('head', range)) {
      const kept = readKeptHeadRow(value)
      if (kept.ok) heads.push(kept.value)
    }
    return heads
  }

  async answer(from: NodeId): Promise<Uint8Array> {
    const newest = { gte: keptHeadKey(from, 0), lt: keptHeadKey(from, WALL_MS_MAX), limit: HEADS_MAX, reverse: true }
    return encode([(await this.#read(newest)).map(keptHeadLayout)])
  }

  /** Only heads that this node has signed count. */
  async ofThisNode(): Promise<readonly WitnessedHead[]> {
    const { mesh, state, signatures, log } = this.#init
    const asked = mesh.connectedPeers().map(async (peer): Promise<readonly WitnessedHead[]> => {
      try {
        const options = { timeoutMs: TIMEOUT_MS, maxResponseBytes: ANSWER_BYTES_MAX }
        const answer = await mesh.request(peer, '/rollcall/heads/1', new Uint8Array(), options)
        const heads = decodeWith('heads', answer, ANSWER_BYTES_MAX, (reader) =>
          reader.list('heads', HEADS_MAX, (items) => items.nested('head', readKeptHead)),
        )
        const [node, proven] = [nodeName(peer, state.members.get(peer)), [] as WitnessedHead[]]
        for (const kept of heads.ok ? heads.value : [])
          if (await signatures.verify(auditHeadCheck(kept.head, state.self))) proven.push({ ...kept, node })
        return proven
      } catch (error) {
        log.debug('a node did not tell the heads that it has kept', { peer, error })
        return []
      }
    })
    return (await Promise.all(asked)).flat()
  }

  /** @throws StoreError */
  async prune(): Promise<void> {
    const { store, clock } = this.#init
    const batch: StoreOp[] = []
    // Only the oldest of each node, so that a clock which is wrong for a moment does not wipe them out.
    const starts: Uint8Array[] = [new Uint8Array()]
    for (const gte of starts)
      for await (const [key] of store.scan('head', { gte, limit: 1 })) {
        const [node, seenAtMs] = (fromUtf8(key) ?? '').split('/')
        if (Number(seenAtMs) < clock.wallMs() - AGE_MS_MAX) batch.push({ kind: 'del', table: 'head', key })
        // The next character after the slash.
        if (seenAtMs !== undefined) starts.push(utf8(`${node}0`))
      }
    if (batch.length > 0) await store.write(batch, { durable: false })
  }
}
