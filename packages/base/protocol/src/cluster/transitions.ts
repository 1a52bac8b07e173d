/**
 * Payload of a gossip message (G1): the latest state of each entity that changed in a short window, numbered to detect
 * gaps (G4).
 */
import { decodeWith, encode } from '../encoding/codec.ts'
import { type Delta, type Deltas, deltaLayout, readDeltas } from '../entries/entry.ts'
import { LIMITS } from '../errors/limits.ts'
import type { Result } from '../errors/result.ts'
import type { NodeId } from '../signing/ids.ts'

export interface Transitions {
  /** Number of the process. It increases with each restart of the node. */
  readonly run: number
  /** Number of this message, starting at 1 in each run. */
  readonly number: number
  /** Clock of the node when it sent the message. Used only for metrics. */
  readonly sentAtMs: number
  readonly deltas: readonly Delta[]
}

export const encodeTransitions = ({ run, number, sentAtMs, deltas }: Transitions, sender: NodeId): Uint8Array =>
  encode([run, number, sentAtMs, deltas.map((delta) => deltaLayout(delta, sender))])

export const decodeTransitions = (payload: Uint8Array, sender: NodeId): Result<Transitions & Deltas> =>
  decodeWith('transitions', payload, LIMITS.gossipBytesMax, (reader) => ({
    run: reader.uint('run'),
    number: reader.uint('number'),
    sentAtMs: reader.uint('sent at'),
    ...readDeltas(reader, LIMITS.gossipEntriesMax, sender),
  }))
