/** Publishes the status of this node periodically, and verifies the statuses of others (S3). */
import type { AuditHead, Clock, Mesh, RegistryInput, RegistryState, ValidationResult } from '@rollcall/core'
import {
  auditHeadCheck,
  certificateTimeMs,
  decodeStatus,
  encodeStatus,
  envelopeCheck,
  LIMITS,
  type MemberSigner,
  type NodeId,
  type NodeStatus,
  openEnvelope,
  sealEnvelope,
  signAuditHead,
} from '@rollcall/protocol'
import type { SignatureVerifier } from '../engine/signature-verifier.ts'
import type { RuntimeSettings } from '../settings.ts'
import type { Agreement } from './agreement.ts'
import type { Membership } from './membership.ts'

export interface StatusInit {
  readonly state: RegistryState
  readonly mesh: Mesh
  readonly clock: Clock
  readonly agreement: Pick<Agreement, 'noteStatus'>
  readonly signer: MemberSigner
  readonly membership: Membership
  readonly signatures: SignatureVerifier
  readonly settings: RuntimeSettings
  readonly gossip: { readonly run: number; readonly number: number }
  /** Returns the latest durable head of the audit chain. */
  readonly auditHead: () => AuditHead
  /** Returns true while the engine cannot use the store. */
  readonly isFailing: () => boolean
  readonly submit: (event: RegistryInput) => boolean
  /** Called for each status that is newer than the last one of its node. */
  readonly onStatus: (origin: NodeId, status: NodeStatus) => void
}

export class StatusBoard {
  readonly #init: StatusInit
  #sequence = 0
  /** Peers take this digest as a confirmation, so it covers only what is on disk (C3c). */
  #storedDecisions: Uint8Array

  constructor(init: StatusInit) {
    this.#init = init
    this.#storedDecisions = init.state.decisions.digest
  }

  /** Call it once a step with new decisions is stored. */
  publishDecisions(): void {
    this.#storedDecisions = this.#init.state.decisions.digest
    this.publish()
  }

  publish(): void {
    const { mesh, signer } = this.#init
    mesh.publish('rollcall/status/1', sealEnvelope('status', encodeStatus(this.#own()), signer))
  }

  async receive(message: Uint8Array): Promise<ValidationResult> {
    const { mesh, signatures, membership, state, submit, onStatus } = this.#init
    const envelope = openEnvelope(message)
    if (!envelope.ok || envelope.value.type !== 'status') return 'reject'
    const { origin, payload, certificate } = envelope.value
    if (!(await membership.admits(origin, certificate))) return 'reject'
    if (!(await signatures.verify(envelopeCheck(envelope.value)))) return 'reject'
    const status = decodeStatus(payload)
    if (!status.ok) return 'reject'
    if (origin === mesh.nodeId || !state.members.isNewer(origin, status.value)) {
      this.#detectDuplicate(origin, status.value)
      return 'ignore'
    }
    // The engine stores this head as evidence, so its signature must be valid (A1).
    if (!(await signatures.verify(auditHeadCheck(status.value.audit, origin)))) return 'reject'
    if (membership.isRemoved(origin, certificate)) return 'reject'
    this.#init.agreement.noteStatus(origin, status.value)
    submit({
      type: 'status',
      origin,
      status: status.value,
      certifiedAtMs: certificateTimeMs(certificate),
      isConnected: mesh.connectedPeers().includes(origin),
    })
    onStatus(origin, status.value)
    return 'accept'
  }

  /**
   * Reports a status of an earlier process that was sent after a later process had started (C8). A replay of the last
   * status before a restart is older than that.
   */
  #detectDuplicate(node: NodeId, { run, clockMs }: NodeStatus): void {
    const { state, clock, settings, submit } = this.#init
    const nowMs = clock.wallMs()
    const known = node === state.self ? { run: state.run, clockMs: state.run } : state.members.get(node)?.status
    if (known === undefined || run === known.run || Math.abs(clockMs - nowMs) > settings.skewMs) return
    if (clockMs > known.clockMs) submit({ type: 'duplicate_node', node })
  }

  #own(): NodeStatus {
    const { state, clock, mesh, settings, gossip, signer, auditHead, isFailing } = this.#init
    return {
      clockMs: Math.max(0, Math.round(clock.wallMs())),
      run: gossip.run,
      sequence: ++this.#sequence,
      number: gossip.number,
      // Peers reject a status with a longer name.
      name: settings.name.slice(0, LIMITS.nodeNameCharsMax),
      url: settings.url,
      mode: settings.mode,
      version: settings.version,
      ready: state.ready && !isFailing(),
      digest: state.items.fingerprint(),
      counts: state.counts,
      addresses: mesh.addresses().slice(0, 32),
      audit: signAuditHead(auditHead(), signer),
      full: state.isFull,
      decisions: this.#storedDecisions,
    }
  }
}
