import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SELECTION_LIMITS as AT_NODE, formatSelection, parseSelection } from '../../../base/protocol/src/index.ts'
import { isSelectable, isTooLong, SELECTION_LIMITS } from '../src/app/selection.ts'

test('a tool that can be ticked means only itself to a node, and cannot end the quotes of a shell', () => {
  const signs = [...' !"#$%&\'()*+,-./:;<=>?@[\\]^_`{|}~\n‘’ä']
  const names = signs.flatMap((sign) => [`${sign}a`, `a${sign}b`, `a${sign}`, `a.${sign}`])
  const items = names.map((name) => `payments/ledger:${name}`).filter(isSelectable)
  assert.ok(items.includes('payments/ledger:a b') && items.includes('payments/ledger:aäb'))
  for (const item of items) {
    assert.equal(formatSelection(parseSelection(item).value), item)
    assert.doesNotMatch(item, /[*,'‘’\n]/)
  }
  assert.equal(isSelectable(`zns:svc:${'0'.repeat(32)}:get`), false)
})

test('a selection is too long exactly when a node refuses it', () => {
  assert.partialDeepStrictEqual(AT_NODE, SELECTION_LIMITS)
  for (const name of ['', 'überweisung_prüfen_'])
    for (let count = 1; count <= 202; count++) {
      const items = Array.from({ length: count }, (_, at) => `ops/db:${name}${at}`)
      assert.equal(isTooLong(items), !parseSelection(items.join()).ok)
    }
})
