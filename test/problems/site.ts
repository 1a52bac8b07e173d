/** Whole nodes in memory whose mesh, disk and clock a test can break, and a receiver of alerts in each format. */
import { clock, runClock } from '../../packages/calls/calls/test/memory/support/time.ts'
import '../../packages/calls/calls/test/memory/support/network.ts'
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { after, mock } from 'node:test'
import { RegistryState } from '@rollcall/core'
import { nativeSigner } from '@rollcall/identity/node'
import { loadConfig, startNode } from '@rollcall/node'
import { decodeReport, encodeReport, nodeIdOf } from '@rollcall/protocol'
import { inlineVerifier, MemoryMeshNetwork, MemoryStore, SeededRandom, withOpenAccess } from '@rollcall/testkit'
import { SettingsFile } from '../../packages/node/node/src/settings-file.ts'
import { LocalCluster } from '../access/local-cluster.ts'

export const FORMATS = ['webhook', 'slack', 'alertmanager']
export const METRICS_PORT = 9_464
/** The timer that measures the lag is due every 20 ms, and would take most of the time of a test. */
export const USUAL_LAG_MS = 450

/** Lets time pass on the manual clock. */
export const pass = (ms) => new Promise((resolve) => clock.schedule(ms, resolve))

/** Resolves with the first result of `check` that is not falsy. The clock jumps, so a long wait costs little. */
export const eventually = async (what, check) => {
  for (let seconds = 0; seconds < 480; seconds += 2) {
    const found = await check()
    if (found) return found
    await pass(2_000)
  }
  assert.fail(`still waiting for ${what}`)
}

/** One node, across its restarts. */
class Machine {
  /** Protocols and topics that its mesh drops. */
  blocked = []
  changeReport = (report) => report
  /** Further addresses that it dials. */
  dials = []
  lagMs = USUAL_LAG_MS

  constructor(site, name) {
    this.site = site
    this.name = name
    this.folder = join(site.cluster.folder, name)
    this.file = `${this.folder}.toml`
    writeFileSync(this.file, '# Nothing is set here.\n')
  }

  get registry() {
    return this.node.registry
  }

  get state() {
    return this.site.states.get(this.id)
  }

  async start(settings = []) {
    const { cluster, receivers } = this.site
    const set = withOpenAccess([
      `mesh.cluster_key_file=${join(cluster.folder, 'cluster.key')}`,
      'log.level=error',
      'alerts.down_after_seconds=10',
      'alerts.up_after_seconds=5',
      `alerts.receivers=${JSON.stringify(receivers)}`,
      ...settings,
    ])
    const load = () =>
      loadConfig({ name: this.name, data: this.folder, http: '127.0.0.1:0', config: this.file, set }, {})
    const loaded = load()
    assert.deepEqual(loaded.problems, undefined)
    this.node = await startNode(loaded.config, { adapters: this.#adapters() })
    this.stopPolling = new SettingsFile(this.node, loaded, load).poll()
    return this
  }

  async stop() {
    await this.stopPolling()
    await this.node.stop()
  }

  async restart(settings) {
    await this.stop()
    await this.start(settings)
  }

  #adapters = () => ({
    createVerifier: () => ({ ...inlineVerifier, stop: () => undefined }),
    createStore: () => {
      const store = new MemoryStore({ disk: this.disk })
      this.disk = store.disk
      return store
    },
    createMesh: async (init) => this.#mesh(init),
  })

  #mesh({ privateKeySeed, certificate, clock: ownClock }) {
    const { network, founders } = this.site
    this.id = nodeIdOf(nativeSigner(privateKeySeed).publicKey)
    this.clock = ownClock
    const schedule = ownClock.schedule.bind(ownClock)
    ownClock.schedule = (delayMs, run) => schedule(delayMs === 20 ? delayMs + this.lagMs : delayMs, run)
    const others = founders.filter(({ id }) => id !== this.id).map(({ id }) => `/memory/${id}`)
    const mesh = network.createMesh({
      nodeId: this.id,
      certificate,
      join: [...others, ...this.dials],
      name: this.meshName,
    })
    const { start, request } = Object.getPrototypeOf(mesh)
    const passOn = (protocol, bytes) => {
      assert.ok(!this.blocked.includes(protocol), `${protocol} is blocked`)
      return protocol === '/rollcall/report/1' ? encodeReport(this.changeReport(decodeReport(bytes).value)) : bytes
    }
    return Object.assign(mesh, {
      start: (handlers) =>
        start.call(mesh, {
          ...handlers,
          onMessage: async (topic, ...rest) =>
            this.blocked.includes(topic) ? 'accept' : handlers.onMessage(topic, ...rest),
          onRequest: async (protocol, body, from) => {
            assert.ok(!this.blocked.includes(protocol), `${protocol} is blocked`)
            return passOn(protocol, await handlers.onRequest(protocol, body, from))
          },
        }),
      request: async (peer, protocol, body, options) =>
        request.call(mesh, peer, protocol, passOn(protocol, body), options),
      addresses: () => [`/dns4/${this.name}.invalid/tcp/9001/ws/p2p/${this.id}`],
      learn: () => undefined,
      streams: { accept: async () => undefined, open: async () => undefined },
      knownPeers: () => [],
      forget: () => [],
    })
  }
}

/** Starts the nodes a, b and c. Commands go to a. */
export const startSite = async () => {
  const stopClock = runClock()
  const cluster = new LocalCluster()
  const received = Object.fromEntries(FORMATS.map((format) => [format, []]))
  const server = createServer(async (request, response) => {
    received[request.url.split('/')[1]].push(JSON.parse(await text(request)))
    response.end()
  })
  await once(server.listen(0), 'listening')
  const site = {
    cluster,
    received,
    key: await cluster.key(),
    network: new MemoryMeshNetwork({ clock, random: new SeededRandom(1) }),
    receivers: FORMATS.map((format) => ({ format, url: `http://127.0.0.1:${server.address().port}/${format}` })),
    founders: [],
    states: new Map(),
    machine: (name) => new Machine(site, name),
  }
  // A node does not hand out its state, and some problems need more data than a test can afford.
  const { isEdge } = RegistryState.prototype
  RegistryState.prototype.isEdge = function (...node) {
    site.states.set(this.self, this)
    return isEdge.apply(this, node)
  }
  for (const name of ['a', 'b', 'c'])
    site.founders.push(await site.machine(name).start(name === 'a' ? [`metrics.listen=127.0.0.1:${METRICS_PORT}`] : []))
  const [a, b, c] = site.founders
  cluster.nodes.push(a.node)
  after(async () => {
    mock.reset()
    for (const machine of site.founders) await machine.stop()
    await cluster.clear()
    server.close()
    stopClock()
  })
  const isCalm = () => site.founders.every(({ registry }) => registry.cluster.problems().length === 0)
  await eventually('a cluster without problems', () => isCalm() && a.registry.cluster.view().nodes.length === 3)
  const admin = await cluster.mint('--scope admin --note root')
  /** Runs a command as an admin, and with the cluster key. */
  const command = (line, at = a) =>
    cluster.command(line, {
      ROLLCALL_TOKEN: admin,
      ROLLCALL_REGISTRY_URL: at.node.url,
      ROLLCALL_MESH_CLUSTER_KEY_FILE: join(cluster.folder, 'cluster.key'),
    })
  const run = async (line, at) => {
    const { code, stdout, stderr } = await command(line, at)
    assert.equal(code, 0, `${line}: ${stdout}${stderr}`)
    return stdout
  }
  const apply = (policy) => {
    const file = join(cluster.folder, 'policy.toml')
    writeFileSync(file, policy)
    return run(`cluster apply ${file} --yes`)
  }
  const read = async (path, at = a) =>
    (await fetch(at.node.url + path, { headers: { authorization: `Bearer ${admin}` } })).json()
  return Object.assign(site, { a, b, c, isCalm, command, run, apply, read })
}
