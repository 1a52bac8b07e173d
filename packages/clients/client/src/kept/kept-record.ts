/**
 * The record of a running program. It repairs what the registry has lost, and tells the end of the entity from trouble at
 * the registry (M9, O9). The caller owns the wanted fields, the heartbeats and the retries.
 */
import { type EntityId, entityIdOf, parseServiceProof, type Signer } from '@rollcall/protocol'
import { differingFields, type Entity, type EntityFields, entityOf } from '../answers.ts'
import { type CallOptions, type ClientOptions, type Ensured, type RegisterOptions, RollcallClient } from '../client.ts'
import { type Clock, systemClock } from '../clock.ts'
import { RollcallError } from '../errors.ts'
import { DEADLINE_MS, summary } from '../http/failover.ts'
import { NodeLoop } from '../http/node-loop.ts'
import { registryUrls } from '../registry-urls.ts'
import { baseUrl } from '../roster.ts'
import type { Refusal } from '../session/events.ts'
import { isAboutFields } from './about-fields.ts'
import { KeyEvidence } from './key-evidence.ts'
import { type FieldHashes, hashesOf, timeOf, WrittenFields } from './written-fields.ts'

export interface KeptRecordInit extends Omit<ClientOptions, 'signer' | 'registries'> {
  readonly signer: Signer
  /** Read at each write: the nodes that the user configured, in order of preference. */
  readonly registries: () => readonly string[]
  readonly register?: Omit<RegisterOptions, 'signal'>
  /** The fields are complete, so a record that lacks the owner of `register` is registered again. */
  readonly mayReplace?: boolean
}

interface Written {
  readonly outcome: Ensured
  readonly entity: Entity
}

/** Refusals that a node gives if it has missed a change of the service. */
const ABOUT_SERVICE = new Set(['secret_revoked', 'service_not_found'])
const ABSENT = new Set(['entity_not_found', 'entity_deregistered'])

/** Only a registration takes a proof. */
export const lacksOwner = (
  entity: Entity,
  { developerProof, serviceProof }: Omit<RegisterOptions, 'signal'>,
): boolean =>
  (developerProof !== undefined && !entity.developer_id) || (serviceProof !== undefined && !entity.service_id)

export class KeptRecord {
  readonly id: EntityId
  readonly #init: KeptRecordInit
  readonly #clock: Clock
  readonly #written = new WrittenFields()
  /** Present for an instance of a service. */
  readonly #key: KeyEvidence | undefined
  #registry: string | undefined
  /** Time of the latest registration that a node has confirmed. */
  #registeredAtMs: number | undefined
  /** Time of the latest operation of a record that needs no repair. */
  #comparedAtMs: number | undefined
  /** Kept, because a node that lacks the tombstone would accept a new registration. */
  #deregistration: RollcallError | undefined
  #queue: Promise<unknown> = Promise.resolve()

  constructor(init: KeptRecordInit) {
    this.id = entityIdOf(init.register?.type ?? 'agent', init.signer.publicKey)
    this.#init = init
    this.#clock = init.clock ?? systemClock
    const proof = parseServiceProof(init.register?.serviceProof)
    this.#key = proof.ok ? new KeyEvidence(proof.value) : undefined
  }

  /** True once a write has succeeded. */
  get isAdmitted(): boolean {
    return this.#registeredAtMs !== undefined
  }

  /** Node that accepted the last write, or else the first one. */
  get registry(): string {
    return this.#registry ?? this.#nodes(undefined)[0] ?? ''
  }

  /**
   * Makes the record show `fields`, with at most one attempt per node. The first write is that of `client.ensure`. Later
   * ones send what has changed or was lost, and leave later updates of the owner alone. Without `name`, it only updates.
   *
   * @param options `at` is the node to ask first, if it is one of `registries`.
   * @throws RollcallError. `isEnd` tells whether to try again.
   */
  write(fields: EntityFields, options: CallOptions & { readonly at?: string } = {}): Promise<Written> {
    const { at, ...call } = options
    const written = this.#queue.then(() => this.#write(fields, this.#nodes(at), call))
    // Does not keep the answer, which has the tools.
    this.#queue = Promise.allSettled([written]).then(() => undefined)
    return written
  }

  /** Returns false if a node whose record has this time may need a `write`. */
  isCurrent(updatedAtMs: number | undefined): boolean {
    return updatedAtMs !== undefined && updatedAtMs === this.#comparedAtMs
  }

  /** Returns true if the owner or the operator has ended the entity. Any other refusal may pass. */
  isEnd({ code, details }: Refusal): boolean {
    if (code === 'removed' || code === 'banned') return true
    if (code === 'superseded') return this.#key === undefined
    if (code === 'entity_deregistered')
      return (timeOf(details?.deregistered_at) ?? -1) > (this.#registeredAtMs ?? Number.POSITIVE_INFINITY)
    return this.#key?.hasEnded(details, this.#clock.wallMs()) ?? false
  }

  #nodes(at: string | undefined): readonly string[] {
    const nodes = registryUrls(this.#init.registries())
    const preferred = [at && baseUrl(at), this.#registry].flatMap((url) => nodes.filter((node) => node === url))
    return [...new Set([...preferred, ...nodes])]
  }

  async #write(fields: EntityFields, nodes: readonly string[], call: CallOptions): Promise<Written> {
    if (this.#deregistration !== undefined) throw this.#deregistration
    this.#comparedAtMs = undefined
    if (!this.isAdmitted) return this.#admit(fields, nodes, call)
    const wanted = hashesOf(fields)
    const endMs = this.#clock.monotonicMs() + (this.#init.deadlineMs ?? DEADLINE_MS)
    const result = await new NodeLoop(nodes).send<Written, RollcallError>({
      isRepeatable: true,
      hasTime: () => this.#clock.monotonicMs() < endMs,
      attempt: async (node) => {
        try {
          return { outcome: 'answered', value: await this.#repair(node, fields, wanted, call) }
        } catch (error) {
          if (!(error instanceof RollcallError) || isAboutFields(error) || this.isEnd(error)) throw error
          return { outcome: 'failed', failure: error, mayHaveRun: error.mayHaveWritten, isOfNode: true }
        }
      },
    })
    if (result.outcome === 'answered') return result.value
    throw summary(result.failures)
  }

  async #admit(fields: EntityFields, nodes: readonly string[], call: CallOptions): Promise<Written> {
    const client = this.#client(nodes)
    try {
      const written = await this.#withService(client, call, () => this.#ensure(client, fields, call))
      const wanted = hashesOf(fields)
      this.#written.remember(wanted, written.entity)
      return this.#accepted(client.registry, wanted, written)
    } catch (error) {
      const mayBeBehind = error instanceof RollcallError && ABOUT_SERVICE.has(error.code) && !this.isEnd(error)
      const others = mayBeBehind ? nodes.filter((node) => node !== error.registry) : []
      if (others.length === 0 || others.length === nodes.length) throw error
      return this.#admit(fields, others, call).catch((later: unknown) => {
        throw later instanceof RollcallError ? error : later
      })
    }
  }

  async #ensure(client: RollcallClient, fields: EntityFields, call: CallOptions): Promise<Written> {
    const options = { ...this.#init.register, ...call }
    if (fields.name !== undefined) {
      const written = await client.ensure(fields, options)
      if (!this.#init.mayReplace || !lacksOwner(written.entity, options)) return written
      return { outcome: 'registered', entity: await client.register(fields, options) }
    }
    const held = await client.get(this.id, { ...call, consistency: 'local' })
    return this.#update(client, held, differingFields(held, fields), call)
  }

  async #withService<T>(client: RollcallClient, call: CallOptions, write: () => Promise<T>): Promise<T> {
    try {
      return await write()
    } catch (error) {
      const service = this.#init.register?.teamService
      if (service === undefined || !(error instanceof RollcallError) || this.isEnd(error)) throw error
      if (!(await service.provide(error, { ...this.#init, registries: [client.registry] }, call))) throw error
      return write()
    }
  }

  async #repair(node: string, fields: EntityFields, wanted: FieldHashes, call: CallOptions): Promise<Written> {
    const client = this.#client([node])
    const held = await this.#held(node, fields, call)
    const due = held === undefined ? wanted : this.#written.due(wanted, held)
    let written: Written
    if (held === undefined) {
      const register = (): Promise<Entity> => client.register(fields, { ...this.#init.register, ...call })
      written = { outcome: 'registered', entity: await this.#withService(client, call, register) }
    } else {
      const isSent = (field: string): boolean =>
        due.has(field) && !this.#written.isInherited(field, due.get(field), held)
      const changes = Object.fromEntries(Object.entries(fields).filter(([field]) => isSent(field)))
      this.#written.forget(due)
      written = await this.#update(client, held, changes, call)
    }
    this.#written.remember(due, written.entity)
    return this.#accepted(node, wanted, written, held)
  }

  async #update(client: RollcallClient, held: Entity, changes: EntityFields, call: CallOptions): Promise<Written> {
    if (Object.keys(changes).length === 0) return { outcome: 'unchanged', entity: held }
    return { outcome: 'updated', entity: await client.update(this.id, changes, call) }
  }

  /** Returns the record at a node, or undefined if it is to be registered again. */
  async #held(node: string, fields: EntityFields, call: CallOptions): Promise<Entity | undefined> {
    const client = new RollcallClient({ ...this.#init, registries: [node] })
    try {
      // Without `consistency=local`, the node asks its peers for a tombstone that it has missed.
      const body = await client.read(`/v1/entities/${this.id}?federated=false&field_times=true`, call)
      return entityOf({ body, registry: node, status: 200, requestId: undefined })
    } catch (error) {
      if (!(error instanceof RollcallError) || !ABSENT.has(error.code)) throw error
      if (error.code === 'entity_deregistered' && this.isEnd(error)) this.#deregistration = error
      if (this.#deregistration !== undefined || fields.name === undefined) throw error
      return undefined
    }
  }

  #accepted(node: string, wanted: FieldHashes, written: Written, held: Entity = written.entity): Written {
    const { entity } = written
    this.#registry = node
    this.#registeredAtMs = Math.max(this.#registeredAtMs ?? 0, timeOf(entity.registered_at) ?? this.#clock.wallMs())
    this.#key?.admitted(entity)
    this.#init.register?.teamService?.onAdmitted()
    if (!this.#written.hasLostOthers(wanted, held)) this.#comparedAtMs = timeOf(entity.updated_at)
    return written
  }

  #client(registries: readonly string[]): RollcallClient {
    return new RollcallClient({ ...this.#init, registries })
  }
}
