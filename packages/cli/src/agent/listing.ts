/** Keeps the record of `rollcall run` in line with what its endpoint says, and decides when the endpoint counts as up. */
import { basename } from 'node:path'
import { differingFields, type Ensured, type EntityFields, RollcallError } from '@rollcall/client'
import { cutText, isJsonObject, type JsonObject, LIMITS } from '@rollcall/protocol'
import { type CheckResult, type Detection, detectedFields, isAlive } from '@rollcall/watcher/command'
import { EndpointWatch, type WatchInit } from './endpoint-watch.ts'
import { ensureRegistered, type Registration } from './ensure-registered.ts'

export interface ListingInit {
  readonly watch: WatchInit
  /** Its fields are those of the flags, which win over detected ones. */
  readonly registration: Omit<Registration, 'signal'>
  /** The user has registered or named the entity. Otherwise the endpoint provides the name, too. */
  readonly isNamed: boolean
  /** False: the endpoint is only checked. */
  readonly publishes: boolean
  /** False: the entity is active until the endpoint has answered as an MCP server or A2A agent, and is checked from then on. */
  readonly isChecked: boolean
  readonly say: (line: string) => void
}

/** A server that is still starting has this long to tell its name before it is listed under its address. */
const NAME_WAIT_MS = 10_000
const FIRST_SUMMARY_CHARS = 200

export class Listing {
  readonly #init: ListingInit
  readonly #watch: EndpointWatch
  readonly #stop = new AbortController()
  #detected: EntityFields = {}
  /** What this process last wrote of the detected fields. */
  #written: EntityFields = {}
  #writes: Promise<unknown> = Promise.resolve()
  #name: string | undefined
  #reported = ''
  #isQueued = false
  #isRegistered = false
  #isChecked: boolean
  #isUp: boolean | undefined
  #cause: string | undefined
  #problems: { detection?: string | undefined; registry?: string | undefined } = {}
  #onChange: ((isUp: boolean, detail: string) => void) | undefined
  #onKnown = (): void => undefined
  readonly #known = new Promise<void>((resolve) => {
    this.#onKnown = resolve
  })

  constructor(init: ListingInit) {
    this.#init = init
    this.#watch = new EndpointWatch(init.watch)
    this.#isChecked = init.isChecked
    if (!init.isChecked) this.#isUp = true
  }

  get health(): JsonObject | undefined {
    const problem = this.#problems.registry ?? this.#problems.detection
    if (this.#cause === undefined) return undefined
    return { [this.#isChecked ? 'check' : 'detection']: this.#cause, ...(problem && { tools: problem }) }
  }

  /** Like `ensureRegistered`. The first call starts to watch the endpoint. */
  async register(): Promise<Ensured | undefined> {
    const startMs = performance.now()
    this.#watch.start({
      onDetection: (detection) => this.#onDetection(detection, performance.now() - startMs),
      onResult: (isUp, result) => this.#onResult(isUp, result),
    })
    if (!this.#init.isNamed) await this.#known
    const written = this.#writes.then(() => this.#write())
    this.#writes = Promise.allSettled([written])
    const outcome = await written
    this.#isRegistered = true
    this.#publishLater()
    return outcome
  }

  /** Calls `onChange` with the current state, if there is one, and whenever it or the health data changes. */
  follow(onChange: (isUp: boolean, detail: string) => void): void {
    this.#onChange = onChange
    this.#report()
  }

  get name(): string | undefined {
    return this.#init.registration.fields.name ?? this.#name
  }

  stop(): Promise<void> {
    this.#stop.abort()
    return this.#watch.stop()
  }

  #onDetection(detection: Detection, elapsedMs: number): void {
    const { kind, transport, tools, problem } = detection
    if (isAlive(detection) && (kind === 'mcp' || kind === 'a2a')) this.#isChecked = true
    const fields = this.#init.publishes ? detectedFields(detection) : {}
    if (
      tools !== undefined &&
      this.#init.publishes &&
      (!('tools' in this.#detected) || differs(this.#detected, fields))
    )
      this.#init.say(
        `found ${kind === 'mcp' ? `an MCP server (${transport})` : 'an A2A agent'} with ${tools.length} ${kind === 'mcp' ? 'tool' : 'skill'}${tools.length === 1 ? '' : 's'}`,
      )
    this.#detected = { ...this.#detected, ...fields }
    if (detection.outcome === 'answers') this.#note('detection', problem)
    if (isAlive(detection) || kind !== undefined || elapsedMs > NAME_WAIT_MS) this.#onKnown()
    this.#publishLater()
  }

  #onResult(answers: boolean, { outcome, cause }: CheckResult): void {
    const isUp = answers || !this.#isChecked
    if (
      cause !== this.#cause &&
      (outcome === 'needs_login' || (this.#isUp === undefined && !isUp && !this.#isRegistered))
    )
      this.#init.say(
        outcome === 'needs_login' ? `${cause}; pass --header to read its tools` : `waiting for the endpoint: ${cause}`,
      )
    this.#cause = cause
    this.#isUp = isUp
    this.#report()
  }

  #report(): void {
    const state = JSON.stringify([this.#isUp, this.health])
    if (this.#isUp === undefined || this.#onChange === undefined || state === this.#reported) return
    this.#reported = state
    this.#onChange(this.#isUp, this.#cause ?? '')
  }

  #note(source: 'detection' | 'registry', problem: string | undefined): void {
    if (problem !== undefined && problem !== this.#problems[source]) this.#init.say(problem)
    this.#problems[source] = problem
  }

  #publishLater(): void {
    const isStale = this.#problems.registry !== undefined || differs(this.#written, this.#detected)
    if (!this.#isRegistered || this.#isQueued || !isStale) return
    this.#isQueued = true
    this.#writes = this.#writes.then(async () => {
      this.#isQueued = false
      try {
        const { client, id } = this.#init.registration
        // The owner may have deregistered the entity, which an update must not undo.
        await client.get(id, { consistency: 'local', signal: this.#stop.signal }).catch(unlessRetryable)
        if ((await this.#write()) === 'updated')
          this.#init.say(`updated ${this.name ?? id} with what the endpoint says`)
      } catch (error) {
        if (!this.#stop.signal.aborted) this.#note('registry', notListed(error))
      }
    })
  }

  async #write(): Promise<Ensured | undefined> {
    const { registration, isNamed, watch } = this.#init
    const detected = this.#detected
    const ensure = (fields: EntityFields) =>
      ensureRegistered({ ...registration, fields: { ...fields, ...registration.fields }, signal: this.#stop.signal })
    if (isNamed && Object.keys(detected).length === 0) return ensure({})
    const held = await this.#held()
    let fields = isNamed
      ? this.#besideOwners(detected, held)
      : { name: held?.name ?? addressOf(watch.endpoint), ...detected }
    let problem: string | undefined
    for (let attempt = 0; ; attempt++) {
      try {
        const outcome = await ensure(fields)
        this.#written = detected
        this.#name = fields.name
        this.#note('registry', problem)
        return outcome
      } catch (error) {
        if (!(error instanceof RollcallError) || attempt === 2) throw error
        if (error.code === 'conflict_duplicate_name' && !isNamed) {
          // Servers of one make share their name.
          fields = {
            ...fields,
            name: `${cutText(fields.name ?? '', LIMITS.nameCharsMax - 7)}-${registration.id.slice(-6)}`,
          }
        } else {
          // Older nodes and quotas reject long values. The entity is listed without them.
          const { tools: _tools, instructions: _instructions, summary, ...short } = fields
          fields = { ...short, ...(summary !== undefined && { summary: cutText(summary, FIRST_SUMMARY_CHARS) }) }
          problem = notListed(error)
        }
      }
    }
  }

  /** Returns an empty record if there is none, and undefined if no registry tells. */
  async #held(): Promise<EntityFields | undefined> {
    const { client, id } = this.#init.registration
    return client
      .get(id, { consistency: 'local', signal: this.#stop.signal })
      .catch((error: unknown) => (error instanceof RollcallError && !error.retryable ? {} : undefined))
  }

  /** Leaves out what would replace the words of the owner, from an earlier `register` or `update`. */
  #besideOwners(detected: EntityFields, held: EntityFields | undefined): EntityFields {
    const { name: _, summary, version, capability_summary: protocols, ...rest } = detected
    if (held === undefined) return rest
    const isOwners =
      Boolean(held.summary) &&
      held.summary !== this.#written.summary &&
      held.summary !== cutText(held.instructions ?? '', LIMITS.summaryCharsMax)
    const capabilities = held.capability_summary ?? {}
    return {
      ...rest,
      ...(summary !== undefined && !isOwners && { summary }),
      ...(version !== undefined && (!held.version || held.version === this.#written.version) && { version }),
      ...(isJsonObject(protocols) &&
        isJsonObject(capabilities) && { capability_summary: { ...protocols, ...capabilities } }),
    }
  }
}

const differs = (before: EntityFields, after: EntityFields): boolean =>
  Object.keys(differingFields({ ...before }, after)).length > 0

const notListed = (error: unknown): string =>
  cutText(`the tools are not listed: ${error instanceof Error ? error.message : String(error)}`, 180)

const unlessRetryable = (error: unknown): void => {
  if (!(error instanceof RollcallError) || !error.retryable) throw error
}

/** Name of an endpoint that tells none. Arguments of a command may be secrets. */
const addressOf = (endpoint: WatchInit['endpoint']): string =>
  cutText(typeof endpoint === 'string' ? new URL(endpoint).host : basename(endpoint[0] ?? ''), LIMITS.nameCharsMax)
