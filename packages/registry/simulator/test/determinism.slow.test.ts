import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { test } from 'node:test'
import { runHistory } from '@rollcall/simulator'

const traceOf = async (seed: string): Promise<{ lines: number; hash: string }> => {
  const hash = createHash('sha256')
  let lines = 0
  const onLine = (line: string): void => {
    hash.update(`${line}\n`)
    lines++
  }
  await runHistory({ seed, onLine, plan: { faultPhaseMs: 400_000 } })
  return { lines, hash: hash.digest('hex') }
}

test('equal seeds produce identical traces, and different seeds different ones', async () => {
  const first = await traceOf('determinism')
  assert.ok(first.lines > 500, `the trace has only ${first.lines} lines`)
  assert.deepEqual(await traceOf('determinism'), first)
  assert.notEqual((await traceOf('another')).hash, first.hash)
})
