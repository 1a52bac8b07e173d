/** Checks that `npm test` does not report success for tests that did not run, and blames the right file. */

import assert from 'node:assert/strict'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { after, test } from 'node:test'
import { inStartOrder, isAllowedSkip, isQuick, isTestFile, partOf } from '../scripts/test-files.ts'
import { runLane } from '../scripts/test-process.ts'
import { conclude, type FileResult, type MaySkip } from '../scripts/test-totals.ts'

const root = mkdtempSync(join(tmpdir(), 'rollcall-runner-'))
const folder = join(root, 'test')
mkdirSync(folder)
after(() => rmSync(root, { recursive: true }))

const HEAD = `import assert from 'node:assert'; import { after, afterEach, before, describe, test } from 'node:test'\n`

function conclusionOf(results: FileResult[], failedChecks: string[] = [], maySkip: MaySkip = () => true) {
  const lines: string[] = []
  const print = (line: string): number => lines.push(line.replaceAll(`${folder}/`, ''))
  return { succeeded: conclude({ results, failedChecks, maySkip }, print), lines }
}

/** Runs files with these contents in one lane, and returns the closing lines. */
async function linesOf(contents: Record<string, string>, fileTimeoutMs = 120_000): Promise<string[]> {
  const queue = Object.entries(contents).map(([name, content]) => {
    writeFileSync(join(folder, `${name}.mjs`), HEAD + content)
    return join(folder, `${name}.mjs`)
  })
  const results: FileResult[] = []
  const groupOf = (path: string) =>
    basename(path).startsWith('alone') ? undefined : String(path.endsWith('Other.mjs'))
  await runLane({ next: () => queue.shift(), groupOf, fileTimeoutMs }, (result) => results.push(result))
  return conclusionOf(results).lines
}

test('files of one group share a process, but not their hooks or the state of their helpers', async () => {
  writeFileSync(join(folder, 'helper.mjs'), 'export const calls = []')
  const lines = await linesOf({
    first: `import { calls } from './helper.mjs'
      globalThis.log = []; calls.push(1)
      await new Promise(setImmediate)
      before(() => log.push('before')); afterEach(() => log.push('each')); after(() => log.push('after'))
      test('a', () => log.push('a'))`,
    second: `import { calls } from './helper.mjs'
      test('b', () => assert.deepEqual(calls, []))
      test('c', () => assert.deepEqual(log, ['before', 'a', 'each', 'after']))`,
    ofOther: `test('d', () => { assert.equal(globalThis.log, undefined); globalThis.log = [] })`,
    alone: `test('e', () => assert.equal(globalThis.log, undefined))`,
  })
  assert.deepEqual(lines, ['tests: 5 passed, 0 failed, 0 skipped'])
})

test('a shared process is replaced once its files have left a large heap behind', async () => {
  const lines = await linesOf({
    large: `test('a', () => { globalThis.kept = Array.from({ length: 32 }, () => Array(1e6).fill(0.5)) })`,
    next: `test('b', () => assert.equal(typeof globalThis.kept, 'undefined'))`,
  })
  assert.deepEqual(lines, ['tests: 2 passed, 0 failed, 0 skipped'])
})

test("tests do not inherit a developer's own settings", async (t) => {
  const own = { ROLLCALL_REGISTRY_URL: 'http://own.invalid', ZYND_HOME: 'own', ROLLCALL_TEST_OPTION: 'kept' }
  Object.assign(process.env, own)
  t.after(() => Object.keys(own).map((name) => delete process.env[name]))
  const check = `test('a', () => assert.deepEqual(Object.values(process.env).filter((text) => /^(http:..own.invalid|own|kept)$/.test(text)), ['kept']))`
  assert.deepEqual(await linesOf({ shared: check, alone: check }), ['tests: 2 passed, 0 failed, 0 skipped'])
})

test('a file with its own process fails if it exits with 0 before its last test', async () => {
  const lines = await linesOf({
    alone: `test('a', () => {}); test('b', () => new Promise(() => setImmediate(process.exit, 0)))`,
  })
  assert.ok(lines.includes('failed test: alone.mjs: the process exited with 0'), lines.join('\n'))
})

test('each kind of failure names its file, and the following files still run', async () => {
  const lines = await linesOf({
    empty: '',
    mixed: `describe('a', () => { test('b', () => {}); test('c', () => { throw new Error('no,\\n not so') }) })
      test('d', { skip: 'later' }, () => {})
      test('e', async (t) => { await t.test('f', () => {}) })`,
    broken: `throw new Error('unloadable')`,
    hook: `after(() => { throw new Error('in a hook') }); test('g', () => {})`,
    exits: `test('h', () => process.exit(0))`,
    aloneBroken: `process.exitCode = 3`,
    late: `test('i', () => { setImmediate(() => setImmediate(() => { throw new Error('too late') })) })`,
  })
  assert.deepEqual(lines.slice(0, 6), [
    'file without tests: empty.mjs',
    'failed test: c (mixed.mjs): no, not so',
    'failed test: broken.mjs: unloadable',
    'failed test: hook.mjs: in a hook',
    'failed test: exits.mjs: the process exited with 0',
    'failed test: aloneBroken.mjs: the process exited with 3',
  ])
  assert.match(lines.slice(6).join('\n'), /^failed test: late\.mjs .*too late.*\ntests: 5 passed, 6 failed, 1 skipped$/)
})

test('a file that hangs fails after its timeout', async () => {
  const lines = await linesOf({ hangs: `test('a', () => { for (;;); })` }, 500)
  assert.match(lines[0] ?? '', /^failed test: hangs\.mjs: did not end within 0\.5 s/)
})

test('a run succeeds only with tests, without failed checks and without skipped tests that are not listed', () => {
  const path = 'packages/registry/data/test/backup.test.ts'
  const skipping = (reason: string): FileResult[] => [
    {
      path,
      outcomes: [
        { kind: 'passed', title: 'a' },
        { kind: 'skipped', title: 'b', reason },
      ],
      wallMs: 0,
      cpuMs: 0,
    },
  ]
  assert.deepEqual(conclusionOf(skipping('later')), {
    succeeded: true,
    lines: ['tests: 1 passed, 0 failed, 1 skipped'],
  })
  assert.deepEqual(conclusionOf([]), {
    succeeded: false,
    lines: ['no tests ran', 'tests: 0 passed, 0 failed, 0 skipped'],
  })
  assert.equal(conclusionOf(skipping('later'), ['types']).succeeded, false)
  assert.equal(conclusionOf(skipping('later'), [], isAllowedSkip).succeeded, false)
  assert.equal(conclusionOf(skipping('only root can change owners'), [], isAllowedSkip).succeeded, true)
})

test('the name of a file says its tier, and the full suite starts with real processes', () => {
  const quick = [
    'packages/base/utils/test/a.test.ts',
    'packages/registry/core/test/deep/a.test.ts',
    'test/e2e/main-job.test.ts',
  ]
  const slow = ['packages/registry/simulator/test/pinned.faults.test.ts', 'test/deploy/a.slow.test.ts']
  const others = ['test/compose/a.test.ts', 'test/bench/a.test.ts', 'packages/registry/core/src/a.test.ts', 'test/a.ts']
  const all = [...quick, ...slow]
  assert.deepEqual([...all, ...others].filter(isTestFile), all)
  assert.deepEqual(all.filter(isQuick), quick)
  assert.deepEqual(slow.map(partOf), ['faults', 'main'])
  assert.deepEqual(inStartOrder(all), [quick[2], slow[1], slow[0], quick[0], quick[1]])
})
