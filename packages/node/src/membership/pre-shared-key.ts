/** Derives a cluster key from the file in `mesh.psk_file`. All later versions must derive the same key. */

import { hkdfSync } from 'node:crypto'
import { SEED_BYTES } from '@rollcall/data'
import { decodeText } from '@rollcall/identity/node'

/** Returns undefined if the file is not a swarm key of libp2p. Line endings and the case of digits do not matter. */
export const seedOfPreSharedKey = (file: Uint8Array): Uint8Array | undefined => {
  const [, , line = ''] = (decodeText(file) ?? '').split('\n')
  const digits = line.trim()
  if (!/^[0-9a-f]{64}$/i.test(digits)) return undefined
  return new Uint8Array(hkdfSync('sha256', Buffer.from(digits, 'hex'), '', 'rollcall cluster key', SEED_BYTES))
}
