import assert from 'node:assert/strict'
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { backupHeader, encodeBackup, inspectBackup } from '@rollcall/data'
import { startNightlyBackups } from '../src/nightly-backups.ts'

const DAY_MS = 86_400_000

/** `check` runs the timer that is set, and resolves when the next one is. */
const nightly = (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'rollcall-nightly-'))
  const node = { folder, nowMs: Date.parse('2027-02-25T00:00:05Z'), isReady: true, fails: false, problem: undefined }
  const timer = { run: undefined, onSet: () => undefined }
  const schedule = (_ms, run) => {
    timer.run = run
    timer.onSet()
    return () => undefined
  }
  async function* pairs() {
    if (node.fails) throw new Error('no space left')
    yield* []
  }
  const stop = startNightlyBackups({
    folder,
    clock: { wallMs: () => node.nowMs, schedule },
    log: { info: () => undefined },
    isReady: () => node.isReady,
    onProblem: (problem) => Object.assign(node, { problem }),
    backup: () => encodeBackup({ header: backupHeader('12D3KooW'), key: undefined, pairs: pairs() }),
  })
  t.after(() => stop().then(() => rmSync(folder, { recursive: true })))
  const check = () =>
    new Promise((resolve) => {
      timer.onSet = resolve
      timer.run()
    })
  return Object.assign(node, { check, files: () => readdirSync(folder).sort() })
}

test('a node writes one backup a day, keeps seven, and leaves other files alone', async (t) => {
  const node = nightly(t)
  for (const name of ['mine.backup', 'rollcall-2027-02-24.backup.7.unverified'])
    writeFileSync(join(node.folder, name), '')
  for (let day = 0; day < 10; day++, node.nowMs += DAY_MS) {
    await node.check()
    await node.check()
  }
  const days = ['02-28', '03-01', '03-02', '03-03', '03-04', '03-05', '03-06']
  assert.deepEqual(node.files(), ['mine.backup', ...days.map((day) => `rollcall-2027-${day}.backup`)])
  assert.equal((await inspectBackup(join(node.folder, node.files().at(-1)))).hasKey, false)
})

test('a node that is not ready, or whose backup fails, deletes no earlier one, and says so until it succeeds', async (t) => {
  const node = nightly(t)
  for (let day = 0; day < 7; day++, node.nowMs += DAY_MS) await node.check()
  const week = node.files()
  await Object.assign(node, { isReady: false }).check()
  await Object.assign(node, { isReady: true, fails: true }).check()
  assert.deepEqual(node.files(), week)
  assert.match(node.problem, /cannot write its backup.*no space left/)
  await Object.assign(node, { fails: false }).check()
  assert.deepEqual([node.problem, node.files()], [undefined, [...week.slice(1), 'rollcall-2027-03-04.backup']])
})
