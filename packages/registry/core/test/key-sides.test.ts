import assert from 'node:assert/strict'
import { test } from 'node:test'
import { isAhead, isLeftBehind, Members, putMember, readMemberRow } from '@rollcall/core'
import { restoreMember } from '../src/state/restore.ts'

/** The state of one node of a cluster whose first `moved` nodes have the handover. Nodes from `full` on are edge nodes. */
const stateOf = (self, { full, edges, moved }) => {
  const members = new Members(self, {})
  for (let id = 0; id < full + edges; id++) {
    if (id === self) continue
    const hasMoved = id < moved || id >= full
    // A node learns of a new key after a restart, when it knows its members only from its store.
    const { value } = putMember('', { silentMs: 0, hasOldKey: self < moved && !hasMoved, isEdge: id >= full })
    restoreMember({ members }, id, readMemberRow(value).value, 0)
    // Each side presents certificates that the other cannot take for its own.
    if (hasMoved !== self < moved) members.noteNewKey(id)
  }
  return { members }
}

test('C10f, C10g: whenever both keys are in use, the old side stops exactly when the new one stops waiting, and edge nodes do not count', () => {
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
