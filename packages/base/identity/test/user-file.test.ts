/** `writeUserFile` with every combination of a kind of path, a mode, a length and a step that fails. */
import assert from 'node:assert/strict'
import fs from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { mock, test } from 'node:test'
import { makeUserFolder, readTextFile, writeKeyFile, writeUserFile } from '@rollcall/identity/node'
import { FORMS, giveAway, identityOf, isRoot } from './path-forms.ts'

const inFolder = (work: (folder: string) => void): void => {
  const folder = fs.mkdtempSync(join(tmpdir(), 'rollcall-file-'))
  try {
    work(folder)
  } finally {
    fs.rmSync(folder, { recursive: true })
  }
}

/** Makes the first call of each of these functions fail with its code. */
const withFaults = (faults: Record<string, string>, work: () => void): void => {
  const mocks = Object.entries(faults).map(([name, code]) => {
    const method = mock.method(fs, name)
    method.mock.mockImplementationOnce(() => {
      throw Object.assign(new Error(code), { code })
    })
    return method
  })
  syncBuiltinESMExports()
  try {
    work()
  } finally {
    for (const method of mocks) method.mock.restore()
    syncBuiltinESMExports()
  }
}

/** What the system answers for places that a test without root cannot create. */
const PLACES = {
  'an ordinary folder': {},
  'a bind mount': { renameSync: 'EBUSY' },
  'a folder that takes no new file': { renameSync: 'EACCES' },
}
const OLD = 'the old content\n'
const CONTENTS = ['', 'short\n', 'longer than before\n'.repeat(5_000)]

for (const [form, arrange] of Object.entries(FORMS))
  test(`only the content changes of ${form}`, () => {
    for (const [place, faults] of Object.entries(PLACES))
      for (const mode of [0o600, 0o664, 0o755])
        for (const content of CONTENTS)
          inFolder((folder) => {
            const path = join(folder, 'file')
            const real = arrange(path, OLD, mode)
            const before = identityOf(path)
            withFaults(faults, () => writeUserFile(path, content, { isPrivate: true }))
            assert.deepEqual([readTextFile(path), readTextFile(real)], [content, content], place)
            assert.deepEqual(identityOf(path), before, place)
          })
  })

test('a step that fails leaves the old content, and no draft', () => {
  const failedSteps = new Set<string>()
  const steps = ['writeFileSync', 'writeSync', 'ftruncateSync', 'fsyncSync', 'renameSync']
  for (const arrange of Object.values(FORMS))
    for (const faults of Object.values(PLACES))
      for (const step of steps)
        for (const content of CONTENTS)
          inFolder((folder) => {
            const path = join(folder, 'file')
            arrange(path, OLD, 0o640)
            const before = identityOf(path)
            let expected = content
            withFaults({ ...faults, [step]: 'ENOSPC' }, () => {
              try {
                writeUserFile(path, content)
              } catch (error) {
                assert.equal(error.code, 'ENOSPC')
                failedSteps.add(step)
                expected = OLD
              }
            })
            assert.deepEqual([readTextFile(path), identityOf(path)], [expected, before], step)
          })
  assert.equal(failedSteps.size, steps.length)
})

test('a new file and its folders belong to the owner of the folder above, also behind a link', () =>
  inFolder((folder) => {
    const { uid, gid } = giveAway(folder)
    makeUserFolder(join(folder, 'a', 'b'))
    fs.symlinkSync(join('a', 'b', 'file'), join(folder, 'link'))
    writeUserFile(join(folder, 'link'), 'new', { isPrivate: true })
    const made = ['a', 'a/b', 'a/b/file'].map((name) => fs.lstatSync(join(folder, name)))
    assert.deepEqual(
      made.map((one) => [one.uid, one.gid, one.mode & 0o777]),
      [0o700, 0o700, 0o600].map((mode) => [uid, gid, mode]),
    )
  }))

test("a secret keeps the rights of a file's group, but never those of everybody", () => {
  for (const arrange of Object.values(FORMS))
    for (const [before, after] of [
      [0o640, 0o640],
      [0o644, 0o600],
    ])
      inFolder((folder) => {
        arrange(join(folder, 'file'), OLD, before)
        writeUserFile(join(folder, 'file'), 'secret', { isSecret: true })
        assert.equal(fs.statSync(join(folder, 'file')).mode & 0o777, after)
      })
})

test("a folder and a circle of links are refused, and root does not follow a user's link to the file of another", () =>
  inFolder((folder) => {
    const at = (name: string): string => join(folder, name)
    assert.throws(() => writeUserFile(folder, ''), /is a directory/)
    fs.symlinkSync('circle', at('circle'))
    assert.throws(() => writeUserFile(at('circle'), ''), /ELOOP/)
    fs.writeFileSync(at('own'), OLD)
    fs.symlinkSync('own', at('link'))
    giveAway(at('link'))
    if (isRoot) assert.throws(() => writeUserFile(at('link'), 'new'), /does not own/)
    else writeUserFile(at('link'), 'new')
    assert.equal(readTextFile(at('own')), isRoot ? OLD : 'new')
    if (!isRoot) return
    fs.symlinkSync('.', at('to-folder'))
    giveAway(at('to-folder'))
    assert.throws(() => writeUserFile(at('to-folder/own'), 'new'), /does not own/)
    assert.throws(() => makeUserFolder(at('to-folder/more')), /does not own/)
    assert.throws(() => makeUserFolder(at('circle/more')), /ELOOP/)
  }))

test('a new key belongs to the owner of its folder, and replacing it leaves a hard link with the old one', async () => {
  using folder = fs.mkdtempDisposableSync(join(tmpdir(), 'rollcall-file-'))
  const { uid } = giveAway(folder.path)
  const [key, backup] = ['key.json', 'backup.json'].map((name) => join(folder.path, name))
  const pairOf = (byte) => ({ seed: new Uint8Array(32).fill(byte), publicKey: new Uint8Array(32).fill(byte) })
  await writeKeyFile(key, pairOf(1))
  assert.equal(fs.statSync(key).uid, uid)
  const old = readTextFile(key)
  fs.linkSync(key, backup)
  await writeKeyFile(key, pairOf(2), { overwrite: true })
  assert.deepEqual([readTextFile(backup), readTextFile(key) === old], [old, false])
})
