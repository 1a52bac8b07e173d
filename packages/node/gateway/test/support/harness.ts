/** Starts a gateway on a free port with test doubles for its dependencies. */
import { randomBytes } from 'node:crypto'
import type { TestContext } from 'node:test'
import { type Clock, holder, type Log, type LogFields } from '@rollcall/core'
import {
  type EntityId,
  formatKey,
  type JsonObject,
  type Operation,
  ok,
  type Scope,
  zyndRegistration,
} from '@rollcall/protocol'
import { CountingMetrics, inlineVerifier } from '@rollcall/testkit'
import { Authenticator } from '../../../http/src/index.ts'
import type { Gateway } from '../../src/index.ts'
import { nodeSigner } from './keys.ts'
import { ScriptedRegistry, viewOf } from './scripted-registry.ts'
import { startWithModules } from './with-modules.ts'

export const systemClock: Clock = {
  wallMs: () => Date.now(),
  monotonicMs: () => performance.now(),
  schedule: (delayMs, fn) => {
    const timer = setTimeout(fn, delayMs)
    return () => clearTimeout(timer)
  },
}

export class LinesLog implements Log {
  readonly lines: { readonly level: string; readonly message: string; readonly fields: LogFields }[] = []
  debug(message: string, fields: LogFields = {}): void {
    this.lines.push({ level: 'debug', message, fields })
  }
  info(message: string, fields: LogFields = {}): void {
    this.lines.push({ level: 'info', message, fields })
  }
  warn(message: string, fields: LogFields = {}): void {
    this.lines.push({ level: 'warn', message, fields })
  }
  error(message: string, fields: LogFields = {}): void {
    this.lines.push({ level: 'error', message, fields })
  }
  child(): Log {
    return this
  }
}

export interface Harness {
  readonly registry: ScriptedRegistry
  readonly gateway: Gateway
  readonly metrics: CountingMetrics
  readonly log: LinesLog
  /** `http://127.0.0.1:<port>` */
  readonly url: string
  /** `ws://127.0.0.1:<port>` */
  readonly ws: string
  readonly port: number
}

/** Accepts these tokens, each with one scope. */
export const accepting = (tokens: Readonly<Record<string, Scope>>): Authenticator => {
  const check = (token: string) => {
    const scope = Object.hasOwn(tokens, token) ? tokens[token] : undefined
    return scope && ok(holder({ subject: `token:${scope}`, scopes: [scope], teams: [] }))
  }
  return new Authenticator({ sources: [{ check }], clock: systemClock })
}

const TOKENS = { 'let-me-in': 'admin', 'read-only': 'read' } as const

/** Starts a gateway with all modules that accepts `TOKENS`. */
export const startGateway = async (t: TestContext, settings = {}, change = {}): Promise<Harness> => {
  const registry = new ScriptedRegistry()
  const metrics = new CountingMetrics()
  const log = new LinesLog()
  const gateway = await startWithModules(
    {
      registry,
      clock: systemClock,
      random: { next: () => 0.5, bytes: (length) => randomBytes(length) },
      log,
      metrics,
      signer: nodeSigner,
      verifier: inlineVerifier,
      info: { name: 'node-a', version: '0.1.0', url: 'http://a.example' },
      authenticator: accepting(TOKENS),
      ...change,
    },
    settings,
  )
  const { port } = gateway
  t.after(() => gateway.stop())
  return { registry, gateway, metrics, log, port, url: `http://127.0.0.1:${port}`, ws: `ws://127.0.0.1:${port}` }
}

export const SIGNATURE = formatKey(new Uint8Array(64).fill(3))

/** Returns a registration body in the format of Zynd's SDK. Each seed yields a different entity. */
export const registration = (seed: number, fields: JsonObject = {}): JsonObject => ({
  name: `Agent ${seed}`,
  entity_url: `http://agent-${seed}.example`,
  category: 'finance',
  tags: ['stocks', 'news'],
  summary: 'Watches the market.',
  public_key: formatKey(new Uint8Array(32).fill(seed)),
  signature: SIGNATURE,
  ...fields,
})

export const operationOf = (body: JsonObject): Operation => {
  const operation = zyndRegistration(JSON.stringify(body))
  if (!operation.ok) throw new Error(operation.message)
  return operation.value
}

/** Adds an entity to the registry and returns its id. */
export const addEntity = (registry: ScriptedRegistry, seed: number, fields: JsonObject = {}): EntityId => {
  const view = viewOf(operationOf(registration(seed, fields)), { status: 'active', lastBeatMs: 1_790_000_001_000 })
  registry.known.set(view.id, view)
  return view.id
}

export const postJson = (url: string, body: unknown, headers: Record<string, string> = {}): Promise<Response> =>
  fetch(url, { method: 'POST', body: JSON.stringify(body), headers })
