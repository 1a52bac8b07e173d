import { requireClusterKey } from '@rollcall/node'
import { signDecision } from '@rollcall/protocol'

/** Signs an operator decision with the cluster key of this configuration. */
export const decide = async (config, { nowMs, ...content }) =>
  signDecision(await requireClusterKey(config), { ...content, issuedAtMs: nowMs })
