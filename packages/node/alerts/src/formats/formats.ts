import { alertmanager } from './alertmanager.ts'
import type { Format } from './format.ts'
import { slack } from './slack.ts'
import { webhook } from './webhook.ts'

/** The names are values of settings and part of the ids of receivers, so a released one must not change. */
export const FORMATS = { webhook, slack, alertmanager } as const satisfies Record<string, Format>

export type FormatName = keyof typeof FORMATS
export const FORMAT_NAMES = Object.keys(FORMATS) as readonly FormatName[]

/** Returns the format that `auto` stands for. */
export const formatFor = (url: URL): FormatName =>
  FORMAT_NAMES.find((name) => FORMATS[name].recognizes?.(url)) ?? 'webhook'
