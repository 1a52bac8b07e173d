/** Nodes in this process, for tests of commands that need many nodes or restarts. Those of test/e2e start the command that ships. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import type { RunningNode } from '@rollcall/node'
import { LocalCluster } from '../access/local-cluster.ts'
import { freePort } from '../e2e/support/free-port.ts'

/** A node that keeps its URL and its data when it restarts. */
export class LocalNode {
  readonly url: string
  readonly dataDir: string
  readonly #cluster: LocalCluster
  readonly #name: string
  readonly #settings: readonly string[]
  #latest: RunningNode | undefined

  constructor(cluster: LocalCluster, name: string, port: number, settings: readonly string[]) {
    this.url = `http://127.0.0.1:${port}`
    this.dataDir = join(cluster.folder, name)
    this.#cluster = cluster
    this.#name = name
    this.#settings = settings
  }

  get nodeId(): string {
    return this.#started().registry.cluster.nodeId
  }

  /** Resolves when the node is ready and connected to all others. */
  async start(): Promise<void> {
    this.#latest = await this.#cluster.start(this.#name, this.#settings, new URL(this.url).host)
  }

  stop(): Promise<void> {
    return this.#cluster.stop(this.#started())
  }

  #started(): RunningNode {
    return this.#latest ?? assert.fail(`${this.#name} was not started`)
  }
}

/** Nodes named node-0, node-1 and so on, with the same settings. */
export class Nodes {
  readonly all: LocalNode[] = []
  readonly #cluster = new LocalCluster()
  readonly #settings: readonly string[]
  readonly keyFile = join(this.#cluster.folder, 'cluster.key')

  constructor(settings: readonly string[]) {
    this.#settings = settings
  }

  /** Starts another node. `settings` override those of the cluster. */
  async add(settings: readonly string[] = []): Promise<LocalNode> {
    const name = `node-${this.all.length}`
    const node = new LocalNode(this.#cluster, name, await freePort(), [...this.#settings, ...settings])
    this.all.push(node)
    await node.start()
    return node
  }

  node(index: number): LocalNode {
    return this.all[index] ?? assert.fail(`no node ${index}`)
  }

  clear(): Promise<void> {
    return this.#cluster.clear()
  }
}

/** Runs a test with its own cluster. */
export const withCluster = async (
  size: number,
  settings: readonly string[],
  work: (cluster: Nodes) => Promise<void>,
): Promise<void> => {
  const cluster = new Nodes(settings)
  try {
    while (cluster.all.length < size) await cluster.add()
    await work(cluster)
  } finally {
    await cluster.clear()
  }
}
