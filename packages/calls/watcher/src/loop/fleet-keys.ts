/** The entries of a fleet. The registry is their only memory: a label finds them, and their keys are derived. */

import { createHmac } from 'node:crypto'
import type { EntityFields, SearchHit, Token } from '@rollcall/client'
import { developerProof } from '@rollcall/identity'
import { nativeSigner } from '@rollcall/identity/node'
import {
  entityIdOf,
  foldText,
  ID_LABEL,
  lastingProofJson,
  type Signer,
  serviceNameOf,
  type WatcherProof,
  watcherProofJson,
} from '@rollcall/protocol'
import { withOwners } from '../probes/description.ts'
import { keyOf, type Target, WATCH_LABEL } from '../target.ts'
import { machineOf } from './machine.ts'
import type { RecordRules } from './record-writer.ts'
import type { Registry } from './registry.ts'
import { NAME_LABEL, type TeamAccess } from './teams.ts'

export interface FleetIdentity {
  readonly seed: Uint8Array
  /** Name of the watcher. */
  readonly name: string
  /** Signs a developer proof for each entry. */
  readonly developer?: Signer | undefined
}

/** An entry that the registry has. */
export interface Listed {
  /** `keyOf` its target. */
  readonly key: string
  readonly name: string
  /** The id of its target. */
  readonly id: string
  readonly isActive: boolean
  readonly developerId: string
}

const PAGE = 100
/** Values of the fields that neither owner nor server sets. */
const BLANK: EntityFields = {
  summary: '',
  version: null,
  tools: null,
  instructions: null,
  transport: null,
  capability_summary: null,
}

export class FleetKeys {
  readonly name: string
  /** Tells this watcher from others with its key and name, which have other sources. */
  readonly mark: string
  /** Of the entity of the watcher itself. */
  readonly ownRules: Omit<RecordRules, 'fieldsOf'>
  readonly #identity: FleetIdentity

  /** @param owner the team of the entity of the watcher. Another one means another entity, because a record keeps its team. */
  constructor(identity: FleetIdentity, sources: readonly string[] = [], owner?: TeamAccess) {
    this.#identity = identity
    this.name = identity.name
    this.mark = this.#markOf(JSON.stringify(sources.toSorted()) + (owner?.team.name ?? ''))
    this.ownRules = this.ownUnder(owner)
  }

  ownUnder(owner: TeamAccess | undefined): Omit<RecordRules, 'fieldsOf'> {
    return { ...this.#registration(this.watcherOf(this.mark), owner?.team.signer), token: owner?.token }
  }

  watcherOf(mark: string): Signer {
    return nativeSigner(this.#derive('watcher', mark))
  }

  /** Proves an id that depends only on the key and the name, and so outlasts a move of the sources. */
  lastingProof(): WatcherProof {
    return lastingProofJson(nativeSigner(this.#derive('lasting', '')), this.ownRules.signer)
  }

  signerOf(key: string): Signer {
    return nativeSigner(this.#derive('service', key))
  }

  rulesOf(wanted: Target, source: string, access: TeamAccess | undefined): RecordRules {
    const signer = this.signerOf(keyOf(wanted))
    const mark = this.#markOf(source)
    const service = access && serviceNameOf(access.team.name, wanted.name)
    const renamed = service !== undefined && service !== foldText(wanted.name) && { [NAME_LABEL]: wanted.name }
    return {
      ...this.#registration(signer),
      watcher: this.ownRules.signer,
      serviceKey: access?.team.signer,
      ...(access && service && { register: access.team.join(service, signer.publicKey), token: access.token }),
      // What only the server knows is left out while it does not tell, so that the registry keeps it.
      fieldsOf: async (target, { fields, isWhole, path }) => {
        const isUnread = target.isUnread === true || target.protocol === 'http'
        const isSilent = isUnread || (target.address ?? target.command ?? target.down) === undefined
        const blank = isSilent || isWhole ? { ...BLANK, tools: target.tools ?? null } : {}
        const labels = { ...target.fields.labels, ...renamed, [WATCH_LABEL]: mark }
        const own = {
          ...(service !== undefined && { name: service, callable: null }),
          observed_by: this.name,
          watcher_proof: { ...watcherProofJson(this.ownRules.signer, signer.publicKey), ...machineOf(target) },
          labels,
        }
        return { ...withOwners({ ...blank, ...fields }, target.fields, path), ...own }
      },
      afterWrite: ({ tools }, written, entity) =>
        tools !== undefined && written.tools === undefined && !entity.tools_count ? { tools } : undefined,
    }
  }

  /** Returns the entries of one source, or of all. @throws RollcallError */
  listed(
    registry: Registry,
    source: string | undefined,
    signal?: AbortSignal,
    token?: Token,
  ): Promise<readonly Listed[]> {
    const label = source === undefined ? WATCH_LABEL : `${WATCH_LABEL}:${this.#markOf(source)}`
    return registry.ask(
      undefined,
      async (client) => {
        const found: Listed[] = []
        for await (const hit of client.searchAll({ labels: [label], status: 'any', limit: PAGE }, signal && { signal }))
          found.push(...this.#own(hit))
        return found
      },
      token,
    )
  }

  #registration(signer: Signer, developer = this.#identity.developer): Omit<RecordRules, 'fieldsOf'> {
    return {
      signer,
      mayReplace: true,
      register: developer === undefined ? {} : { developerProof: developerProof(developer, signer.publicKey, 0) },
    }
  }

  /** Anybody can copy the label. */
  #own(hit: SearchHit): Listed[] {
    const { name = '', labels, observed_by: watcher, entity_id: entityId, status, suspect } = hit
    if (foldText(watcher ?? '') !== foldText(this.#identity.name)) return []
    const id = labels?.[ID_LABEL] ?? ''
    const key = keyOf({ name: labels?.[NAME_LABEL] ?? name, id })
    const isOwn = entityIdOf('agent', this.signerOf(key).publicKey) === entityId
    const isActive = status === 'active' && suspect !== true
    return isOwn ? [{ key, name, id, isActive, developerId: String(hit.developer_id ?? '') }] : []
  }

  #markOf(source: string): string {
    return this.#derive('source', source).toString('hex', 0, 8)
  }

  #derive(purpose: string, name: string): Buffer {
    const parts = ['rollcall watcher 1', purpose, foldText(this.#identity.name), name]
    return createHmac('sha256', this.#identity.seed).update(JSON.stringify(parts)).digest()
  }
}
