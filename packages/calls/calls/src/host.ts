import type { Principal } from '@rollcall/core'
import type { Host } from '@rollcall/module'
import type { RelayAddress } from '@rollcall/protocol'
import type { CallRecorder } from './log/recorder.ts'
import type { METRICS } from './metrics.ts'
import type { CALL_SETTINGS } from './settings.ts'

export type CallsHost = Host<typeof CALL_SETTINGS, typeof METRICS>

export interface RelayInit extends CallsHost {
  /** Undefined without `relay.listen`. The node then passes on only calls of tools. */
  readonly address: RelayAddress | undefined
  readonly recorder: CallRecorder
  /** Returns true if the principal may learn which entities exist. */
  readonly mayRead: (principal: Principal) => boolean
}
