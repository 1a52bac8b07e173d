/** Finds out why nodes reject the heartbeats of an entity. Each node knows only those that it received itself. */
import { type BeatRejection, type ClusterNode, type Entity, type RollcallClient, RollcallError } from '@rollcall/client'
import type { EntityId } from '@rollcall/protocol'
import { ago } from '@rollcall/terminal'

export interface Rejection extends BeatRejection {
  /** Name of the node that rejected the heartbeat. */
  readonly node: string
}

/** Returns the last rejected heartbeat, preferably one that the key of the entity signed. */
export const lastRejection = async (
  id: EntityId,
  nodes: readonly ClusterNode[],
  clientOf: (url: string) => RollcallClient,
): Promise<Rejection | undefined> => {
  const found = await Promise.all(nodes.map((node) => rejectionAt(id, node, clientOf(node.url))))
  return found
    .filter((rejection) => rejection !== undefined)
    .sort((a, b) => Number(b.signed) - Number(a.signed) || Date.parse(b.at) - Date.parse(a.at))[0]
}

const rejectionAt = async (id: EntityId, node: ClusterNode, client: RollcallClient): Promise<Rejection | undefined> => {
  try {
    const { last_rejection: rejection }: Entity = await client.get(id, { consistency: 'local' })
    return rejection === undefined ? undefined : { ...rejection, node: node.name }
  } catch (error) {
    // A node that cannot be reached from here has no part in the diagnosis. Another check reports it.
    if (error instanceof RollcallError) return undefined
    throw error
  }
}

export const rejectionText = ({ node, error, message, at }: Rejection): string =>
  `${node} rejected a heartbeat ${ago(at, Date.now())} (${error}): ${message}`

export const rejectionRemedy = ({ error }: Rejection): string =>
  error === 'clock_skew'
    ? 'Synchronize the clock of the machine that runs the agent with NTP.'
    : 'If the agent is running, check that it uses its own key file: --key FILE or ROLLCALL_KEY.'
