/** Reads, verifies and prunes the audit chain of this node (A1), and returns the stored audit heads of peers. */
import {
  type AuditHead,
  type AuditLink,
  type AuditReport,
  auditKey,
  breakOf,
  type Clock,
  GENESIS,
  HeadCheck,
  type Log,
  type Mesh,
  type RegistryState,
  readLinkRow,
  type Store,
  type StoreOp,
} from '@rollcall/core'
import {
  auditHeadCheck,
  decodeWith,
  encode,
  encodeAuditHead,
  equalBytes,
  type NodeId,
  readAuditHead,
  utf8,
} from '@rollcall/protocol'
import { KeptHeads } from './kept-heads.ts'
import type { SignatureVerifier } from './signature-verifier.ts'

export interface AuditChainInit {
  readonly state: RegistryState
  readonly store: Store
  readonly mesh: Mesh
  readonly signatures: SignatureVerifier
  readonly clock: Clock
  readonly log: Log
  /** Links to keep. Older ones are pruned; the hash of the last pruned link becomes the anchor for verification. */
  readonly linksMax: number
}

const REQUEST_TIMEOUT_MS = 1_000
const HEAD_BYTES_MAX = 128
/** Links read or pruned before yielding to the event loop. */
const SLICE = 1_000
const ANCHOR = utf8('audit_anchor')

export class StoredAuditChain {
  readonly heads: KeptHeads
  readonly #init: AuditChainInit
  #pruning = false

  constructor(init: AuditChainInit) {
    this.#init = init
    this.heads = new KeptHeads(init)
  }

  async links({ after, limit }: { readonly after: number; readonly limit: number }): Promise<AuditLink[]> {
    const links: AuditLink[] = []
    for await (const [, value] of this.#init.store.scan('audit', { gte: auditKey(after + 1), limit })) {
      const link = readLinkRow(value)
      // `verify` reports unreadable links; a page ends before them.
      if (!link.ok) return links
      links.push(link.value)
    }
    return links
  }

  async verify(): Promise<AuditReport> {
    const { state } = this.#init
    const { number: length } = state.auditHead
    const [witnessed, kept] = await Promise.all([this.#witnessedHeads(length), this.heads.ofThisNode()])
    // A head that was also kept has a time, which the report then names.
    const latest = witnessed.filter(({ head }) => !kept.some((one) => equalBytes(one.head.hash, head.hash)))
    const witnesses = witnessed.map(({ peer }) => peer)
    for (;;) {
      const anchor = await this.#anchor()
      const oldest = Math.min(anchor.number + 1, length)
      const broken = await this.#findBreak(anchor, latest, new HeadCheck(kept, anchor.number + 1))
      if (broken === undefined) {
        return { result: witnesses.length > 0 ? 'ok' : 'tail_unwitnessed', length, oldest, witnesses }
      }
      // If `prune` moved the anchor meanwhile, the break is not real. Verify again from the new anchor.
      if ((await this.#anchor()).number !== anchor.number) continue
      return { result: 'broken', length, oldest, witnesses, ...broken }
    }
  }

  /** Answers a peer with the latest head that it signed and sent to this node; empty if there is none. */
  answer(from: NodeId): Uint8Array {
    const head = this.#init.state.members.get(from)?.auditHead
    return head === undefined ? new Uint8Array() : encode(encodeAuditHead(head))
  }

  /** Deletes the oldest links beyond the limit in slices. Each batch also moves the anchor. */
  async prune(): Promise<void> {
    const { state, store, log, linksMax } = this.#init
    if (this.#pruning) return
    this.#pruning = true
    try {
      await this.heads.prune()
      for (;;) {
        const anchor = await this.#anchor()
        const surplus = Math.min(SLICE, state.auditHead.number - anchor.number - linksMax)
        if (surplus <= 0) return
        const links = await this.links({ after: anchor.number, limit: surplus })
        const last = links.at(-1)
        if (last === undefined) return
        const batch: StoreOp[] = links.map(({ number }) => ({ kind: 'del', table: 'audit', key: auditKey(number) }))
        batch.push({ kind: 'put', table: 'meta', key: ANCHOR, value: encode([last.number, last.hash]) })
        await store.write(batch, { durable: false })
      }
    } catch (error) {
      log.warn('audit chain pruning failed', { error })
    } finally {
      this.#pruning = false
    }
  }

  /**
   * Verifies the chain from the anchor and compares it with the heads that peers stored. Returns the first broken link.
   */
  async #findBreak(
    anchor: AuditHead,
    witnessed: readonly { readonly peer: NodeId; readonly head: AuditHead }[],
    kept: HeadCheck,
  ): Promise<Pick<AuditReport, 'firstBrokenId' | 'reason' | 'afterMs'> | undefined> {
    const { store, clock } = this.#init
    let head = anchor
    let sincePause = 0
    for await (const [, value] of store.scan('audit')) {
      const link = readLinkRow(value)
      const reason = link.ok ? breakOf(head, link.value) : 'the link cannot be decoded'
      if (!link.ok || reason !== undefined)
        return { firstBrokenId: head.number + 1, reason: reason ?? 'the link cannot be decoded' }
      head = link.value
      kept.onLink(head)
      const other = witnessed.find((one) => one.head.number === head.number && !equalBytes(one.head.hash, head.hash))
      if (other !== undefined)
        return { firstBrokenId: head.number, reason: `${other.peer} holds a different hash for this link` }
      if (++sincePause < SLICE) continue
      sincePause = 0
      await new Promise<void>((resolve) => clock.schedule(0, resolve))
    }
    const further = witnessed.find((one) => one.head.number > head.number)
    if (further === undefined) return kept.breakAt(head.number, (ms) => new Date(ms).toISOString())
    return {
      firstBrokenId: head.number + 1,
      reason: `${further.peer} holds link ${further.head.number}: the end of the chain is missing`,
    }
  }

  async #anchor(): Promise<AuditHead> {
    const value = await this.#init.store.get('meta', ANCHOR)
    if (value === undefined) return GENESIS
    const head = decodeHead(value)
    if (head === undefined) throw new Error('cannot decode the anchor of the audit chain')
    return head
  }

  /** Requests the heads that peers stored for this chain. Only heads signed by this node count. */
  async #witnessedHeads(length: number): Promise<{ readonly peer: NodeId; readonly head: AuditHead }[]> {
    const { mesh, log, signatures } = this.#init
    const requests = mesh.connectedPeers().map(async (peer) => {
      try {
        const options = { timeoutMs: REQUEST_TIMEOUT_MS, maxResponseBytes: HEAD_BYTES_MAX }
        const answer = await mesh.request(peer, '/rollcall/audit/1', new Uint8Array(), options)
        // Peers store no head of an empty chain, so having none confirms it.
        if (answer.length === 0) return length === 0 ? [{ peer, head: GENESIS }] : []
        const head = decodeWith('audit head', answer, HEAD_BYTES_MAX, readAuditHead)
        if (head.ok && (await signatures.verify(auditHeadCheck(head.value, mesh.nodeId))))
          return [{ peer, head: head.value }]
        log.warn('ignored an audit head without a valid signature of this node', { peer })
        return []
      } catch (error) {
        log.debug('audit head request failed', { peer, error })
        return []
      }
    })
    return (await Promise.all(requests)).flat()
  }
}

const decodeHead = (bytes: Uint8Array): AuditHead | undefined => {
  const head = decodeWith('audit head', bytes, HEAD_BYTES_MAX, (reader) => ({
    number: reader.uint('number'),
    hash: reader.bytesExactly('hash', 32),
  }))
  return head.ok ? head.value : undefined
}
