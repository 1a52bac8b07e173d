/** Starts, stops and crashes labeled containers, as compose names them. */
import type { LabelsInit } from './labels.ts'

/** The base of our image, which exposes no ports. */
export const BASE_IMAGE = 'node:26-bookworm-slim'
const PORT = 8080
const SERVER = `const server = require('http').createServer(({ url }, answer) => {
  if (url === '/crash') answer.writeHead(200, { connection: 'close' }).end(() => process.exit(3))
  else answer.end()
}).listen(${PORT})`
/** What replicas do on SIGTERM, in turn: end with 0, wait until `docker stop` kills them, and end with an error. */
const ON_SIGTERM = ['process.exit(0)', 'undefined', 'process.exit(1)']

export interface Replica {
  readonly service: string
  readonly number: number
  readonly version: string
  readonly container: string
  readonly url: string
}

export class Replicas {
  readonly #docker: LabelsInit['docker']
  readonly #project: string
  readonly #existing = new Set<string>()

  constructor(docker: LabelsInit['docker'], project: string) {
    this.#docker = docker
    this.#project = project
  }

  async start(service: string, number: number, version: string): Promise<Replica> {
    const container = `${this.#project}-${service}-${number}`
    const compose = Object.entries({ project: this.#project, service, 'container-number': number })
    // The short time until an alert would also be the time to start.
    const own = Object.entries({ version, port: PORT, protocol: 'http', interval: '1s', start_period: '60s' })
    const labels = [
      ...compose.map(([key, value]) => `com.docker.compose.${key}=${value}`),
      ...own.map(([key, value]) => `rollcall.${key}=${value}`),
    ]
    const program = `process.on('SIGTERM', () => ${ON_SIGTERM[(number - 1) % ON_SIGTERM.length]}); ${SERVER}`
    const flags = ['--name', container, '--entrypoint=node', ...labels.flatMap((label) => ['-l', label])]
    this.#existing.add(container)
    await this.#docker(['run', '-d', ...flags, BASE_IMAGE, '-e', program])
    const host = await this.#docker(['inspect', '-f', '{{.NetworkSettings.Networks.bridge.IPAddress}}', container])
    return { service, number, version, container, url: `http://${host.trim()}:${PORT}` }
  }

  async stop({ container }: Replica): Promise<void> {
    await this.#docker(['stop', '-t', '1', container])
    await this.#docker(['rm', container])
    this.#existing.delete(container)
  }

  /** Resolves with the exit code. */
  async crash({ container, url }: Replica, how: 'exit' | 'kill'): Promise<number> {
    await (how === 'kill' ? this.#docker(['kill', container]) : fetch(`${url}/crash`))
    return Number(await this.#docker(['wait', container]))
  }

  async removeAll(): Promise<void> {
    await Promise.allSettled([...this.#existing].map((container) => this.#docker(['rm', '-f', container])))
  }
}
