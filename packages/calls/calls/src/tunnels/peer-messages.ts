/** Requests between nodes that are no calls (R6). */
import { type EntityId, parseEntityId } from '@rollcall/protocol'

/** Answered without end: one line for each tunnel of the node, then one for each change. */
export const TUNNELS_PATH = '/tunnels'
/** An edge node asks a full node for the destination of a relayed request. The relay answers it. */
export const LOCATE_PATH = '/locate'

/** The time 0 means that the tunnel has closed. */
export const tunnelLine = (id: EntityId, openedMs: number): string => `${id} ${openedMs}\n`

export const parseTunnelLine = (line: string): readonly [EntityId, number] | undefined => {
  const [text = '', time] = line.split(' ')
  const id = parseEntityId(text)
  return id !== undefined && Number.isSafeInteger(Number(time)) ? [id, Number(time)] : undefined
}
