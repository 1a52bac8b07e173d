/** A new release on PyPI must not change what the tests install. */
import assert from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { repoRoot } from '../scripts/repo.ts'
import { ENVIRONMENTS, headOf, LOCKS, lockOf, PYTHON, pythonOf } from './pypi/environments.ts'

const names = Object.keys(ENVIRONMENTS)
const read = (path: string): string => readFileSync(join(repoRoot, path), 'utf8')

test('each Python environment has a current lock with nothing but exact versions', () => {
  assert.deepEqual(readdirSync(LOCKS).sort(), names.map((name) => `${name}.txt`).sort())
  for (const name of names) {
    const [head, ...pins] = readFileSync(lockOf(name), 'utf8').trim().split('\n')
    assert.equal(`${head}\n`, headOf(name), `run \`npm run pins -- ${name}\``)
    for (const pin of pins) assert.match(pin, /^[\w.-]+==[\w.]+(?: ; .+)?$/, name)
  }
})

test('.ci/run installs each older Python that an environment needs', () => {
  const older = new Set(names.map(pythonOf).filter((version) => version !== PYTHON))
  assert.deepEqual(new Set(/^older_pythons=\((.*)\)$/m.exec(read('.ci/run'))[1].split(' ')), older)
})
