import assert from 'node:assert/strict'
import { test } from 'node:test'
import { releaseIdle } from '../src/admission/release.ts'
import { StepContext } from '../src/engine/step-context.ts'
import { Cluster } from './support/cluster.ts'
import { recordOf } from './support/entries.ts'
import { ownerOf } from './support/keys.ts'
import { SETTINGS } from './support/settings.ts'

test('F3: an edge node checks a limited number of entities per tick, and continues where it stopped', () => {
  const cluster = new Cluster({ count: 1, settings: { ...SETTINGS, mode: 'edge' } })
  const { state } = cluster.at(0)
  for (let number = 0; number < 2_100; number++) {
    const record = recordOf(ownerOf(`${number}`), { registeredAtMs: cluster.time.wallMs })
    state.replace(record.id, record)
  }
  const busy = [...state.entities.keys()].slice(0, -3)
  for (const id of busy) state.deadlines.grant(id, Number.MAX_SAFE_INTEGER)
  cluster.time.monotonicMs += SETTINGS.thresholdMs

  const release = (): number => releaseIdle(new StepContext(state, cluster.time), 2)
  assert.deepEqual([release(), release(), release()], [0, 2, 1])
  assert.deepEqual([...state.entities.keys()], busy)
  assert.equal(state.releaseMs, cluster.time.monotonicMs + SETTINGS.intervalMs)
})
