/** What the tests of `rollcall login` share. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, type TestContext } from 'node:test'
import { CountingMetrics, inlineVerifier } from '@rollcall/testkit'
import { LinesLog, systemClock } from '../../../node/gateway/test/support/harness.ts'
import { nodeSigner } from '../../../node/gateway/test/support/keys.ts'
import { ScriptedRegistry } from '../../../node/gateway/test/support/scripted-registry.ts'
import { startWithModules } from '../../../node/gateway/test/support/with-modules.ts'
import { runCommand } from '../../cli/src/main.ts'
import { Desk, type Ended } from '../../cli/test/command.ts'
import { AUDIENCE, MockIssuer } from './mock-issuer.ts'

const TEAM = `zns:dev:${'a'.repeat(32)}`
type Variables = Record<string, string>

/** Starts the API of a private node in this process. */
export const startNode = async (issuer: string, settings: object) => {
  const grant = { issuer: '', teams: [], teamsClaim: '' }
  const registry = new ScriptedRegistry()
  registry.names.handleOf = (id) => (id === TEAM ? 'payments' : undefined)
  const clock = { ...systemClock }
  const node = await startWithModules(
    {
      ...{ registry, clock, log: new LinesLog(), metrics: new CountingMetrics() },
      ...{ random: { next: () => 0.5, bytes: randomBytes }, signer: nodeSigner, verifier: inlineVerifier },
      drain: () => undefined,
    },
    {
      'access.read': 'token',
      'access.dashboard_client_id': 'rollcall',
      'access.issuers': [
        { issuer, audiences: [AUDIENCE, 'rollcall', 'known'], keysUrl: '', keysFile: '', caFile: '', tokenFile: '' },
      ],
      'access.grants': [
        { ...grant, claims: { groups: 'staff' }, scopes: ['search', 'call', 'register'], teams: [TEAM] },
        { ...grant, claims: { groups: 'platform' }, scopes: ['admin'] },
      ],
      ...settings,
    },
  )
  return { url: node.url, stop: node.stop, registry, clock }
}

export const savedLogins = (desk: Desk) => JSON.parse(readFileSync(desk.path('.rollcall/logins.json'), 'utf8')).logins

/** Moves the saved logins to the time at which they have expired, or are only due for renewal. */
export const age = (desk: Desk, times: object = { renewAtMs: 0, expiresAtMs: 0 }): void => {
  const logins = savedLogins(desk).map((login: object) => ({ ...login, ...times }))
  writeFileSync(desk.path('.rollcall/logins.json'), JSON.stringify({ logins }))
}

/** Starts the issuer and the two nodes that the tests of a file share. `node` is private, and `open` is not. */
export const startServers = async () => {
  const issuer = await MockIssuer.start()
  const nodes: Awaited<ReturnType<typeof startNode>>[] = []
  const addNode = async (settings: object) => nodes[nodes.push(await startNode(issuer.url, settings)) - 1]
  after(() => Promise.all([issuer.close(), ...nodes.map(({ stop }) => stop())]))
  const [node, open] = [await addNode({}), await addNode({ 'access.read': 'everyone' })]
  const afterReset = (t: TestContext, { url } = node) => {
    issuer.reset()
    return begin(t, url)
  }
  return { issuer, node, open, addNode, begin: afterReset }
}

/** Returns a new desk whose commands use this registry. */
export const begin = (t: TestContext, registry: string) => {
  const desk = new Desk(mkdtempSync(join(tmpdir(), 'rollcall-login-')), [])
  t.after(() => desk.clear())
  desk.environment.ROLLCALL_REGISTRY_URL = registry
  /** Runs `rollcall login` in this process. `visit` stands for the person who opens the printed page. */
  const tryLogin = async (
    args: readonly string[] = [],
    variables: Variables = { BROWSER: 'true' },
    visit: (url: string) => Promise<unknown> = fetch,
  ): Promise<Ended> => {
    const output = { stdout: '', stderr: '' }
    const visits: Promise<unknown>[] = []
    const stream = (name: keyof typeof output) => ({
      write: (text: string): void => {
        output[name] += text
        if (/^ {2}http:\/\/127\.0\.0\.1:.*response_type=code/.test(text)) visits.push(visit(text.trim()))
      },
    })
    const environment = { ...desk.environment, ...variables }
    const code = await runCommand(['login', ...args], {
      stdout: stream('stdout'),
      stderr: stream('stderr'),
      environment,
    })
    await Promise.all(visits)
    return { code, ...output }
  }
  const logIn: typeof tryLogin = async (...args) => succeeds(tryLogin(...args))
  return { desk, tryLogin, logIn }
}

export const succeeds = async (command: Promise<Ended>): Promise<Ended> => {
  const ended = await command
  assert.equal(ended.code, 0, ended.stderr)
  return ended
}

/** The last line is the error. Warnings may come before it. */
export const fails = async (command: Promise<Ended>, exit: number, error: RegExp): Promise<void> => {
  const { code, stderr } = await command
  assert.match(stderr.trim().split('\n').at(-1) ?? '', error)
  assert.equal(code, exit, stderr)
}
