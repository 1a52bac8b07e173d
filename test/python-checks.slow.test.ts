/** Runs ruff on the Python files that ruff.toml selects, and mypy on those of them that are source. */

import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { cpSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs'
import { devNull, tmpdir } from 'node:os'
import { join, relative } from 'node:path'
import { describe, test } from 'node:test'
import { repoRoot } from '../scripts/repo.ts'
import { pypiProgram } from './pypi/install.ts'

const ruff = await pypiProgram('checks', 'ruff')
const mypy = await pypiProgram('checks', 'mypy')
const skip = ('missing' in ruff && ruff.missing) || ('missing' in mypy && mypy.missing)

const isSource = (path: string): boolean => /^(?:packages\/python\/src|scripts)\//.test(path)

/** Returns the output of the checks that fail in this folder. */
function problemsIn(root: string): string {
  assert.ok('program' in ruff && 'program' in mypy)
  const run = (program: string, ...args: string[]) => spawnSync(program, args, { cwd: root, encoding: 'utf8' })
  const listing = run(ruff.program, 'check', '--show-files')
  const sources = listing.stdout
    .split('\n')
    .filter((path) => path.endsWith('.py'))
    .map((path) => relative(realpathSync(root), path))
    .filter(isSource)
  return [
    listing,
    run(ruff.program, 'check', '--no-cache', '--output-format=concise'),
    run(ruff.program, 'format', '--no-cache', '--diff'),
    ...(sources.length > 0 ? [run(mypy.program, `--cache-dir=${devNull}`, ...sources)] : []),
  ]
    .filter(({ status }) => status !== 0)
    .map(({ error, stdout, stderr }) => error?.message ?? `failed:\n${stdout}${stderr}`)
    .join('\n')
}

describe('ruff and mypy', { skip }, () => {
  test('accept the repository', () => assert.equal(problemsIn(repoRoot), ''))

  test('reject bad new files, and neither a good one nor the older ones', (t) => {
    const root = mkdtempSync(join(tmpdir(), 'rollcall-python-'))
    t.after(() => rmSync(root, { recursive: true }))
    const source = 'packages/python/src/rollcall'
    for (const path of ['ruff.toml', 'mypy.ini', source])
      cpSync(join(repoRoot, path), join(root, path), { recursive: true })
    const files = {
      'unused.py': 'import os\n',
      'crowded.py': 'a=1\n',
      'untyped_example.py': 'def f(a):\n    return a\n',
      [`${source}/untyped.py`]: 'def f(a):\n    return a\n',
      [`${source}/mistyped.py`]: 'a: int = "one"\n',
      [`${source}/good.py`]: 'from . import client\n\nNAME: str = client.__name__\n',
    }
    for (const [path, text] of Object.entries(files)) writeFileSync(join(root, path), text)
    const problems = problemsIn(root)
    const named = [...new Set(problems.match(/\w+\.py\b/g))].sort()
    assert.deepEqual(named, ['crowded.py', 'mistyped.py', 'untyped.py', 'unused.py'], problems)
  })
})
