/** Checks that `.ci/run` tests what SECURITY.md promises. A test that runs only in `.ci/run --faults` guards no change. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { CHECKERS } from '@rollcall/simulator'
import { listRepo, repoRoot } from '../scripts/repo.ts'
import { isTestFile, mayBeSkipped, partOf } from '../scripts/test-files.ts'

/** Runs seeds with all checkers. */
const SIMULATION = 'packages/registry/simulator/test/ordinary.slow.test.ts'

const read = (path) => readFileSync(join(repoRoot, path), 'utf8')
const files = listRepo(isTestFile)

/** The parts of the suite that `.ci/run` starts when it runs everything. */
const parts = [
  .../^check_change\(\) \{$.*?^\}$/ms.exec(read('.ci/run'))[0].matchAll(/^[^#\n]*(?:test_chosen (\w+)|npm test --)/gm),
].map(([, part = 'quick']) => part)

const runsInCi = (path) => files.includes(path) && parts.includes(partOf(path)) && !mayBeSkipped(path)

/** A guarantee names files, folders and checkers of the simulator. */
const filesOf = (name) =>
  CHECKERS.some((checker) => checker.name === name)
    ? [SIMULATION]
    : files.filter((path) => path === name || path.startsWith(`${name}/`))

const problemsOfRow = (row) => {
  const [, guarantee, tests = ''] = row.split(/\s*(?<!\\)\|\s*/)
  const names = [...tests.matchAll(/`([^`]+)`/g)].map(([, name]) => name)
  return [
    ...names.filter((name) => filesOf(name).length === 0).map((name) => `${name} is no test and no checker`),
    ...(names.flatMap(filesOf).some(runsInCi) ? [] : [`.ci/run has no test of: ${guarantee}`]),
  ]
}

const problemsOf = (page) => {
  const chapter = page.split(/^## /m).find((text) => text.startsWith('Guarantees\n')) ?? ''
  const sections = chapter.split(/^### /m).slice(1)
  if (sections.length === 0) return ['found no guarantees']
  return sections.flatMap((section) => {
    const tables = section.match(/^\| *guarantee *\|.*(?:\n\|.*)+/gim) ?? []
    const rows = tables.flatMap((table) => table.split('\n').slice(2))
    return rows.length === 0 ? `no table of guarantees under: ${section.split('\n')[0]}` : rows.flatMap(problemsOfRow)
  })
}

test('each guarantee of SECURITY.md has a test that runs in .ci/run', () => {
  assert.deepEqual(problemsOf(read('SECURITY.md')), [])
})

test('a guarantee is reported if its tests are missing, may be skipped, or run only with --faults', () => {
  const page = `## Guarantees
### Checked
| guarantee | test |
| --- | --- |
| nightly | \`${files.find((path) => partOf(path) === 'faults')}\` |
| optional | \`${files.find(mayBeSkipped)}\` |
| unchecked | by review |
| renamed | checker \`no-such-checker\`; \`test/guarantees.test.ts\` |
### Only claimed
Nothing goes wrong.`
  assert.deepEqual(problemsOf(page), [
    '.ci/run has no test of: nightly',
    '.ci/run has no test of: optional',
    '.ci/run has no test of: unchecked',
    'no-such-checker is no test and no checker',
    'no table of guarantees under: Only claimed',
  ])
})

test('.ci/run starts each part of the suite once, apart from the faults', () => {
  assert.deepEqual([...parts, 'faults'].sort(), [...new Set(files.map(partOf))].sort())
})

test('.ci/run checks the install of README, durability, liveness, personal accounts and calls', () => {
  const promised = [
    'test/clients/same-as-direct.slow.test.ts',
    'test/e2e/calls-under-kills.slow.test.ts',
    'test/e2e/durability.slow.test.ts',
    'test/e2e/git-install.install.test.ts',
    'test/e2e/liveness.slow.test.ts',
    'test/story/own-accounts.slow.test.ts',
  ]
  assert.deepEqual(promised.filter(runsInCi), promised)
})
