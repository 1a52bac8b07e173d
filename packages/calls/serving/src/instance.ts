/** Takes the calls of one instance, for as long as its owner offers it. */

import { randomUUID } from 'node:crypto'
import { NOT_CALLABLE, offerRefusal, Permit } from '@rollcall/access/offer'
import type { Clock, McpDialect } from '@rollcall/client'
import type { CallHealth } from '@rollcall/client/node'
import {
  beforeSending,
  type CallFailure,
  calledTool,
  cutText,
  type DeveloperId,
  type EntityId,
  type Frame,
  isListening,
  type JsonObject,
  type LoginRequest,
  loggedOutcome,
  type NotRun,
  notRun,
  OUTCOME_OF_TASK,
  ok,
  parseHandle,
  type Result,
  type Tool,
  traceIn,
  unclearRequest,
} from '@rollcall/protocol'
import { below, type FetcherOptions, TIMEOUT_MS } from '@rollcall/upstream'
import { Accounts } from './accounts/accounts.ts'
import { CalledAgent } from './agents/called-agent.ts'
import { AgentTasks } from './agents/tasks.ts'
import { atMost } from './at-most.ts'
import { DOCUMENT_UNREAD } from './channels/api-channel.ts'
import { ConcurrencyLimit } from './concurrency-limit.ts'
import { diagnose } from './diagnosis.ts'
import type { Admitted, Incoming, Judged, Seen } from './exchange.ts'
import { NO_SESSION, offline } from './failures.ts'
import { CallJudge } from './health/call-judge.ts'
import type { ServerLogins } from './logins/server-logins.ts'
import type { LoginStore } from './logins/store.ts'
import type { Offer, OfferedTarget } from './offer/offered.ts'
import { OwnDefinitions } from './offer/own-definitions.ts'
import { permitOfAgent } from './offer/permitted.ts'
import { cleanText, frameWithout, keysOf, published } from './owners-secrets.ts'
import { Pipeline, pinnedId } from './pipeline.ts'
import { CalledServer, type ServerIdentity } from './sessions/called-server.ts'
import type { LocalServer } from './sessions/local-server.ts'
import { allReleased, SessionPool } from './sessions/pool.ts'
import { ANYBODY } from './skills/known-skills.ts'
import { SkillReader } from './skills/skill-reader.ts'
import { EndReports, type Reporter } from './tasks/end-reports.ts'
import { begunBy, type EndedTask, TaskEnds } from './tasks/task-ends.ts'
import { TaskIds } from './tasks/task-ids.ts'
import type { Api, ServedTarget, ServerDescription, WatcherCall } from './types.ts'

/** What all instances of a watcher share. */
export interface ServingHost extends Pick<FetcherOptions, 'transport'> {
  readonly clock: Clock
  /** Differs at each start. */
  readonly runId: string
  readonly logins: LoginStore | undefined
  readonly defaults: { readonly drainMs: number; readonly timeoutMs: number | undefined }
}

/** The part of the watcher that checks and reads the server. */
export interface ServerObserver extends ServerIdentity {
  readonly localServer: LocalServer | undefined
  readonly dialect: McpDialect | undefined
  readonly api: Api | undefined
  readSoon(): void
  /** Also reads a server that is to be read only once. */
  readAgain(): void
  /** Takes whatever answers next for the right server. */
  forgetServer(): void
}

/** The entry of the watcher, as of now. */
export interface ServedEntry extends Reporter {
  readonly id: EntityId
  readonly team: DeveloperId
  readonly logins: ServerLogins
  readonly callHealth: CallHealth
  /** Seals the ids of tasks. It is the same after a restart. */
  readonly taskKey: Uint8Array
  target(): ServedTarget
  description(): ServerDescription
  observer(): ServerObserver
  /** False for an agent for which `callable` does not count. */
  isOffered(): boolean
  /** Returns why it takes no calls. */
  trouble(): string | undefined
  /** The server shows its tools only to the login of its owner, who has not published them. Undefined until that is known. */
  hasPrivateTools(): boolean | undefined
  /** Its server is given a path that has secrets of the watcher. */
  readsSecrets(): boolean
  /** So that its team has a log which no node can lose. */
  onCall(call: WatcherCall): void
}

const NAME_CHARS_MAX = 200
/** A restart that takes longer goes on after its answer. */
const RESTART_ANSWER_MS = 10_000
const READS_SECRETS = notRun('forbidden', 'its server could read the secrets of its watcher, so it is not offered')
const PRIVATE_TOOLS = notRun('forbidden', 'the server marks its tools as private, and its owner has not published them')

export class ServedInstance {
  readonly sessions: SessionPool
  readonly #refused = new OwnDefinitions()
  readonly #skills: SkillReader
  readonly #runId = randomUUID()
  readonly #host: ServingHost
  readonly #entry: ServedEntry
  readonly #pipeline: Pipeline
  readonly #judge: CallJudge
  readonly #accounts: Accounts
  readonly #loginSteps = new ConcurrencyLimit('steps of logins', 128, 256)
  readonly #taskIds: TaskIds
  readonly #taskEnds: TaskEnds
  readonly #endReports: EndReports
  /** They outlive the sessions, because a change of a header or a timeout does not end them at the agent. */
  readonly #tasks: AgentTasks
  #current: { readonly path: string | undefined; readonly server: CalledServer } | undefined
  #isStopped = false

  constructor(host: ServingHost, entry: ServedEntry) {
    const [{ clock, logins: store }, { id: instance, team, logins }] = [host, entry]
    const [sessions, onReaderChange] = [new SessionPool(clock), (): void => entry.observer().readAgain()]
    this.#host = host
    this.#entry = entry
    this.sessions = sessions
    this.#pipeline = new Pipeline(sessions, (incoming) => this.#admit(incoming))
    const server = (): CalledServer => this.#server(entry.description().agent !== undefined)
    this.#accounts = new Accounts({ instance, team, logins, store, clock, sessions, server, onReaderChange })
    this.#taskIds = new TaskIds(instance, entry.taskKey, () => entry.target().address)
    this.#taskEnds = new TaskEnds(clock, (ended) => this.#onTaskEnd(ended))
    this.#endReports = new EndReports(clock, entry)
    this.#tasks = new AgentTasks(this.#taskIds, clock, this.#taskEnds)
    this.#skills = new SkillReader(clock, logins)
    const tools = (): readonly Tool[] => entry.description().value.fields.tools ?? []
    this.#judge = new CallJudge(entry.callHealth, clock, tools)
  }

  /** Gives running calls the time of a drain, and ends all sessions. Later calls open new ones. */
  async retire(): Promise<void> {
    const [current, sessions] = [this.#current, this.sessions.tell({ kind: 'server_changed' })]
    this.#current = undefined
    await atMost(this.#host.clock, this.#host.defaults.drainMs, allReleased(sessions))
    current?.server.stop()
    await Promise.all(sessions.map((session) => session.close('has stopped')))
  }

  /** Ends each session after its running calls, however long they take, and has the tools read again. */
  async restart(): Promise<JsonObject> {
    const [observer, sessions] = [this.#entry.observer(), this.sessions.tell({ kind: 'restarted' })]
    const [current, drained, readAgain] = [this.#current, allReleased(sessions), (): void => observer.readAgain()]
    this.#current = undefined
    observer.forgetServer()
    this.#entry.callHealth.reset()
    void drained.then(() => current?.server.stop())
    // A server that waits for a key is not started for a reading.
    const mayStart = this.#entry.logins.kind === undefined || this.#entry.logins.reader() !== undefined
    const started = observer.localServer && mayStart ? observer.localServer.restart(drained, readAgain) : readAgain()
    const done = await atMost(this.#host.clock, RESTART_ANSWER_MS, Promise.all([started, drained]))
    const cause = done?.[0] || undefined
    return {
      state: done === undefined ? 'restarting' : cause === undefined ? 'restarted' : 'failed',
      cause: cause && `its server fails to start: ${cause}. Its output is in the log of its watcher`,
      sessions: sessions.length,
      running_calls: sessions.reduce((sum, { state }) => sum + (state.phase === 'ended' ? 0 : state.calls), 0),
    }
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    this.#accounts.stop()
    await this.retire()
    this.#taskEnds.stop()
    this.#tasks.stop()
    await this.#endReports.stop()
  }

  /** Writes the answer, or returns the failure that ends it. Never rejects. */
  async serve({ envelope, signal, write }: Incoming): Promise<CallFailure | undefined> {
    const { clock } = this.#host
    const [atMs, startedMs] = [clock.wallMs(), clock.monotonicMs()]
    let last: Frame | undefined
    let named: string | undefined
    let heardMs = startedMs
    const seen: Seen = {}
    const noting: Incoming['write'] = (frame) => {
      last = frame
      if (frame.outcome === undefined && frame.head === undefined) heardMs = clock.monotonicMs()
      named ??= frame.task
      return write(frame)
    }
    const served = await this.#pipeline.serve({ envelope, signal, write: noting, seen }, () => last === undefined)
    const failure = served === 'answered' ? undefined : served
    const { callId: id, caller, session, message, headers } = envelope
    // A task whose id has reached the node also goes on if its call has broken off.
    const begun = last?.outcome === undefined ? parseHandle(named)?.own : last.open?.isNew && last.open.key
    const end = last?.outcome ?? (signal.aborted ? 'canceled' : (failure ?? 'canceled'))
    const isOverdue = end === 'canceled' && clock.monotonicMs() - heardMs > this.#timeoutMs
    if (!begun) void this.#judge.onRequestEnd(envelope, { end, seen, isOverdue })
    if (id === undefined && (session.kind === 'client' || isListening(envelope))) return failure
    if (begun && id !== undefined) this.#tasks.followToEnd(begun, begunBy(envelope, startedMs))
    const answered = last?.outcome && loggedOutcome(last.outcome, last.open)
    this.#entry.onCall({
      id,
      caller,
      tool: cutText(calledTool(message) ?? message?.method ?? '', NAME_CHARS_MAX),
      traceparent: (traceIn(message?.params._meta) ?? traceIn(headers))?.traceparent,
      at: new Date(atMs).toISOString(),
      outcome: answered ?? (signal.aborted ? 'canceled' : (failure?.code ?? 'call_interrupted')),
      duration_ms: Math.round(clock.monotonicMs() - startedMs),
    })
    return failure
  }

  async logIn(request: LoginRequest): Promise<Result<JsonObject>> {
    const [offer, accounts] = [this.#offered(), this.#accounts]
    if ('code' in offer) return offer
    // Whoever is no longer allowed can still end a login, and the team connects so that the tools can be read.
    const isFree = request.step === 'show' || request.step === 'end' || accounts.isMember(request)
    const denial = isFree ? undefined : offerRefusal(offer.callable, undefined, request.teams)
    const result = denial ?? (await this.#loginSteps.run(request.caller, () => accounts.logIn(request)))
    return result.ok ? result : published(result, offer)
  }

  async diagnose(caller: string, redirectUri: string): Promise<Result<JsonObject>> {
    const [offer, { logins }, { connecting }] = [this.#offered(), this.#entry, this.#accounts]
    if ('code' in offer) return offer
    const server = this.#server(this.#entry.description().agent !== undefined)
    const clean = (text: string): string => cleanText(text, offer)
    return this.#loginSteps.run(caller, async () =>
      ok({ steps: await diagnose({ server, logins, connecting, redirectUri, clean }) }),
    )
  }

  /** Returns the definitions that no record has, for the review of an admin. @param approved as for `SkillReader.report`. */
  async unregistered(withSkills: boolean, approved: readonly string[] | undefined): Promise<JsonObject> {
    const offer = this.#offered()
    const tools = this.#refused.all
    if (!withSkills || 'code' in offer || offer.callable.resources !== true) return { tools }
    if (this.#trouble(offer) !== undefined || this.#entry.description().agent !== undefined) return { tools }
    return { tools, ...(await this.#skills.report(this.#server(false), approved)) }
  }

  get #timeoutMs(): number {
    return this.#entry.target().timeoutMs ?? this.#host.defaults.timeoutMs ?? TIMEOUT_MS
  }

  /** Every task that has outlasted its first call ends here, once. */
  #onTaskEnd({ key, state, call }: EndedTask): void {
    if (call !== undefined) this.#judge.onTaskEnd(call.envelope, state)
    if (call?.envelope.callId === undefined) return this.#endReports.add({ key, state })
    const { clock } = this.#host
    const { callId: id, caller, callerName = '', headers } = call.envelope
    const durationMs = Math.round(clock.monotonicMs() - call.startedMs)
    const logged = { id, caller, tool: cutText(call.tool, NAME_CHARS_MAX), duration_ms: durationMs }
    this.#endReports.add({ key, state, call: { ...logged, note: cutText(callerName, NAME_CHARS_MAX) } })
    this.#entry.onCall({
      ...logged,
      traceparent: traceIn(headers)?.traceparent,
      at: new Date(clock.wallMs() - durationMs).toISOString(),
      outcome: OUTCOME_OF_TASK[state],
    })
  }

  #admit({ envelope, signal, write, seen }: Judged): Admitted | CallFailure {
    const { message, teams, permit: given } = envelope
    const first = this.#offered()
    if ('code' in first) return first
    const isAgent = this.#entry.description().agent !== undefined
    const [access, tool] = [this.#accounts.accessOf(envelope, isAgent), calledTool(message)]
    const denial =
      unclearRequest(envelope) ??
      offerRefusal(first.callable, tool, teams) ??
      // The watcher answers all other requests for an agent by itself.
      (isAgent && tool === undefined ? undefined : access?.refusal)
    if (denial !== undefined) return beforeSending(denial)
    const trouble = this.#trouble(first)
    if (trouble !== undefined) return pinnedId(envelope) ? NO_SESSION : offline(trouble)
    const passed = this.#judge.passOn(envelope)
    if (passed !== undefined) return passed
    seen.isPersonal = access !== undefined
    const server = this.#server(isAgent)
    const { agent } = server
    const permit = agent && given?.approved ? permitOfAgent(given.approved, agent.tools()) : given && new Permit(given)
    const offer = (): Offer => ({
      ...first,
      permit,
      refused: first.callable.login && !isAgent ? this.#refused : undefined,
      skills: this.#skills,
      viewer: access === undefined ? ANYBODY : envelope.caller,
      // An error of the server may quote the caller's credential, as it may the owner's.
      secrets: access ? [...(first.secrets ?? []), ...access.secrets] : first.secrets,
      callable: this.#entry.target().callable ?? first.callable,
    })
    // A login can be renewed while its call runs.
    const keys = (): readonly string[] => (access ? [...keysOf(first), ...access.secrets] : keysOf(first))
    const isStream = isListening(envelope)
    const toCaller: Incoming['write'] = (frame) =>
      isStream && offerRefusal(offer().callable, tool, teams) ? undefined : write(frameWithout(keys(), frame))
    const taskIds = this.#taskIds
    taskIds.areLasting = envelope.tasksLast === true
    return { envelope, signal, write: toCaller, seen, server, access, taskIds, taskEnds: this.#taskEnds, offer, keys }
  }

  /** The node has checked the record, but that may be older than what the owner says now. */
  #offered(): OfferedTarget | NotRun {
    const target = this.#entry.target()
    if (target.callable === undefined || !this.#entry.isOffered())
      return notRun(NOT_CALLABLE.code, NOT_CALLABLE.message)
    if (this.#entry.readsSecrets()) return READS_SECRETS
    return this.#entry.hasPrivateTools() ? PRIVATE_TOOLS : (target as OfferedTarget)
  }

  #trouble({ isCallableByDefault, openapi }: OfferedTarget): string | undefined {
    const trouble = this.#isStopped ? 'the instance is stopping' : this.#entry.trouble()
    if (trouble !== undefined) return trouble
    if (openapi && this.#entry.observer().api === undefined) return DOCUMENT_UNREAD
    if (this.#entry.hasPrivateTools() === undefined) return 'its tools have not been read yet'
    // It could turn out to be an agent, for which defaults do not count.
    const isUnknown = isCallableByDefault === true && !this.#entry.description().isMcp
    return isUnknown ? 'it has not yet answered as an MCP server' : undefined
  }

  #server(isAgent: boolean): CalledServer {
    const [{ path }, known] = [this.#entry.description(), this.#current]
    if (known !== undefined && path === known.path && isAgent === (known.server.agent !== undefined))
      return known.server
    if (known !== undefined) void this.retire()
    const { clock, transport } = this.#host
    const [first, observer] = [this.#entry.target(), this.#entry.observer()]
    const address = path === undefined || first.address === undefined ? first.address : below(first.address, path)
    // In a shared session, all callers of an agent would be one.
    const isShared = first.isShared === true && !isAgent
    const server = new CalledServer({
      clock,
      transport,
      // A replica over HTTP takes the callers of another as it takes them after its own restart.
      holder: observer.localServer ? this.#runId : this.#host.runId,
      target: { ...first, address, isShared, timeoutMs: this.#timeoutMs },
      pods: () => this.#entry.target().pods ?? [],
      local: observer.localServer,
      common: () => this.#accounts.common,
      agent: isAgent ? new CalledAgent(this.#entry, this.#tasks) : undefined,
      api: () => observer.api,
      dialect: () => observer.dialect,
      onToolsChanged: () => observer.readSoon(),
      known: observer,
    })
    this.#current = { path, server }
    return server
  }
}
