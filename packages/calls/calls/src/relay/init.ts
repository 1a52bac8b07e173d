/** What the parts of the relay are given. */
import type { Principal } from '@rollcall/core'
import type { CallRecorder } from '../log/recorder.ts'
import type { TunnelsInit } from '../tunnels/handshake.ts'

export interface RelayInit extends TunnelsInit {
  readonly recorder: CallRecorder
  /** Returns true if the principal may learn which entities exist. */
  readonly mayRead: (principal: Principal) => boolean
}
