/** Requests between nodes that are no calls (R6). */
import { type EntityId, parseEntityId } from '@rollcall/protocol'

/** Answered without end: one line for each tunnel of the node, then one for each change. */
export const TUNNELS_PATH = '/tunnels'
/**
 * An edge node asks a full node for the destination of a call. Question and answer are JSON in this header. If the
 * full node has logged the call, it answers 200 instead of 204, and the body of the request then tells it the outcome.
 */
export const LOCATE_PATH = '/locate'
export const JSON_HEADER = 'rollcall-json'

/** The time 0 means that the tunnel has closed. */
export const tunnelLine = (id: EntityId, openedMs: number): string => `${id} ${openedMs}\n`

export const parseTunnelLine = (line: string): readonly [EntityId, number] | undefined => {
  const [text = '', time] = line.split(' ')
  const id = parseEntityId(text)
  return id !== undefined && Number.isSafeInteger(Number(time)) ? [id, Number(time)] : undefined
}

export const toHeader = (value: object): string => Buffer.from(JSON.stringify(value)).toString('base64')

/** @throws SyntaxError */
export const fromHeader = (text: unknown): unknown => JSON.parse(Buffer.from(String(text), 'base64').toString())
