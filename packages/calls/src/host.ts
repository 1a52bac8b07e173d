import type { Host } from '@rollcall/module'
import type { METRICS } from './metrics.ts'

export type CallsHost = Host<readonly [], typeof METRICS>
