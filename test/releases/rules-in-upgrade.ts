/** Rules, approvals and saved logins that the release has made, and that must hold at every stage of an upgrade. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { TestContext } from 'node:test'
import { accountAt, startGuarded } from '../../packages/calls/calls/test/nodes/support/guarded.ts'
import { type NodeProcess, ROLLCALL } from '../e2e/support/node-process.ts'
import { until } from '../e2e/support/wait.ts'

/** The services of the watcher that holds the logins. */
export const GUARDED_SERVICES = ['boards', 'keyed', 'unreviewed']

/** Takes the team of calls-in-upgrade.ts. Returns the checks for the upgrade of each node, and of the watcher. */
export const startRules = async (t: TestContext, { nodes, oldProgram, folder, team, token, start, run, plainUrl }) => {
  const [founder] = nodes
  const mint = ['token', 'mint', '--cluster', '--scope', 'admin', '--quiet', '--data', founder.dataDir]
  const admin = await run(oldProgram, mint, founder)
  const asAdmin = (program, line, at) => run(program, ['service', ...line.split(' '), '--token', admin], at)
  const assertAnswers = async (tool: string, expected: RegExp): Promise<void> => {
    for (const { name, url } of nodes)
      await until(60_000, `${tool} at ${name}`, async () => {
        assert.match(await accountAt(url, token).call(`${team}/${tool}`), expected)
        return true
      })
  }
  await asAdmin(oldProgram, 'approval on', founder)

  const server = await startGuarded()
  server.keys.set('key-of-the-test', 'account-of-the-key')
  const file = join(folder, 'guarded.json')
  const services = [
    { name: 'boards', url: server.url, login: 'each' },
    { name: 'keyed', url: server.url, headers: { 'X-Key': `\${caller.secret}` } },
    { name: 'unreviewed', url: plainUrl },
  ]
  writeFileSync(file, JSON.stringify({ defaults: { callable: true }, services }))
  const words = ['run', '--file', file, '--token', token, '--watcher', 'logins', '--key', join(folder, 'logins.json')]
  let watcher = start(oldProgram, words, nodes)
  t.after(async () => {
    watcher.kill('SIGKILL')
    await watcher.ended
    server.close()
  })
  const account = accountAt(founder.url, token)
  await until(60_000, 'the login', async () => !(await account.logIn('boards', server, 'account-of-the-login')).error)
  await until(60_000, 'the key', async () => !(await account.begin('keyed', { key: 'key-of-the-test' })).error)
  for (const service of ['boards', 'keyed']) {
    await assertAnswers(`${service}:whoami`, /^forbidden: .*approv/)
    await asAdmin(oldProgram, `approve ${team}/${service} --yes`, founder)
  }
  await asAdmin(oldProgram, `allow ${team}/keyed:who* ${team}`, founder)
  await asAdmin(oldProgram, `watchers ${team}/keyed logins`, founder)
  await asAdmin(oldProgram, `disable ${team}/boards:purge --reason before --no-strict`, founder)

  const assertKept = async (): Promise<void> => {
    // The next call then needs the refresh token, which works only once.
    server.expireTokens()
    await assertAnswers('boards:whoami', /^account-of-the-login$/)
    await assertAnswers('keyed:whoami', /^account-of-the-key$/)
    await assertAnswers('keyed:fail', /^forbidden: /)
    await assertAnswers('boards:purge', /has disabled the tool.*before/)
    await assertAnswers('unreviewed:tide_0', /^forbidden: .*approv/)
  }
  await assertKept()

  return {
    /** Each version changes a rule at a node of the other one. */
    assertHold: async (upgraded: NodeProcess, next: NodeProcess): Promise<void> => {
      await assertKept()
      await asAdmin(oldProgram, `disable ${team}/boards:whoami --reason during`, upgraded)
      await assertAnswers('boards:whoami', /has disabled the tool.*during/)
      await asAdmin(ROLLCALL, `enable ${team}/boards:whoami`, next)
      await assertAnswers('boards:whoami', /^account-of-the-login$/)
    },
    /** Nobody must have to connect or approve again. */
    upgradeWatcher: async (): Promise<void> => {
      watcher.kill('SIGTERM')
      await watcher.ended
      watcher = start(ROLLCALL, words, nodes)
      await assertKept()
    },
  }
}
