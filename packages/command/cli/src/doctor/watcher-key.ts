/** A watcher derives the keys of its instances from its own, so no instance has the id of its key file. */
import { RollcallError } from '@rollcall/client'
import type { Connection } from '@rollcall/connection'
import { type KeyPair, nativeSigner } from '@rollcall/identity/node'
import { entityIdOf, isJsonObject } from '@rollcall/protocol'

/** The checks report a node that does not answer, so they must not wait long for this question. */
const TIMEOUT_MS = 2_000

/** Returns the names of the watchers that have this key. Returns none if an instance has it too, or the node cannot tell. */
export const watchersWithKey = async (
  connection: Connection,
  registry: string,
  key: KeyPair,
): Promise<readonly string[]> => {
  const client = connection.clientOf([registry], nativeSigner(key.seed), { timeoutMs: TIMEOUT_MS })
  const instance = await client.get(entityIdOf('agent', key.publicKey)).catch(asAnswer)
  // A private registry shows an instance to its own key, and tells other keys nothing.
  const isUnknown =
    instance instanceof RollcallError && (instance.code === 'entity_not_found' || instance.details?.scope !== undefined)
  if (!isUnknown) return []
  const { FleetKeys, savedNames } = await import('@rollcall/watcher/command')
  const saved = await savedNames(connection.keyFile.path).catch(() => [])
  if (saved.length > 0) return saved
  // A watcher that got its name from --watcher saves none.
  const answer = await client.read('/v1/watchers').catch(asAnswer)
  if (answer instanceof RollcallError || !Array.isArray(answer.watchers)) return []
  const own = answer.watchers.filter(isJsonObject).filter(({ name, mark, entity_id: id }) => {
    const signer = new FleetKeys({ seed: key.seed, name: String(name) }).watcherOf(String(mark))
    return entityIdOf('agent', signer.publicKey) === id
  })
  return [...new Set(own.map(({ name }) => String(name)))]
}

const asAnswer = (error: unknown): RollcallError => {
  if (error instanceof RollcallError) return error
  throw error
}
