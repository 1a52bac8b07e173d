import assert from 'node:assert/strict'
import { test } from 'node:test'
import { isAhead, isLeftBehind, Members } from '@rollcall/core'

/** The state of one node of a cluster whose first `moved` nodes have the handover. Nodes from `full` on are edge nodes. */
const stateOf = (self, { full, edges, moved }) => {
  const members = new Members(self, {})
  for (let id = 0; id < full + edges; id++) {
    if (id === self) continue
    const hasMoved = id < moved || id >= full
    members.add(id, 0).hasOldKey = self < moved && !hasMoved
    // Each side presents certificates that the other cannot take for its own.
    if (hasMoved !== self < moved) members.noteNewKey(id)
  }
  return { members, isEdge: (id) => id >= full }
}

test('C10f, C10g: whenever both keys are in use, exactly one side serves, and edge nodes do not count', () => {
  for (let full = 2; full <= 9; full++)
    for (let moved = 1; moved < full; moved++)
      for (const edges of [0, 5]) {
        const [ahead, behind] = [0, full - 1].map((self) => stateOf(self, { full, edges, moved }))
        const what = `${moved} of ${full}, and ${edges} edge nodes`
        assert.equal(isAhead(ahead), !isLeftBehind(behind), what)
        assert.equal(isLeftBehind(behind), moved >= 2 && moved >= full / 2, what)
        assert.deepEqual([isLeftBehind(ahead), isAhead(behind)], [false, false], what)
      }
})
