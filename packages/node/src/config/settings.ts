/** All settings of a node, in the order of deploy/config/default.toml. */
import { settingsOf } from '@rollcall/module/declaration'
import { type ConfigOf, NODE_SETTINGS } from '@rollcall/settings'
import { MODULES } from '../modules.ts'

export const SETTINGS = [...NODE_SETTINGS, ...settingsOf(MODULES)] as const

export type SettingKey = (typeof SETTINGS)[number]['key']
export type Config = ConfigOf<typeof SETTINGS>
