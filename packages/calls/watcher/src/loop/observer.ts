/** Visits one target again and again: checks it, and reads its description when that is due. It knows no registry. */

import { backoffCeilingMs, type McpDialect, pause } from '@rollcall/client'
import type { Api, ServerLogins } from '@rollcall/serving'
import { askAgent, dependsOnCaller, WatcherAccess } from '@rollcall/serving'
import { withoutSecrets } from '@rollcall/upstream'
import { readWithLogin } from '../logins/reading.ts'
import { ApiProbe } from '../openapi/api-probe.ts'
import { check } from '../probes/check.ts'
import { ANSWERS } from '../probes/requests.ts'
import { type StdioOptions, StdioServer } from '../probes/stdio.ts'
import { type CheckResult, type Detection, isAlive, type Probe, type ProbeListener } from '../probes/types.ts'
import { UrlProbe } from '../probes/url-probe.ts'
import type { Target } from '../target.ts'
import { KnownServer } from './known-server.ts'
import { ReadingTimes } from './reading-times.ts'
import type { Shared } from './shared.ts'
import type { Verdict } from './verdict.ts'

export interface ObserverListener {
  readonly logins: ServerLogins
  onReading(detection: Detection): void
  /** The verdict has a further result. */
  onResult(result: CheckResult): void
  /** No request is under way. @param mayDescribe a later visit may still tell what the endpoint is. */
  onVisited(mayDescribe: boolean): void
}

/** A failure is confirmed sooner than the next regular check. */
const CONFIRM_MS = 2_000
/** For a server at which each failed reading has opened a session or started a process. */
const COSTLY_RETRY = { baseMs: 1_000, capMs: 60_000 }
/** A server that reports changes without pause is visited this often. */
const GAP_MS = 1_000
const NOT_CHECKED: CheckResult = { outcome: 'answers', cause: 'not checked' }

type Finding = Parameters<Verdict['add']>

/** The source knows that the target is down, so no check has to confirm it. */
const knownDown = (cause: string): Finding => [{ outcome: 'unreachable', cause }, { isCertain: true }]

/** Equal for two targets that one observer can serve, so that an edit of the others costs the server no reading. */
export const observedPart = (target: Target): string => {
  const { address, command, isSecretUrl, protocol, check, headers, publishesPrivateTools, timeoutMs, refreshMs } =
    target
  const reading = [
    address,
    command,
    target.internalHost,
    target.env,
    target.inheritsEnv,
    target.isUnread,
    target.cwd,
    isSecretUrl,
    protocol,
    headers,
    publishesPrivateTools,
    String(refreshMs),
    target.forCallers,
    target.callable?.login,
    target.openapi,
  ]
  return JSON.stringify([...reading, check, timeoutMs, command && callersOf(target)])
}

const callersOf = ({ callable, isShared }: Target): StdioOptions['callers'] =>
  callable && (isShared === true ? 'shared' : 'each')

/** A server may repeat its key anywhere in its description. Only the address at which an agent takes messages must keep it. */
const withoutKeys = (detection: Detection, { address, secrets }: Target): Detection => {
  const { agent, ...rest } = address === undefined ? detection : withoutSecrets(detection, secrets)
  return { ...rest, agent: agent && { ...agent, via: detection.agent?.via } }
}

export class Observer {
  readonly #shared: Shared
  readonly #verdict: Verdict
  readonly #listener: ObserverListener
  readonly #times: ReadingTimes
  readonly #probe: Probe | undefined
  readonly #known = new KnownServer()
  readonly #stop = new AbortController()
  /** Ends the checks and readings that are under way, and drops their results. */
  #requests = new AbortController()
  #calls: Promise<void> | undefined
  readonly #running: Promise<void>
  #target: Target
  #wake = new AbortController()
  /** The last reading, if the server demanded a login. */
  #login: { readonly result: CheckResult; readonly isOnlyForTools: boolean } | undefined
  #wasCostly = false
  #isVisiting = false
  /** A reading that runs beside the owner's check. */
  #reading: Promise<void> | undefined

  /** @param after the end of an earlier observer of this entry. */
  constructor(target: Target, shared: Shared, verdict: Verdict, listener: ObserverListener, after?: Promise<void>) {
    this.#target = target
    this.#shared = shared
    this.#verdict = verdict
    this.#listener = listener
    const { refreshMs } = shared.defaults
    // Unlike other plain servers, an API has tools that may change.
    this.#times = new ReadingTimes(shared.clock, target.refreshMs ?? (target.openapi && refreshMs), refreshMs)
    if (verdict.isUp === false) this.#times.onFailure()
    this.#probe = this.#probeOf(target)
    this.#running = Promise.resolve(after).then(() => this.#run())
  }

  /** Takes a target with the same `observedPart`. */
  change(target: Target): void {
    const isUrgent = (['down', 'intervalMs', 'startedMs', 'end'] as const).some(
      (key) => target[key] !== this.#target[key],
    )
    this.#target = target
    if (!isUrgent) return
    this.#wake.abort()
    if (target.down === undefined) return
    // The address of a removed container answers nothing, and its successor must not wait for the timeouts.
    this.#requests.abort()
    // The visit may still be waiting for its turn behind the checks of other targets.
    if (this.#isVisiting) this.#count(...knownDown(target.down))
  }

  get localServer(): StdioServer | undefined {
    return this.#probe instanceof StdioServer ? this.#probe : undefined
  }

  /** Of a server over HTTP, once it has been read. */
  get dialect(): McpDialect | undefined {
    return this.#probe instanceof UrlProbe ? this.#probe.dialect : undefined
  }

  /** Of an API, once its OpenAPI document has been read. */
  get api(): Api | undefined {
    return this.#probe instanceof ApiProbe ? this.#probe.api : undefined
  }

  readSoon(): void {
    if (this.#times.readsOnce) return
    this.#times.onChange()
    this.#wake.abort()
  }

  /** Unlike `readSoon`, it also counts for a server that is read only once: that reading may have had no login. */
  readAgain(): void {
    this.#times.onChange()
    this.#wake.abort()
  }

  onGreeting(name: string): void {
    if (this.#known.onGreeting(name)) this.readAgain()
  }

  get doubt(): Promise<string | undefined> | undefined {
    return this.#known.doubt
  }

  forgetServer(): void {
    this.#known.forget()
  }

  /** Resolves when no session and no local server is left. @param calls may still use the local server. */
  stop(calls?: Promise<void>): Promise<void> {
    this.#calls ??= calls
    this.#known.endDoubt()
    this.#stop.abort()
    this.#requests.abort()
    this.#wake.abort()
    return this.#running
  }

  get #timeoutMs(): number | undefined {
    return this.#target.timeoutMs ?? this.#shared.defaults.timeoutMs
  }

  /** For checks, which are made as nobody. */
  get #identity(): WatcherAccess | undefined {
    const { logins } = this.#listener
    return logins.target.forCallers && new WatcherAccess(logins)
  }

  #probeOf(target: Target): Probe | undefined {
    const { address, command, protocol, check, headers, isSecretUrl, publishesPrivateTools, isUnread, self } = target
    const { readsOnce } = this.#times
    const listener: ProbeListener = {
      onChange: () => this.readSoon(),
      onLoss: (wantsReading) => {
        if (wantsReading) this.#times.onLoss()
        this.#wake.abort()
      },
    }
    if (command !== undefined)
      return new StdioServer(command, {
        timeoutMs: this.#timeoutMs,
        listener,
        name: self === undefined ? [target.name, target.id].join(' ').trim() : undefined,
        callers: callersOf(target),
        ownEnv: target.env,
        inheritsEnv: target.inheritsEnv,
        cwd: target.cwd,
        secrets: target.secrets,
      })
    const requests = {
      headers,
      identity: this.#identity,
      internalHost: target.internalHost,
      timeoutMs: this.#timeoutMs,
    }
    if (address !== undefined && target.openapi !== undefined)
      return new ApiProbe(address, target.openapi, {
        ...requests,
        hasOwnCheck: check !== undefined,
        // Also a document that is to be read once needs one reading that succeeds.
        onChange: () => (this.api === undefined ? this.readAgain() : this.readSoon()),
      })
    if (address === undefined || ((protocol === 'http' || isUnread) && check !== undefined)) return undefined
    return new UrlProbe(address, {
      ...requests,
      kind: protocol,
      isSecretUrl,
      publishesPrivateTools,
      guessesPath: check === undefined,
      askAgent:
        check === undefined ? (agent, signal) => askAgent(agent, this.#target, this.#identity, signal) : undefined,
      onName: (name) => this.onGreeting(name),
      // A stream would keep a person's session open, also after they have disconnected.
      streams:
        readsOnce || isUnread || target.callable?.login ? undefined : { ...listener, take: this.#shared.takeStream },
    })
  }

  async #run(): Promise<void> {
    const { signal } = this.#stop
    const { clock } = this.#shared
    for (let isFirst = true; !signal.aborted; isFirst = false) {
      this.#wake = new AbortController()
      if (this.#requests.signal.aborted) this.#requests = new AbortController()
      this.#isVisiting = true
      await this.#visit(this.#requests.signal)
      this.#isVisiting = false
      if (signal.aborted) break
      if (this.#reading === undefined && !this.#requests.signal.aborted)
        this.#listener.onVisited(this.#probe !== undefined)
      const startMs = clock.monotonicMs()
      const delayMs = this.#delayMs(isFirst)
      await pause(clock, delayMs, this.#wake.signal)
      const gapMs = startMs + Math.min(delayMs, GAP_MS) - clock.monotonicMs()
      if (this.#wake.signal.aborted && this.#target.down === undefined && gapMs > 0) await pause(clock, gapMs, signal)
    }
    await Promise.all([this.#reading, this.#calls])
    await this.#probe?.close()
  }

  #delayMs(isFirst: boolean): number {
    const { failures, isUp } = this.#verdict
    const intervalMs = this.#target.intervalMs ?? this.#shared.defaults.intervalMs()
    if (this.#target.down !== undefined) return intervalMs
    if (failures > 0 && isUp) return Math.min(intervalMs, CONFIRM_MS)
    if (failures > 0 && this.#wasCostly) return backoffCeilingMs(this.#times.failures - 1, COSTLY_RETRY)
    // A server that has just been started soon answers.
    const soon = { baseMs: Math.max(250, Math.min(intervalMs / 40, 1_000)), capMs: intervalMs }
    if (failures > 0) return backoffCeilingMs((failures - 1) / 2, soon)
    // The second visit comes at a random time, which spreads all later ones.
    const nextMs = intervalMs * (isFirst ? Math.random() : 1)
    return this.#probe === undefined ? nextMs : Math.min(nextMs, this.#times.dueInMs)
  }

  async #visit(signal: AbortSignal): Promise<void> {
    const { down, check: own, headers, internalHost } = this.#target
    const [probe, times] = [this.#probe, this.#times]
    this.#wasCostly = false
    if (down !== undefined) this.#known.endDoubt()
    if (down !== undefined) return this.#judge(signal, ...knownDown(down))
    // Another server would pass a check too, so only a reading shows that the right one is back.
    if (probe !== undefined && this.#known.stranger !== undefined)
      return this.#judge(signal, await this.#read(probe, signal))
    if (own === undefined && probe !== undefined) return this.#askEndpoint(probe, signal)
    const options = { headers, identity: this.#identity, internalHost, timeoutMs: this.#timeoutMs, signal }
    if (typeof own !== 'object') await this.#judge(signal, NOT_CHECKED)
    else
      await this.#judge(
        signal,
        ...(await this.#timed(() => check(own, { ...options, headers: own.headers ?? headers }))),
      )
    const isDue = times.dueInMs === 0 || (times.isOutdated && this.#verdict.failures === 0)
    if (probe === undefined || this.#reading !== undefined) return
    if (isDue) await this.#besideChecks(this.#read(probe, signal), signal)
    else if ((this.#target.callable ?? this.#target.openapi) && times.wasRead && this.#verdict.failures === 0)
      await this.#besideChecks(this.#checkForCallers(probe, signal), signal)
  }

  /** The owner's check does not show whether a call could pass. A reading decides, once the endpoint answers otherwise than at the last. */
  async #checkForCallers(probe: Probe, signal: AbortSignal): Promise<void> {
    const [result] = await this.#check(probe, signal)
    const { failures } = this.#times
    const expected = this.#login?.isOnlyForTools === false ? 'needs_login' : 'answers'
    // A single failed reading proves nothing, so another follows.
    const hasChanged = failures === 0 ? result.outcome !== expected : failures === 1 || isAlive(result)
    if (hasChanged && !signal.aborted) await this.#read(probe, signal)
  }

  /** An endpoint that hangs must not delay a check of something else. */
  async #besideChecks(reading: Promise<unknown>, signal: AbortSignal): Promise<void> {
    const done = new AbortController()
    let isLate = false
    this.#reading = reading.then(() => {
      this.#reading = undefined
      done.abort()
      if (!isLate) return
      if (!signal.aborted) this.#listener.onVisited(true)
      this.#wake.abort()
    })
    await pause(this.#shared.clock, CONFIRM_MS, done.signal)
    isLate = true
  }

  /** The endpoint itself decides about its health. */
  async #askEndpoint(probe: Probe, signal: AbortSignal): Promise<void> {
    const times = this.#times
    if (times.wasRead && (times.dueInMs > 0 || this.#verdict.failures > 0)) {
      const [result, how] = await this.#check(probe, signal)
      const login = this.#login
      const isAdmittedNow = result.outcome === 'answers' && login?.isOnlyForTools === false
      const needsReading = isAlive(result)
        ? times.isOutdated || isAdmittedNow
        : result.outcome !== 'unreachable' || (result.status === 404 && times.dueInMs === 0)
      if (!needsReading)
        return this.#judge(signal, isAlive(result) && login?.isOnlyForTools ? login.result : result, how)
    }
    await this.#judge(signal, await this.#read(probe, signal))
  }

  /** A server whose callers log in is expected to refuse a check. */
  async #check(probe: Probe, signal: AbortSignal): Promise<[CheckResult, { silentMs: number }]> {
    const [result, how] = await this.#timed(() => probe.check(signal))
    return [this.#target.callable?.login && result.outcome === 'needs_login' ? ANSWERS : result, how]
  }

  #timed(check: () => Promise<CheckResult>): Promise<[CheckResult, { silentMs: number }]> {
    return this.#shared.checks(async () => {
      const startMs = performance.now()
      const result = await check()
      // Timers can fire a moment before their time.
      return [result, { silentMs: Math.ceil(performance.now() - startMs) + 1 }]
    })
  }

  async #read(probe: Probe, signal: AbortSignal): Promise<Detection> {
    this.#times.onStart()
    const { logins } = this.#listener
    const told = await this.#shared.readings(() =>
      dependsOnCaller(logins) ? readWithLogin(probe, logins, signal) : probe.read(signal),
    )
    const found = this.#ifKnown(withoutKeys(told, this.#target))
    if (signal.aborted) {
      // The reading is still due when the target returns.
      this.#times.onChange()
      return found
    }
    const isGreeted = found.transport !== undefined
    if (!isAlive(found)) await probe.close()
    const { outcome, cause, name } = found
    this.#wasCostly = isGreeted && !isAlive(found) && this.#target.check === undefined
    if (isAlive(found) && logins.kind === undefined)
      this.#login = outcome === 'needs_login' ? { result: { outcome, cause }, isOnlyForTools: !!name } : undefined
    this.#listener.onReading(this.#times.onResult(found))
    return found
  }

  /** A command, a container and a document in a file are what their owner says, whatever they call themselves. */
  #ifKnown(found: Detection): Detection {
    const { command, place, openapi } = this.#target
    if ((command ?? place) !== undefined || (openapi && 'file' in openapi.document)) return found
    this.#known.onReading(found)
    const { stranger } = this.#known
    if (stranger === undefined || !isAlive(found)) return found
    const down = knownDown(stranger)
    this.#count(...down)
    return down[0]
  }

  async #judge(signal: AbortSignal, ...found: Finding): Promise<void> {
    if (signal.aborted) return
    this.#count(...found)
    // A local server that hangs is started again by the next reading.
    if (this.#verdict.isUp === false && this.#target.check === undefined) await this.#probe?.close()
  }

  #count(...[result, how]: Finding): void {
    this.#verdict.add(result, how)
    if (!isAlive(result)) this.#times.onFailure()
    this.#listener.onResult(result)
  }
}
