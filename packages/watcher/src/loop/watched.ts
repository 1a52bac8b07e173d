/** Keeps the entry of one service true: looks at the service, writes what changed, and starts or ends its heartbeats. */
import { createHash } from 'node:crypto'
import {
  backoffMs,
  type EntityFields,
  type RegisterOptions,
  type RollcallClient,
  RollcallError,
} from '@rollcall/client'
import { type EntityId, entityIdOf, type JsonObject, type Signer } from '@rollcall/protocol'
import { check } from '../probes/check.ts'
import { detect } from '../probes/detect.ts'
import { detectedFields } from '../probes/fields.ts'
import { type CheckResult, type CheckTarget, type Detection, isAlive } from '../probes/types.ts'
import type { Service } from '../sources/service.ts'
import type { Gate } from './gate.ts'
import type { Beater, Sessions } from './sessions.ts'

export interface FleetEvent {
  readonly kind: 'registered' | 'updated' | 'deregistered' | 'up' | 'down' | 'problem'
  readonly name?: string
  readonly entity_id?: string
  readonly detail?: string
}

/** What the services of one watcher share. */
export interface Surroundings {
  readonly sessions: Sessions
  readonly detections: Gate
  readonly checks: Gate
  /** Runs requests to the registry, a few at a time. */
  readonly write: <T>(signer: Signer | undefined, requests: (client: RollcallClient) => Promise<T>) => Promise<T>
  readonly registerOptions: (signer: Signer) => RegisterOptions
  /** Adds what marks an entry as one of this watcher. */
  readonly marked: (fields: EntityFields) => EntityFields
  readonly intervalMs: () => number
  readonly refreshMs: number
  readonly tell: (event: FleetEvent) => void
}

const FAILURES_MAX = 3
/** A failure is confirmed sooner than the next regular check. */
const CONFIRM_MS = 2_000
/** A plain server has no tools to read. It is detected again after this time, or after a failure. */
const PLAIN_MS = 3_600_000
/** Time for which an entry is left to another process with the same key. */
const YIELD_MS = 300_000
/** Values of the fields that neither owner nor server sets. */
const BLANK: EntityFields = {
  summary: '',
  version: null,
  tools: null,
  instructions: null,
  transport: null,
  capability_summary: null,
}

export class Watched implements Beater {
  readonly id: EntityId
  readonly signer: Signer
  readonly #around: Surroundings
  #service: Service
  /** Aborted when the service changes or ends. */
  #current = new AbortController()
  #timer: NodeJS.Timeout | undefined
  #turn: Promise<void>
  #target: CheckTarget | undefined
  #detectAtMs = 0
  /** Hash of the fields that the registry has. Tools take too much memory to keep them. */
  #written: string | undefined
  #writeFailures = 0
  #failures = 0
  #isUp: boolean | undefined
  #isAnnounced = false
  #cause = 'not checked yet'
  #problem: string | undefined

  /** @param after the deregistration of an earlier entry with this key. */
  constructor(service: Service, signer: Signer, around: Surroundings, after: Promise<void> = Promise.resolve()) {
    this.id = entityIdOf('agent', signer.publicKey)
    this.signer = signer
    this.#around = around
    this.#service = service
    this.#turn = after
    this.#restart(0)
  }

  get service(): Service {
    return this.#service
  }

  health(): JsonObject {
    return { check: this.#cause, ...(this.#problem === undefined ? {} : { problem: this.#problem }) }
  }

  change(service: Service): void {
    if (JSON.stringify(service) === JSON.stringify(this.#service)) return
    this.#service = service
    this.#restart(0)
  }

  onRejected(code: string): void {
    if (this.#current.signal.aborted) return
    if (code === 'superseded')
      this.#tell('problem', 'another watcher has this key and name; give each its own --watcher')
    this.#written = undefined
    this.#isAnnounced = false
    this.#restart(code === 'superseded' ? YIELD_MS : CONFIRM_MS * (0.5 + Math.random()))
  }

  /** Resolves when no request is under way. */
  stop(): Promise<void> {
    this.#current.abort()
    clearTimeout(this.#timer)
    return this.#turn
  }

  #restart(delayMs: number): void {
    void this.stop()
    this.#current = new AbortController()
    this.#target = undefined
    this.#detectAtMs = 0
    this.#schedule(delayMs, this.#current.signal)
  }

  #schedule(delayMs: number, signal: AbortSignal): void {
    this.#timer = setTimeout(() => {
      this.#turn = this.#turn.then(async () => {
        const nextMs = await this.#visit(signal).catch((error: unknown) => this.#failed(error, signal))
        if (!signal.aborted) this.#schedule(nextMs, signal)
      })
    }, delayMs)
  }

  /** Resolves with the time until the next visit. */
  async #visit(signal: AbortSignal): Promise<number> {
    const service = this.#service
    const isFirst = this.#isUp === undefined
    const detection = await this.#detect(service, signal)
    const result = await this.#check(service, detection, signal)
    signal.throwIfAborted()
    this.#judge(service, result)
    let retryMs = Number.POSITIVE_INFINITY
    if (detection !== undefined || this.#target === undefined || this.#written === undefined)
      retryMs = await this.#write(service, detection, signal).catch((error: unknown) => this.#failed(error, signal))
    signal.throwIfAborted()
    if (!this.#isAnnounced && this.#written !== undefined) {
      this.#isAnnounced = true
      this.#around.sessions.set(this, this.#isUp ? undefined : 'check_failed')
    }
    const intervalMs = service.intervalMs ?? this.#around.intervalMs()
    if (this.#isUp && this.#failures > 0) return Math.min(intervalMs, CONFIRM_MS)
    // A server that has just been started soon answers.
    const soonMs = this.#isUp ? intervalMs : (CONFIRM_MS * 2 ** Math.min(this.#failures, 20)) / 2
    // The second visit comes at a random time, which spreads all later ones.
    return Math.min(retryMs, soonMs, intervalMs * (isFirst ? Math.random() : 1))
  }

  async #detect(service: Service, signal: AbortSignal): Promise<Detection | undefined> {
    const { address, protocol, headers, isSecretUrl, publishesPrivateTools } = service
    if (address === undefined || service.down !== undefined || performance.now() < this.#detectAtMs) return undefined
    if (protocol === 'http') {
      this.#detectAtMs = Number.POSITIVE_INFINITY
      return undefined
    }
    const detection = await this.#around.detections.pass(() => {
      signal.throwIfAborted()
      return detect(address, {
        headers,
        signal,
        timeoutMs: service.timeoutMs,
        kind: protocol,
        isSecretUrl,
        publishesPrivateTools,
      })
    })
    signal.throwIfAborted()
    // A check does not read the tools, so only a detection can tell that a server with broken ones has recovered.
    this.#target = isAlive(detection) ? detection.target : undefined
    const refreshMs = Math.max(service.refreshMs ?? this.#around.refreshMs, detection.kind === 'http' ? PLAIN_MS : 0)
    if (this.#target !== undefined || service.check !== undefined)
      this.#detectAtMs = performance.now() + refreshMs * (1 - Math.random() / 2)
    const problem = detection.problem === undefined ? undefined : withoutAddress(detection.problem, service)
    if (problem !== undefined && problem !== this.#problem) this.#tell('problem', problem)
    this.#problem = problem
    return detection
  }

  async #check(service: Service, detection: Detection | undefined, signal: AbortSignal): Promise<CheckResult> {
    if (service.down !== undefined) return { outcome: 'unreachable', cause: service.down }
    if (service.check === undefined && detection !== undefined) return detection
    if (service.check === 'none') return { outcome: 'answers', cause: 'not checked' }
    const target = service.check ?? this.#target ?? { kind: 'http', url: service.address ?? '' }
    return this.#around.checks.pass(() => {
      signal.throwIfAborted()
      return check(target, { headers: service.headers, timeoutMs: service.timeoutMs, signal })
    })
  }

  #judge(service: Service, result: CheckResult): void {
    this.#cause = withoutAddress(result.cause, service)
    this.#failures = isAlive(result) ? 0 : this.#failures + 1
    const isInDoubt = this.#isUp === true && this.#failures < FAILURES_MAX && service.down === undefined
    const isUp = this.#failures === 0 || isInDoubt
    if (isUp === this.#isUp) return
    // It may have come back with other tools.
    if (isUp && this.#isUp === false) this.#detectAtMs = 0
    if (!isUp || this.#isUp !== undefined) this.#tell(isUp ? 'up' : 'down', isUp ? undefined : this.#cause)
    this.#isUp = isUp
    this.#isAnnounced = false
  }

  async #write(service: Service, detection: Detection | undefined, signal: AbortSignal): Promise<number> {
    const fields = this.#around.marked(fieldsOf(service, detection))
    const hash = createHash('sha256').update(JSON.stringify(fields)).digest('base64')
    if (hash === this.#written) return Number.POSITIVE_INFINITY
    const outcome = await this.#around.write(this.signer, async (client) => {
      signal.throwIfAborted()
      const options = { ...this.#around.registerOptions(this.signer), signal }
      const { outcome, entity } = await client.ensure(fields, options)
      if (service.tools !== undefined && fields.tools === undefined && !entity.tools_count)
        await client.update(this.id, { tools: service.tools }, { signal })
      return outcome
    })
    this.#written = hash
    this.#writeFailures = 0
    if (outcome !== 'unchanged') this.#tell(outcome)
    return Number.POSITIVE_INFINITY
  }

  /** Reports an error, and returns the time until the next try. */
  #failed(error: unknown, signal: AbortSignal): number {
    if (signal.aborted) return 0
    const known = error instanceof RollcallError ? error : undefined
    const detail = `not written to the registry: ${error instanceof Error ? error.message : String(error)}`
    // What may pass concerns all services alike, and is reported once.
    if (known?.retryable) this.#around.tell({ kind: 'problem', detail })
    else this.#tell('problem', detail)
    this.#detectAtMs = 0
    return Math.max(backoffMs(++this.#writeFailures, Math.random()), known?.retryAfterMs ?? 0)
  }

  #tell(kind: FleetEvent['kind'], detail?: string): void {
    const { name, id } = this.#service
    const shown = id === '' ? name : `${name} (${id})`
    this.#around.tell({ kind, name: shown, entity_id: this.id, ...(detail === undefined ? {} : { detail }) })
  }
}

/** Leaves out what only the server knows while it does not tell, so that the registry keeps it. */
const fieldsOf = (service: Service, detection: Detection | undefined): EntityFields => {
  const isSilent = service.protocol === 'http' || (service.address === undefined && service.down === undefined)
  const hasTold = detection?.outcome === 'answers' && detection.kind !== undefined && detection.problem === undefined
  return {
    ...(isSilent || hasTold ? { ...BLANK, tools: service.tools ?? null } : {}),
    ...(detection !== undefined && isAlive(detection) ? detectedFields(detection) : {}),
    ...service.fields,
  }
}

/** Causes are published, and the path of a private address may be a secret. */
const withoutAddress = (text: string, { address, check: target, fields }: Service): string => {
  const urls = [address, typeof target === 'object' ? target.url : undefined]
  const paths = urls.flatMap((url) => (url === undefined || url === fields.entity_url ? [] : [new URL(url).pathname]))
  if (paths.length === 0) return text
  // A cause may have only the start of a long URL, and a server may quote the path alone.
  const rest = text.replace(/(?<=\/\/[^\s/]+)\/\S+/g, '/…')
  return paths.reduce((all, path) => (path.length > 1 ? all.replaceAll(path, '/…') : all), rest)
}
