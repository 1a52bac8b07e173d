import assert from 'node:assert/strict'
import { test } from 'node:test'
import { formatPolicySettings, OPEN_SETTINGS, parsePolicySettings } from '../src/access/policy.ts'

test('the text of a policy has the settings for editors only if one is set, so that earlier nodes take it', () => {
  assert.doesNotMatch(formatPolicySettings(OPEN_SETTINGS), /editor/)
  const settings = { ...OPEN_SETTINGS, access: { ...OPEN_SETTINGS.access, editorPort: 8765 } }
  assert.deepEqual(parsePolicySettings(formatPolicySettings(settings)), settings)
})
