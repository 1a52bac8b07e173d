/** Joins the two halves of the loop for one target: what the observer sees is what the publisher tells the registry. */

import type { Entity } from '@rollcall/client'
import { CallHealth, NO_CONNECTION } from '@rollcall/client/node'
import { type CallObstacle, entityIdOf, type JsonObject, parseDeveloperId, taskKeyText } from '@rollcall/protocol'
import { REFUSES_LOGIN, ServedInstance, ServerLogins, withoutOwnersSecrets } from '@rollcall/serving'
import type { WatcherEvent } from '../event.ts'
import { adviceOnOffer, adviceOnService } from '../offers/advice.ts'
import { Obstacles, verdictOfObstacle } from '../offers/obstacles.ts'
import { obstacleOfAgent } from '../offers/offer.ts'
import { secretInReach } from '../offers/secret-paths.ts'
import { Description } from '../probes/description.ts'
import { type CheckResult, type Detection, isAlive } from '../probes/types.ts'
import { checksServer, hasLogin, type Target } from '../target.ts'
import { adviceOnCheck, adviceOnReading, adviceOnStart, gapOf } from './advice.ts'
import { Observer, observedPart } from './observer.ts'
import { Publisher } from './publisher.ts'
import type { RecordRules, Written } from './record-writer.ts'
import type { Shared } from './shared.ts'
import { Standing } from './standing.ts'
import { Verdict } from './verdict.ts'

/** A server that is still starting has this long to tell its name before it is listed under its address. */
const NAME_WAIT_MS = 10_000

const LACKS_DEVELOPER =
  "a team's token or --developer-key has no effect: an entry that was registered without it gets no owner; deregister it first"

const PUBLISHED_KEY =
  'its key was published in its URL before, so every reader of the registry may have it; replace the key at the server'

/** Kinds of problems. The same text is reported again only after its kind had none. */
type Topic = 'reading' | 'check' | 'gap' | 'registry' | 'offer' | 'start' | 'key' | 'calls'

/** Equal for two targets whose callers can keep their sessions. */
const sessionPart = (target: Target): string =>
  `${observedPart(target)} ${target.isShared} ${target.callable === undefined} ${target.callable?.roots}`

export class Entry {
  readonly publisher: Publisher
  readonly #shared: Shared
  readonly #verdict = new Verdict()
  readonly #problems: Partial<Record<Topic, string | undefined>> = {}
  readonly #standing: Standing
  readonly #callHealth: CallHealth
  readonly #startMs: number
  readonly #rules: RecordRules
  readonly #logins: ServerLogins
  /** Takes it out of its tunnel. Present once it was offered, or has turned out to have no tunnel. */
  #withdraw: (() => void) | undefined
  /** Present once the registry has it as callable. */
  #calls: ServedInstance | undefined
  #hasPrivateTools: boolean | undefined
  /** Of the latest reading that had any to give. */
  #notes: readonly string[] = []
  /** The record has tools. */
  #hasTools = false
  #obstacles = new Obstacles()
  /** The one for which a write was asked last. */
  #obstacle: CallObstacle | undefined
  #isStopped = false
  #target: Target
  #observer: Observer
  #description = new Description()
  #name: string
  #cause: string | undefined
  #isUp: boolean | undefined
  /** Why its callers could read secrets of the watcher. */
  #secretInReach: string | undefined
  /** The endpoint had its chance to describe itself, so that one write suffices. */
  #isReady = false
  #isStale = true
  /** The verdict for which a write was asked last. */
  #verdictText = 'null'
  /** No write is due for anything else, so that its outcome is no news. */
  #isOnlyVerdict = false

  /** @param after the deregistration of an earlier entry with this key. */
  constructor(target: Target, rules: RecordRules, shared: Shared, after?: Promise<void>) {
    this.#target = target
    this.#shared = shared
    this.#rules = rules
    this.#name = target.name
    this.#standing = new Standing(target)
    this.#callHealth = target.self?.callHealth ?? new CallHealth(shared.clock)
    this.#callHealth.subscribe(() => this.#onCallHealth())
    this.#startMs = shared.clock.monotonicMs()
    this.#logins = new ServerLogins({
      store: shared.logins,
      clock: shared.clock,
      target: () => this.#target,
      path: () => this.#description.path,
      onReaderChange: () => this.#observer.readAgain(),
    })
    this.publisher = new Publisher(
      rules,
      shared,
      {
        target: () => this.#published(),
        described: () => this.#description.value,
        isUp: () => this.#isUp,
        isStopped: () => this.#standing.isStopped(this.#target),
        verdict: () => this.#verdictJson(),
        health: () => this.#health(),
        onWritten: (written) => this.#onWritten(written),
        warn: (problem) => this.#emit('problem', problem),
      },
      after,
    )
    this.#observer = this.#observe()
    for (const warning of target.warnings) this.#emit('problem', warning)
    this.#checkPaths()
  }

  get team(): string | undefined {
    return this.#target.team
  }

  get name(): string {
    return this.#name
  }

  change(target: Target): void {
    const before = this.#target
    this.#target = target
    if (this.#standing.change(before, target, this.#shared.clock.wallMs())) {
      this.#verdict.restart()
      // The new program must not become active with the tools of the old one.
      this.#isReady = false
      this.#observer.forgetServer()
      this.#callHealth.reset()
    }
    for (const warning of target.warnings) if (!before.warnings.includes(warning)) this.#emit('problem', warning)
    this.#checkPaths()
    this.#isStale ||=
      JSON.stringify([target.fields, target.tools, target.callable, target.isCallableByDefault]) !==
      JSON.stringify([before.fields, before.tools, before.callable, before.isCallableByDefault])
    const retired = sessionPart(target) === sessionPart(before) ? undefined : this.#calls?.retire()
    if (observedPart(target) === observedPart(before)) this.#observer.change(target)
    else {
      this.#description = new Description()
      this.#hasPrivateTools = undefined
      this.#obstacles = new Obstacles()
      this.#isReady = false
      this.#isStale = true
      this.#callHealth.reset()
      this.#observer = this.#observe(this.#observer.stop(retired))
    }
    this.#publish()
  }

  /** Resolves when no request is under way. */
  async stop(): Promise<void> {
    this.#isStopped = true
    this.#withdraw?.()
    await Promise.all([this.#observer.stop(this.#calls?.stop()), this.publisher.stop()])
  }

  #observe(after?: Promise<void>): Observer {
    const listener = {
      logins: this.#logins,
      onReading: (detection: Detection) => this.#onReading(detection),
      onResult: (result: CheckResult) => this.#onResult(result),
      onVisited: (mayDescribe: boolean) => {
        const waitedMs = this.#shared.clock.monotonicMs() - this.#startMs
        this.#isReady ||= this.#target.fields.name !== undefined || !mayDescribe || waitedMs > NAME_WAIT_MS
        this.#checkPaths()
        this.#publish()
      },
    }
    return new Observer(this.#target, this.#shared, this.#verdict, listener, after)
  }

  /** Links change and nodes start while the watcher runs, so each visit looks again. */
  #checkPaths(): void {
    const target = this.#target
    const problem = target.command && target.callable && secretInReach(target, this.#shared.secretPaths)
    if (problem !== undefined && problem !== this.#secretInReach) this.#emit('problem', problem)
    this.#secretInReach = problem
  }

  /** A write ends with an announcement, so that a changed address is listed before its first heartbeat. */
  #publish(): void {
    if (!this.#isReady) return
    const before = this.#obstacle
    this.#obstacle = this.#obstacleNow()
    const verdictText: string = JSON.stringify(this.#verdictJson()) ?? this.#verdictText
    const hasNewVerdict = verdictText !== this.#verdictText || this.#obstacle !== before
    this.#verdictText = verdictText
    if (this.#isStale || hasNewVerdict) {
      this.#isOnlyVerdict = !this.#isStale && (this.#isOnlyVerdict || !this.publisher.isWriting)
      this.publisher.write()
    }
    if (!this.#isStale) this.publisher.announce()
    this.#isStale = false
  }

  #obstacleNow(): CallObstacle | undefined {
    if (this.#secretInReach) return 'reads_secrets'
    const ofChecks = this.#obstacles.of(this.#logins, this.#hasPrivateTools, this.#hasTools)
    // A server can take a login for its lists, and refuse it for calls.
    const isRefused = this.#callHealth.fault?.cause === REFUSES_LOGIN
    return ofChecks ?? (isRefused ? (hasLogin(this.#target) ? 'login_refused' : 'login_missing') : undefined)
  }

  #onCallHealth(): void {
    if (this.#isStopped) return
    const { fault } = this.#callHealth
    this.#note('calls', fault && `it is failing, and gets callers only if no other instance is healthy: ${fault.cause}`)
    // A check soon shows whether the server is gone, or whether another one has taken its place.
    if (fault === NO_CONNECTION) this.#observer.readSoon()
    this.#publish()
  }

  #published(): Target {
    const [target, obstacle] = [this.#target, this.#obstacle]
    return obstacle && target.callable ? { ...target, callable: { ...target.callable, obstacle } } : target
  }

  #verdictJson(): ReturnType<Standing['verdictOf']> {
    const ofCheck = this.#standing.verdictOf(this.#target, this.#isUp, this.#cause)
    if (this.#isUp !== true || this.#standing.isStopped(this.#target)) return ofCheck
    const { fault, verdict } = this.#callHealth
    return (fault && verdict) ?? verdictOfObstacle(this.#obstacle, this.#hasTools) ?? verdict ?? ofCheck
  }

  #health(): JsonObject | undefined {
    const { self } = this.#target
    const problem = this.#problems.registry ?? this.#problems.gap
    if (this.#cause === undefined) return undefined
    return {
      check: this.#cause,
      ...(problem && { [self === undefined ? 'problem' : 'tools']: problem }),
    }
  }

  #onReading(detection: Detection): void {
    const target = this.#target
    const { self } = target
    const { kind, outcome, tools } = detection
    this.#obstacles.onReading(detection)
    this.#note('reading', adviceOnReading(detection, target))
    if (outcome === 'answers' && !target.isUnread) this.#note('gap', gapOf(detection, target))
    const variables = { ownEnv: { ...target.env, ...target.forCallers?.env }, inheritsEnv: target.inheritsEnv }
    this.#note('start', target.command && adviceOnStart(detection, variables, target.optionNames.env))
    this.#isReady ||= target.fields.name === undefined && (isAlive(detection) || kind !== undefined)
    if (!isAlive(detection)) return
    for (const note of detection.notes ?? [])
      if (!this.#notes.includes(note)) this.#emit('problem', withoutOwnersSecrets(note, target))
    this.#notes = detection.notes ?? this.#notes
    if (tools !== undefined) this.#hasPrivateTools = detection.hasPrivateTools === true
    this.#note('offer', adviceOnOffer(detection, target))
    if (target.isUnread === true) return
    const hasChanged = this.#description.add(detection)
    if (hasChanged && tools !== undefined) self?.listener.onFound(detection)
    this.#isStale ||= hasChanged || this.#problems.registry !== undefined
  }

  #onResult(result: CheckResult): void {
    // Checks have no login, so they say nothing about that of a caller.
    if (this.#target.check === undefined && this.#logins.kind === undefined) this.#obstacles.onCheck(result)
    const advice = adviceOnCheck(result, this.#target)
    if (advice === undefined || withoutOwnersSecrets(advice, this.#target) !== this.#problems.reading)
      this.#note('check', advice)
    this.#cause = withoutOwnersSecrets(result.cause, this.#target)
    const isUp = this.#verdict.isUp === true
    if (isUp !== (this.#isUp ?? true)) this.#emit(isUp ? 'up' : 'down', isUp ? undefined : this.#cause)
    this.#isUp = isUp
    this.#standing.onResult(this.#target, isUp)
    // A server that comes back after a failure has restarted.
    if (!isUp) this.#callHealth.reset()
    else if (isAlive(result) && this.#target.check !== 'none')
      this.#callHealth.onPassedCheck(checksServer(this.#target))
    // Neither a reading that follows nor a write that fails may delay a goodbye.
    if (!isUp) this.publisher.announce()
    // A new description is written at the end of the visit.
    if (isUp || !this.#isStale) this.#publish()
  }

  #onWritten({ outcome, entity, problem, lacksDeveloper, hasPublishedKey }: Written): void {
    this.#name = entity.name ?? this.#name
    this.#standing.onFirstWrite(outcome === 'registered' || entity.inactive_reason === 'stopped')
    if (outcome === 'registered' || (outcome === 'updated' && !this.#isOnlyVerdict)) this.#emit(outcome)
    // An earlier run has left it.
    if (this.#isUp === undefined && entity.verdict !== undefined) this.#verdictText = JSON.stringify(entity.verdict)
    this.#isOnlyVerdict &&= this.publisher.isDue
    this.#note('registry', problem)
    this.#note('key', hasPublishedKey ? PUBLISHED_KEY : undefined)
    if (lacksDeveloper && this.team === undefined) this.#shared.emit({ kind: 'problem', detail: LACKS_DEVELOPER })
    if (this.#target.callable !== undefined && this.#withdraw === undefined && !this.#isStopped)
      this.#offer(entity, outcome === 'registered')
    this.#hasTools = (entity.tools_count ?? 0) > 0
    if (this.#obstacle === 'login_awaited' && this.#hasTools && !this.#isStopped) this.#publish()
  }

  #offer(entity: Entity, isNew: boolean): void {
    const { watcher, signer, token, serviceKey = signer } = this.#rules
    const { id } = this.publisher
    if (!isNew && this.#logins.kind !== undefined && entity.tools_count) this.#shared.logins?.warnIfMissing()
    // Only the record tells the team of an instance that has a secret.
    const team = parseDeveloperId(String(entity.developer_id))
    this.#withdraw = () => undefined
    if (team === undefined) return this.#emit('problem', 'callable has no effect: it needs the token of a team')
    this.#calls = new ServedInstance(this.#shared, {
      id,
      team,
      logins: this.#logins,
      callHealth: this.#callHealth,
      taskKey: serviceKey.sign(taskKeyText(String(entity.service_id))),
      target: () => this.#target,
      description: () => this.#description,
      observer: () => this.#observer,
      onCall: (call) =>
        this.#emit(
          'call',
          `${call.caller} called ${call.tool}: ${call.outcome} after ${call.duration_ms} ms, id ${call.id ?? 'unknown'}`,
          call,
        ),
      reportEnds: (ends) => this.#shared.registry.ask(signer, (client) => client.reportTaskEnds(id, ends), token),
      warn: (problem) => this.#emit('problem', problem),
      isOffered: () => !(this.#description.agent && obstacleOfAgent(this.#target, this.#description.agent)),
      readsSecrets: () => this.#secretInReach !== undefined,
      trouble: () => (this.#isUp === false ? this.#cause : undefined),
      hasPrivateTools: () => hasLogin(this.#target) && !this.#target.publishesPrivateTools && this.#hasPrivateTools,
    })
    const owner = { id: watcher ? entityIdOf('agent', watcher.publicKey) : id, signer: watcher ?? signer, token }
    this.#withdraw = this.#shared.tunnels.offer(team, id, owner, this.#calls)
    const isLocal = this.#target.command !== undefined
    if (!isLocal && !isNew) return
    // A token that may not read gets no advice.
    const advised = adviceOnService(this.#shared.registry.clientOf(undefined, token), entity, { isLocal, isNew })
    void Promise.allSettled([advised.then((texts) => texts.map((text) => this.#emit('problem', text)))])
  }

  #note(topic: Topic, text: string | undefined): void {
    const problem = text && withoutOwnersSecrets(text, this.#target)
    if (problem !== undefined && problem !== this.#problems[topic]) this.#emit('problem', problem)
    this.#problems[topic] = problem
  }

  #emit(kind: WatcherEvent['kind'], detail?: string, call?: WatcherEvent['call']): void {
    const { id } = this.#target
    const name = id === '' ? this.#name : `${this.#name} (${id})`
    this.#shared.emit({
      kind,
      name,
      entity_id: this.publisher.id,
      ...(detail === undefined ? {} : { detail }),
      ...(call && { call }),
    })
  }
}
