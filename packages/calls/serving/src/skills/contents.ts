/** The content of a file, as `resources/read` returns it. */
import { createHash } from 'node:crypto'
import type { JsonObject } from '@rollcall/protocol'

/** If an item has both members, only its text counts. */
export const bytesIn = ({ text, blob }: JsonObject): Buffer =>
  typeof text === 'string' ? Buffer.from(text) : Buffer.from(typeof blob === 'string' ? blob : '', 'base64')

/** As the entry of a skill writes it. */
export const digestOf = (bytes: Buffer): string => `sha256:${createHash('sha256').update(bytes).digest('hex')}`
