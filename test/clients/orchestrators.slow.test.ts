/** Runs the orchestrators of docs/examples against real nodes, one of which stops in the middle of the task. */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { copyFile, mkdir, mkdtemp, readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { newPen, startAuthor } from '../../packages/calls/calls/test/nodes/support/agent.ts'
import { company, eventually } from '../../packages/calls/calls/test/nodes/support/company.ts'
import { startLedger, toolOf } from '../../packages/calls/calls/test/nodes/support/ledger.ts'
import { Running } from '../../packages/command/cli/test/command.ts'
import { listRepo, repoRoot } from '../../scripts/repo.ts'
import { installPackage } from '../e2e/support/example-agent.ts'
import { stretched } from '../e2e/support/wait.ts'
import { pypiProgram } from '../pypi/install.ts'

const SETTINGS = ['access.read=token']
const { cluster, b, support, watch, callable, atEnd } = await company(SETTINGS)
const python = await pypiProgram('client')

await mkdir(join(repoRoot, '.data'), { recursive: true })
const folder = await mkdtemp(join(repoRoot, '.data/orchestrators-'))
atEnd(() => rm(folder, { recursive: true, force: true }))
await installPackage(folder)

const pen = newPen()
const author = await startAuthor(pen.next, 6)
const ledger = await startLedger()
atEnd(author.close)
atEnd(ledger.close)
ledger.tools.push(toolOf('list_products', 'Lists all products.'))
await watch([
  { name: 'ledger', url: ledger.url, callable: true },
  { name: 'researcher', url: author.url, callable: true },
])
await callable('ledger:list_products')
await callable('researcher:report')

const PROGRAMS = {
  'orchestrator.ts': { program: process.execPath },
  'orchestrator.py': python,
}

for (const [file, runner] of Object.entries(PROGRAMS))
  test(`${file} prints each chunk once although its node stops`, {
    skip: 'missing' in runner && runner.missing,
  }, async (t) => {
    await copyFile(join(repoRoot, 'docs/examples', file), join(folder, file))
    assert.ok((await readFile(join(folder, file), 'utf8')).trimEnd().split('\n').length <= 30)
    const first = await cluster.start(`first-${file.at(-1)}`, SETTINGS)
    await callable('ledger:list_products', first)
    await callable('researcher:report', first)
    ledger.answer = () => ({ content: [{ type: 'text', text: `products of ${file}` }] })
    const title = `Write a report on products of ${file}`
    const env = {
      ROLLCALL_REGISTRY_URL: `${first.url},${b.url}`,
      ROLLCALL_TOKEN: support,
      PYTHONPATH: join(repoRoot, 'packages/python/src'),
      PYTHONDONTWRITEBYTECODE: '1',
    }
    const running = new Running(spawn(runner.program, [file], { cwd: folder, env }))
    t.after(() => running.kill('SIGKILL'))

    pen.allow(title)
    await running.printed(/ a1 $/, stretched(60_000))
    await cluster.stop(first)
    pen.allow(title, 3)
    await running.printed(/Which year\? $/, stretched(60_000))
    running.child.stdin.end('2027\n')
    await eventually('the end', () => running.hasEnded)

    const stdout = `${title} a1 a2 \nWhich year? 2027 b1 b2 \nResult: ${title} a1 a2 2027 b1 b2 \n`
    assert.deepEqual(await running.ended, { code: 0, stdout, stderr: '' })
    assert.equal(ledger.ran.at(-1).name, 'list_products')
    assert.deepEqual([author.runsOf(title).length, author.canceled], [2, []])
  })

test('the examples import the package that README.md installs', async () => {
  for (const path of listRepo((one) => /^docs\/examples\/.*\.ts$/.test(one)))
    assert.doesNotMatch(await readFile(join(repoRoot, path), 'utf8'), /from '@rollcall\//, path)
})
