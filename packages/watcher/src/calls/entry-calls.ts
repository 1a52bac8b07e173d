/** Takes the calls of one entry, for as long as its owner offers it. Both ways of calling share its sessions and limits. */
import { type Entity, pause, systemClock } from '@rollcall/client'
import {
  type CallResult,
  type CarriedRequest,
  calledTool,
  carriedDenial,
  type EntityId,
  type Failure,
  fail,
  isListening,
  isRequest,
  type JsonObject,
  type LoginRequest,
  NO_ROOM,
  offerDenial,
  Permit,
  parseDeveloperId,
  type Result,
} from '@rollcall/protocol'
import { LruMap } from '@rollcall/utils'
import { CalledAgent } from '../agents/called-agent.ts'
import { AgentTasks } from '../agents/tasks.ts'
import type { WatcherCall } from '../event.ts'
import type { Access } from '../logins/access.ts'
import type { ServerLogins } from '../logins/server-logins.ts'
import type { Description } from '../loop/description.ts'
import type { Observer } from '../loop/observer.ts'
import type { Shared } from '../loop/shared.ts'
import { below } from '../probes/url-probe.ts'
import type { Target } from '../target.ts'
import { Accounts } from './accounts.ts'
import { CalledServer } from './called-server.ts'
import { CarriedCalls } from './carried-calls.ts'
import { NO_SESSION, published } from './failures.ts'
import { logged } from './logged.ts'
import { obstacleOfAgent } from './offer.ts'
import type { Offer } from './offered.ts'
import { permitOfAgent } from './permitted.ts'
import { Places } from './places.ts'
import { IDLE_MS, Seats, type Wish } from './seats.ts'
import { ToolCalls, windowOf } from './tool-calls.ts'
import type { Callee, IncomingCall, IncomingRequest, TunnelOwner } from './tunnels.ts'

/** The entry, as of now. */
export interface CalledEntry {
  readonly id: EntityId
  readonly owner: TunnelOwner
  readonly logins: ServerLogins
  target(): Target
  description(): Description
  observer(): Pick<Observer, 'localServer' | 'dialect' | 'readSoon' | 'readWithNewLogin'>
  /** Returns why it takes no calls. */
  trouble(): string | undefined
  /** The server shows its tools only to the login of its owner, who has not published them. Undefined until that is known. */
  hasPrivateTools(): boolean | undefined
  onCall(call: WatcherCall): void
}

/** The sessions at one address or command. */
interface Sessions {
  readonly path: string | undefined
  readonly isAgent: boolean
  readonly server: CalledServer
  readonly seats: Seats
  readonly tools: ToolCalls
  readonly carried: CarriedCalls
}

const PASSED_MAX = 10_000
const PRIVATE_TOOLS = fail('forbidden', 'the server marks its tools as private, and its owner has not published them')
const UNKNOWN_KIND = fail('agent_offline', 'it has not yet answered as an MCP server')
const AT_OTHER = fail('rate_limited', 'this caller has its session at another instance')

export class EntryCalls implements Callee {
  readonly #shared: Pick<Shared, 'clock' | 'defaults' | 'tunnels' | 'logins'>
  readonly #entry: CalledEntry
  readonly #open = new Set<Promise<unknown>>()
  /** Answers and cancellations have places of their own, because the calls wait for them. */
  readonly #places = {
    calls: new Places('calls', 128, 256),
    notices: new Places('notifications', 128, 256),
    streams: new Places('streams', 1_000, 2_000),
  }
  /** When each caller was last passed to another instance. It must stay there, also when there is room here again. */
  readonly #passed = new LruMap<string, number>(PASSED_MAX)
  /** They outlive the sessions, because a change of a header or a timeout does not end them at the agent. */
  readonly #tasks: AgentTasks
  #accounts: Accounts | undefined
  #sessions: Sessions | undefined
  #retired: Promise<void> = Promise.resolve()
  #withdraw: (() => void) | undefined

  constructor(shared: Pick<Shared, 'clock' | 'defaults' | 'tunnels' | 'logins'>, entry: CalledEntry) {
    this.#shared = shared
    this.#entry = entry
    this.#tasks = new AgentTasks(entry.id, shared.clock)
  }

  /** Only the record tells the team of an instance that has a secret. Returns false if it has none. */
  offer({ developer_id: developer }: Entity): boolean {
    const { id, owner, logins } = this.#entry
    const team = parseDeveloperId(String(developer))
    if (team === undefined) return false
    this.#accounts ??= new Accounts({
      instance: id,
      team,
      logins,
      store: this.#shared.logins,
      clock: this.#shared.clock,
      seats: () => this.#sessions?.seats,
      onReaderChange: () => this.#entry.observer().readWithNewLogin(),
    })
    this.#withdraw ??= this.#shared.tunnels.offer(
      team,
      id,
      owner,
      logged(this, (call) => this.#entry.onCall(call)),
    )
    return true
  }

  /** Gives running calls the time of a drain, and ends all sessions. Later calls open new ones. */
  retire(): Promise<void> {
    const sessions = this.#sessions
    this.#sessions = undefined
    const drained = new AbortController()
    void Promise.allSettled(this.#open).then(() => drained.abort())
    const closed = pause(systemClock, this.#shared.defaults.drainMs, drained.signal).then(() => {
      sessions?.server.stop()
      return sessions?.seats.close()
    })
    this.#retired = this.#retired.then(() => closed)
    return this.#retired
  }

  stop(): Promise<void> {
    this.#withdraw?.()
    this.#accounts?.stop()
    return this.retire().then(() => this.#tasks.stop())
  }

  async call(call: IncomingCall): Promise<Result<CallResult>> {
    const { tool, teams, uri, caller } = call.request
    const offer = this.#offered()
    if ('code' in offer) return offer
    if (uri !== undefined && offer.callable.resources !== true)
      return fail('forbidden', 'its owner offers only its tools')
    const access = this.#accounts?.accessOf(call.request)
    const denial =
      offerDenial(offer.callable, uri === undefined ? tool : undefined, teams) ?? access?.refusal ?? this.#trouble()
    if (denial !== undefined) return denial
    const { tools } = this.#current()
    const result = await this.#within('calls', caller, windowOf(call.request), () => tools.call({ ...call, access }))
    // A local server has told its own reader.
    if (!result.ok && result.code === 'tool_changed' && offer.command === undefined) this.#entry.observer().readSoon()
    return result.ok ? result : published(result, withSecretsOf(access, offer))
  }

  async carry(incoming: IncomingRequest): Promise<Failure | undefined> {
    const { request } = incoming
    const offer = this.#offered()
    if ('code' in offer) return offer
    // It could turn out to be an agent, for which defaults do not count.
    const isUnknown = offer.isCallableByDefault === true && !this.#entry.description().isMcp
    const trouble = this.#trouble() ?? (isUnknown ? UNKNOWN_KIND : undefined)
    const access = this.#accounts?.accessOf(request)
    // The watcher answers all other requests for an agent by itself.
    const needsLogin = this.#entry.description().agent === undefined || calledTool(request.message) !== undefined
    const denial =
      carriedDenial(offer.callable, request) ??
      (needsLogin ? access?.refusal : undefined) ??
      (trouble && request.session ? NO_SESSION : trouble)
    if (denial !== undefined) return denial
    const { carried } = this.#current()
    // A stream can outlive the offer with which it began.
    const permit = this.#permitOf(request)
    const latest = (): Offer => ({
      ...withSecretsOf(access, offer),
      permit,
      callable: this.#entry.target().callable ?? offer.callable,
    })
    const isAllowed = (): boolean =>
      !isListening(request) || offerDenial(latest().callable, undefined, request.teams) === undefined
    const write: IncomingRequest['write'] = (piece) => (isAllowed() ? incoming.write(piece) : undefined)
    const serve = (): Promise<Failure | undefined> => carried.serve({ ...incoming, write, access }, latest)
    const failure = await this.#within(kindOf(request), request.caller, carried.wishOf(request), serve)
    return failure && published(failure, withSecretsOf(access, offer))
  }

  async logIn(request: LoginRequest): Promise<Result<JsonObject>> {
    const [offer, accounts] = [this.#offered(), this.#accounts as Accounts]
    if ('code' in offer) return offer
    // Whoever is no longer allowed can still end a login, and the team connects so that the tools can be read.
    const isFree = request.step === 'show' || request.step === 'end' || accounts.isMember(request)
    const denial = isFree ? undefined : offerDenial(offer.callable, undefined, request.teams)
    const result = denial ?? (await this.#within('calls', request.caller, undefined, () => accounts.logIn(request)))
    return result.ok ? result : published(result, offer)
  }

  #permitOf({ permit }: CarriedRequest): Permit | undefined {
    const { agent } = this.#current().server
    return agent && permit?.approved ? permitOfAgent(permit.approved, agent.tools()) : permit && new Permit(permit)
  }

  /** The node has checked the record, but that may be older than what the owner says now. */
  #offered(): Offer | Failure {
    const target = this.#entry.target()
    const { agent } = this.#entry.description()
    if (target.callable === undefined || (agent && obstacleOfAgent(target, agent)))
      return fail('forbidden', 'its owner has not made it callable')
    return this.#entry.hasPrivateTools() ? PRIVATE_TOOLS : (target as Offer)
  }

  #trouble(): Failure | undefined {
    const unread = this.#entry.hasPrivateTools() === undefined ? 'its tools have not been read yet' : undefined
    const trouble = this.#entry.trouble() ?? unread
    return trouble === undefined ? undefined : fail('agent_offline', trouble)
  }

  /** Runs work within the limits. A caller that has nothing to lose here is told to try another instance if there is no room. */
  async #within<T extends object | undefined>(
    kind: 'calls' | 'notices' | 'streams',
    caller: string,
    wish: Wish | undefined,
    work: () => Promise<T>,
  ): Promise<T | Failure> {
    const nowMs = this.#shared.clock.monotonicMs()
    const seat = wish && this.#sessions?.seats.find(wish)
    const isFree = seat === undefined ? wish?.isPinned !== true : seat.opened?.channel.isStateful === false
    const key = `${caller}\n${wish?.name}`
    const wasPassed =
      seat === undefined && wish?.hasOthers && nowMs - (this.#passed.get(key) ?? Number.NEGATIVE_INFINITY) < IDLE_MS
    const refusal = wasPassed ? AT_OTHER : this.#places[kind].refusal(caller)
    const running = refusal === undefined ? this.#places[kind].during(caller, work) : Promise.resolve(refusal)
    if (kind === 'calls') this.#open.add(running)
    const result: T | Failure = await running.finally(() => this.#open.delete(running))
    if (!isFree || result === undefined || !('code' in result) || result.code !== 'rate_limited') return result
    if (wish?.hasOthers) this.#passed.set(key, nowMs)
    return { ...result, details: NO_ROOM }
  }

  #current(): Sessions {
    const { path, agent } = this.#entry.description()
    const [known, isAgent] = [this.#sessions, agent !== undefined]
    if (known !== undefined && (path !== known.path || isAgent !== known.isAgent)) void this.retire()
    this.#sessions ??= this.#sessionsAt(path, isAgent)
    return this.#sessions
  }

  #sessionsAt(path: string | undefined, isAgent: boolean): Sessions {
    const { clock, defaults } = this.#shared
    const [first, observer] = [this.#entry.target(), this.#entry.observer()]
    const address = path === undefined || first.address === undefined ? first.address : below(first.address, path)
    // In a shared session, all callers of an agent would be one.
    const isShared = first.isShared === true && !isAgent
    const fixed = { ...first, address, isShared, timeoutMs: first.timeoutMs ?? defaults.timeoutMs }
    const local = observer.localServer
    const server = new CalledServer({
      target: () => ({ ...fixed, pods: this.#entry.target().pods }),
      local,
      common: this.#accounts?.common,
      agent: isAgent ? new CalledAgent(this.#entry, this.#tasks) : undefined,
      dialect: () => observer.dialect,
      onToolsChanged: () => observer.readSoon(),
    })
    const seats = new Seats(clock, local === undefined || isShared ? 'sessions' : 'processes')
    return {
      path,
      isAgent,
      server,
      seats,
      tools: new ToolCalls(server, seats, clock),
      carried: new CarriedCalls(server, seats),
    }
  }
}

/** An error of the server may quote the caller's credential, as it may the owner's. */
const withSecretsOf = (access: Access | undefined, offer: Offer): Offer =>
  access === undefined ? offer : { ...offer, secrets: [...(offer.secrets ?? []), ...access.secrets] }

const kindOf = (request: CarriedRequest): 'calls' | 'notices' | 'streams' => {
  if (isListening(request)) return 'streams'
  return request.message !== undefined && isRequest(request.message) ? 'calls' : 'notices'
}
