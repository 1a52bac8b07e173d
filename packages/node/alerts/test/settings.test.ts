import assert from 'node:assert/strict'
import { test } from 'node:test'
import { loadConfig } from '../../node/src/config/load.ts'
import { receiverSettings } from '../src/part.ts'

const load = (...set: string[]) => loadConfig({ name: 'a', set }, {})
const receivers = (...list: object[]): string => `alerts.receivers=${JSON.stringify(list)}`

test('the format of a receiver follows from its URL, and its filter has one spelling', () => {
  const loaded = load(
    'alerts.webhook_url=https://hooks.slack.com/services/T/B/x',
    receivers(
      { url: 'http://a.invalid/api/v2/alerts', teams: ['@Shop'], labels: ['env=prod'] },
      { url: 'http://a.invalid/?a=1' },
    ),
  )
  assert.ok(loaded.ok)
  assert.deepEqual(
    receiverSettings(loaded.config).map(({ name, format, teams, labels }) => [name, format, teams, labels]),
    [
      ['default', 'slack', [], []],
      ['receiver-1', 'alertmanager', ['shop'], [{ key: 'env', value: 'prod' }]],
      ['receiver-2', 'webhook', [], []],
    ],
  )
})

test('an invalid setting of alerts is named with its cause, and without the secret', () => {
  const url = 'https://a.invalid/hidden'
  for (const [setting, cause] of [
    ['alerts.webhook_url=a.invalid/hidden', /starts with http:\/\/ or https:\/\//],
    ['alerts.webhook_secret=hidden', /create one with: node -p/],
    ['alerts.webhook_secret=whsec_hidden00', /it has 6 bytes/],
    [receivers({ url, types: ['entity.dead'] }), /table 1: types .*entity\.down/],
    [receivers({ url, teams: ['two words'] }), /handle of a developer/],
    [receivers({ url, name: url }), /table 1: name/],
    [receivers({ name: 'a' }), /url is missing/],
  ] as const) {
    const loaded = load(setting)
    const problems = loaded.ok ? '' : loaded.problems.join()
    assert.match(problems, cause)
    assert.doesNotMatch(problems, /hidden/)
  }
})
