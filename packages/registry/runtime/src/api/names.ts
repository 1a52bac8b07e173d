/** Binds and lists names of entities under the handles of their developers (N1, N3). */
import type { DeveloperView, Entities, EntityView, Names, RequestContext } from '@rollcall/core'
import {
  compareText,
  type DeveloperId,
  developerIdOf,
  type EntityId,
  fail,
  type Operation,
  ok,
  operationChecks,
  operationContent,
  type Result,
  recordWith,
} from '@rollcall/protocol'
import type { Directory } from '../catalog/directory.ts'
import type { SignatureVerifier } from '../engine/signature-verifier.ts'
import { deedOnEntity } from './deeds.ts'
import type { EngineClient } from './engine-client.ts'
import type { Readiness } from './readiness.ts'
import type { Views } from './views.ts'

export interface NameServiceInit {
  readonly entities: Pick<Entities, 'locate'>
  readonly engine: EngineClient
  readonly readiness: Readiness
  readonly signatures: SignatureVerifier
  readonly directory: Directory
  readonly views: Views
}

export class NameService implements Names {
  readonly #init: NameServiceInit

  constructor(init: NameServiceInit) {
    this.#init = init
  }

  async apply(id: EntityId, operation: Operation, context: RequestContext): Promise<Result<EntityView>> {
    const { entities, signatures, engine, readiness } = this.#init
    const rejected = readiness.rejectsWrites()
    if (rejected !== undefined) return rejected
    const view = await entities.locate(id)
    if (!view.ok) return view
    const { publicKey, profile } = view.value.record
    if (profile.serviceProof !== undefined)
      return fail('forbidden', `${id} is an instance, and has the name of its service`)
    const proof = profile.developerProof
    if (proof === undefined) return fail('forbidden', `${id} carries no developer proof, so no developer can name it`)
    if (!(await signatures.verifyAll(operationChecks(operation, { id, publicKey, proof })))) {
      return fail('signature_invalid', `the ${operation.kind} is not signed by ${developerIdOf(proof.publicKey)}`)
    }
    const written = await engine.write(
      (token) => ({ type: 'name', token, id, operation, developerKey: proof.publicKey }),
      deedOnEntity(operation, view.value.record),
      context,
    )
    return written.ok ? ok(this.#viewAfter(view.value, operation)) : written
  }

  /**
   * Returns the entity as an applied operation left it. An older claim, a release of the handle or a deregistration can
   * arrive while the write is stored. They are later events, and do not turn the answer into an error.
   */
  #viewAfter(before: EntityView, operation: Operation): EntityView {
    const { views, directory } = this.#init
    const name = boundName(operation)
    const found = views.find(before.id, name)
    if (found.ok && (name === undefined || found.value.fqan !== undefined)) return found.value
    const handle = before.developerHandle ?? (found.ok ? found.value.developerHandle : undefined)
    const record = recordWith(before.record, [operation])
    if (name === undefined || handle === undefined || !record.ok) return { ...before, fqan: undefined }
    return { ...before, record: record.value, fqan: directory.fqan({ handle, name }), nameProblem: undefined }
  }

  holderOf(handle: string): DeveloperView | undefined {
    return this.#init.directory.holderOfHandle(handle)
  }

  handleOf(developer: DeveloperId): string | undefined {
    return this.#init.directory.handleOf(developer)
  }

  under(developer: DeveloperId, { after, offset, limit }: Parameters<Names['under']>[1]): readonly EntityView[] {
    const { directory, views } = this.#init
    // A developer can have 80,000 names.
    const named = directory.named(developer).filter(({ name }) => compareText(name, after) > 0)
    return named.slice(offset, offset + limit).flatMap(({ id, name }) => {
      const view = views.find(id, name)
      return view.ok ? [view.value] : []
    })
  }
}

const boundName = (operation: Operation): string | undefined => {
  const content = operation.kind === 'bind_name' ? operationContent(operation) : undefined
  const name = content?.ok === true ? content.value.body.entity_name : undefined
  return typeof name === 'string' ? name : undefined
}
