import type { AlertFormat } from '@rollcall/core'
import { alertmanager } from './alertmanager.ts'
import type { Format } from './format.ts'
import { slack } from './slack.ts'
import { webhook } from './webhook.ts'

export const FORMATS: Readonly<Record<AlertFormat, Format>> = { alertmanager, slack, webhook }
