/** Runs every program of docs/client.md against real nodes. */

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { repoRoot } from '../../../scripts/repo.ts'
import { installPackage, withAddresses } from './example-agent.ts'
import { Cluster } from './node-process.ts'
import { within } from './wait.ts'

const run = async (file: string): Promise<{ readonly exit: number | null; readonly output: string }> => {
  const child = spawn(process.execPath, ['--conditions=@rollcall/source', file], { cwd: repoRoot })
  let output = ''
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => (output += String(text)))
  try {
    await within(30_000, 'the end of the program', once(child, 'close'))
  } finally {
    child.kill('SIGKILL')
  }
  return { exit: child.exitCode, output }
}

/** Declares one test for each program of the page. */
export const testClientPrograms = (page: string): void => {
  const programs = [...page.matchAll(/^## (?<title>.+)$|^```ts\n(?<code>[\s\S]*?)^```$/gm)]
  assert.ok(programs.filter(({ groups }) => groups?.code !== undefined).length >= 6)
  let cluster: Cluster
  let folder: string

  before(async () => {
    cluster = await Cluster.start(2)
    // The folder is inside the checkout so that module resolution finds the packages.
    await mkdir(join(repoRoot, '.data'), { recursive: true })
    folder = await mkdtemp(join(repoRoot, '.data/docs-'))
    await installPackage(folder)
  })

  after(async () => {
    await cluster.stop()
    await rm(folder, { recursive: true, force: true })
  })

  let title = ''
  for (const { groups } of programs) {
    title = groups?.title ?? title
    const code = groups?.code
    if (code === undefined) continue
    test(`docs/client.md, ${title}`, async () => {
      const file = join(folder, 'program.ts')
      await writeFile(file, withAddresses(cluster, code))
      const { exit, output } = await run(file)
      assert.equal(exit, 0, output)
      assert.notEqual(output, '', 'the program prints output')
    })
  }
}
