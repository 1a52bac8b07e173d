/** Runs nodes in separate processes (`load/node.ts`) with prepared stores. */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { pathToFileURL } from 'node:url'
import { createClusterKey } from '@rollcall/node'
import { withOpenAccess } from '@rollcall/testkit'
import { repoRoot } from '../../scripts/repo.ts'
import { freePort } from '../e2e/support/free-port.ts'
import { metricsOf, READABLE_METRICS } from '../e2e/support/metrics.ts'
import { until } from '../e2e/support/wait.ts'
import { CommandProcess } from './load/command-process.ts'
import type { NodeCommand, NodeLook, NodeStarted, NodeState } from './load/node.ts'

const PROGRAM = 'test/bench/load/node.ts'

export class BenchNode {
  readonly dataDir: string
  readonly meshPort: number
  readonly settings: readonly string[]
  /** The tree whose packages it runs. */
  readonly root: string
  readonly #http: string
  #process: CommandProcess<NodeCommand> | undefined
  #started: NodeStarted | undefined

  private constructor(init: {
    dataDir: string
    settings: readonly string[]
    meshPort: number
    http: string
    root: string
  }) {
    this.root = init.root
    this.dataDir = init.dataDir
    this.meshPort = init.meshPort
    this.settings = init.settings
    this.#http = init.http
  }

  static async at(dataDir: string, settings: readonly string[], root = repoRoot): Promise<BenchNode> {
    return new BenchNode({ dataDir, settings, root, meshPort: await freePort(), http: `127.0.0.1:${await freePort()}` })
  }

  get mesh(): string {
    return `/ip4/127.0.0.1/tcp/${this.meshPort}/ws`
  }

  get started(): NodeStarted {
    if (this.#started === undefined) throw new Error('the node was not started')
    return this.#started
  }

  get url(): string {
    return this.started.url
  }

  /** Resolves when the API answers, which is before a large index is complete. */
  async answers(): Promise<void> {
    await until(600_000, 'an answer of the API', () =>
      fetch(`http://${this.#http}/health`).then(
        ({ ok }) => ok,
        () => false,
      ),
    )
  }

  async start(options: { readonly join: readonly string[] }): Promise<this> {
    this.#process = new CommandProcess(pathToFileURL(join(this.root, PROGRAM)))
    const { join: peers } = options
    this.#started = await this.#do<NodeStarted>({
      type: 'start',
      options: {
        data: this.dataDir,
        http: this.#http,
        mesh: this.mesh,
        join: peers,
        set: withOpenAccess([READABLE_METRICS, ...this.settings]),
      },
    })
    return this
  }

  /** Returns the state of the node and the resources it used since the last call. */
  look(): Promise<NodeLook> {
    return this.#do<NodeLook>({ type: 'look' })
  }

  state(): Promise<NodeState> {
    return this.#do<NodeState>({ type: 'state' })
  }

  async noteActivations(): Promise<void> {
    await this.#do({ type: 'note-activations' })
  }

  /** Returns the time at which each entity was found active on this node, in milliseconds of the monotonic clock. */
  async activations(): Promise<Readonly<Record<string, number>>> {
    return (await this.#do<{ readonly atMs: Record<string, number> }>({ type: 'activations' })).atMs
  }

  async sendPings(areSent: boolean): Promise<void> {
    await this.#do({ type: 'pings', areSent })
  }

  metrics(): Promise<ReadonlyMap<string, number>> {
    return metricsOf(this.url)
  }

  /** Stops like a service, so that the node saves what makes its next start faster. */
  async stopGracefully(): Promise<void> {
    await this.#do({ type: 'stop' })
    await this.stop()
  }

  async stop(): Promise<void> {
    await this.#process?.end()
  }

  #do<T extends object>(command: NodeCommand): Promise<T> {
    if (this.#process === undefined) throw new Error('the node was not started')
    return this.#process.do<T>(command)
  }
}

/** Nodes in a temporary folder. `stop` ends them and removes the folder. */
export class BenchNodes {
  readonly nodes: BenchNode[] = []
  readonly #folder: string
  readonly #settings: readonly string[]

  private constructor(folder: string, settings: readonly string[]) {
    this.#folder = folder
    this.#settings = settings
  }

  static async of(size: number, settings: readonly string[], root = repoRoot): Promise<BenchNodes> {
    const folder = await mkdtemp(join(tmpdir(), 'rollcall-bench-run-'))
    // Nodes of one cluster share its key (C1).
    await createClusterKey(join(folder, 'cluster.key'))
    const all = new BenchNodes(folder, [...settings, `mesh.cluster_key_file=${join(folder, 'cluster.key')}`])
    for (let number = 0; number < size; number++) {
      all.nodes.push(await BenchNode.at(join(all.#folder, String(number)), all.#settings, root))
    }
    return all
  }

  async stop(): Promise<void> {
    await Promise.all(this.nodes.map((node) => node.stop()))
    await rm(this.#folder, { recursive: true, force: true })
  }
}

/** Interval between polls. Polling every 25 ms used about 5 % of the CPU time of the nodes. */
const POLL_MS = 100

/** Waits until all nodes have equal digests. Resolves with the elapsed milliseconds, accurate to an eighth of a second. */
export const untilEqual = async (nodes: readonly BenchNode[], ms: number): Promise<number> => {
  const { tookMs } = await until(ms, 'equal digests', async () => {
    const digests = await Promise.all(nodes.map(async (node) => (await node.state()).digest))
    if (new Set(digests).size === 1) return true
    await pause(POLL_MS)
    return false
  })
  return tookMs
}
