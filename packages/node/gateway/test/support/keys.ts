/** Deterministic Ed25519 keys. */
import { createPrivateKey, createPublicKey, sign } from 'node:crypto'
import type { Signer } from '@rollcall/protocol'

const PKCS8_HEAD = Buffer.from('302e020100300506032b657004220420', 'hex')

/** Returns the signer whose seed repeats this byte 32 times. */
export const signerOf = (seed: number): Signer => {
  const key = createPrivateKey({
    key: Buffer.concat([PKCS8_HEAD, Buffer.alloc(32, seed)]),
    format: 'der',
    type: 'pkcs8',
  })
  const spki = createPublicKey(key).export({ format: 'der', type: 'spki' })
  return { publicKey: new Uint8Array(spki.subarray(-32)), sign: (message) => new Uint8Array(sign(null, message, key)) }
}

export const nodeSigner: Signer = signerOf(200)
