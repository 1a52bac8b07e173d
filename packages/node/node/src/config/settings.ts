/** All settings of a node, in the order of deploy/config/default.toml. */
import { settingsOf } from '@rollcall/module/declaration'
import { type ConfigOf, NODE_SETTINGS } from '@rollcall/settings'
import { MODULES } from '../modules.ts'

export const SETTINGS = [...NODE_SETTINGS, ...settingsOf(MODULES)] as const

export type SettingKey = (typeof SETTINGS)[number]['key']
export type Config = ConfigOf<typeof SETTINGS>

/** A running node applies a change of these in its file. All others need a restart. */
export const RELOADED_SETTINGS: readonly SettingKey[] = [
  'alerts.receivers',
  'alerts.webhook_url',
  'alerts.webhook_format',
  'alerts.webhook_secret',
]
