/** Runs cases in their order against one node of a program. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import type { RollcallClient } from '@rollcall/client'
import { startAgent } from '../../../packages/calls/test/nodes/support/agent.ts'
import { startGuarded } from '../../../packages/calls/test/nodes/support/guarded.ts'
import { atDesk, type Desk, type Running } from '../../../packages/cli/test/command.ts'
import { freePort } from '../../e2e/support/free-port.ts'
import { ManyServers } from '../../e2e/support/many-servers.ts'
import { NodeProcess } from '../../e2e/support/node-process.ts'
import { until } from '../../e2e/support/wait.ts'
import { mockEngine } from '../../watcher/support/mock-engine.ts'
import { Owner } from '../owners.ts'
import { type Program, runCommandLine } from './commands.ts'
import { contentOf } from './content.ts'
import { Requests } from './requests.ts'
import { Case, isAccepted, type Outcome, type Recorded } from './table.ts'

export interface Subject extends Program {
  readonly Client: typeof RollcallClient
  /** What the node does with the archive `STORED`: start from it, replace it at the end, or nothing. */
  readonly stored: 'read' | 'write' | 'none'
}

export interface Played extends Recorded {
  readonly output: string
}

export const STORED: string = fileURLToPath(new URL('stored.tar.gz', import.meta.url))
const LOCAL_SERVERS = {
  notes: fileURLToPath(new URL('notes-server.mjs', import.meta.url)),
  stock: fileURLToPath(new URL('stock-server.mjs', import.meta.url)),
}

/** Variables, because a release ignores those of later ones. No lease ends and no limit is reached during a run. */
const settingsOf = (server: string): Record<string, string> => ({
  ROLLCALL_ALERTS_WEBHOOK_URL: `${server}/mcp/alerts`,
  ROLLCALL_CARDS_ALLOW_PRIVATE_ADDRESSES: 'true',
  ROLLCALL_HEARTBEAT_INACTIVE_THRESHOLD_SECONDS: '3000',
  ROLLCALL_LIMITS_REGISTRATIONS_PER_KEY_PER_MINUTE: '1000',
  ROLLCALL_LIMITS_SOCKET_IDLE_SECONDS: '3600',
  ROLLCALL_RELAY_LISTEN: '127.0.0.1:0',
})

/** Replaces each `<name>` and `<kind:argument>`. */
const fill = async (line: string, values: ReadonlyMap<string, string>, desk: Desk): Promise<string> => {
  const ports = await Promise.all((line.match(/<free-port>/g) ?? []).map(freePort))
  const kinds: Record<string, (argument: string) => string> = {
    id: (label) => new Owner(label).id,
    key: (label) => new Owner(label).key,
    text: (length) => 'x'.repeat(Number(length)),
    tags: (count) => JSON.stringify(Array.from({ length: Number(count) }, (_, at) => `tag-${at}`)),
    labels: (count) =>
      JSON.stringify(Object.fromEntries(Array.from({ length: Number(count) }, (_, at) => [`key-${at}`, 'a']))),
    tools: (count) => JSON.stringify(Array(Number(count)).fill({ name: 'a' })),
    file: (name) => desk.path(name),
    'free-port': () => String(ports.pop()),
  }
  return line.replace(
    /<([a-z-]+)(?::([^>]+))?>/g,
    (_, name: string, argument = '') => kinds[name]?.(argument) ?? values.get(name) ?? assert.fail(`unknown <${name}>`),
  )
}

const ensure = (one: Case, { Client }: Subject, url: string): Promise<Outcome> =>
  new Client({ registries: [url], signer: new Owner(one.action.slice('ensure '.length)).signer })
    .ensure(JSON.parse(one.body ?? '{}'))
    .then(
      ({ outcome }) => ({ code: 0, output: outcome }),
      (error) => ({ code: 1, output: String(error) }),
    )

/** A release without personal accounts has given no address. */
const agree = (provider, address: string): Outcome => ({
  code: '-',
  output: JSON.stringify(URL.canParse(address) ? provider.agree(address, 'first-account') : {}),
})

const judge = (one: Case, outcome: Outcome): Played => {
  const { code, output } = outcome
  const [shown, lacking] = [one.part('shows'), one.part('lacks')]
  const isExpected = output.includes(shown ?? '') && (lacking === undefined || !output.includes(lacking))
  const result = `${code}${isExpected ? '' : '?'}`
  return { result, output, content: isAccepted(result) ? contentOf(one, outcome) : undefined }
}

/** Returns the first outcome that is accepted, or the last one. */
const repeated = async (one: Case, act: (one: Case) => Promise<Outcome>): Promise<Outcome> => {
  let outcome = await act(one)
  const isDone = async (): Promise<boolean> => {
    if (isAccepted(judge(one, outcome).result)) return true
    outcome = await act(one)
    return false
  }
  await Promise.allSettled([until(20_000, one.action, isDone)])
  return outcome
}

const startNode = async (subject: Subject, desk: Desk, server: string): Promise<[NodeProcess, token: string]> => {
  if (subject.stored === 'read') execFileSync('tar', ['-xzf', STORED, '-C', desk.home])
  const mint = new Case(`rollcall token mint --file ${desk.path('admin-tokens')} --quiet`)
  const { code, output } = await runCommandLine(mint, subject, desk)
  assert.equal(Number(code), 0, output)
  const node = new NodeProcess({
    name: 'first',
    dataDir: desk.path('data'),
    settings: [`security.admin_token_file=${desk.path('admin-tokens')}`],
    join: [],
    environment: settingsOf(server),
    program: subject.path,
  })
  return [await node.start(), output.trim()]
}

const playAt = async (desk: Desk, subject: Subject, cases: readonly string[], { server, agent, guarded }) => {
  const [node, token] = await startNode(subject, desk, server)
  const { url, mesh } = node
  const requests = new Requests(url, `${server}/plain`)
  const servers = { server, port: new URL(server).port, agent, guarded: guarded.url, ...LOCAL_SERVERS }
  const values = new Map(Object.entries({ url, mesh, token, ...servers }))
  const kept: Running[] = []
  Object.assign(desk.environment, { ROLLCALL_REGISTRY_URL: url })
  const act = async (one: Case): Promise<Outcome> => {
    if (/^[A-Z]+ \//.test(one.action)) return requests.send(one)
    if (one.action.startsWith('ensure ')) return ensure(one, subject, url)
    if (one.action.startsWith('agree ')) return agree(guarded, one.action.slice('agree '.length))
    if (!one.action.startsWith('write ')) return runCommandLine(one, subject, desk, kept)
    writeFileSync(one.action.slice('write '.length), one.body ?? '')
    return { code: '-', output: '' }
  }
  try {
    await node.ready()
    const played = new Map<string, Played>()
    for (const line of cases) {
      const one = new Case(await fill(line, values, desk))
      const outcome = await (one.part('repeat') === undefined ? act(one) : repeated(one, act))
      const [name, pattern = ''] = one.part('keep')?.split(' ') ?? []
      if (name !== undefined) values.set(name, new RegExp(pattern).exec(outcome.output)?.at(-1) ?? 'missing')
      if (one.part('begins') !== undefined) values.set('session', outcome.session ?? 'missing')
      played.set(line, judge(one, outcome))
    }
    if (subject.stored === 'write') {
      await node.kill('SIGTERM')
      const anonymous = ['--owner=0', '--group=0', '--numeric-owner', '--exclude=LOG*']
      execFileSync('tar', ['-czf', STORED, ...anonymous, '-C', desk.home, 'data'])
    }
    return played
  } finally {
    requests.close()
    for (const running of kept) running.kill('SIGTERM')
    await Promise.all(kept.map(({ ended }) => ended))
    await node.kill()
  }
}

/** Returns what each case gave. */
export const play = async (subject: Subject, cases: readonly string[]): Promise<ReadonlyMap<string, Played>> => {
  const [servers, engine, agent, guarded] = await Promise.all([
    new ManyServers().start(),
    mockEngine({}),
    startAgent(),
    startGuarded(),
  ])
  engine.run({ one: { 'rollcall.url': `${servers.url}/container`, 'rollcall.name': 'container' } })
  let played = new Map<string, Played>()
  try {
    await atDesk(async (desk) => {
      // The defaults of both are outside of the test.
      Object.assign(desk.environment, { DOCKER_HOST: engine.host, ROLLCALL_NODE_DATA_DIR: desk.path('data') })
      played = await playAt(desk, subject, cases, { server: servers.url, agent: agent.url, guarded })
    })
  } finally {
    servers.stop()
    for (const one of [engine, agent, guarded]) one.close()
  }
  return played
}
