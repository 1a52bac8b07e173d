/** Settings of alerts: the `alerts.*` settings. */

import type { Setting } from '@rollcall/settings'
import { FORMAT_NAMES } from './formats/formats.ts'
import { ALERT_TYPES } from './ledger/event-types.ts'
import { SETTING_FORMATS } from './setting-formats.ts'

const FORMAT = { kind: 'choice', default: 'auto', choices: ['auto', ...FORMAT_NAMES] } as const
const URL = { kind: 'text', default: '', format: SETTING_FORMATS.receiver_url, secret: true } as const
const SECRET = { kind: 'text', default: '', format: SETTING_FORMATS.signing_secret, secret: true } as const

export const ALERT_SETTINGS = [
  {
    ...URL,
    key: 'alerts.webhook_url',
    reason:
      'Receives all alerts. Give every full node the same URL: one sends, and the next takes over if it does not. See docs/alerts.md.',
  },
  {
    ...FORMAT,
    key: 'alerts.webhook_format',
    reason:
      'Format for alerts.webhook_url. auto chooses slack for hooks.slack.com, alertmanager for a URL that ends with /api/v2/alerts, and otherwise webhook.',
  },
  {
    ...SECRET,
    key: 'alerts.webhook_secret',
    reason: 'Signs the messages to alerts.webhook_url as Standard Webhooks. Without it they have no signature.',
  },
  {
    key: 'alerts.receivers',
    kind: 'tables',
    default: [],
    max: 256,
    reason: 'Further receivers of alerts, each with a format and a filter.',
    fields: [
      {
        key: 'name',
        kind: 'text',
        default: '',
        format: SETTING_FORMATS.receiver_name,
        reason: 'Shown instead of the URL.',
      },
      { ...URL, key: 'url', required: true, reason: 'Receives the messages by POST.' },
      { ...FORMAT, key: 'format', reason: 'Like alerts.webhook_format.' },
      { ...SECRET, key: 'secret', reason: 'Like alerts.webhook_secret.' },
      {
        key: 'teams',
        kind: 'list',
        default: [],
        format: SETTING_FORMATS.team,
        max: 256,
        reason: 'Sends only alerts about what one of these teams owns.',
      },
      {
        key: 'labels',
        kind: 'list',
        default: [],
        format: SETTING_FORMATS.label,
        max: 64,
        reason: 'Sends only alerts about what has all of these labels.',
      },
      { key: 'types', kind: 'list', default: [], choices: ALERT_TYPES, max: 64, reason: 'Types of events to send.' },
    ],
  },
  {
    key: 'alerts.down_after_seconds',
    kind: 'number',
    unit: 'seconds',
    min: 0,
    max: 3_600,
    default: 30,
    reason:
      'Time for which an entity must be suspect, a node silent, a watcher gone, or a stopped service empty before an alert. Also the default time to start. Shorter times also report restarts.',
  },
  {
    key: 'alerts.up_after_seconds',
    kind: 'number',
    unit: 'seconds',
    min: 0,
    max: 3_600,
    default: 30,
    reason:
      'Time for which a recovery must last before it is reported. It doubles with each relapse within an hour, up to 32 times this value. Shorter times send more messages about a flapping agent.',
  },
] as const satisfies readonly Setting[]
