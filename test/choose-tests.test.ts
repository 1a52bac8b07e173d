/** Keeps the table true by which `.ci/run` chooses its slow tests. */
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join, posix } from 'node:path'
import { test } from 'node:test'
import { among, listSlowTests, TABLE, testsOf } from '../scripts/choose-tests.ts'
import { folderOfPackage, listRepo, repoRoot } from '../scripts/repo.ts'
import { isTestFile } from '../scripts/test-files.ts'

const files = new Set(listRepo(() => true))
const slowTests = listSlowTests()
const chosenFor = (path) => among(slowTests, testsOf(path).tests)

test('every file of the repository has a row, and the tests that a row names exist', () => {
  const listed = spawnSync('git', ['ls-files', '-z'], { cwd: repoRoot, encoding: 'utf8' }).stdout
  // An unpacked archive has no list of tracked files.
  const tracked = listed ? listed.split('\0').filter(Boolean) : [...files]
  assert.deepEqual(
    tracked.filter((path) => !path.startsWith(testsOf(path).cause)),
    [],
  )
  // A package may have no slow test of its own.
  const ofOthers = TABLE.flatMap(({ changed, tests }) => tests.filter((start) => !changed.includes(start)))
  assert.deepEqual(
    ofOthers.filter((start) => among(slowTests, [start]).length === 0),
    [],
  )
})

const named = new Map()
/** Returns the files that a test or a helper names outside of comments: by a path, or by the name of their package. */
const namedBy = (path) =>
  named.getOrInsertComputed(path, () => {
    const code = readFileSync(join(repoRoot, path), 'utf8').replace(/^\s*(?:\/\*\*|\*|\/\/).*/gm, '')
    const all = (pattern) => [...code.matchAll(pattern)].map(([, found]) => found)
    return [
      ...all(/'(\.\.?\/[^']+)'/g).map((relative) => posix.join(posix.dirname(path), relative)),
      ...all(/['`]((?:docs|deploy|packages)\/[\w./-]+)['`]/g),
      ...all(/(?:from |import\()'@rollcall\/([\w-]+)/g).map((name) => `${folderOfPackage(name)}/src/index.ts`),
    ].filter((one) => files.has(one))
  })

test('a change of a file chooses each slow test that imports or reads it, also through helpers', () => {
  const missing = slowTests.flatMap((slowTest) => {
    const used = new Set([slowTest])
    for (const path of used)
      if (/(?:^|\/)test\/.*\.(?:ts|mjs)$/.test(path)) for (const one of namedBy(path)) used.add(one)
    return [...used]
      .filter((path) => among([slowTest], testsOf(path).tests).length === 0)
      .map((path) => `${slowTest} uses ${path}`)
  })
  assert.deepEqual(missing, [])
})

test('a change of a package chooses its own slow tests', () => {
  for (const path of slowTests.filter((one) => one.startsWith('packages/')))
    assert.ok(chosenFor(path.replace(/\/test\/.*/, '/src/index.ts')).includes(path), path)
})

test('the lower groups, the build, shared helpers and unknown paths choose everything, and a test only itself', () => {
  for (const path of [
    'packages/base/utils/src/a.ts',
    'packages/registry/core/src/a.ts',
    'packages/clients/dashboard/package.json',
    'package-lock.json',
    'scripts/a.ts',
    '.ci/run',
    'test/e2e/support/wait.ts',
    'packages/new-group/a/src/a.ts',
  ])
    assert.deepEqual(chosenFor(path), slowTests, path)
  for (const path of slowTests.filter(isTestFile)) assert.deepEqual(chosenFor(path), [path])
})
