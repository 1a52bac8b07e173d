/** Traefik, HAProxy and Caddy with the configurations of the manual, without their retries, and Consul for comparison. */
import { type ChildProcess, spawn } from 'node:child_process'
import { writeFile } from 'node:fs/promises'
import { Agent, get } from 'node:http'
import { join } from 'node:path'
import { documented } from '../clients/support/documented.ts'
import { freePort } from '../e2e/support/free-port.ts'
import { killWithThisProcess } from '../e2e/support/node-process.ts'
import { type Fleet, SERVICE_HOST } from './failover-fleet.ts'
import { installed } from './rivals/programs.ts'

/** A request without an answer in this time has failed. */
const ANSWER_MS = 3_000
/** Requests that are later than this are not sent. */
const CATCH_UP_MS = 100

interface Recipe {
  readonly config: (port: number, fleet: Fleet) => Promise<string>
  readonly args: readonly string[]
}

const RECIPES: Readonly<Record<string, Recipe>> = {
  Traefik: {
    args: ['--configFile'],
    config: async (port, { cluster }) => {
      const providers = await documented('docs/proxies.md', 'pollInterval', {
        'http://127.0.0.1:8081': cluster.node(0).url,
      })
      return `${providers}entryPoints:\n  web:\n    address: 127.0.0.1:${port}\nglobal:\n  checkNewVersion: false\n`
    },
  },
  HAProxy: {
    args: ['-db', '-f'],
    config: (port, { dns }) =>
      documented('docs/dns.md', 'server-template', {
        'nameserver node1 127.0.0.1:5300': dns.map((address, at) => `nameserver node${at} ${address}`).join('\n'),
        ':8080': `127.0.0.1:${port}`,
        '_weather._tcp': '_checkout._tcp.shop',
        'retries 3': 'retries 0',
      }),
  },
  Caddy: {
    args: ['run', '--adapter', 'caddyfile', '--config'],
    config: async (port, fleet) => {
      const proxy = await documented('docs/dns.md', 'reverse_proxy', {
        'weather.rollcall.internal 5000': `${SERVICE_HOST} ${fleet.port}`,
        '127.0.0.1:5300': fleet.dns.join(' '),
        'lb_retries 3': '',
      })
      return `{\n  admin off\n}\n:${port} {\nbind 127.0.0.1\n${proxy}}\n`
    },
  },
}

const launch = (program: string, args: readonly string[], folder: string): ChildProcess => {
  const env = { HOME: folder, XDG_DATA_HOME: folder, XDG_CONFIG_HOME: folder }
  const child = spawn(program, args, { env, stdio: 'ignore' })
  killWithThisProcess(child)
  return child
}

export interface Outcome {
  readonly sentMs: number
  /** Address of the instance that answered; undefined if the request failed. */
  readonly host: string | undefined
}

export class Frontend {
  readonly name: string
  readonly #port: number
  readonly #child: ChildProcess
  readonly #agent = new Agent({ keepAlive: true })

  private constructor(name: string, port: number, child: ChildProcess) {
    this.name = name
    this.#port = port
    this.#child = child
  }

  /** Starts the proxies that are installed. */
  static async all(fleet: Fleet, folder: string, say: (text: string) => void): Promise<readonly Frontend[]> {
    const started: Frontend[] = []
    for (const [name, { args, config }] of Object.entries(RECIPES)) {
      const program = installed(name.toLowerCase())
      if (program === undefined) {
        say(`${name} is not installed`)
        continue
      }
      const [port, file] = [await freePort(), join(folder, `${name}.yml`)]
      await writeFile(file, await config(port, fleet))
      started.push(new Frontend(name, port, launch(program, [...args, file], folder)))
    }
    return started
  }

  request(): Promise<Outcome> {
    const sentMs = performance.now()
    const options = { host: '127.0.0.1', port: this.#port, headers: { host: SERVICE_HOST }, agent: this.#agent }
    return new Promise((resolve) => {
      const failed = (): void => resolve({ sentMs, host: undefined })
      const request = get({ ...options, timeout: ANSWER_MS }, (response) => {
        const chunks: Buffer[] = []
        response.on('error', failed).on('data', (chunk) => chunks.push(chunk))
        response.on('end', () =>
          resolve({ sentMs, host: response.statusCode === 200 ? chunks.join('').split(' ')[0] : undefined }),
        )
      })
      request.on('error', failed).on('timeout', () => request.destroy())
    })
  }

  /** Sends requests at a fixed rate, whatever their answers take. The returned function ends that. */
  load(perSecond: number): () => Promise<readonly Outcome[]> {
    const sent: Promise<Outcome>[] = []
    let dueMs = performance.now()
    const timer = setInterval(() => {
      const nowMs = performance.now()
      // On a busy machine, catching up in full would make each delay longer than the one before.
      for (dueMs = Math.max(dueMs, nowMs - CATCH_UP_MS); dueMs <= nowMs; dueMs += 1_000 / perSecond)
        sent.push(this.request())
    }, 10).unref()
    return () => {
      clearInterval(timer)
      return Promise.all(sent)
    }
  }

  stop(): void {
    this.#child.kill('SIGKILL')
    this.#agent.destroy()
  }
}

export interface Consul {
  /** Registers a server with an HTTP check every 10 s. */
  register(host: string, port: number): Promise<unknown>
  isPassing(host: string): Promise<boolean>
  stop(): void
}

/** Returns undefined if Consul is not installed. */
export const startConsul = async (folder: string): Promise<Consul | undefined> => {
  const program = installed('consul')
  if (program === undefined) return undefined
  const ports = {
    http: await freePort(),
    server: await freePort(),
    serf_lan: await freePort(),
    serf_wan: -1,
    dns: -1,
    grpc: -1,
  }
  const file = join(folder, 'consul.json')
  await writeFile(file, JSON.stringify({ disable_update_check: true, ports }))
  const child = launch(program, ['agent', '-dev', '-bind', '127.0.0.1', '-config-file', file], folder)
  const url = `http://127.0.0.1:${ports.http}/v1`
  return {
    register: (host, port) => {
      const service = {
        ID: host,
        Name: 'checkout',
        Address: host,
        Check: { HTTP: `http://${host}:${port}`, Interval: '10s' },
      }
      return fetch(`${url}/agent/service/register`, { method: 'PUT', body: JSON.stringify(service) })
    },
    isPassing: async (host) =>
      (await (await fetch(`${url}/health/service/checkout?passing`)).text()).includes(`"${host}"`),
    stop: () => void child.kill('SIGKILL'),
  }
}
