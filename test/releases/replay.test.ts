/** Replays the requests and command lines that the releases answered. See replay/README.md. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { RollcallClient } from '@rollcall/client'
import { ROLLCALL } from '../e2e/support/node-process.ts'
import { RELEASES } from './releases.ts'
import { CORRECTED_CONTENTS, CORRECTIONS, KNOWN_BREAKS } from './replay/corrections.ts'
import { play } from './replay/play.ts'
import { isAccepted, isRefusal, readCases, readRecording } from './replay/table.ts'

const cases = readCases()
const recording = readRecording()
const listed = [...CORRECTIONS, ...KNOWN_BREAKS].flatMap((difference) => difference.cases)

const acceptedBy = (line: string): string[] =>
  RELEASES.filter((_, at) => isAccepted(recording.get(line)?.[at]?.result ?? '')).map(({ name }) => name)

const assertNone = (what: string, lines: readonly string[]): void =>
  assert.ok(lines.length === 0, `${what}:\n${lines.join('\n')}`)

test('every case is recorded for every release, in its order', () => {
  const missing = cases.filter((line) => recording.get(line)?.length !== RELEASES.length)
  assertNone('not recorded; run `npm run record`', missing)
  assert.deepEqual(cases, [...recording.keys()], 'cases were removed or moved; run `npm run record`')
})

test('a failure of the node, a timeout and a signal are no refusals', () => {
  const results = ['422', '404?', '2', '4', '200', '200?', '500', '1', '5', 'timeout', 'SIGKILL']
  assert.deepEqual(results.filter(isRefusal), ['422', '404?', '2', '4'])
})

test('what a release accepted is still accepted, or is listed with its reason', async (t) => {
  const played = await play({ path: ROLLCALL, isCurrent: true, Client: RollcallClient, stored: 'read' }, cases)
  const refused = new Map(
    [...played].filter(([line, { result }]) => acceptedBy(line).length > 0 && !isAccepted(result)),
  )

  await t.test('no other case is refused', () =>
    assertNone(
      'no longer accepted',
      [...refused]
        .filter(([line]) => !listed.includes(line))
        .map(
          ([line, { result, output }]) =>
            `${line}\n  accepted by ${acceptedBy(line).join(', ')}; now ${result}: ${output.trim().slice(0, 200)}`,
        ),
    ),
  )

  await t.test('the result of a tool has the content that each release gave, or the correction is listed', () => {
    const changed = new Map(
      [...played].flatMap(([line, { content }]) =>
        RELEASES.flatMap(({ name }, at) => {
          const before = recording.get(line)?.[at]?.content
          const isChanged = before !== undefined && before !== content && !refused.has(line)
          return isChanged ? [[`${name}: ${line}`, { name, before, content }]] : []
        }),
      ),
    )
    const explains = ({ release, wrong }, { name, before, content }) =>
      name === release && before.replace(wrong, '') === content
    assertNone(
      'another content',
      [...changed]
        .filter(([, change]) => !CORRECTED_CONTENTS.some((correction) => explains(correction, change)))
        .map(([title, { before, content }]) => `${title}\n  was ${before}\n  now ${content}`),
    )
    assertNone(
      'corrects no case; remove from corrections.ts',
      CORRECTED_CONTENTS.filter((one) => ![...changed.values()].some((change) => explains(one, change))).map(
        ({ reason }) => reason,
      ),
    )
  })

  await t.test('every listed difference is a refusal', () =>
    assertNone(
      'failed instead of being refused',
      [...refused]
        .filter(([line, { result }]) => listed.includes(line) && !isRefusal(result))
        .map(([line, { result, output }]) => `${line}\n  now ${result}: ${output.trim().slice(0, 200)}`),
    ),
  )

  await t.test('every listed difference still applies', () =>
    assertNone(
      'accepted now, or by no release; remove from corrections.ts',
      listed.filter((line) => !refused.has(line)),
    ),
  )
})
