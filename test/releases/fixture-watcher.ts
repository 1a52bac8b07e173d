/** The watcher in the fixtures from 0.4.0 on. Its folder has its key, the logins that it has saved, and its local server. */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { copyFileSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { accountAt, startGuarded, WHOAMI } from '../../packages/calls/calls/test/nodes/support/guarded.ts'
import { Running } from '../../packages/command/cli/test/command.ts'
import { killWithThisProcess } from '../e2e/support/node-process.ts'
import { until } from '../e2e/support/wait.ts'

/** A login is bound to its command, so the command has no path of this machine. */
/** The server repeats the key that it was started with, and a watcher after 0.6.0 masks it. */
export const SHOWS_KEY = /"who":"(?:key-of-the-fixture|…)"/
const LOCAL = { command: 'node', args: ['whoami.mjs'] }

/** @param boardsUrl the address of a server that wants OAuth. */
export const startWatcher = ({ program, folder, url, teamToken }, boardsUrl: string): Running => {
  const cwd = join(folder, 'watcher')
  const services = [
    { name: 'keyed', ...LOCAL, env: { WHO: `\${caller.secret}` } },
    { name: 'unreviewed', ...LOCAL },
    { name: 'boards', url: boardsUrl, login: 'each' },
  ]
  writeFileSync(join(cwd, 'services.json'), JSON.stringify({ defaults: { callable: true }, services }))
  const words = 'run --file services.json --start --watcher east --key key.json'.split(' ')
  const env = { PATH: process.env.PATH, HOME: cwd, ROLLCALL_REGISTRY_URL: url, ROLLCALL_TOKEN: teamToken }
  const child = spawn(process.execPath, [program, ...words], { cwd, env })
  killWithThisProcess(child)
  return new Running(child)
}

/** Lets a release save a key and an OAuth login, and calls `meanwhile` once the tools of all three services are registered. */
export const writeLogins = async (release, meanwhile: () => void): Promise<void> => {
  mkdirSync(join(release.folder, 'watcher'))
  copyFileSync(WHOAMI.args[0], join(release.folder, 'watcher', LOCAL.args[0]))
  const boards = await startGuarded()
  const watcher = startWatcher(release, boards.url)
  const account = accountAt(release.url, release.teamToken)
  await until(60_000, 'the key', async () => !(await account.begin('keyed', { key: 'key-of-the-fixture' })).error)
  await until(60_000, 'the login', async () => !(await account.logIn('boards', boards, 'first-account')).error)
  await until(60_000, 'the tools', async () => {
    const { tools } = await account.ask('GET', '/v1/tools?limit=50')
    return tools.filter(({ id }) => id.endsWith(':whoami')).length === 3
  })
  meanwhile()
  assert.match(await account.call('keyed:whoami'), SHOWS_KEY)
  watcher.kill('SIGTERM')
  await watcher.ended
  boards.close()
}

/** A watcher deletes the logins that nobody has used for 30 days, and a fixture gets older than that. */
export const markLoginsAsUsed = (folder: string): void => {
  const logins = join(folder, 'watcher', 'key.json.logins')
  for (const file of readdirSync(logins, { recursive: true }).filter((path) => path.endsWith('.json'))) {
    const path = join(logins, file)
    writeFileSync(path, readFileSync(path, 'utf8').replace(/(?<="usedAtMs":)[\d.]+/, String(Date.now())))
  }
}
