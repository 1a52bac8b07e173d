/** Worker thread that verifies Ed25519 signatures with libsodium, one batch at a time. */
import { createRequire } from 'node:module'
import { parentPort } from 'node:worker_threads'
import { unpackChecks } from './batch.ts'

interface Sodium {
  crypto_sign_verify_detached(signature: Uint8Array, message: Uint8Array, publicKey: Uint8Array): boolean
}

const port = parentPort
if (port === null) throw new Error('this file must run in a worker thread')

const sodium = createRequire(import.meta.url)('sodium-native') as Sodium
port.postMessage('ready')

port.on('message', (batch: Uint8Array) => {
  const results = unpackChecks(batch, ({ publicKey, message, signature }) =>
    sodium.crypto_sign_verify_detached(signature, message, publicKey),
  )
  port.postMessage(results)
})
