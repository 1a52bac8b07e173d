/** Starts the programs of the relay benchmark, and ends them. */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import { freePort } from '../../e2e/support/free-port.ts'
import { killWithThisProcess, ROLLCALL } from '../../e2e/support/node-process.ts'
import { until, within } from '../../e2e/support/wait.ts'

const HELPER = fileURLToPath(new URL('helper.ts', import.meta.url))

export const hasNginx = (): boolean => spawnSync('nginx', ['-v']).status === 0

export class Programs {
  readonly #folder: string
  readonly #children: ChildProcess[] = []

  constructor(folder: string) {
    this.#folder = folder
  }

  /** Resolves after its first line. `lines` grows from then on. */
  async helper(...args: string[]) {
    const child = this.#start(process.execPath, [HELPER, ...args])
    const lines: string[] = []
    const reader = createInterface({ input: child.stdout }).on('line', (line) => lines.push(line))
    await within(60_000, `the first line of ${args[0]}`, once(reader, 'line'))
    return { child, lines }
  }

  expose(port: number, registry: string): ChildProcess {
    const key = join(this.#folder, 'agent.json')
    const flags = ['--expose', String(port), '--no-detect', '--name', 'bench', '--key', key, '--registry', registry]
    const child = this.#start(process.execPath, [ROLLCALL, 'run', ...flags])
    child.stdout.resume()
    return child
  }

  /** Returns the port of a proxy that keeps its connections and does not buffer. */
  async nginx(upstream: number): Promise<number> {
    const port = await freePort()
    const file = join(this.#folder, `nginx-${port}.conf`)
    const paths = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map(
      (kind) => `${kind}_temp_path ${this.#folder};`,
    )
    await writeFile(
      file,
      `daemon off; master_process off; pid ${file}.pid; error_log stderr; events {}
      http { access_log off; ${paths.join(' ')} keepalive_requests 1000000; client_max_body_size 0;
        upstream next { server 127.0.0.1:${upstream}; keepalive 8; keepalive_requests 1000000; }
        server { listen 127.0.0.1:${port}; location / { proxy_pass http://next; proxy_http_version 1.1;
          proxy_set_header Connection ""; proxy_buffering off; proxy_request_buffering off; proxy_buffer_size 64k;
          proxy_buffers 4 64k; } } }`,
    )
    this.#start('nginx', ['-e', 'stderr', '-c', file])
    await until(10_000, 'nginx', async () => (await fetch(`http://127.0.0.1:${port}/hello`)).ok)
    return port
  }

  /** Starts a program whose output is of no interest. */
  silent(command: string, args: readonly string[]): void {
    this.#start(command, args, 'ignore').stdout.resume()
  }

  stop(): void {
    for (const child of this.#children) child.kill('SIGKILL')
  }

  #start(command: string, args: readonly string[], errors: 'inherit' | 'ignore' = 'inherit') {
    const child = spawn(command, args, { stdio: ['ignore', 'pipe', errors] })
    killWithThisProcess(child)
    this.#children.push(child)
    return child
  }
}
