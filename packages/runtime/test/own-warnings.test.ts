import assert from 'node:assert/strict'
import { test } from 'node:test'
import { withCluster } from './support/cluster.ts'

test('a warning with a time ends by itself, and one without stays', () =>
  withCluster(1, async (cluster) => {
    const own = cluster.node(0).registry.cluster
    const kinds = () => own.view().warnings.map(({ kind }) => kind)
    own.warn('backup_failed', 'no room')
    own.warn('overloaded', 'too many requests', 5_000)
    await cluster.pass(4_000)
    assert.deepEqual(kinds(), ['backup_failed', 'overloaded'])
    await cluster.pass(2_000)
    assert.deepEqual(kinds(), ['backup_failed'])
  }))
