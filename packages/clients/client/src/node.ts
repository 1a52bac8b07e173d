/** Parts that need Node: key files, instances of services, tunnels, and a WebSocket for Node before 22. */
import { generateSeed } from '@rollcall/identity'
import { keyPairOf, nativeSigner, readKeyFile, writeKeyFile } from '@rollcall/identity/node'
import type { Signer } from '@rollcall/protocol'

export * from './call-health.ts'
export { environmentToken } from './environment-token.ts'
export { parseExposed } from './expose/exposed-port.ts'
export * from './expose/kept-tunnel.ts'
export * from './expose/tunnel.ts'
export { proxyAgent } from './http/proxied-fetch.ts'
export * from './instance.ts'
export * from './kept/start-entity.ts'
export { nodeWebSocket } from './node-web-socket.ts'
export { proxyOptions } from './tunnel.ts'

/**
 * Returns the signer of a key file, which the command `rollcall` can use too. Creates the file with a new key if it does
 * not exist. Rejects if the file is invalid or cannot be read or written.
 */
export const fileSigner = async (path: string): Promise<Signer> => {
  let found = await readKeyFile(path)
  if (!found.ok && found.code === 'not_found') {
    // If another process creates the file first, both use its key.
    await writeKeyFile(path, keyPairOf(generateSeed()))
    found = await readKeyFile(path)
  }
  if (!found.ok) throw new Error(found.message)
  return nativeSigner(found.value.seed)
}
