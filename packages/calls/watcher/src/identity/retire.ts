/** Removes the entries of a watcher that is gone for good. It needs only its key and its name. */
import { pause, type RollcallClient, RollcallError, systemClock } from '@rollcall/client'
import { type EntityId, entityIdOf, type Signer } from '@rollcall/protocol'
import { UsageError } from '../input.ts'
import { type FleetIdentity, FleetKeys } from '../loop/fleet-keys.ts'
import { Registry, type RegistryOptions } from '../loop/registry.ts'
import { type TeamAccess, Teams } from '../loop/teams.ts'
import { objectsIn } from '../sources/keys.ts'

const FIRST_BEAT_MS = 3_000

/** Returns the ids that it deregistered. @throws UsageError if the watcher still runs; RollcallError */
export const retire = async (
  options: RegistryOptions,
  identity: FleetIdentity,
  access: readonly TeamAccess[] = [],
): Promise<readonly EntityId[]> => {
  const teams = new Teams({ teams: access }, options.token !== undefined)
  const [registry, keys] = [
    new Registry({ ...options, ...(teams.own && { token: teams.own.token }) }),
    new FleetKeys(identity),
  ]
  const listed = await keys.listed(registry, undefined)
  let watchers = await ownWatchers(registry, keys)
  // Nodes show a watcher without any heartbeat as present. It is either starting, or was stopped before it could send one.
  if (watchers.some(({ hasBeaten }) => !hasBeaten)) {
    await pause(systemClock, FIRST_BEAT_MS)
    watchers = await ownWatchers(registry, keys)
  }
  if (watchers.some((one) => one.isPresent && one.hasBeaten))
    throw new UsageError(
      `the watcher ${identity.name} still sends heartbeats and would register its entries again; stop it first.`,
    )
  const deregister = async (signer: Signer, owner?: TeamAccess): Promise<EntityId> => {
    const id = entityIdOf('agent', signer.publicKey)
    await registry.ask(signer, (client) => deregisterPatiently(client, id), owner?.token)
    return id
  }
  const ids = await Promise.all(
    listed.map(({ key, developerId }) => deregister(keys.signerOf(key), teams.withId(developerId))),
  )
  await Promise.all(watchers.map(({ signer }) => deregister(signer)))
  return ids
}

const ownWatchers = async (
  registry: Registry,
  keys: FleetKeys,
): Promise<readonly { signer: Signer; isPresent: boolean; hasBeaten: boolean }[]> => {
  const answer = await registry.ask(undefined, (client) =>
    client.read(`/v1/watchers?name=${encodeURIComponent(keys.name)}`),
  )
  return objectsIn(answer.watchers).flatMap(({ mark, entity_id: id, present, last_heartbeat: beat }) => {
    const signer = keys.watcherOf(String(mark))
    return entityIdOf('agent', signer.publicKey) === id
      ? { signer, isPresent: present === true, hasBeaten: beat !== undefined }
      : []
  })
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
