import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { test } from 'node:test'

const SCRIPT = `
  const { keepTicksFast } = await import('${new URL('../dist/program/fast-ticks.js', import.meta.url)}')
  keepTicksFast()
  for (let round = 0; round < 4; round++) {
    for (let tick = 0; tick < 30; tick++) await new Promise((resolve) => process.nextTick(resolve))
    await new Promise((resolve) => setImmediate(resolve))
    for (let collection = 0; collection < 4; collection++) gc()
  };
  %DebugPrint(process.nextTick)`

test('the engine still knows the one shape of the objects of process.nextTick after full collections', () => {
  const args = ['--expose-gc', '--allow-natives-syntax', '--input-type=module', '-e', SCRIPT]
  const states = execFileSync(process.execPath, args, { encoding: 'utf8' }).match(/(?<=InLiteral )\w+/g)
  assert.deepEqual(new Set(states), new Set(['MONOMORPHIC']))
})
