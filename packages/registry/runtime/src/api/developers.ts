/** Applies developer operations and returns developers (N1, N2). */
import type { Clock, Deregistered, Developers, DeveloperView, RegistryState, RequestContext } from '@rollcall/core'
import {
  type DeveloperId,
  developerOf,
  fail,
  type Operation,
  ok,
  operationChecks,
  operationContent,
  type Result,
} from '@rollcall/protocol'
import { LruMap } from '@rollcall/utils'
import type { Directory } from '../catalog/directory.ts'
import type { DormantStore } from '../engine/dormant-store.ts'
import type { SignatureVerifier } from '../engine/signature-verifier.ts'
import type { Fetcher } from '../replication/fetcher.ts'
import type { EngineClient, Written } from './engine-client.ts'
import type { Readiness } from './readiness.ts'

export interface DeveloperServiceInit {
  readonly state: RegistryState
  readonly clock: Clock
  readonly engine: EngineClient
  readonly readiness: Readiness
  readonly signatures: SignatureVerifier
  readonly fetcher: Fetcher
  readonly directory: Directory
  readonly dormant: Pick<DormantStore, 'lookUp'>
}

/** Clients request their developer at every start, so a negative answer of all peers is cached briefly. */
const UNKNOWN_FOR_MS = 2_000
const UNKNOWN_MAX = 10_000

export class DeveloperService implements Developers {
  readonly #init: DeveloperServiceInit
  readonly #unknownUntilMs = new LruMap<DeveloperId, number>(UNKNOWN_MAX)

  constructor(init: DeveloperServiceInit) {
    this.#init = init
  }

  async apply(id: DeveloperId, operation: Operation, context: RequestContext): Promise<Result<DeveloperView>> {
    const written = await this.#write(id, operation, context)
    return written.ok ? this.#init.directory.developer(id, written.value.entry) : written
  }

  async deregister(
    id: DeveloperId,
    operation: Operation,
    context: RequestContext,
  ): Promise<Result<Deregistered<DeveloperId>>> {
    const written = await this.#write(id, operation, context)
    return written.ok ? ok({ id, deregisteredAtMs: written.value.timeMs }) : written
  }

  async get(id: DeveloperId): Promise<Result<DeveloperView>> {
    const { fetcher, clock, readiness } = this.#init
    const known = await this.#find(id)
    if (known.ok) return known
    const nowMs = clock.monotonicMs()
    let isCertain = (this.#unknownUntilMs.get(id) ?? 0) > nowMs
    if (!isCertain) {
      isCertain = await fetcher.ensure(id)
      if (isCertain) this.#unknownUntilMs.set(id, nowMs + UNKNOWN_FOR_MS)
    }
    const found = await this.#find(id)
    return found.ok ? found : (readiness.rejectsReads({ isCertain }) ?? found)
  }

  /** The proofs of its entities must not bring back a developer whose tombstone was purged. */
  async #find(id: DeveloperId): Promise<Result<DeveloperView>> {
    const { directory, dormant } = this.#init
    const found = directory.developer(id)
    if (!found.ok || found.value.record !== undefined) return found
    return directory.developer(id, (await dormant.lookUp([id])).get(id))
  }

  async isSignedBy(id: DeveloperId, message: Uint8Array, signature: Uint8Array): Promise<Result<boolean>> {
    const found = await this.get(id)
    if (!found.ok) return found
    return ok(await this.#init.signatures.verify({ publicKey: found.value.publicKey, messages: [message], signature }))
  }

  async #write(id: DeveloperId, operation: Operation, context: RequestContext): Promise<Written> {
    const publicKey = await this.#keyOf(id, operation)
    if (!publicKey.ok) return publicKey
    const checks = operationChecks(operation, { id, publicKey: publicKey.value, proof: undefined })
    if (!(await this.#init.signatures.verifyAll(checks))) {
      return fail('signature_invalid', `the ${operation.kind} is not signed by the key of the developer`)
    }
    return this.#init.engine.write(
      (token) => ({ type: 'developer', token, id, operation, publicKey: publicKey.value }),
      { action: operation.kind, subject: id, team: id },
      context,
    )
  }

  /** A registration contains its key. For every other operation the developer must be known. */
  async #keyOf(id: DeveloperId, operation: Operation): Promise<Result<Uint8Array>> {
    if (operation.kind !== 'register_developer') {
      const found = await this.get(id)
      return found.ok ? ok(found.value.publicKey) : found
    }
    const content = operationContent(operation)
    if (!content.ok) return content
    const developer = developerOf(content.value.body)
    if (!developer.ok) return developer
    if (developer.value.id !== id) return fail('id_mismatch', `the key belongs to the id ${developer.value.id}`)
    return ok(developer.value.publicKey)
  }
}
