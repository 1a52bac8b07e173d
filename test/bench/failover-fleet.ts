/** Three nodes with default settings, and instances of a service that `rollcall run` wraps. */
import assert from 'node:assert/strict'
import { type ChildProcess, execFile, spawn } from 'node:child_process'
import { Resolver } from 'node:dns/promises'
import { once } from 'node:events'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { freePort } from '../e2e/support/free-port.ts'
import { Cluster, killWithThisProcess } from '../e2e/support/node-process.ts'
import { until } from '../e2e/support/wait.ts'

const ROLLCALL = fileURLToPath(new URL('../../packages/command/cli/bin/rollcall.js', import.meta.url))
export const SERVICE_HOST = 'checkout.shop.rollcall.internal'

/** Answers with its address and process id. At SIGTERM it closes its port at once, and finishes open requests. */
const SERVER = `const [host, port] = process.argv.slice(1)
const server = require('node:http').createServer((_, response) => response.end(host + ' ' + process.pid)).listen(port, host)
process.on('SIGTERM', () => server.close())`

export interface Instance {
  /** A loopback address of its own. All instances have one port, as containers do. */
  readonly host: string
  readonly wrapper: ChildProcess
  readonly serverPid: number
  readonly ended: Promise<unknown>
}

export class Fleet {
  readonly cluster: Cluster
  readonly port: number
  /** Address of the DNS server of each node. */
  readonly dns: readonly string[]
  readonly #folder: string
  readonly #suspected = new Set<string>()
  readonly #instances: Instance[] = []
  #started = 0

  private constructor(cluster: Cluster, port: number, dns: readonly string[], folder: string) {
    this.cluster = cluster
    this.port = port
    this.dns = dns
    this.#folder = folder
  }

  static async start(folder: string): Promise<Fleet> {
    const cluster = await Cluster.start(0, [])
    const dns: string[] = []
    while (dns.length < 3) {
      dns.push(`127.0.0.1:${await freePort()}`)
      await (await cluster.add({ settings: [`dns.listen=${dns.at(-1)}`] })).ready()
    }
    await cluster.connected()
    return new Fleet(cluster, await freePort(), dns, folder)
  }

  /** Runs a command with the key of a team, and returns its output. */
  async command(team: string, words: string): Promise<string> {
    const args = [...this.#options(0), '--key', join(this.#folder, `${team}.json`), '-q', ...words.split(' ')]
    return (await promisify(execFile)(process.execPath, args, { env: this.#environment() })).stdout.trim()
  }

  /** Starts an instance, or without a secret an entity with this name. Each prefers the next node. */
  async run(as: { readonly secret: string } | { readonly name: string }): Promise<Instance> {
    const host = `127.0.2.${++this.#started}`
    const url = `http://${host}:${this.port}`
    const identity = 'name' in as ? ['--key', join(this.#folder, `${host}.json`), '--name', as.name] : []
    const server = [process.execPath, '--eval', SERVER, host, `${this.port}`]
    const args = [...this.#options(this.#started), 'run', ...identity, '--url', url, '--no-detect', '--', ...server]
    const env = { ...this.#environment(), ...('secret' in as ? { ROLLCALL_SERVICE: as.secret } : {}) }
    const wrapper = spawn(process.execPath, args, { env, stdio: 'ignore' })
    killWithThisProcess(wrapper, 'SIGTERM')
    const ended = once(wrapper, 'exit')
    const { value } = await until(30_000, `start of ${host}`, async () => (await fetch(url)).text())
    const instance = { host, wrapper, ended, serverPid: Number(value.split(' ')[1]) }
    this.#instances.push(instance)
    return instance
  }

  /** Sends a signal to the wrapper and its server, as the end of their machine would affect both. */
  signal({ wrapper, serverPid }: Instance, signal: 'SIGKILL' | 'SIGSTOP'): void {
    if (wrapper.exitCode !== null || wrapper.signalCode !== null) return
    wrapper.kill(signal)
    process.kill(serverPid, signal)
  }

  /** Returns, by the name of a view, a function for each node that tells whether the view sends callers to a host. */
  views(host: string): Readonly<Record<string, readonly (() => Promise<boolean>)[]>> {
    const inAnswer = (path: string, read: (text: string) => string = String) =>
      this.cluster.nodes.map(
        ({ url }) =>
          async () =>
            read(await (await fetch(url + path)).text()).includes(`//${host}:`),
      )
    return {
      DNS: this.dns.map((address) => async () => {
        const resolver = new Resolver()
        resolver.setServers([address])
        return (await resolver.resolve4(SERVICE_HOST)).includes(host)
      }),
      "Consul's API": inAnswer('/v1/health/service/checkout.shop?passing'),
      "Traefik's configuration": inAnswer('/v1/discovery/traefik', (text) =>
        JSON.stringify(JSON.parse(text).http.services.checkout ?? assert.fail(text)),
      ),
      resolve: inAnswer('/v1/resolve/shop/checkout'),
    }
  }

  /** Returns the number of entities that a node has ever logged as suspect. A restarted node logs earlier ones again. */
  get suspicions(): number {
    const lines = this.cluster.nodes.flatMap(({ log }) => log.filter((line) => line.includes('entity is suspect')))
    for (const line of lines) this.#suspected.add(JSON.parse(line).id)
    return this.#suspected.size
  }

  async stop(): Promise<void> {
    for (const instance of this.#instances) this.signal(instance, 'SIGKILL')
    await this.cluster.stop()
  }

  #options(first: number): readonly string[] {
    const { nodes } = this.cluster
    return [ROLLCALL, ...nodes.flatMap((_, at) => ['--registry', this.cluster.node((first + at) % nodes.length).url])]
  }

  #environment(): NodeJS.ProcessEnv {
    return { PATH: process.env.PATH, HOME: this.#folder }
  }
}
