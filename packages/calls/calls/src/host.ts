import type { Host } from '@rollcall/module'
import type { METRICS } from './metrics.ts'
import type { CALL_SETTINGS } from './settings.ts'

export type CallsHost = Host<typeof CALL_SETTINGS, typeof METRICS>
