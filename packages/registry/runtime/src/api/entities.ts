/** Registers, updates, deregisters and returns entities (I3, G3). */
import {
  type Clock,
  type Deregistered,
  type Entities,
  type EntityView,
  type ListFilter,
  type RegistryState,
  type RequestContext,
  registrationProblem,
} from '@rollcall/core'
import {
  admitContents,
  developerIdOf,
  type EntityId,
  type EntityRecord,
  type Failure,
  fail,
  keyValidUntilMs,
  type Operation,
  ok,
  operationChecks,
  operationContent,
  ownerOf,
  parseProfile,
  proofChecks,
  type Result,
  registrant,
  type ServiceProof,
} from '@rollcall/protocol'
import type { Directory } from '../catalog/directory.ts'
import type { SignatureVerifier } from '../engine/signature-verifier.ts'
import type { Fetcher } from '../replication/fetcher.ts'
import type { Projection } from '../search/projection.ts'
import { deedOnEntity } from './deeds.ts'
import type { EngineClient } from './engine-client.ts'
import type { Readiness } from './readiness.ts'
import type { Views } from './views.ts'

export interface EntityServiceInit {
  readonly clock: Clock
  readonly engine: EngineClient
  readonly readiness: Readiness
  readonly signatures: SignatureVerifier
  readonly fetcher: Fetcher
  readonly projection: Projection
  readonly directory: Directory
  readonly views: Views
  readonly state: RegistryState
}

export class EntityService implements Entities {
  readonly #init: EntityServiceInit

  constructor(init: EntityServiceInit) {
    this.#init = init
  }

  async register(operation: Operation, context: RequestContext): Promise<Result<EntityView>> {
    const { state, signatures, readiness, fetcher, engine, views } = this.#init
    const content = operationContent(operation)
    if (!content.ok) return content
    const entity = registrant(content.value.body)
    if (!entity.ok) return entity
    // Comes first, because signatures and requests to peers would cost a node that is full most of its time.
    const full = registrationProblem(state, entity.value.id)
    if (full !== undefined) return full
    const profile = parseProfile(content.value.body)
    if (!profile.ok) return profile
    const { id, publicKey } = entity.value
    const { serviceProof } = profile.value
    const proof = ownerOf(profile.value)
    if (!(await signatures.verifyAll(operationChecks(operation, { id, publicKey, proof })))) {
      return fail('signature_invalid', 'the registration is not signed by its key')
    }
    if (proof !== undefined && !(await signatures.verifyAll(ok(proofChecks(publicKey, profile.value))))) {
      return serviceProof === undefined
        ? fail('signature_invalid', 'the developer proof is not signed by the developer')
        : fail('signature_invalid', 'the service proof is not signed by the key that it names')
    }
    const contents = admitContents(content.value.body, operation.contents)
    if (!contents.ok) return contents
    const rejected = readiness.rejectsWrites()
    if (rejected !== undefined) return rejected
    // Zynd's signature covers neither the time nor all fields. On a node that missed the registration, a stranger could
    // register the entity again with the published signature and another address (G3b).
    if (operation.form === 'zynd') await fetcher.ensure(id, 'registration')
    const team = proof && developerIdOf(proof.publicKey)
    const unsure = serviceProof && (await this.#learnService(serviceProof))
    if (unsure !== undefined) return unsure
    const written = await engine.write(
      (token) => ({ type: 'register', token, operation, contents: contents.value }),
      { action: 'register', subject: id, team, name: profile.value.name },
      context,
    )
    return written.ok ? views.written(id, written.value.entry) : written
  }

  async update(id: EntityId, operation: Operation, context: RequestContext): Promise<Result<EntityView>> {
    const verified = await this.#verify(id, operation)
    if (!verified.ok) return verified
    const content = operationContent(operation)
    const contents = content.ok ? admitContents(content.value.body, operation.contents) : content
    if (!contents.ok) return contents
    const { engine, views } = this.#init
    const { record, ...signer } = verified.value
    const written = await engine.write(
      (token) => ({ type: 'update', token, id, operation, contents: contents.value, ...signer }),
      deedOnEntity(operation, record),
      context,
    )
    return written.ok ? views.written(id, written.value.entry) : written
  }

  async deregister(
    id: EntityId,
    operation: Operation,
    context: RequestContext,
  ): Promise<Result<Deregistered<EntityId>>> {
    const verified = await this.#verify(id, operation)
    if (!verified.ok) return verified
    const { record, ...signer } = verified.value
    const written = await this.#init.engine.write(
      (token) => ({ type: 'deregister', token, id, operation, ...signer }),
      deedOnEntity(operation, record),
      context,
    )
    return written.ok ? ok({ id, deregisteredAtMs: written.value.timeMs }) : written
  }

  async get(id: EntityId, consistency: 'local' | 'fresh'): Promise<Result<EntityView>> {
    const { views, fetcher, clock } = this.#init
    const view = views.find(id)
    if (!view.ok || consistency === 'local') return view
    const { homeNode, status, lastBeatMs, health } = view.value
    if (homeNode === undefined || homeNode === views.self || status === 'inactive') return view
    const fresh = await fetcher.freshBeat(id, homeNode)
    if (fresh === undefined || fresh.timeMs < (lastBeatMs ?? 0)) return view
    const asOfMs = Math.round(clock.wallMs())
    return ok({ ...view.value, lastBeatMs: fresh.timeMs, health: fresh.health ?? health, asOfMs })
  }

  async locate(id: EntityId): Promise<Result<EntityView>> {
    const { fetcher, views, readiness } = this.#init
    const isCertain = await fetcher.ensure(id)
    const view = views.find(id)
    return view.ok ? view : (readiness.rejectsReads({ isCertain }) ?? view)
  }

  list(filter: ListFilter): { readonly entities: readonly EntityView[]; readonly total: number } {
    const { directory, projection, views } = this.#init
    const resolved = directory.resolveHandle(filter)
    if (resolved === undefined) return { entities: [], total: 0 }
    const { entities, total } = projection.listing.page(resolved)
    return { entities: entities.map(({ entity, record }) => views.entity(entity, record)), total }
  }

  tombstones(page: Parameters<Entities['tombstones']>[0]): readonly Deregistered<EntityId>[] {
    return this.#init.projection.listing.tombstones(page)
  }

  /** The client gives up if its service or its key is unknown, so this node asks the others first. */
  async #learnService({ id, serviceKey }: ServiceProof): Promise<Failure | undefined> {
    const { state, fetcher, readiness } = this.#init
    const service = state.services.get(id)
    if (service === undefined) return readiness.rejectsReads({ isCertain: await fetcher.ensure(id) })
    if (keyValidUntilMs(service, serviceKey) < 0) await fetcher.refresh(id)
    return undefined
  }

  /** Verifies that the owner, or the developer of the record, signed the operation. Returns the developer's key if it did. */
  async #verify(
    id: EntityId,
    operation: Operation,
  ): Promise<Result<{ readonly record: EntityRecord; readonly developerKey?: Uint8Array }>> {
    const { readiness, signatures } = this.#init
    const rejected = readiness.rejectsWrites()
    if (rejected !== undefined) return rejected
    const view = await this.locate(id)
    if (!view.ok) return view
    const { record } = view.value
    const proof = ownerOf(record.profile)
    const checks = operationChecks(operation, { id, publicKey: record.publicKey, proof })
    if (!checks.ok) return checks
    if (!(await signatures.verifyAll(checks))) {
      return fail('signature_invalid', `the ${operation.kind} is not signed by its ${operation.by}`)
    }
    return ok(
      operation.by === 'developer' && proof !== undefined ? { record, developerKey: proof.publicKey } : { record },
    )
  }
}
