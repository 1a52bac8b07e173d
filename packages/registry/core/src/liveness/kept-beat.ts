import { type Beat, type BeatForm, type NodeId, Slabs, type Status, StoredBytes } from '@rollcall/protocol'

/** An array for each signature would take more memory than the rest of the beat. */
const signatures = new Slabs(1024)

/**
 * A beat that a node keeps. The next one replaces its values, because a new object for every beat would fragment the heap: V8
 * rarely reuses small gaps between objects that live for long.
 */
export class KeptBeat extends StoredBytes implements Beat {
  form: BeatForm
  timeMs: number
  text: string
  status: Status
  node: NodeId | undefined

  constructor({ form, timeMs, text, status, node, signature }: Beat) {
    super(signatures.copy(signature))
    this.form = form
    this.timeMs = timeMs
    this.text = text
    this.status = status
    this.node = node
  }

  get signature(): Uint8Array {
    return this.bytes
  }

  replace({ form, timeMs, text, status, node, signature }: Beat): void {
    this.bytes.set(signature)
    this.form = form
    this.timeMs = timeMs
    // Equal texts of successive beats are different strings, and the one kept here is already old.
    if (this.text !== text) this.text = text
    this.status = status
    if (this.node !== node) this.node = node
  }

  /** Returns the current values, which later beats do not change. */
  copy(): Beat {
    const { form, timeMs, text, status, node, signature } = this
    return { form, timeMs, text, status, node, signature: signature.slice() }
  }
}

/** Keeps `beat` in the place of `kept`, if there is one. */
export const keepBeat = (kept: KeptBeat | undefined, beat: Beat): KeptBeat => {
  if (kept === undefined) return new KeptBeat(beat)
  kept.replace(beat)
  return kept
}
