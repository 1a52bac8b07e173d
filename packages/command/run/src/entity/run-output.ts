/** What `rollcall run` prints about one entity. */
import {
  describeEvent,
  errorSpec,
  type HeartbeatSession,
  type Refusal,
  type RollcallError,
  type SessionEvent,
} from '@rollcall/client'
import type { Connection } from '@rollcall/connection'
import { CLOSE_CODES, type CloseReason, type EntityId, type Signer } from '@rollcall/protocol'
import type { Terminal } from '@rollcall/terminal'
import type { Detection, SelfListener, WatcherEvent } from '@rollcall/watcher/command'
import { cardWarning, type Exposure } from './card-warning.ts'
import { reportFirstHeartbeat } from './first-heartbeat.ts'

interface Entity {
  readonly id: EntityId
  readonly signer: Signer
  /** A wrapped command uses the standard output. */
  readonly hasChild: boolean
  /** Returns undefined without --expose. */
  readonly exposure: () => Exposure | undefined
}

const SESSION_EVENTS = ['connected', 'acked', 'error', 'moved', 'closed', 'stopped'] as const

/** The ends of an entity, by the names that the close codes of its session have for them. */
const END_OF_ERROR: Readonly<Record<string, CloseReason>> = {
  entity_deregistered: 'deregistered',
  superseded: 'superseded',
  removed: 'removed',
  banned: 'removed',
}

export class RunOutput implements SelfListener {
  readonly #terminal: Terminal
  readonly #connection: Connection
  readonly #entity: Entity
  /** Refusals since the last accepted heartbeat. Each is printed once. */
  readonly #refusals = new Set<string>()
  #isAdmitted = false
  #wasActive = false
  #hasAnswered = false
  #isDown = false
  #hasToldUpdate = false
  #wasDisconnected = false
  #hasEnded = false

  constructor(terminal: Terminal, connection: Connection, entity: Entity) {
    this.#terminal = terminal
    this.#connection = connection
    this.#entity = entity
  }

  readonly log = (line: string): void => {
    const terminal = this.#terminal
    if (this.#entity.hasChild || terminal.json || terminal.quiet) terminal.note(line)
    else terminal.line(line)
  }

  /** With --json, standard error is reserved for the report of a failure. */
  warn(detail: string): void {
    if (this.#terminal.json) this.#terminal.jsonLine({ kind: 'problem', detail })
    else this.#terminal.printError(`rollcall: warning: ${detail}`)
  }

  readonly onEvent = ({ kind, name, detail = '', call }: WatcherEvent): void => {
    if (kind === 'call') return this.#terminal.json ? this.#terminal.jsonLine({ kind, call }) : this.log(detail)
    const { id } = this.#entity
    this.#hasAnswered ||= kind === 'up'
    if (kind === 'up' || kind === 'down') this.#isDown = kind === 'down'
    if (kind === 'problem') this.warn(detail)
    else if (kind === 'up') this.log('the endpoint answers')
    else if (kind === 'down') this.log(`${this.#waiting()} until the endpoint answers: ${detail}`)
    else if (!this.#isAdmitted) this.log(`${kind} ${name} as ${id}`)
    else if (kind === 'updated') this.#tellUpdate(name)
    else this.log(`${kind} ${name} as ${id} again`)
  }

  readonly onAdmitted = (): void => {
    this.#isAdmitted = true
  }

  readonly onRetry = (error: RollcallError, retryInMs: number): void =>
    this.#terminal.printError(`not registered yet: ${error.message}; next try in ${(retryInMs / 1000).toFixed(1)} s`)

  readonly onFound = ({ kind, transport, tools = [], cardUrls = [] }: Detection): void => {
    const [what, thing] = kind === 'mcp' ? [`an MCP server (${transport})`, 'tool'] : ['an A2A agent', 'skill']
    this.log(`found ${what} with ${tools.length} ${thing}${tools.length === 1 ? '' : 's'}`)
    const exposure = this.#entity.exposure()
    if (exposure) void cardWarning(cardUrls, exposure).then((warning) => warning && this.warn(warning))
  }

  readonly onSession = (session: HeartbeatSession): void => {
    for (const kind of SESSION_EVENTS) session.on(kind, (event) => this.#print(event))
    if (!this.#terminal.json) reportFirstHeartbeat(this.#connection, { session, signer: this.#entity.signer }, this.log)
  }

  readonly onEnd = (end: { readonly error: unknown } | { readonly refusal: Refusal }): void => {
    if (!('refusal' in end)) return
    this.#hasEnded = true
    const reason = END_OF_ERROR[end.refusal.code] ?? 'revoked'
    const { meaning, code } = CLOSE_CODES[reason]
    const remedy = reason === 'revoked' ? ` ${errorSpec('secret_revoked').remedy}` : ''
    this.#terminal.printError(`rollcall: ${reason}: ${meaning}${remedy} (close code ${code})`)
  }

  /** A start may take several writes, some of them before the endpoint has said anything. */
  #tellUpdate(name: string | undefined): void {
    if (!this.#wasActive && (this.#isDown || this.#hasToldUpdate)) return
    this.#hasToldUpdate = true
    this.log(`updated ${name} with what the endpoint says`)
  }

  /** The first check of a wrapped command usually comes before it listens. */
  #waiting(): string {
    return this.#entity.hasChild && !this.#hasAnswered && !this.#wasActive ? 'starting; waiting' : 'no heartbeats'
  }

  #print(event: SessionEvent): void {
    if (event.kind === 'acked' && event.status === 'active') this.#wasActive = true
    if (this.#terminal.json) return this.#terminal.jsonLine(event)
    if (event.kind === 'acked') this.#refusals.clear()
    // Heartbeats that never began do not stop.
    if (event.kind === 'stopped' && event.error === undefined && !this.#wasActive) return
    this.#wasDisconnected ||= event.kind === 'closed'
    // A session also opens just to report a failed first check.
    if (event.kind === 'connected' && this.#isDown && !this.#wasActive && !this.#wasDisconnected) return
    // `onEnd` has named the cause.
    if (event.kind === 'stopped' && event.error !== undefined && this.#hasEnded) return
    if (event.kind === 'error' && this.#refusals.size === this.#refusals.add(event.code).size) return
    const line = describeEvent(event)
    if (line !== undefined) this.log(line)
  }
}
