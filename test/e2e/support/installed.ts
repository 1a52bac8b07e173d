/** Checks that hold for every installation of the package `rollcall`, from a tarball or from a git URL. */
import assert from 'node:assert/strict'
import { execFile, spawn } from 'node:child_process'
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { promisify } from 'node:util'
import { Running } from '../../../packages/command/cli/test/command.ts'
import { repoRoot } from '../../../scripts/repo.ts'
import { canIsolate } from '../../clients/support/isolated.ts'
import { freePortRange } from './free-port.ts'
import { followTutorial } from './tutorial.ts'
import { stretched, until } from './wait.ts'

const execute = promisify(execFile)

/** Starts `rollcall dev` in the folder. Agents of the command and of `rollcall/client` use the first node, and the third finds them. Then follows the first part of the tutorial. */
export const assertFirstRun = async (folder: string): Promise<void> => {
  const port = await freePortRange(6)
  const [first, third] = [`http://127.0.0.1:${port}`, `http://127.0.0.1:${port + 2}`]
  const command = join(folder, 'node_modules/.bin/rollcall')
  const options = { cwd: folder, env: { PATH: process.env.PATH, HOME: folder } }
  const waitMs = Math.ceil(stretched(60_000))
  const started: Running[] = []
  const start = (line: string): Running => {
    const running = new Running(spawn(command, line.split(' '), options))
    started.unshift(running)
    return running
  }
  try {
    const dev = start(`dev --agents 1 --instances 1 --http-port ${port} --mesh-port ${port + 3}`)
    await dev.printed(/^all 2 servers are registered on all 3 nodes$/m, waitMs)
    assert.ok(existsSync(join(folder, '.data/cluster/node-3')))
    assert.equal(readFileSync(join(folder, '.data/cluster/.gitignore'), 'utf8'), '*\n')

    const agent = start(`run --no-detect --name tides --url ${first} --registry ${first}`)
    await agent.printed(/^tides is running/m, waitMs)
    assert.ok(agent.stderr.includes(join(folder, '.rollcall/key.json')), agent.stderr)
    await until(30_000, 'the third node finds the agent', async () => {
      const { stdout } = await execute(command, ['search', 'tides', '--json', '--registry', third], options)
      return JSON.parse(stdout).results[0]?.status === 'active'
    })

    const readme = readFileSync(join(repoRoot, 'packages/clients/client/README.md'), 'utf8')
    const [, example = ''] = /^```js\n(.*?)^```/ms.exec(readme) ?? []
    const program = example.replaceAll('@rollcall/client', 'rollcall/client').replace('http://127.0.0.1:8081', first)
    writeFileSync(join(folder, 'first.mjs'), `import 'rollcall/client/fetch'\n${program}`)
    const { stdout } = await execute(process.execPath, ['first.mjs'], { ...options, timeout: waitMs })
    assert.equal(stdout, 'active and found\n')
  } finally {
    for (const running of started) {
      running.kill('SIGINT')
      await running.ended
    }
  }
  assert.equal(started.at(-1)?.child.exitCode, 0)
  rmSync(join(folder, '.data'), { recursive: true })
  if (canIsolate()) await followTutorial(folder, 1)
}

/** Checks that the page has relative links, and that each leads to a file. */
export const assertLinksWork = (page: string): void => {
  const links = readFileSync(page, 'utf8').match(/(?<=\]\()(?![a-z]+:)[^)#\s]+/g) ?? assert.fail(`no link in ${page}`)
  assert.deepEqual(
    links.filter((link) => !existsSync(join(dirname(page), link))),
    [],
  )
}
