import type { Principal } from '@rollcall/core'
import type { Host } from '@rollcall/module'
import type { RelayAddress } from '@rollcall/protocol'
import type { METRICS } from './metrics.ts'
import type { RELAY_SETTINGS } from './settings.ts'

export type RelayHost = Host<typeof RELAY_SETTINGS, typeof METRICS>

export interface RelayInit extends RelayHost {
  /** Undefined without `relay.listen`. The node then passes on only calls of tools. */
  readonly address: RelayAddress | undefined
  /** Returns true if the principal may learn which entities exist. */
  readonly mayRead: (principal: Principal) => boolean
}
