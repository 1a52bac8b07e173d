/** Builds every release, runs all cases against it, and writes recorded.txt. See README.md. */
import assert from 'node:assert/strict'
import { existsSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { buildRelease } from '../build-release.ts'
import { Owner } from '../owners.ts'
import { RELEASES } from '../releases.ts'
import { play, STORED, type Subject } from './play.ts'
import { isAccepted, readCases, writeRecording } from './table.ts'

const SEED = Buffer.from(new Owner('stored').seed).toString('base64')
/**
 * Writes a record that later releases refuse as a new one. `run` leaves it inactive, with a heartbeat that keeps it from
 * expiring. That of b0feae96 sends nothing to the URL.
 */
const STORING = [
  'POST /v1/entities | native register stored | {"entity_url":"http://user:secret@stored.invalid"}',
  `write <file:stored.json> | {"public_key":"<key:stored>","private_key":"${SEED}"}`,
  'rollcall run --key <file:stored.json> | until active',
]

const folder = mkdtempSync(join(tmpdir(), 'rollcall-record-'))
process.once('exit', () => rmSync(folder, { recursive: true, force: true }))

const subjects: Subject[] = []
for (const { name, commit, storeFormat } of RELEASES) {
  const path = await buildRelease(commit, join(folder, name), 'locked')
  const { RollcallClient: Client } = await import(
    pathToFileURL(join(folder, name, 'packages/client/dist/index.js')).href
  )
  const subject: Subject = { path, Client, isCurrent: false, stored: storeFormat < 2 ? 'none' : 'read' }
  if (name === 'b0feae96' && !existsSync(STORED)) {
    for (const [line, { result, output }] of await play({ ...subject, stored: 'write' }, STORING)) {
      assert.ok(line.startsWith('write ') || isAccepted(result), output)
    }
  }
  subjects.push(subject)
}

const cases = readCases()
const runs = subjects.map((subject) => play(subject, cases))
// Each run removes its files, also if another fails.
await Promise.allSettled(runs)
const played = await Promise.all(runs)
const recording = new Map(cases.map((line) => [line, played.map((one) => one.get(line) ?? assert.fail(line))]))
writeRecording(
  RELEASES.map(({ name }) => name),
  recording,
)

// Such a case guards nothing, and often has a mistake.
for (const [line, recorded] of recording) {
  const results = recorded.map(({ result }) => result)
  if (results.includes('-') || results.some(isAccepted)) continue
  const output = played.at(-1)?.get(line)?.output.trim().slice(0, 200)
  console.log(`accepted by no release: ${line}\n  ${results.join(' ')}: ${output}`)
}
console.log(`recorded ${cases.length} cases`)
