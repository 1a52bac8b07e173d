import { createHash } from 'node:crypto'

/** 80 bits, so that the ids of a thousand events fit into a chat message. */
const DIGITS = 20

/** Returns an id that all nodes derive alike from the same parts. */
export const idOf = (prefix: 'evt' | 'prb' | 'msg' | 'rcv', parts: readonly (string | number)[]): string =>
  `${prefix}_${createHash('sha256').update(JSON.stringify(parts)).digest('hex').slice(0, DIGITS)}`
