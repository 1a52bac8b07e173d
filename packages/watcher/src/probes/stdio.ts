/** A local MCP server. It runs from the first reading until `close`, and the next reading starts it again after a failure. */
import type { ChildProcess } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { existsSync } from 'node:fs'
import { basename } from 'node:path'
import type { Client } from '@modelcontextprotocol/client'
import { backoffCeilingMs, EndpointFault, reasonOf } from '@rollcall/client'
import type { Environment } from '../input.ts'
import { Descendants, RUN_VARIABLE } from '../process/descendants.ts'
import { forgetReaping, reapLater } from '../process/reaper.ts'
import { throttle } from '../process/throttle.ts'
import { ANSWERS, failed, probe } from './requests.ts'
import { namedSecrets, withoutSecrets } from './secrets.ts'
import type { CheckResult, Detection, Probe, ProbeListener, ProbeOptions } from './types.ts'

export interface StdioOptions extends Pick<ProbeOptions, 'timeoutMs'> {
  /** Default: that of this process. The server gets none of rollcall's own variables, which hold secrets. */
  readonly env?: Environment | undefined
  /** Set by the owner, on top of `env`. */
  readonly ownEnv?: Environment | undefined
  readonly secrets?: readonly string[] | undefined
  readonly cwd?: string | undefined
  /** The server is known to need the handshake. Finding that out takes a second process. */
  readonly isLegacy?: boolean
  readonly listener?: ProbeListener | undefined
}

/** `npx` and `uvx` may have to download the server first. */
const START_MS = 60_000
/** A server that exits sooner, and not for the first time, waits longer and longer for its next start. */
const STABLE_MS = 60_000
const RESTART = { baseMs: 2_000, capMs: 60_000 }

interface Running {
  readonly client: Client
  readonly ended: AbortSignal
  readonly close: () => Promise<void>
}

export class StdioServer implements Probe {
  readonly #command: readonly string[]
  readonly #options: StdioOptions
  /** Arguments may be secrets, so only this is published. */
  readonly #program: string
  readonly #runId = randomUUID()
  #running: Running | undefined
  /** How the latest process has ended. */
  #exit: string | undefined
  #earlyExits = 0
  #notBeforeMs = 0

  constructor(command: readonly string[], options: StdioOptions) {
    this.#command = command
    this.#options = options
    this.#program = basename(command[0] ?? '')
  }

  get running(): Running | undefined {
    return this.#running
  }

  /** Returns the same server as a further process, which starts with its first reading. */
  twin(): StdioServer {
    const isLegacy = this.#running?.client.getProtocolEra() === 'legacy'
    return new StdioServer(this.#command, { ...this.#options, listener: undefined, isLegacy })
  }

  async read(stop?: AbortSignal): Promise<Detection> {
    const { timeoutMs = this.#running?.client.transport === undefined ? START_MS : undefined } = this.#options
    const result = await this.#ask({ timeoutMs, signal: stop }, async (signal) => {
      const { describeServer, listTools } = await import('./mcp-client.ts')
      const client = this.#running?.client.transport === undefined ? await this.#start(signal) : this.#running.client
      const { isPrivate: _, ...listed } = await listTools(client, signal)
      return { ...ANSWERS, ...describeServer(client), ...listed }
    })
    return { kind: 'mcp', transport: 'stdio', ...withoutSecrets(result, this.#options.secrets) }
  }

  async check(stop?: AbortSignal): Promise<CheckResult> {
    const client = this.#running?.client
    if (client?.transport === undefined) return failed('not_mcp', this.#program, this.#exit ?? 'has exited')
    return this.#ask({ timeoutMs: this.#options.timeoutMs, signal: stop }, async (signal) => {
      const { ProtocolError } = await import('@modelcontextprotocol/client')
      const options = { ...(await import('./mcp-client.ts')).PATIENT, signal }
      await (client.getProtocolEra() === 'modern' ? client.discover(options) : client.ping(options)).catch((error) => {
        // A server that rejects the request still answers.
        if (!(error instanceof ProtocolError)) throw error
      })
      return ANSWERS
    })
  }

  async close(): Promise<void> {
    const running = this.#running
    if (running === undefined) return
    this.#running = undefined
    await running.close()
    // A launcher such as `npx` leaves the real server behind if that hangs. No process has the id -1.
    for (const pid of new Descendants(-1, this.#runId).find() ?? []) {
      try {
        process.kill(pid, 'SIGKILL')
      } catch (error) {
        if (!['ESRCH', 'EPERM'].includes(String((error as NodeJS.ErrnoException).code))) throw error
      }
    }
    forgetReaping(this.#runId)
  }

  async #ask<T extends CheckResult>(
    options: ProbeOptions,
    work: (signal: AbortSignal) => Promise<T>,
  ): Promise<T | CheckResult> {
    return probe(this.#program, options, ({ signal }) =>
      work(signal).catch((error: unknown) => {
        if (error instanceof EndpointFault) throw error
        if (/\bENOENT\b/.test(String(error))) throw new EndpointFault('cannot be started: no such program')
        throw new EndpointFault(this.#exit ?? `does not answer as an MCP server: ${reasonOf(error)}`)
      }),
    )
  }

  async #start(signal: AbortSignal): Promise<Client> {
    await this.close()
    if (performance.now() < this.#notBeforeMs) throw new EndpointFault('keeps exiting soon after its start')
    const { StdioClientTransport } = await import('@modelcontextprotocol/client/stdio')
    const { LIST_BYTES_MAX, newClient, PATIENT, reportsChanges, subscribe, tooMuch, untilAborted } = await import(
      './mcp-client.ts'
    )
    const {
      env: given = process.env,
      cwd = process.cwd(),
      listener,
      ownEnv = {},
      isLegacy,
      secrets: likely,
    } = this.#options
    const secrets = likely === undefined ? [] : [...likely, ...namedSecrets(this.#command, ownEnv)]
    if (!existsSync(cwd)) throw new EndpointFault('cannot be started: its cwd does not exist')
    const env: Record<string, string> = {}
    // The library adds HOME and some others unless they are named, and the process gets no undefined one.
    for (const [name, value] of Object.entries({ ...given, ...ownEnv }))
      if (name in ownEnv || (value !== undefined && !name.startsWith('ROLLCALL_'))) env[name] = value as string
    env[RUN_VARIABLE] = [process.env[RUN_VARIABLE] ?? [], this.#runId].flat().join(',')
    const [command = '', ...args] = this.#command
    const stderr = secrets.length > 0 ? 'pipe' : 'inherit'
    const transport = new StdioClientTransport({ command, args, env, cwd, stderr, maxBufferSize: LIST_BYTES_MAX })
    transport.stderr?.on(
      'data',
      (bytes: Buffer) =>
        process.stderr.writableNeedDrain || process.stderr.write(withoutSecrets(String(bytes), secrets)),
    )
    const client = newClient(isLegacy === true ? 'legacy' : 'auto')
    const end = new AbortController()
    this.#exit = undefined
    this.#running = { client, ended: end.signal, close: () => transport.close() }
    client.onerror = ({ message }) => message.includes('exceeded maximum size') && end.abort(tooMuch())
    reapLater(this.#runId)
    const start = transport.start.bind(transport)
    transport.start = async () => {
      await start()
      // The library has no option for a limit on the output, and no event for the exit.
      const child: ChildProcess = Reflect.get(transport, '_process')
      for (const output of [child.stdout, child.stderr]) if (output !== null) throttle(output)
      reapLater(this.#runId, child.pid)
      child.once('exit', (code, signal) => {
        if (this.#running?.client !== client) return
        // What it printed is not published, because it may contain anything.
        this.#exit = signal === null ? `has exited with code ${code}` : `was ended by ${signal}`
        reapLater(this.#runId)
      })
    }
    await untilAborted(signal, client.connect(transport, PATIENT))
    if (listener === undefined) return client
    const startedMs = performance.now()
    client.onclose = () => {
      if (this.#running?.client !== client) return
      this.#earlyExits = performance.now() - startedMs < STABLE_MS ? this.#earlyExits + 1 : 0
      if (this.#earlyExits > 1) this.#notBeforeMs = performance.now() + backoffCeilingMs(this.#earlyExits - 2, RESTART)
      listener.onLoss(false)
    }
    // Without the subscription, the refresh still finds changes.
    if (reportsChanges(client))
      await Promise.allSettled([
        untilAborted(
          signal,
          subscribe(
            client,
            () => listener.onChange(),
            () => undefined,
          ),
        ),
      ])
    return client
  }
}

/** Starts a local MCP server, reads it and ends it. */
export const detectStdio = async (command: readonly string[], options: StdioOptions = {}): Promise<Detection> => {
  const server = new StdioServer(command, options)
  try {
    return await server.read()
  } finally {
    await server.close()
  }
}
