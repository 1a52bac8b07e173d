/** The real serving of a watcher, with its disk and its tunnel in memory. It has one instance of each service. */

import { PassThrough, Writable } from 'node:stream'
import { CallHealth } from '../../../../clients/client/src/call-health.ts'
import { ServedInstance } from '../../../serving/src/instance.ts'
import { ServerLogins } from '../../../serving/src/logins/server-logins.ts'
import { LoginStore } from '../../../serving/src/logins/store.ts'
import { serveRequest } from '../../../serving/src/tunnel/requests.ts'
import { localServer, TOOLS } from './server.ts'

export const TEAM = 'payments'
const SECRET = `\${caller.secret}`
const CALLABLE = { allow: ['callers'], address: true, envelope: true, login: 'key' }
const TARGETS = [
  { name: 'web', address: 'http://127.0.0.1/mcp', forCallers: { headers: { 'x-key': SECRET }, env: {} } },
  { name: 'local', command: ['bank'], forCallers: { headers: {}, env: { KEY: SECRET } } },
].map((target) => ({ id: '', headers: {}, fields: {}, callable: CALLABLE, ...target }))
export const SERVICES = TARGETS.map(({ name }) => name)

export class Watcher {
  #world
  #disk = new Map()
  #starts = 0
  #run
  #cutUntilMs = 0
  /** The functions that break the open requests, and their nodes. */
  #open = new Map()

  constructor(world, number) {
    const profile = {
      callable: CALLABLE,
      tools: { hash: 'bank', text: JSON.stringify(TOOLS), count: 2 },
    }
    this.#world = world
    this.entities = SERVICES.map((service, at) => ({
      service,
      id: `zns:${`${number}${at}`.repeat(16)}`,
      status: 'active',
      record: { developerId: TEAM, profile },
    }))
    this.#start()
  }

  get isConnected() {
    return this.#world.clock.monotonicMs() >= this.#cutUntilMs
  }

  killProcesses() {
    this.#run.local.kill()
  }

  kill(forMs) {
    this.#run.isAlive = false
    this.cutTunnel(forMs)
    this.killProcesses()
    this.#start()
  }

  cutTunnel(forMs) {
    this.#cutUntilMs = this.#world.clock.monotonicMs() + forMs
    this.breakRequests()
  }

  breakRequests(ofNode) {
    for (const [cut, node] of [...this.#open]) if (node === (ofNode ?? node)) cut()
  }

  /** Returns the answer, whose bytes arrive late and in pieces. A request can still arrive after its tunnel has broken. */
  take(node, { path, text, signal }) {
    const [world, run, answer] = [this.#world, this.#run, new PassThrough().on('error', () => undefined)]
    const write = (chunk, _, done) => {
      const at = world.random.below(chunk.length + 1)
      answer.write(chunk.subarray(0, at))
      void world.pause(20).then(() => done(void answer.write(chunk.subarray(at))))
    }
    const stream = Object.assign(new Writable({ write }), { respond: () => undefined })
    const cut = () => {
      answer.destroy(new Error('the tunnel has broken'))
      void world.pause(20).then(() => stream.destroy())
    }
    this.#open.set(cut, node)
    stream.on('finish', () => answer.end()).on('close', () => this.#open.delete(cut))
    signal.addEventListener('abort', cut)
    const serve = () => serveRequest({ path, text, stream }, (id) => run.instances.get(id), world.clock)
    void world.pause(20).then(() => run.isAlive && !stream.destroyed && serve())
    return answer
  }

  #start() {
    const [world, disk] = [this.#world, this.#disk]
    const { clock } = world
    const run = { isAlive: true, local: localServer(world, clock), instances: new Map() }
    const files = {
      list: () => [...disk.keys()],
      read: (file) => ({ saved: disk.get(file) }),
      folder: 'logins',
      write: async (file, saved) => {
        await world.pause(30)
        if (!run.isAlive) return
        if (disk.get(file)?.key !== saved?.key) world.claims.onReplaced(disk.get(file)?.key)
        if (saved) disk.set(file, saved)
        else disk.delete(file)
      },
    }
    const store = new LoginStore(files, (problem) => world.claims.fail('warning', problem))
    const transport = (...request) => (run.isAlive ? world.web.transport(...request) : new Promise(() => undefined))
    const runId = `${this.entities[0].id} ${this.#starts++}`
    const host = { clock, transport, runId, logins: store, defaults: { drainMs: 5_000 } }
    for (const [at, { id }] of this.entities.entries())
      run.instances.set(id, new ServedInstance(host, entryOf(id, TARGETS[at], host, run.local)))
    this.#run = run
  }
}

const entryOf = (id, target, { clock, logins: store }, local) => {
  const nothing = () => undefined
  return {
    id,
    team: TEAM,
    logins: new ServerLogins({ store, clock, target: () => target, path: nothing, onReaderChange: nothing }),
    target: () => target,
    description: () => ({ isMcp: true, value: { fields: {} } }),
    observer: () => ({
      localServer: target.command && local,
      readSoon: nothing,
      readAgain: nothing,
      forgetServer: nothing,
      onGreeting: nothing,
    }),
    callHealth: new CallHealth(clock),
    isOffered: () => true,
    hasPrivateTools: () => false,
    readsSecrets: () => false,
    trouble: nothing,
    onCall: nothing,
  }
}
