/** A managed team and the callable MCP server of its watcher, both made by the release from which a cluster is upgraded. A watcher of the checkout has another server. */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { TestContext } from 'node:test'
import { DeveloperClient, Team } from '@rollcall/client'
import { plainClient } from '../../packages/calls/calls/test/nodes/support/servers.ts'
import { Desk, type Ended, Running } from '../../packages/command/cli/test/command.ts'
import { ManyServers } from '../e2e/support/many-servers.ts'
import { killWithThisProcess, type NodeProcess, ROLLCALL } from '../e2e/support/node-process.ts'
import { until } from '../e2e/support/wait.ts'
import { get } from './fixture.ts'
import { GUARDED_SERVICES, startRules } from './rules-in-upgrade.ts'
import { SteadyCaller } from './steady-caller.ts'

const TEAM = 'billing'

export interface CallingTeam {
  /** Ids of the watchers and of the instances of their servers. */
  readonly ids: readonly string[]
  /** Expects that the team can write and call, and that its key alone cannot write. `upgraded` has just restarted. */
  assertWorks(upgraded: NodeProcess): Promise<void>
  /** Expects that no call has had a wrong answer, and restarts the watcher that holds logins on this checkout. */
  finish(): Promise<void>
}

/** Expects that the first node has the cluster key. */
export const startCallingTeam = async (
  t: TestContext,
  nodes: readonly NodeProcess[],
  oldProgram: string,
  folder: string,
): Promise<CallingTeam> => {
  const founder = nodes[0] ?? assert.fail('no nodes')
  const start = (program: string, words: readonly string[], at: readonly NodeProcess[]): Running => {
    const registries = at.flatMap(({ url }) => ['--registry', url])
    const env = { PATH: process.env.PATH, HOME: folder, NODE_COMPILE_CACHE: process.env.NODE_COMPILE_CACHE }
    const child = spawn(process.execPath, [program, ...words, ...registries], { env })
    killWithThisProcess(child)
    return new Running(child)
  }
  const desk = new Desk(folder)
  /** A short command of the checkout runs in this process. */
  const attempt = (program: string, words: readonly string[], at: NodeProcess): Promise<Ended> =>
    program === ROLLCALL ? desk.call([...words, '--registry', at.url]) : start(program, words, [at]).ended
  const run = async (program: string, words: readonly string[], at: NodeProcess): Promise<string> => {
    // On a busy machine, a signature can outlive the short clock skew of the test.
    const { value } = await until(60_000, words.slice(0, 2).join(' '), async () => {
      const ended = await attempt(program, words, at)
      return !ended.stderr.includes('clock_skew') && ended
    })
    assert.equal(value.code, 0, value.stderr)
    return value.stdout.trim()
  }

  const asOperator = ['--data', founder.dataDir]
  const policyFile = join(folder, 'policy.toml')
  const open = '[access]\nread = "everyone"\n[registration]\npolicy = "open"\n'
  writeFileSync(policyFile, `${open}[log]\ncalls = true\n[teams.${TEAM}]\n`)
  await until(60_000, 'the features of all nodes', () =>
    run(oldProgram, ['cluster', 'apply', policyFile, ...asOperator], founder),
  )
  const settingsAt = async (program: string, node: NodeProcess): Promise<string> =>
    (await run(program, ['cluster', 'export', ...asOperator], node)).split(/^\[(?:approval|teams)\b/m)[0]
  const settings = await settingsAt(oldProgram, founder)
  assert.match(settings, /^calls = true$/m)
  const token = await run(oldProgram, ['team', 'token', TEAM, '--data', founder.dataDir, '--quiet'], founder)
  const { signer } = Team.ofToken(token) ?? assert.fail('the token has no key')

  const assertCalls = async (): Promise<void> => {
    for (const service of ['ledger', 'journal']) await assertCallsOf(service)
  }
  const assertCallsOf = async (service: string): Promise<void> => {
    const body = JSON.stringify({ id: `${TEAM}/${service}:tide_0` })
    const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/json' }
    for (const { name, url } of nodes) {
      // The watcher needs a moment to move its tunnel away from a node that has stopped.
      await until(60_000, `a call through ${name}`, async () => {
        const response = await fetch(`${url}/v1/calls`, { method: 'POST', headers, body })
        assert.deepEqual((await response.json()).result, { content: [] })
        return true
      })
    }
  }

  const servers = await new ManyServers().start()
  const file = join(folder, 'services.yaml')
  writeFileSync(file, `services:\n  - { name: ledger, url: "${servers.url}/mcp/ledger", callable: true }\n`)
  const watcher = start(oldProgram, ['run', '--file', file, '--token', token], nodes)
  const newFile = join(folder, 'new-services.yaml')
  writeFileSync(newFile, `services:\n  - { name: journal, url: "${servers.url}/mcp/journal", callable: true }\n`)
  const own = ['--watcher', 'new', '--key', join(folder, 'new-watcher.json')]
  const newWatcher = start(ROLLCALL, ['run', '--file', newFile, '--token', token, ...own], nodes)
  t.after(async () => {
    for (const one of [watcher, newWatcher]) one.kill('SIGKILL')
    await Promise.all([watcher.ended, newWatcher.ended])
    servers.stop()
  })
  await assertCalls()
  const plainUrl = `${servers.url}/mcp/unreviewed`
  const rules = await startRules(t, { nodes, oldProgram, folder, team: TEAM, token, start, run, plainUrl })

  const caller = new SteadyCaller(nodes, token, `${TEAM}/ledger:tide_0`)
  t.after(() => caller.end())

  const assertWorks = async (upgraded: NodeProcess): Promise<void> => {
    await assertCalls()
    await caller.assertAnswered()
    const begin = (service: string) => plainClient(`${upgraded.url}/mcp/${TEAM}/${service}`, token).begin()
    for (const service of ['ledger', 'journal']) {
      await until(30_000, 'the own address', async () => (await begin(service)).text.includes('serverInfo'))
      for (const program of [oldProgram, ROLLCALL])
        await until(30_000, `doctor at the watcher of ${service}`, async () => {
          const { stdout } = await attempt(program, ['doctor', `${TEAM}/${service}`, '--token', token], upgraded)
          return /address .*opens a session/.test(stdout)
        })
    }
    assert.equal(await settingsAt(ROLLCALL, upgraded), settings)
    // The next node is one of the release, until the last one is upgraded.
    const next = nodes[nodes.indexOf(upgraded) + 1] ?? founder
    const names = [`by-old-${upgraded.name}`, `by-new-${upgraded.name}`] as const
    await run(oldProgram, ['service', 'create', names[0], '--token', token], upgraded)
    await run(ROLLCALL, ['service', 'create', names[1], '--token', token], next)
    for (const { name, url } of nodes) {
      for (const path of names.map((service) => `/v1/services/${TEAM}/${service}`))
        await until(30_000, `${path} at ${name}`, async () => (await get(url, path)).status === 200)
      const withoutToken = new DeveloperClient({ registries: [url], signer })
      await until(30_000, `a refusal at ${name}`, async () => {
        await assert.rejects(withoutToken.releaseHandle(TEAM), { http: 401 })
        return true
      })
    }
    await rules.assertHold(upgraded, next)
    await until(30_000, 'the merged log', () => assertLogMerges(upgraded, next))
    assert.equal(watcher.hasEnded, false, watcher.stderr)
  }
  const assertLogMerges = async (upgraded: NodeProcess, next: NodeProcess): Promise<true> => {
    const headers = { authorization: `Bearer ${token}` }
    const read = async ({ url }: NodeProcess, rest: string) =>
      (await fetch(`${url}/v1/audit/calls${rest}`, { headers })).json()
    const { calls } = await read(upgraded, '?service=journal')
    assert.equal(new Set(calls.map(({ node }) => node.name)).size, nodes.length)
    for (const at of [upgraded, next])
      for (const { request_id: id } of [calls[0], calls.at(-1)]) {
        const found = await read(at, `?request_id=${id}`)
        assert.deepEqual([found.calls.length, found.unanswered], [1, []])
      }
    for (const program of [oldProgram, ROLLCALL])
      assert.match(await run(program, ['audit', 'log', '--summary', '--token', token], upgraded), /journal/)
    return true
  }
  const { value: watchers } = await until(30_000, 'the watcher', async () => {
    const { body } = await get(founder.url, '/v1/watchers')
    return body.total === 3 && body.watchers
  })
  const instances = []
  for (const service of ['ledger', 'journal', ...GUARDED_SERVICES])
    instances.push(...(await get(founder.url, `/v1/services/${TEAM}/${service}`)).body.instances)
  return {
    ids: [...watchers, ...instances].map(({ entity_id: id }) => id),
    assertWorks,
    finish: async () => {
      await caller.stop()
      await rules.upgradeWatcher()
    },
  }
}
