/** Checks that every name that a release offered to programs still exists (docs/compatibility.md). */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { currentSurface, recordedSurface } from '../scripts/surface/surface.ts'

test('no recorded setting, flag, route, JSON member, metric or client export has disappeared', async (t) => {
  const current = await currentSurface()
  const recorded = new Set(recordedSurface())
  const gone = [...recorded].filter((name) => !current.has(name))
  assert.deepEqual(gone, [], `Keep these names, as deprecated ones if they have a successor:\n${gone.join('\n')}`)

  await t.test('new names are recorded', () => {
    const added = [...current].filter((name) => !recorded.has(name))
    assert.deepEqual(added, [], `Run \`npm run surface\` to record:\n${added.join('\n')}`)
  })
})
