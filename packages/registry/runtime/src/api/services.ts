/** Applies operations on services, and describes them to the catalog (O1, O5, O6). */
import {
  type Claimant,
  type Confirmation,
  type Deregistered,
  expireMsOf,
  type NameClaim,
  type RequestContext,
  type Services,
  type ServiceView,
} from '@rollcall/core'
import {
  developerIdOf,
  fail,
  type Operation,
  ok,
  operationContent,
  type Result,
  type ServiceId,
  type ServiceRecord,
  serviceCheck,
  serviceIn,
  serviceOf,
} from '@rollcall/protocol'
import type { Directory } from '../catalog/directory.ts'
import type { SignatureVerifier } from '../engine/signature-verifier.ts'
import { confirmationOfEntry, type EntryConfirmationInit } from '../replication/entry-confirmation.ts'
import type { Fetcher } from '../replication/fetcher.ts'
import type { EngineClient, Written } from './engine-client.ts'
import type { Readiness } from './readiness.ts'

export interface OwnedServicesInit extends EntryConfirmationInit {
  readonly engine: EngineClient
  readonly readiness: Readiness
  readonly signatures: SignatureVerifier
  readonly fetcher: Fetcher
  readonly directory: Directory
}

export class OwnedServices implements Services {
  readonly #init: OwnedServicesInit

  constructor(init: OwnedServicesInit) {
    this.#init = init
  }

  async apply(operation: Operation, context: RequestContext): Promise<Result<ServiceView>> {
    const written = await this.#write(operation, context)
    if (!written.ok) return written
    const record = serviceIn(written.value.entry)
    return record === undefined ? fail('service_not_found', 'the service was removed meanwhile') : ok(this.view(record))
  }

  async remove(operation: Operation, context: RequestContext): Promise<Result<Deregistered<ServiceId>>> {
    const written = await this.#write(operation, context)
    return written.ok ? ok({ id: written.value.id as ServiceId, deregisteredAtMs: written.value.timeMs }) : written
  }

  confirmation(id: ServiceId): Promise<Confirmation> {
    return confirmationOfEntry(this.#init, id)
  }

  async locate(id: ServiceId): Promise<Result<ServiceView>> {
    const { state, fetcher, readiness } = this.#init
    const isCertain = await fetcher.ensure(id)
    const record = state.services.get(id)
    if (record !== undefined) return ok(this.view(record))
    return readiness.rejectsReads({ isCertain }) ?? fail('service_not_found', `the service ${id} does not exist`)
  }

  async #write(operation: Operation, context: RequestContext): Promise<Written> {
    const { state, signatures, readiness, fetcher, engine } = this.#init
    const content = operationContent(operation)
    if (!content.ok) return content
    const service = serviceOf(content.value.body)
    if (!service.ok) return service
    if (!(await signatures.verify(serviceCheck(operation, service.value.publicKey))))
      return fail('signature_invalid', `the ${operation.kind} is not signed by the owner of the service`)
    const rejected = readiness.rejectsWrites()
    if (rejected !== undefined) return rejected
    // A second creation at another node would replace the first, and end all its instances (M1).
    const { id, name, publicKey } = service.value
    const isCertain = await fetcher.ensure(id, 'registration')
    const team = developerIdOf(publicKey)
    // Programs of a team create what they miss, and try again.
    const isUnsure = !isCertain && operation.kind === 'create_service' && state.decisions.teams.get(team) !== undefined
    if (isUnsure) return fail('node_not_ready', 'this node could not ask the others for the service; retry later')
    const isRotation = operation.kind === 'update_service' && content.value.body.keys !== undefined
    return engine.write(
      (token) => ({ type: 'service', token, service: service.value, operation }),
      { action: isRotation ? 'rotate_service' : operation.kind, subject: id, team, name },
      context,
    )
  }

  view(record: ServiceRecord): ServiceView {
    const { state, directory } = this.#init
    const { id, name, developerId } = record
    const handle = directory.handleOf(developerId)
    const contest = state.services.names.contestFor(name)
    const holdsName = contest?.holder.id === id
    const rival = holdsName ? contest.next : contest?.holder
    return {
      id,
      record,
      developerHandle: handle,
      fqan: handle === undefined ? undefined : directory.fqan({ handle, name }),
      holdsName,
      rival: rival && this.#claim(rival),
      expireMs: expireMsOf(record, state.settings),
    }
  }

  #claim({ id, name, developerId }: Claimant): NameClaim {
    return { id, name, developerId, developerHandle: developerId && this.#init.directory.handleOf(developerId) }
  }
}
