/** Removes the entries of a watcher that is gone for good. It needs only its key and its name. */
import { pause, type RollcallClient, RollcallError, systemClock } from '@rollcall/client'
import { type EntityId, entityIdOf } from '@rollcall/protocol'
import { UsageError } from '../input.ts'
import { type FleetIdentity, FleetKeys } from '../loop/fleet-keys.ts'
import { Registry, type RegistryOptions } from '../loop/registry.ts'

/** Returns the ids that it deregistered. @throws UsageError if the watcher still runs; RollcallError */
export const retire = async (options: RegistryOptions, identity: FleetIdentity): Promise<readonly EntityId[]> => {
  const [registry, keys] = [new Registry(options), new FleetKeys(identity)]
  const listed = await keys.listed(registry, undefined)
  if (listed.some(({ isActive }) => isActive))
    throw new UsageError(
      `the watcher ${identity.name} still sends heartbeats and would list its entries again; stop it first.`,
    )
  return Promise.all(
    listed.map(async ({ key }) => {
      const signer = keys.signerOf(key)
      const id = entityIdOf('agent', signer.publicKey)
      await registry.ask(signer, (client) => deregisterPatiently(client, id))
      return id
    }),
  )
}

const TRIES_MAX = 10

/** A large fleet reaches the rate limit of a node. */
const deregisterPatiently = async (client: RollcallClient, id: EntityId, tries = 1): Promise<void> => {
  try {
    await client.deregister(id)
  } catch (error) {
    if (!(error instanceof RollcallError)) throw error
    if (error.code === 'entity_deregistered') return
    if (error.code !== 'rate_limited' || tries === TRIES_MAX) throw error
    await pause(systemClock, error.retryAfterMs ?? 1_000)
    return deregisterPatiently(client, id, tries + 1)
  }
}
