/** Processes heartbeats from the signature to the answer (L2, L9), and keeps the sessions that carry them. */
import type {
  BeatAnswer,
  BeatSource,
  Clock,
  Heartbeats,
  Log,
  Metrics,
  RegistryState,
  Session,
  SessionInit,
} from '@rollcall/core'
import { type Beat, type BeatOutcome, beatCheck, type EntityId, recordIn, type Status } from '@rollcall/protocol'
import type { SignatureVerifier } from '../engine/signature-verifier.ts'
import type { Fetcher } from '../replication/fetcher.ts'
import type { EngineClient } from './engine-client.ts'
import type { Readiness } from './readiness.ts'
import { type RejectedBeats, skewRejection, unsignedRejection } from './rejected-beats.ts'
import type { Sessions } from './sessions.ts'

export interface HeartbeatServiceInit {
  readonly state: RegistryState
  readonly clock: Clock
  readonly log: Log
  readonly metrics: Metrics
  readonly engine: EngineClient
  readonly readiness: Readiness
  readonly signatures: SignatureVerifier
  readonly fetcher: Fetcher
  readonly sessions: Sessions
  readonly rejectedBeats: RejectedBeats
  readonly intervalMs: number
}

interface Processed {
  readonly outcome: BeatOutcome
  readonly status: Status
  /** Default: the message in `ANSWERS`. */
  readonly message?: string
}

export class HeartbeatService implements Heartbeats {
  readonly #init: HeartbeatServiceInit

  constructor(init: HeartbeatServiceInit) {
    this.#init = init
  }

  openSession(session: SessionInit): Session {
    return this.#init.sessions.open(session)
  }

  async receive(id: EntityId, beat: Beat, source: BeatSource): Promise<BeatAnswer> {
    const { metrics, log, clock, intervalMs } = this.#init
    const startedMs = clock.monotonicMs()
    let processed: Processed
    try {
      processed = await this.#process(id, beat, source)
    } catch (error) {
      // An internal error must neither count against the entity nor close its socket (L9).
      log.error('heartbeat processing failed', { error, id, requestId: source.requestId })
      processed = { outcome: 'storage_error', status: 'inactive' }
    }
    const { outcome, status, message = ANSWERS[outcome].message } = processed
    metrics.count('heartbeats_total', { outcome })
    log.debug('heartbeat', { id, outcome, requestId: source.requestId, ms: clock.monotonicMs() - startedMs })
    return { outcome, ...ANSWERS[outcome], message, status, nextExpectedMs: intervalMs }
  }

  async #process(id: EntityId, beat: Beat, source: BeatSource): Promise<Processed> {
    const { state, fetcher, signatures, readiness, engine, metrics, clock, rejectedBeats } = this.#init
    const isAccepted = beat.status === 'active' ? readiness.acceptsHeartbeats : readiness.acceptsGoodbyes
    if (!isAccepted) return { outcome: 'storage_error', status: 'inactive' }
    const isCertain = await fetcher.ensure(id)
    const entry = state.entities.get(id)?.entry
    const record = recordIn(entry)
    if (record === undefined) {
      const absent = entry === undefined ? 'not_found' : 'deregistered'
      const isGuess = readiness.rejectsReads({ isCertain }) !== undefined
      return { outcome: isGuess ? 'storage_error' : absent, status: 'inactive' }
    }
    const startedMs = clock.monotonicMs()
    const isSigned = await signatures.verify(beatCheck(beat, id, record.publicKey))
    metrics.observe('heartbeat_verify_seconds', (clock.monotonicMs() - startedMs) / 1000)
    const previousMs = state.entities.get(id)?.live.newest?.timeMs
    if (!isSigned) {
      rejectedBeats.add(id, unsignedRejection(clock.wallMs()))
      return { outcome: 'signature_invalid', status: this.#status(id) }
    }
    // Without the service, an edge node would not know when the key of an instance ends (O3).
    if (record.service !== undefined && state.isEdge()) await fetcher.ensure(record.service.id)
    const { address, session, health } = source
    const { id: sessionId } = session
    const answer = await engine.ask((token) => ({ type: 'beat', token, id, beat, sessionId, address, health }))
    if (answer === 'full') return { outcome: 'rate_limited', status: this.#status(id) }
    if (answer?.kind !== 'beat') return { outcome: 'storage_error', status: this.#status(id) }
    if (answer.outcome === 'skew') {
      const rejection = skewRejection(beat, clock.wallMs(), state.settings.skewMs)
      rejectedBeats.add(id, rejection)
      return { ...answer, message: rejection.message }
    }
    if (answer.outcome === 'accepted') this.#init.sessions.noteBeat(sessionId, id)
    if (answer.outcome === 'accepted' && previousMs !== undefined) {
      metrics.observe('heartbeat_gap_seconds', Math.max(0, beat.timeMs - previousMs) / 1000)
    }
    return answer
  }

  #status(id: EntityId): Status {
    const { state } = this.#init
    const entity = state.entities.get(id)
    return entity !== undefined && state.shownNow(entity) === 'active' ? 'active' : 'inactive'
  }
}

/** Answer to the client for each outcome (L9). */
const ANSWERS: Record<BeatOutcome, { readonly message: string; readonly error?: NonNullable<BeatAnswer['error']> }> = {
  accepted: { message: 'accepted' },
  duplicate: { message: 'this heartbeat was accepted before' },
  stale: { error: 'stale_heartbeat', message: 'a newer heartbeat of this instance is known' },
  skew: { error: 'clock_skew', message: 'the time of the heartbeat is too far from the clock of this node' },
  signature_invalid: { error: 'signature_invalid', message: 'the heartbeat is not signed by the registered key' },
  malformed: { error: 'malformed', message: 'the heartbeat is malformed' },
  not_found: { error: 'entity_not_found', message: 'no instance with this id is registered' },
  deregistered: { error: 'entity_deregistered', message: 'the instance was deregistered by its owner' },
  rate_limited: { error: 'rate_limited', message: 'queue full; the heartbeat was not applied' },
  storage_error: { error: 'storage_unavailable', message: 'this node cannot accept heartbeats now; use another node' },
}
