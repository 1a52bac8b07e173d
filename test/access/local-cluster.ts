/** Nodes in this process that share a cluster key, and the commands of their operator. */

import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { loadConfig, type RunningNode, startNode } from '@rollcall/node'
import type { Signer } from '@rollcall/protocol'
import { withOpenAccess } from '@rollcall/testkit'
import { runCommand } from '../../packages/command/cli/src/main.ts'
import { createClusterKey } from '../../packages/node/node/src/membership/cluster-key.ts'
import { until } from '../e2e/support/wait.ts'

export class LocalCluster {
  readonly folder = mkdtempSync(join(tmpdir(), 'rollcall-private-'))
  readonly nodes: RunningNode[] = []
  readonly #key = `mesh.cluster_key_file=${join(this.folder, 'cluster.key')}`
  readonly #startNode: typeof startNode

  constructor(start = startNode) {
    this.#startNode = start
  }

  /** Starts a node, or an earlier one again. Resolves when it is ready and connected to all full nodes. */
  async start(name: string, settings: readonly string[], http = '127.0.0.1:0'): Promise<RunningNode> {
    const set = withOpenAccess([this.#key, 'log.level=error', ...settings])
    const addresses = { http, mesh: '/ip4/127.0.0.1/tcp/0/ws' }
    const peers = this.nodes.flatMap(({ meshAddresses }) => meshAddresses)
    const loaded = loadConfig({ name, data: join(this.folder, name), ...addresses, join: peers, set }, {})
    const node = await this.#startNode(loaded.ok ? loaded.config : assert.fail(loaded.problems.join('\n')))
    this.nodes.push(node)
    await until(60_000, `${name} ready`, async () => node.registry.cluster.readiness().ready)
    // Nodes learn each other's features only over a connection. A node that stopped before that would block new features.
    await until(60_000, `${name} connected`, async () =>
      this.nodes.every(
        ({ registry: { cluster } }) =>
          cluster.self().mode === 'edge' ||
          cluster.view().nodes.some(({ id, connected }) => id === node.registry.cluster.nodeId && connected),
      ),
    )
    return node
  }

  /** Returns the cluster key, which it creates before the first node. */
  key(): Promise<Signer> {
    return createClusterKey(join(this.folder, 'cluster.key'))
  }

  async stop(node: RunningNode): Promise<void> {
    this.nodes.splice(this.nodes.indexOf(node), 1)
    await node.stop()
  }

  /** Runs a command against the first node. Those of `token` and `team` get the cluster key. @param words may contain spaces. */
  async command(line: string, variables: Readonly<Record<string, string>> = {}, words: readonly string[] = []) {
    const printed = { stdout: '', stderr: '' }
    const stream = (name: keyof typeof printed) => ({ write: (text: string) => (printed[name] += text) })
    const environment = { HOME: this.folder, ROLLCALL_REGISTRY_URL: this.nodes[0]?.url, ...variables }
    const args = [...line.split(' '), ...words, ...(/^(?:token|team|remove) /.test(line) ? ['--set', this.#key] : [])]
    const code = await runCommand(args, { stdout: stream('stdout'), stderr: stream('stderr'), environment })
    return { code, stdout: printed.stdout.trim(), stderr: printed.stderr }
  }

  /** Mints a token of the cluster, and resolves when every node has it. */
  async mint(options: string): Promise<string> {
    const { code, stdout, stderr } = await this.command(`token mint --cluster --json ${options}`)
    assert.equal(code, 0, stderr)
    const { id, token } = JSON.parse(stdout)
    await until(10_000, 'the token on every node', async () =>
      this.nodes.every(({ registry }) => registry.cluster.tokens.list().some((one) => one.id === id)),
    )
    return token
  }

  /** Creates a team, and returns a function that mints its tokens. */
  async team(name: string, options = '') {
    const created = await this.command(`team create ${name} ${options}`.trim())
    assert.equal(created.code, 0, created.stderr)
    return async (more = ''): Promise<string> => {
      const line = [`team token ${name} --json`, options, more].filter(Boolean).join(' ')
      const { code, stdout, stderr } = await this.command(line)
      assert.equal(code, 0, stderr)
      await this.agreed()
      return JSON.parse(stdout).token
    }
  }

  /** Resolves when all nodes have the same tokens and teams. */
  async agreed(): Promise<void> {
    const stateOf = ({ registry: { cluster } }: RunningNode) =>
      JSON.stringify([cluster.tokens.list(), cluster.teams.list()])
    await until(30_000, 'the decisions on every node', async () => new Set(this.nodes.map(stateOf)).size === 1)
  }

  async clear(): Promise<void> {
    await Promise.all(this.nodes.map((node) => node.stop()))
    rmSync(this.folder, { recursive: true, force: true })
  }
}
