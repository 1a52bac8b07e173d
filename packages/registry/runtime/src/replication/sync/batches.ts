/** Splits deltas into messages of bounded count and size. */
import { type Delta, entryBytes, formatOf, LIMITS } from '@rollcall/protocol'

/** Bytes of entries per message, unless one entry is longer. */
const BATCH_BYTES = 192 * 1024
/** Id and framing of one entry. */
const FRAME_BYTES = 128
/** The heartbeat beside a record. */
const BEAT_BYTES = 256

export function* slices<T>(list: readonly T[], max: number): Generator<readonly T[]> {
  for (let at = 0; at < list.length; at += max) yield list.slice(at, at + max)
}

export function* batches(deltas: readonly Delta[]): Generator<readonly Delta[]> {
  let batch: Delta[] = []
  let bytes = 0
  for (const [i, delta] of deltas.entries()) {
    // A heartbeat stays with its entry, which is sent only once.
    const count = deltas[i + 1]?.kind === 'beat' ? 2 : 1
    const isFull = batch.length + count > LIMITS.syncEntriesMax || bytes + sizeOf(delta) > BATCH_BYTES
    if (batch.length > 0 && delta.kind !== 'beat' && isFull) {
      yield batch
      batch = []
      bytes = 0
    }
    batch.push(delta)
    bytes += sizeOf(delta)
  }
  if (batch.length > 0) yield batch
}

const sizeOf = (delta: Delta): number => {
  if (delta.kind !== 'entry') return FRAME_BYTES
  return entryBytes(delta.entry).length + FRAME_BYTES + (formatOf(delta.entry).hasBeats ? BEAT_BYTES : 0)
}
