/** A node process on its own host, with the commands that an operator runs for it. */

import { type ChildProcess, execFile, spawn } from 'node:child_process'
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { closeSync, openSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { promisify } from 'node:util'
import { withOpenAccess } from '@rollcall/testkit'
import { until } from '../e2e/support/wait.ts'
import { nowMs, type Recorder } from './history.ts'
import type { Host } from './network.ts'

const POLL_MS = 150
const ADMIN_TOKEN = 'rca_only-for-nodes-under-faults'

/** The retention is shorter than most faults, so nodes purge while others are away. Gossip and sync keep their defaults. */
const SETTINGS = [
  'heartbeat.interval_seconds=5',
  'heartbeat.inactive_threshold_seconds=30',
  'heartbeat.max_clock_skew_seconds=5',
  'tombstone.retention_seconds=12',
  'alerts.down_after_seconds=10',
  'alerts.up_after_seconds=5',
  'limits.reads_per_address_per_minute=0',
]

export interface Backup {
  readonly file: string
  readonly startMs: number
}

export class Node implements Host {
  readonly name: string
  readonly ip: string
  readonly url: string
  readonly dns: string
  readonly dataDir: string
  readonly backups: Backup[] = []
  readonly #program: string
  readonly #folder: string
  readonly #recorder: Recorder
  readonly #environment: Readonly<Record<string, string>>
  #child: ChildProcess | undefined

  constructor(
    host: Host,
    program: string,
    folder: string,
    recorder: Recorder,
    environment: Readonly<Record<string, string>>,
  ) {
    this.name = host.name
    this.ip = host.ip
    this.url = `http://${host.ip}:8081`
    this.dns = `${host.ip}:5300`
    this.#environment = environment
    this.dataDir = join(folder, host.name)
    this.#program = program
    this.#folder = folder
    this.#recorder = recorder
    const sha256 = createHash('sha256').update(ADMIN_TOKEN).digest('hex')
    writeFileSync(`${this.dataDir}.tokens`, `${JSON.stringify({ id: 'nemesis', sha256, scope: 'admin' })}\n`)
  }

  get isRunning(): boolean {
    return this.#child !== undefined
  }

  /** Starts the process. An end that `kill` did not cause is recorded as a crash. */
  start(invitation?: string): void {
    const options = ['--name', this.name, '--data', this.dataDir, '--http', `${this.ip}:8081`]
    options.push('--mesh', `/ip4/${this.ip}/tcp/9001/ws`)
    for (const setting of [
      ...withOpenAccess(SETTINGS),
      `dns.listen=${this.dns}`,
      `security.admin_token_file=${this.dataDir}.tokens`,
    ]) {
      options.push('--set', setting)
    }
    const log = openSync(`${this.dataDir}.log`, 'a')
    const child = spawn(
      'ip',
      ['netns', 'exec', this.name, process.execPath, this.#program, 'node', 'start', ...options],
      {
        stdio: ['ignore', log, log],
        env: {
          ...process.env,
          ...this.#environment,
          ...(invitation === undefined ? {} : { ROLLCALL_JOIN: invitation }),
        },
      },
    )
    closeSync(log)
    this.#child = child
    child.once('exit', (code, signal) => {
      if (this.#child !== child) return
      this.#child = undefined
      this.#recorder.add({ type: 'crash', node: this.name, cause: `ended with ${code ?? signal}`, atMs: nowMs() })
    })
  }

  /** Waits until `path` answers with success, or until the process has crashed. */
  async answers(path: '/health' | '/ready'): Promise<void> {
    await until(90_000, `${path} of ${this.name}`, async () => {
      await pause(POLL_MS)
      return !this.isRunning || (await fetch(this.url + path, { signal: AbortSignal.timeout(5_000) })).ok
    })
  }

  async kill(): Promise<void> {
    const child = this.#child
    if (child === undefined) return
    this.#child = undefined
    child.kill('SIGKILL')
    await once(child, 'exit')
  }

  signal(signal: 'SIGSTOP' | 'SIGCONT'): void {
    this.#child?.kill(signal)
  }

  /** Runs the command on the data directory of this node, and returns its output. */
  async command(...args: string[]): Promise<string> {
    const all = [this.#program, ...args, '--data', this.dataDir]
    const env = { ...process.env, ROLLCALL_REGISTRY_URL: this.url }
    return (await promisify(execFile)(process.execPath, all, { env, timeout: 120_000 })).stdout.trim()
  }

  invite(): Promise<string> {
    return this.command('cluster', 'invite', '--address', `${this.ip}:9001`)
  }

  /** Adds a backup of the running node to `backups`. */
  async backUp(): Promise<void> {
    const startMs = nowMs()
    const response = await this.#admin('/v1/admin/backup')
    const file = join(this.#folder, `${this.name}-${this.backups.length}.backup`)
    writeFileSync(file, new Uint8Array(await response.arrayBuffer()))
    this.backups.push({ file, startMs })
  }

  async purgedTombstones(): Promise<number> {
    const metrics = await (await this.#admin('/metrics')).text()
    return Number(/^rollcall_dormant_tombstones (\d+)$/m.exec(metrics)?.[1] ?? 0)
  }

  async #admin(path: string): Promise<Response> {
    const response = await fetch(this.url + path, { headers: { authorization: `Bearer ${ADMIN_TOKEN}` } })
    if (!response.ok) throw new Error(`${path} of ${this.name} failed: ${await response.text()}`)
    return response
  }
}
