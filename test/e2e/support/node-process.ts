/** Starts nodes as separate processes on free ports. */

import assert from 'node:assert/strict'
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { constants, tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import { withOpenAccess } from '@rollcall/testkit'
import { nodesOf } from './cluster-view.ts'
import { freePort } from './free-port.ts'
import { READABLE_METRICS } from './metrics.ts'
import { until, within } from './wait.ts'

/** Running processes, and the signals that end them when the test run is interrupted. */
const running = new Map<ChildProcess, NodeJS.Signals>()
process.on('exit', () => {
  for (const [child, signal] of running) child.kill(signal)
})
for (const signal of ['SIGINT', 'SIGTERM'] as const)
  process.on(signal, () => process.exit(128 + constants.signals[signal]))

/** Sends `signal` to `child` when this process ends. */
export const killWithThisProcess = (child: ChildProcess, signal: NodeJS.Signals = 'SIGKILL'): void => {
  running.set(child, signal)
  child.once('exit', () => running.delete(child))
}

export { DEFAULT_ACCESS } from '@rollcall/testkit'

export const ROLLCALL =
  process.env.ROLLCALL_TEST_PROGRAM ??
  fileURLToPath(new URL('../../../packages/command/cli/bin/rollcall.js', import.meta.url))

/** Settings of `npm run cluster -- --fast` with a shorter retention time. */
export const FAST: readonly string[] = [
  'heartbeat.interval_seconds=1',
  'heartbeat.inactive_threshold_seconds=10',
  'heartbeat.max_clock_skew_seconds=2',
  'sync.interval_seconds=2',
  'bloom.rebuild_interval_seconds=10',
  'tombstone.retention_seconds=6',
]

interface Started {
  readonly child: ChildProcess
  readonly url: string
  readonly mesh: string
  readonly nodeId: string
}

export class NodeProcess {
  readonly name: string
  readonly dataDir: string
  readonly #settings: readonly string[]
  readonly #join: readonly string[]
  readonly #environment: NodeJS.ProcessEnv
  readonly #program: string
  readonly #http: string | undefined
  #addresses: readonly [http: string, mesh: string] | undefined
  #started: Started | undefined
  #log: string[] = []

  constructor(init: {
    readonly name: string
    readonly dataDir: string
    readonly settings: readonly string[]
    readonly join: readonly string[]
    readonly environment?: NodeJS.ProcessEnv
    /** Path of the command. Default: the one in this checkout. */
    readonly program?: string
    /** Listen address of the API. Default: a free port. */
    readonly http?: string | undefined
  }) {
    this.name = init.name
    this.dataDir = init.dataDir
    this.#settings = init.settings
    this.#join = init.join
    this.#environment = init.environment ?? {}
    this.#program = init.program ?? ROLLCALL
    this.#http = init.http
  }

  get url(): string {
    return this.#running().url
  }

  get mesh(): string {
    return this.#running().mesh
  }

  get nodeId(): string {
    return this.#running().nodeId
  }

  get pid(): number {
    return this.#running().child.pid ?? assert.fail('a running process has a pid')
  }

  /** Latest lines of the log. */
  get log(): readonly string[] {
    return this.#log
  }

  /** Log lines of level error, and output that is not a log line. */
  get faults(): readonly string[] {
    return this.#log.filter((line) => !/^\{"level":"?(?:debug|info|warn|10|20|30|40)\b/.test(line))
  }

  /** Starts the process. A restart uses the same ports. */
  async start(withinMs = 30_000): Promise<this> {
    this.#addresses ??= [this.#http ?? `127.0.0.1:${await freePort()}`, `/ip4/127.0.0.1/tcp/${await freePort()}/ws`]
    const [http, mesh] = this.#addresses
    const options = ['--name', this.name, '--data', this.dataDir, '--http', http, '--mesh', mesh]
    const settings = withOpenAccess([READABLE_METRICS, ...this.#settings]).flatMap((setting) => ['--set', setting])
    const join = this.#join.flatMap((address) => ['--join', address])
    const child = spawn(process.execPath, [this.#program, 'node', 'start', ...options, ...settings, ...join], {
      stdio: ['ignore', 'pipe', 'pipe'],
      // With a home of its own, the node leads no command of a test to its token.
      env: { ...process.env, HOME: `${this.dataDir}-home`, ...this.#environment, ROLLCALL_LOG_FORMAT: 'json' },
    })
    killWithThisProcess(child)
    this.#started = { child, ...(await within(withinMs, `start of ${this.name}`, this.#upLine(child))) }
    return this
  }

  /** Waits until the node is ready (S4). */
  async ready(): Promise<void> {
    await until(60_000, `${this.name} ready`, async () => (await fetch(`${this.url}/ready`)).ok)
  }

  async kill(signal: 'SIGKILL' | 'SIGTERM' = 'SIGKILL'): Promise<number | null> {
    const { child } = this.#running()
    if (child.exitCode !== null || child.signalCode !== null) return child.exitCode
    const exited = once(child, 'exit')
    child.kill(signal)
    await within(20_000, `end of ${this.name}`, exited)
    return child.exitCode
  }

  /** Suspends or resumes the process. */
  signal(signal: 'SIGSTOP' | 'SIGCONT'): void {
    this.#running().child.kill(signal)
  }

  #upLine(child: ChildProcess): Promise<Omit<Started, 'child'>> {
    return new Promise((resolve, reject) => {
      const errors: string[] = []
      child.once('exit', (code) => reject(new Error(`${this.name} ended with ${code}: ${errors.join(' ')}`)))
      for (const stream of [child.stdout, child.stderr]) {
        if (stream === null) continue
        createInterface({ input: stream }).on('line', (line) => {
          errors.push(line)
          if (errors.length > 20) errors.shift()
          this.#log.push(line)
          if (this.#log.length > 2_000) this.#log = this.#log.slice(-1_000)
          const up = /(?:started|is up): API (?<url>\S+), mesh (?<mesh>\S+)/.exec(line)?.groups
          const nodeId = /\/p2p\/(?<id>\w+)/.exec(up?.mesh ?? '')?.groups?.id
          if (up?.url !== undefined && up.mesh !== undefined && nodeId !== undefined) {
            resolve({ url: up.url, mesh: up.mesh.replace(/[",].*/, ''), nodeId })
          }
        })
      }
    })
  }

  #running(): Started {
    return this.#started ?? assert.fail(`${this.name} was not started`)
  }
}

/** Cluster of node processes in a temporary folder. `stop` kills the nodes and removes the folder. */
export class Cluster {
  readonly nodes: NodeProcess[] = []
  readonly #folder: string
  readonly #settings: readonly string[]
  readonly #environment: NodeJS.ProcessEnv

  private constructor(folder: string, settings: readonly string[], environment: NodeJS.ProcessEnv) {
    this.#folder = folder
    this.#settings = settings
    this.#environment = environment
  }

  /** Starts a cluster and waits until all nodes are ready. `environment` is added to that of this process. */
  static async start(
    size: number,
    settings: readonly string[] = FAST,
    environment: NodeJS.ProcessEnv = {},
  ): Promise<Cluster> {
    const cluster = new Cluster(await mkdtemp(join(tmpdir(), 'rollcall-e2e-')), settings, environment)
    try {
      for (let i = 0; i < size; i++) await (await cluster.add()).ready()
      return cluster
    } catch (error) {
      await cluster.stop()
      throw error
    }
  }

  get keyFile(): string {
    return join(this.#folder, 'cluster.key')
  }

  /** Starts another node. By default it joins all others. `settings` override those of the cluster. */
  async add(
    options: {
      readonly join?: readonly string[]
      readonly settings?: readonly string[]
      readonly http?: string | undefined
      readonly program?: string
    } = {},
  ): Promise<NodeProcess> {
    const number = this.nodes.length
    const node = new NodeProcess({
      name: `node-${number}`,
      dataDir: join(this.#folder, String(number)),
      settings: [`mesh.cluster_key_file=${this.keyFile}`, ...this.#settings, ...(options.settings ?? [])],
      join: options.join ?? this.nodes.map((other) => other.mesh),
      environment: this.#environment,
      http: options.http,
      program: options.program,
    })
    this.nodes.push(node)
    return node.start()
  }

  /** Waits until each node is connected to all others and knows that they are ready. A restarted node is ready before that. */
  async connected(): Promise<void> {
    for (const { name, url } of this.nodes) {
      await until(60_000, `${name} connected to all nodes`, async () => {
        const lines = await nodesOf(url)
        const serving = lines.filter(
          ({ self, connected, ready, state }) => (self || connected) && ready && state === 'alive',
        )
        return serving.length === this.nodes.length
      })
    }
  }

  node(index: number): NodeProcess {
    return this.nodes[index] ?? assert.fail(`no node ${index}`)
  }

  async stop(): Promise<void> {
    for (const node of this.nodes) {
      try {
        await node.kill()
      } catch (error) {
        // The node may have failed to start. Remove the folder anyway.
        process.stderr.write(`${node.name}: ${String(error)}\n`)
      }
    }
    await rm(this.#folder, { recursive: true, force: true })
  }
}
