/**
 * A local MCP server, and its processes. The one that is checked runs from the first reading until `close`, and the next reading
 * starts it again after a failure.
 *
 * If each caller gets a process of its own, none is kept for the checks: it would cost as much memory again, and could hold a lock
 * that the caller's needs. The callers' processes then prove that the server works, and without them it is started now and then.
 */
import { createHash } from 'node:crypto'
import { EventEmitter, once } from 'node:events'
import { basename } from 'node:path'
import { backoffCeilingMs, EndpointFault, pause, reasonOf, systemClock } from '@rollcall/client'
import { announcesSkills, type Json, type McpMessage } from '@rollcall/protocol'
import { atMost, type LocalServer, type Opening } from '@rollcall/serving'
import type { Listed } from '@rollcall/upstream'
import {
  BrokenSource,
  type Channel,
  following,
  GreetedTwice,
  type GreetingOptions,
  type Identity,
  isToolsChange,
  listTools,
  McpClient,
  PipeChannel,
  type ProcessOptions,
  ProcessPipe,
  untilAborted,
  withoutSecrets,
} from '@rollcall/upstream'
import { LruMap } from '@rollcall/utils'
import { describeServer } from './fields.ts'
import { LateTools } from './late-tools.ts'
import { ANSWERS, failed, probe } from './requests.ts'
import { isBusy, provesLife } from './stdio-life.ts'
import {
  type CheckResult,
  type Detection,
  isAlive,
  type Probe,
  type ProbeListener,
  type ProbeOptions,
} from './types.ts'

export interface StdioOptions extends ProcessOptions, Pick<ProbeOptions, 'timeoutMs'> {
  /** `shared`: callers use the process that is checked. `each`: every session has its own. */
  readonly callers?: 'shared' | 'each' | undefined
  readonly listener?: ProbeListener | undefined
}

/** `npx` and `uvx` may have to download the server first. The time doubles whenever it was too short. */
export const START_MS = 60_000
export const START_MS_MAX = 600_000
/** A server that exits sooner, and not for the first time, waits longer and longer for its next start. */
const STABLE_MS = 60_000
const RESTART = { baseMs: 2_000, capMs: 60_000 }
/** A server that nobody uses is started at each reading of its tools, and at least this often. */
const UNUSED_MS = 600_000
/** A new call waits this long for the restart of a shared process, and can then go to another instance. */
const RESTARTING_MS = 10_000
const LISTS_MAX = 64
/** Some servers compute a default at each start, so that every process has another list. Within this time, the refresh finds it. */
const OTHER_LIST_MS = 300_000

export class StdioServer implements Probe, LocalServer {
  readonly #command: readonly string[]
  readonly #options: StdioOptions
  /** Arguments may be secrets, so only this is published. */
  readonly #program: string
  /** Processes that are being ended. The next one may need what they hold. */
  readonly #ending = new Set<Promise<void>>()
  /** Hashes of the first lists that processes have given. Another one means that the server may have changed on disk. */
  readonly #lists = new LruMap<string, true>(LISTS_MAX)
  readonly #events = new EventEmitter<{ read: [PromiseSettledResult<Detection>] }>().setMaxListeners(0)
  readonly #lateTools = new LateTools(() => void this.close())
  #checked: McpClient | undefined
  #reading: Promise<unknown> | undefined
  /** The latest reading, while it stands in for a running process. */
  #found: { readonly detection: Detection; readonly atMs: number } | undefined
  /** The latest process has failed to load its source, so those that still run prove nothing. */
  #isBroken = false
  /** The shared process is to end after its running calls. */
  #restarting: Promise<unknown> | undefined
  /** The latest reading has failed while processes of callers ran, so the one before it still counts. */
  #hasFailedBesideOthers = false
  #hasOtherList = false
  #otherListAtMs = Number.NEGATIVE_INFINITY
  #callers = 0
  /** Whether it speaks the revision without a handshake, and whether only that. Undefined until it has been asked. */
  #stateless: 'no' | 'too' | 'only' | undefined
  #hasSkills = false
  #lateStarts = 0
  #earlyExits = 0
  #notBeforeMs = 0

  constructor(command: readonly string[], options: StdioOptions) {
    this.#command = command
    this.#options = options
    this.#program = basename(command[0] ?? '')
  }

  /** The session of the process that is checked, while that runs. */
  get running(): McpClient | undefined {
    return this.#checked?.channel.ended.aborted === false ? this.#checked : undefined
  }

  get needsHandshake(): boolean {
    return this.#stateless === 'no'
  }

  get hasSkills(): boolean {
    return this.#hasSkills
  }

  get #startMs(): number {
    const baseMs = this.#options.timeoutMs ?? START_MS
    return Math.max(baseMs, Math.min(baseMs * 2 ** this.#lateStarts, START_MS_MAX))
  }

  async read(stop?: AbortSignal, identity?: Identity): Promise<Detection> {
    const reading = this.#options.callers === 'each' ? this.#readBriefly(stop, identity) : this.#read(stop, identity)
    this.#reading = Promise.allSettled([reading]).then(([read]) => this.#events.emit('read', read))
    return reading
  }

  async check(stop?: AbortSignal): Promise<CheckResult> {
    const [session, found] = [this.running, this.#found]
    if (this.#options.callers === 'each' && found !== undefined && !this.#isBroken)
      if (this.#callers > 0 || performance.now() - found.atMs < UNUSED_MS) return ANSWERS
    // This outcome leads to a reading, which starts the server.
    if (session === undefined)
      return failed(
        'not_mcp',
        this.#program,
        this.#checked ? reasonOf(this.#checked.channel.ended.reason) : 'has exited',
      )
    if (isBusy(session)) return ANSWERS
    const result = await this.#ask(this.#options.timeoutMs, stop, (signal) => provesLife(session, signal))
    return isBusy(session) ? ANSWERS : result
  }

  async close(): Promise<void> {
    const checked = this.#checked
    this.#checked = undefined
    await checked?.channel.close()
  }

  async restart(drained: Promise<unknown>, readAgain: () => void): Promise<string | undefined> {
    const isShared = this.#options.callers === 'shared'
    // Calls that take long need not delay the new list, unless they use the very process that is read.
    const free = isShared ? drained : Promise.race([drained, pause(systemClock, RESTART.baseMs)])
    this.#restarting = free.then(() => this.#reading).then(() => this.close())
    await this.#restarting
    const read = async (): Promise<Detection | undefined> => {
      this.#hasOtherList = true
      this.#notBeforeMs = 0
      readAgain()
      return (await once(this.#events, 'read'))[0].value
    }
    const early = await read()
    // A process that still runs a call may hold what the new one needs.
    const found = this.#hasFailedBesideOthers ? await drained.then(read) : early
    return found && !isAlive(found) ? found.cause : this.#isBroken ? `${this.#program} exits at its start` : undefined
  }

  async shared(signal: AbortSignal): Promise<McpClient> {
    const restarted = this.#restarting?.then(() => true)
    if (restarted && !(await untilAborted(signal, atMost(systemClock, RESTARTING_MS, restarted))))
      throw new EndpointFault('is restarting, and waits for calls that still run')
    if (this.running === undefined) {
      this.#options.listener?.onChange()
      await following([signal, AbortSignal.timeout(this.#startMs)], (ending) =>
        Promise.allSettled([once(this.#events, 'read', { signal: ending.signal })]),
      )
    }
    if (this.running === undefined) throw new EndpointFault('has exited, and has not started again')
    return this.running
  }

  async connect(identity?: Identity): Promise<Channel> {
    const isFirst = this.#callers++ === 0
    try {
      await this.#reading
      if (isFirst && this.#lateTools.isKeeping) {
        this.#lateTools.wasCutShort = true
        void this.close()
      }
      await Promise.all(this.#ending)
      const channel = this.#spawn(identity)
      channel.ended.addEventListener('abort', () => this.#callers--)
      return channel
    } catch (error) {
      this.#callers--
      throw error
    }
  }

  open({ identity, ...opening }: Opening): Promise<McpClient> {
    return this.#greeted(() => this.connect(identity), opening)
  }

  limitStart(ending: AbortController): () => void {
    const limitMs = this.#startMs
    return systemClock.schedule(limitMs, () => {
      this.#lateStarts++
      ending.abort(new EndpointFault(`did not start within ${limitMs / 1_000} s`))
    })
  }

  onFailedStart(): void {
    if (this.#callers > 0 && !this.#isBroken) return
    if (this.#callers === 0) this.#found = undefined
    this.#options.listener?.onLoss(false)
  }

  onFirstList(tools: Json | undefined): void {
    if (this.#isNewList(tools)) this.#onOtherList()
  }

  #onOtherList(): void {
    this.#hasOtherList = true
    if (performance.now() < this.#otherListAtMs + OTHER_LIST_MS) return
    this.#otherListAtMs = performance.now()
    this.#options.listener?.onChange()
  }

  #isNewList(tools: Json | undefined): boolean {
    const hash = createHash('sha256')
      .update(JSON.stringify(tools ?? []))
      .digest('base64')
    const isNew = this.#lists.get(hash) === undefined
    this.#lists.set(hash, true)
    return isNew
  }

  /** A caller's list can depend on its client, so only a process of the watcher tells what the registry shows. */
  async #readBriefly(stop: AbortSignal | undefined, identity: Identity | undefined): Promise<Detection> {
    const known = this.#callers > 0 ? this.#found?.detection : undefined
    if (known !== undefined && !this.#hasOtherList && !this.#isBroken && !this.#lateTools.isKeeping) return known
    this.#hasOtherList = false
    const isNews = this.#lateTools.takeNews(identity)
    if (!isNews) await this.close()
    const detection = await this.#read(stop, identity)
    if (this.running && detection.tools) this.#lateTools.onRead(this.running, detection.tools, isNews)
    if (!this.#lateTools.isKeeping) await this.close()
    this.#hasFailedBesideOthers = known !== undefined && !isAlive(detection)
    if (known !== undefined && !isAlive(detection)) return { ...known, failsToStart: this.#isBroken }
    this.#found = isAlive(detection) ? { detection, atMs: performance.now() } : undefined
    return detection
  }

  async #read(stop: AbortSignal | undefined, identity: Identity | undefined): Promise<Detection> {
    const running = this.running
    const known = this.#found?.detection
    const result = await this.#ask(running ? this.#options.timeoutMs : this.#startMs, stop, async (signal) => {
      if (running !== undefined && known !== undefined && isBusy(running)) return known
      const session = running ?? (await this.#start(signal, identity))
      const list = (): Promise<Listed> => listTools(session, signal, (tools) => this.#isNewList(tools))
      const { isPrivate: _, ...listed } = await session.whileSettling(list, this.#lateTools.isComplete, signal)
      return { ...ANSWERS, ...describeServer(session.greeting.info), ...listed }
    })
    if (known !== undefined && running !== undefined && !isAlive(result) && isBusy(running)) return known
    // The detection is kept, and a later reading may have another person's key.
    const secrets = [...(this.#options.secrets ?? []), ...(identity?.secrets ?? [])]
    const detection: Detection = { kind: 'mcp', transport: 'stdio', ...withoutSecrets(result, secrets) }
    if (this.#options.callers === 'shared' && isAlive(detection)) this.#found = { detection, atMs: performance.now() }
    return detection
  }

  #ask<T extends CheckResult>(
    timeoutMs: number | undefined,
    stop: AbortSignal | undefined,
    work: (signal: AbortSignal) => Promise<T>,
  ): Promise<T | CheckResult> {
    return probe(this.#program, { timeoutMs, signal: stop }, ({ signal }) =>
      work(signal).catch((error: unknown) => {
        throw error instanceof EndpointFault
          ? error
          : new EndpointFault(`does not answer as an MCP server: ${reasonOf(error)}`)
      }),
    )
  }

  async #start(signal: AbortSignal, identity: Identity | undefined): Promise<McpClient> {
    await this.close()
    await Promise.all(this.#ending)
    if (performance.now() < this.#notBeforeMs) throw new EndpointFault('keeps exiting soon after its start')
    const { listener, callers } = this.#options
    // Clients of both generations can use a session without a handshake, but not the other way round.
    const session = await this.#greeted(async () => this.#spawn(identity), {
      prefersStateless: callers === 'shared',
      signal,
    }).catch((error: unknown) => {
      if (signal.aborted) this.#lateStarts++
      throw error
    })
    this.#checked = session
    if (callers === 'each') this.#lateTools.follow(session, identity, () => listener?.onChange())
    if (listener === undefined || callers === 'each') return session
    const startedMs = performance.now()
    session.channel.ended.addEventListener('abort', () => {
      if (this.#checked !== session) return
      this.#earlyExits = performance.now() - startedMs < STABLE_MS ? this.#earlyExits + 1 : 0
      if (this.#earlyExits > 1) this.#notBeforeMs = performance.now() + backoffCeilingMs(this.#earlyExits - 2, RESTART)
      listener.onLoss(false)
    })
    session.listeners.add((message) => isToolsChange(message) && listener.onChange())
    return session
  }

  async #greeted(connect: () => Promise<Channel>, { prefersStateless, ...options }: Opening): Promise<McpClient> {
    const open = async (first: GreetingOptions['first']): Promise<McpClient> =>
      McpClient.open(await connect(), { ...options, first })
    const first = this.#firstGreeting(prefersStateless)
    try {
      const session = await open(first).catch((error: unknown) => {
        if (first === 'initialize' || options.signal.aborted) throw error
        return open(error instanceof GreetedTwice ? 'discover' : 'initialize')
      })
      this.#hasSkills ||= announcesSkills(session.greeting.capabilities)
      if (session.greeting.isStateless) this.#stateless = prefersStateless ? (this.#stateless ?? 'too') : 'only'
      else if (first !== 'initialize') this.#stateless = 'no'
      return session
    } catch (error) {
      this.#stateless = undefined
      throw error
    }
  }

  /** The handshake is what most editors send first. After a silence, the next start tries the other way. */
  #firstGreeting(prefersStateless: boolean): GreetingOptions['first'] {
    if (this.#stateless === 'only' || (this.#stateless === 'too' && prefersStateless)) return 'discover'
    const isOtherTurn = this.#lateStarts % 2 === 1
    return this.#stateless === undefined && prefersStateless !== isOtherTurn ? 'either' : 'initialize'
  }

  #spawn(identity: Identity | undefined): Channel {
    const { ownEnv, secrets = [] } = this.#options
    const own = identity && { ownEnv: { ...ownEnv, ...identity.env }, secrets: [...secrets, ...identity.secrets] }
    let hasAnswered = false
    const channel = new PipeChannel((listener) => {
      const onMessage = (message: McpMessage): void => {
        if (!hasAnswered && this.#isBroken) {
          this.#isBroken = false
          this.#options.listener?.onChange()
        }
        hasAnswered = true
        if (this.#lateTools.wasCutShort && isToolsChange(message)) this.#onOtherList()
        listener.onMessage(message)
      }
      return new ProcessPipe(this.#command, { ...this.#options, ...own }, { ...listener, onMessage })
    })
    channel.ended.addEventListener('abort', () => {
      // The key of one person can cause a syntax error too, if the server parses it.
      if (!hasAnswered && !identity?.secrets.length) this.#isBroken = channel.ended.reason instanceof BrokenSource
      const closed = channel.close().finally(() => this.#ending.delete(closed))
      this.#ending.add(closed)
    })
    return channel
  }
}

/** Starts a local MCP server, reads it and ends it. */
export const detectStdio = async (command: readonly string[], options: StdioOptions = {}): Promise<Detection> => {
  const server = new StdioServer(command, options)
  try {
    return await server.read()
  } finally {
    await server.close()
  }
}
