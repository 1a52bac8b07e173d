/** Nodes in this process, set up as on separate machines: the first has the cluster key, and the others an invitation. */

import assert from 'node:assert/strict'
import { copyFileSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { loadConfig, parseInvitation, startNode } from '@rollcall/node'
import { withOpenAccess } from '@rollcall/testkit'
import { runCommand } from '../../packages/command/cli/src/main.ts'
import { freePort } from '../e2e/support/free-port.ts'
import { eventually } from './policy-support.ts'

export class Machines {
  readonly folder
  readonly all = []
  #keys = 0
  #startNode

  constructor(folder = mkdtempSync(join(tmpdir(), 'rollcall-machines-')), start = startNode) {
    this.folder = folder
    this.#startNode = start
  }

  /** @param key the folder of the cluster key that invites it. */
  async add(name, key, settings = []) {
    const [http, mesh] = [`127.0.0.1:${await freePort()}`, `/ip4/127.0.0.1/tcp/${await freePort()}/ws`]
    const data = join(this.folder, name)
    const set = ['log.level=error', 'limits.reads_per_address_per_minute=0', ...settings]
    const invitation = key && (await this.done(`cluster invite -q --address ${this.running[0].mesh}`, { key }))
    const machine = {
      ...{ name, data, mesh, url: `http://${http}`, node: undefined },
      // As in the environment of a service, the invitation is there at every start.
      start: async (...more) => {
        const { config } = loadConfig({ name, data, http, mesh, set: withOpenAccess([...set, ...more]) }, {})
        machine.node = await this.#startNode(config, { invitation: invitation && parseInvitation(invitation).value })
        return machine
      },
      stop: async () => {
        await machine.node?.stop()
        machine.node = undefined
      },
      ready: () => eventually(`${name} ready`, () => machine.node.registry.cluster.readiness().ready),
      /** Restarts the node with the handover in that folder. */
      handOver: async (from) => {
        await machine.stop()
        copyFileSync(join(from, 'handover'), join(data, 'handover'))
        return machine.start()
      },
    }
    this.all.push(machine)
    return machine.start()
  }

  get running() {
    return this.all.filter(({ node }) => node)
  }

  /** Resolves when these nodes are ready and connected, and know each other's features. */
  async connected(machines = this.running) {
    for (const { name, node, ready } of machines) {
      await ready()
      await eventually(`the peers of ${name}`, () => {
        const { nodes } = node.registry.cluster.view()
        const serving = nodes.filter(({ self, connected, ready }) => (self || connected) && ready)
        return serving.length === machines.length && (node.registry.cluster.control().value?.doubts ?? []).length === 0
      })
    }
  }

  /** Runs a command on a machine that has the key in the folder `key`, or `token`, or neither. */
  async run(line, { key, token, at = this.running[0] } = {}) {
    const printed = { stdout: '', stderr: '' }
    const stream = (name) => ({ write: (text) => (printed[name] += text) })
    const environment = {
      HOME: this.folder,
      ROLLCALL_REGISTRY_URL: at.url,
      ROLLCALL_NODE_DATA_DIR: key ?? join(this.folder, 'nothing'),
      ...(token && { ROLLCALL_TOKEN: token }),
    }
    const code = await runCommand(line.split(' '), { stdout: stream('stdout'), stderr: stream('stderr'), environment })
    return { code, ...printed }
  }

  async done(line, how) {
    const { code, stdout, stderr } = await this.run(line, how)
    assert.equal(code, 0, stdout + stderr)
    return stdout.trim()
  }

  async refused(line, how, pattern) {
    const { code, stdout, stderr } = await this.run(line, how)
    assert.match(stderr, pattern, `${line}: ${stdout}${stderr}`)
    assert.notEqual(code, 0)
  }

  /** Returns the folder with the new key and its handover. */
  async rekey(options, how) {
    const out = join(this.folder, `key-${++this.#keys}`)
    await this.done(`cluster rekey --out ${out} ${options}`.trim(), how)
    return out
  }

  async clear() {
    await Promise.all(this.all.map((machine) => machine.stop()))
    rmSync(this.folder, { recursive: true, force: true })
  }
}
