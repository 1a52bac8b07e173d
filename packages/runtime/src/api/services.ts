/** Applies operations on services, and returns services and their instances (O1, O5, O6). */
import {
  type Claimant,
  type Deregistered,
  type EntityView,
  expireMsOf,
  type NameClaim,
  type RegistryState,
  type RequestContext,
  type ServiceFilter,
  type Services,
  type ServiceView,
} from '@rollcall/core'
import {
  compareText,
  developerIdOf,
  fail,
  foldText,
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
import type { Fetcher } from '../replication/fetcher.ts'
import type { SignatureVerifier } from '../replication/signature-verifier.ts'
import type { Directory } from './directory.ts'
import type { EngineClient, Written } from './engine-client.ts'
import type { Readiness } from './readiness.ts'
import type { Views } from './views.ts'

export interface OwnedServicesInit {
  readonly state: RegistryState
  readonly engine: EngineClient
  readonly readiness: Readiness
  readonly signatures: SignatureVerifier
  readonly fetcher: Fetcher
  readonly directory: Directory
  readonly views: Views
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
    return record === undefined
      ? fail('service_not_found', 'the service was removed meanwhile')
      : ok(this.#view(record))
  }

  async remove(operation: Operation, context: RequestContext): Promise<Result<Deregistered<ServiceId>>> {
    const written = await this.#write(operation, context)
    return written.ok ? ok({ id: written.value.id as ServiceId, deregisteredAtMs: written.value.timeMs }) : written
  }

  get(id: ServiceId): ServiceView | undefined {
    const record = this.#init.state.services.get(id)
    return record && this.#view(record)
  }

  async locate(id: ServiceId): Promise<Result<ServiceView>> {
    const { fetcher, readiness } = this.#init
    const isCertain = await fetcher.ensure(id)
    const view = this.get(id)
    if (view !== undefined) return ok(view)
    return readiness.rejectsReads({ isCertain }) ?? fail('service_not_found', `the service ${id} does not exist`)
  }

  find({ handle, name }: Parameters<Services['find']>[0]): ServiceView | undefined {
    const { state, directory } = this.#init
    const holder =
      handle === undefined
        ? state.services.names.contestFor(foldText(name))?.holder
        : directory.resolve({ handle: foldText(handle), name: foldText(name) })?.entry
    return holder?.kind === 'service' ? this.#view(holder) : undefined
  }

  list({ name, developerId, offset, limit }: ServiceFilter): ReturnType<Services['list']> {
    const wanted = name === undefined ? undefined : foldText(name)
    const found = this.#init.state.services
      .all()
      .filter((one) => (wanted ?? one.name) === one.name && (developerId ?? one.developerId) === one.developerId)
    return { services: found.slice(offset, offset + limit).map((record) => this.#view(record)), total: found.length }
  }

  instances(id: ServiceId): readonly EntityView[] {
    const { state, views } = this.#init
    return [...state.services.instances(id)].sort(compareText).flatMap((instance) => {
      const view = views.find(instance)
      return view.ok ? [view.value] : []
    })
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

  #view(record: ServiceRecord): ServiceView {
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
