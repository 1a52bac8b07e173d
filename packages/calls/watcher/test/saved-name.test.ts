import assert from 'node:assert/strict'
import files, { mkdtemp, readdir, rm } from 'node:fs/promises'
import { syncBuiltinESMExports } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { holdName } from '../src/identity/saved-name.ts'

test('a watcher keeps its name under a new host name while the disk is full', async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'rollcall-name-'))
  const [keyPath, problems] = [join(folder, 'key.json'), []]
  const nameOf = async (host, source) => {
    const held = await holdName({ keyPath, host, sources: [source], warn: (problem) => problems.push(problem) })
    await held.release()
    return held.name
  }
  await nameOf('first', 'known')
  const { writeFile } = files
  const { mock } = t.mock.method(files, 'writeFile', async (path) => {
    await writeFile(path, '')
    throw new Error('ENOSPC')
  })
  syncBuiltinESMExports()
  t.after(() => {
    mock.restore()
    syncBuiltinESMExports()
    return rm(folder, { recursive: true })
  })
  assert.deepEqual([await nameOf('second', 'known'), problems], ['first', []])
  assert.equal(await nameOf('second', 'new'), 'second')
  assert.match(String(problems), /cannot save the name of the watcher: ENOSPC/)
  assert.equal((await readdir(`${keyPath}.watchers`)).length, 1)
})
