/** A batch of signatures to verify, as one array: copying many small ones between threads costs more than verifying. */

export interface Check {
  readonly publicKey: Uint8Array
  readonly message: Uint8Array
  readonly signature: Uint8Array
}

const LENGTH_BYTES = 4
const KEY_BYTES = 32
const SIGNATURE_BYTES = 64
const HEAD_BYTES = LENGTH_BYTES + KEY_BYTES + SIGNATURE_BYTES

export const packChecks = (checks: readonly Check[]): Uint8Array => {
  const batch = new Uint8Array(checks.reduce((sum, { message }) => sum + HEAD_BYTES + message.length, 0))
  const view = new DataView(batch.buffer)
  let at = 0
  for (const { publicKey, message, signature } of checks) {
    view.setUint32(at, message.length)
    batch.set(publicKey, at + LENGTH_BYTES)
    batch.set(signature, at + LENGTH_BYTES + KEY_BYTES)
    batch.set(message, at + HEAD_BYTES)
    at += HEAD_BYTES + message.length
  }
  return batch
}

/** Returns the answers of `verify` for each check, in order. */
export const unpackChecks = (batch: Uint8Array, verify: (check: Check) => boolean): boolean[] => {
  const view = new DataView(batch.buffer, batch.byteOffset, batch.length)
  const answers: boolean[] = []
  for (let at = 0; at < batch.length;) {
    const end = at + HEAD_BYTES + view.getUint32(at)
    const publicKey = batch.subarray(at + LENGTH_BYTES, at + LENGTH_BYTES + KEY_BYTES)
    const signature = batch.subarray(at + LENGTH_BYTES + KEY_BYTES, at + HEAD_BYTES)
    answers.push(verify({ publicKey, message: batch.subarray(at + HEAD_BYTES, end), signature }))
    at = end
  }
  return answers
}
