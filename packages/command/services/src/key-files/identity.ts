/** Shows key pairs and creates developer proofs. */

import type { Connection } from '@rollcall/connection'
import { developerProof } from '@rollcall/identity'
import { type KeyPair, nativeSigner } from '@rollcall/identity/node'
import {
  type DeveloperProof,
  developerIdOf,
  type EntityId,
  entityIdOf,
  equalBytes,
  formatKey,
} from '@rollcall/protocol'
import { facts, UsageError } from '@rollcall/terminal'
import type { ProfileOptions } from './profile-options.ts'

/** Lists the public key and the ids derived from it. One key is an agent, a service and a developer, with three ids. */
export const keyView = (pair: KeyPair, path: string | undefined) => ({
  ...(path === undefined ? {} : { path }),
  public_key: formatKey(pair.publicKey),
  agent_id: entityIdOf('agent', pair.publicKey),
  service_id: entityIdOf('service', pair.publicKey),
  developer_id: developerIdOf(pair.publicKey),
  ...(pair.derivedFrom === undefined
    ? {}
    : {
        derived_from: {
          developer_id: developerIdOf(pair.derivedFrom.developerPublicKey),
          entity_index: pair.derivedFrom.entityIndex,
        },
      }),
})

export const keyFacts = (view: ReturnType<typeof keyView>): readonly string[] =>
  facts([
    ['key file', view.path],
    ['public key', view.public_key],
    ['agent id', view.agent_id],
    ['service id', view.service_id],
    ['developer id', view.developer_id],
    ['derived from', view.derived_from && `${view.derived_from.developer_id}, index ${view.derived_from.entity_index}`],
  ])

/** Returns `entity` if the key belongs to the entity. Any other key must belong to its developer. */
export const signsFor = (pair: Pick<KeyPair, 'publicKey'>, id: EntityId): 'entity' | 'developer' =>
  entityIdOf('agent', pair.publicKey) === id || entityIdOf('service', pair.publicKey) === id ? 'entity' : 'developer'

/** Creates the proof of --developer-key, or else of the team of the token. @throws UsageError if the key file names another developer key. */
export const proofFor = async (
  connection: Connection,
  pair: KeyPair,
  options: Pick<ProfileOptions, 'developerKey' | 'index'>,
): Promise<DeveloperProof | undefined> => {
  if (options.developerKey === undefined) {
    const { team } = connection
    if (options.index === undefined) return team && developerProof(team.signer, pair.publicKey, 0)
    throw new UsageError('--index requires --developer-key.')
  }
  const developer = await connection.keyFile.read(options.developerKey)
  const { derivedFrom } = pair
  if (derivedFrom !== undefined && !equalBytes(derivedFrom.developerPublicKey, developer.publicKey)) {
    throw new UsageError(`the key of the instance was not derived from the key in ${options.developerKey}.`)
  }
  const index = options.index ?? derivedFrom?.entityIndex ?? 0
  return developerProof(nativeSigner(developer.seed), pair.publicKey, index)
}
