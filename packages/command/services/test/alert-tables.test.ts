import assert from 'node:assert/strict'
import { test } from 'node:test'
import { alertTables } from '../src/alerts/tables.ts'

test('a message with several alerts is listed without a full stop before the count', () => {
  const delivery = { at: '2026-01-01T00:00:00Z', events: [{ text: 'Run `doctor`.' }], event_count: 2 }
  assert.match(alertTables({ deliveries: [delivery] }, 0).join('\n'), /Run `doctor`, and 1 more/)
})
