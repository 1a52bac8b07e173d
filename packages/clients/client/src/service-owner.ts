/** The requests by which a developer creates, changes and removes services. `DeveloperClient` offers them. */
import { nobleSigner } from '@rollcall/identity'
import {
  developerIdOf,
  foldText,
  formatKey,
  formatServiceSecret,
  instancesSeed,
  type JsonObject,
  LIMITS,
  type Signer,
  serviceIdOf,
} from '@rollcall/protocol'
import { unexpectedAnswer } from './answers.ts'
import type { CallOptions, RollcallClient, TokenOptions } from './client.ts'
import type { Clock, Random } from './clock.ts'
import { RollcallError } from './errors.ts'
import { isService, type Service, servicePath } from './services.ts'

export interface ExpiryOptions extends CallOptions {
  /** Time after which inactive instances disappear, unless a team's watcher lists them. Default: 10 minutes. */
  readonly expireMs?: number
}

export interface CreationOptions extends ExpiryOptions {
  /** Name in the MCP registry, such as `com.example/ledger`. It stays with the service, also without instances. */
  readonly mcpName?: string
}

export interface RotationOptions extends CallOptions {
  /** Time for which earlier secrets and their instances stay valid. Default: 10 minutes. */
  readonly overlapMs?: number
}

export interface NewSecret {
  /** Starts instances. No node stores it, so it cannot be shown again. */
  readonly secret: string
  readonly service: Service
}

export interface ServiceOwnerInit {
  readonly client: RollcallClient
  readonly signer: Signer
  /** Tells whether the caller has a team's token, whose holders start instances without a secret. */
  readonly isTeam: () => Promise<boolean>
  readonly clock: Clock
  readonly random: Random
}

const OVERLAP_MS = 600_000
const SEED_BYTES = 32
/** Errors that the repetition of a write gets if the answer to its first attempt was lost. */
const REPEATED: ReadonlySet<string> = new Set(['already_registered', 'stale_write'])

const unlessRepeated = (error: unknown): void => {
  if (!(error instanceof RollcallError && REPEATED.has(error.code))) throw error
}

type WriteKind = 'create_service' | 'update_service'

export class ServiceOwner {
  readonly #init: ServiceOwnerInit & { readonly ownerKey: Uint8Array }

  constructor(init: ServiceOwnerInit) {
    this.#init = { ...init, ownerKey: init.signer.publicKey }
  }

  async create(name: string, options: CreationOptions & TokenOptions): Promise<NewSecret> {
    const expiry = options.expireMs === undefined ? {} : { expire_seconds: options.expireMs / 1_000 }
    const keys = (await this.#init.isTeam()) ? [{ public_key: this.#teamKey(foldText(name)) }] : []
    return this.#withNewSecret(
      'create_service',
      foldText(name),
      { ...expiry, ...(options.mcpName && { mcp_name: options.mcpName }), keys },
      options,
    )
  }

  /** Creates a service without a secret. Whoever does so at the same time lists the same key. */
  async createForTeam(name: string, removedAtMs: number | undefined, options: CallOptions): Promise<void> {
    // Another clock dated the removal, and the instance that follows must be later by this one.
    const after = removedAtMs && { removed_at: Math.min(removedAtMs, Math.floor(this.#init.clock.wallMs()) - 1) }
    await this.#write('create_service', name, { keys: [{ public_key: this.#teamKey(name) }], ...after }, options).catch(
      unlessRepeated,
    )
  }

  /** Adds the key of the team to a service that was created without it. */
  async openToTeam(name: string, options: CallOptions): Promise<void> {
    const public_key = this.#teamKey(name)
    const others = (await this.#own(name, options)).keys
      .filter((key) => key.public_key !== public_key)
      .map((key) => ({ ...key, ...(key.until !== undefined && { until: Date.parse(key.until) }) }))
    await this.#write('update_service', name, { keys: [...others, { public_key }] }, options).catch(unlessRepeated)
  }

  async rotate(service: string, options: RotationOptions): Promise<NewSecret> {
    const { overlapMs = OVERLAP_MS } = options
    const { name, keys, revoked_keys: revoked = [] } = await this.#own(service, options)
    const nowMs = this.#init.clock.wallMs()
    const ofTeam = this.#teamKey(name)
    const secrets = keys.filter(({ public_key }) => public_key !== ofTeam)
    const earlier = secrets
      .map(({ public_key, until }) => ({
        public_key,
        until: Math.floor(Math.min(nowMs + overlapMs, until === undefined ? Infinity : Date.parse(until))),
      }))
      .filter(({ until }) => until > nowMs)
    // Other rotations leave this field alone, so one in another partition cannot bring a leaked secret back.
    const leaked = [...secrets.map(({ public_key }) => public_key), ...revoked].slice(0, 2 * LIMITS.serviceKeysMax)
    const fields = {
      keys: [...earlier, ...(secrets.length < keys.length ? [{ public_key: ofTeam }] : [])],
      ...(overlapMs === 0 && { revoked_keys: leaked }),
      ...(overlapMs > 0 && overlapMs < OVERLAP_MS && { key_ends: earlier }),
    }
    return this.#withNewSecret('update_service', name, fields, options)
  }

  async setExpiry(service: string, expireMs: number, options: CallOptions): Promise<Service> {
    const { name } = await this.#own(service, options)
    return this.#write('update_service', name, { expire_seconds: expireMs / 1_000 }, options)
  }

  async reserveMcpName(service: string, mcpName: string, options: CallOptions): Promise<Service> {
    const own = await this.#own(service, options)
    // A repetition would make the claim younger.
    return own.mcp_name === mcpName ? own : this.#write('update_service', own.name, { mcp_name: mcpName }, options)
  }

  async remove(service: string, options: CallOptions): Promise<JsonObject> {
    const { name, service_id: id } = await this.#own(service, options)
    const operation = {
      method: 'DELETE',
      path: servicePath(id),
      kind: 'remove_service',
      body: this.#naming(name),
    } as const
    return this.#init.client.developerOperation(operation, options)
  }

  /** A name without a handle means the service of this developer, whoever holds that name. */
  async #own(text: string, options: CallOptions): Promise<Service> {
    const { client, ownerKey } = this.#init
    const developerId = developerIdOf(ownerKey)
    const isBare = !/[/:]/.test(text)
    const service = await client
      .service(isBare ? serviceIdOf(ownerKey, foldText(text)) : text, { limit: 1 }, options)
      .catch((error: unknown) => {
        if (!isBare || !(error instanceof RollcallError) || error.code !== 'service_not_found') throw error
        const message = `the team or key ${developerId} has no service ${text}; only its owner can change a service`
        throw new RollcallError(error.code, message, error)
      })
    if (service.implied === true)
      throw new RollcallError(
        'service_not_found',
        `nobody has created the service ${text}; it consists only of its instances`,
      )
    if (service.developer_id === developerId) return service
    const owner = service.developer_handle === undefined ? service.developer_id : `the team ${service.developer_handle}`
    throw new RollcallError(
      'forbidden',
      `${text} belongs to ${owner}, and this key or token to another one (${developerId})`,
    )
  }

  async #withNewSecret(
    kind: WriteKind,
    name: string,
    fields: JsonObject & { readonly keys: readonly JsonObject[] },
    options: TokenOptions,
  ): Promise<NewSecret> {
    const { client, ownerKey, random } = this.#init
    const seed = random.bytes(SEED_BYTES)
    const secret = formatServiceSecret({ name, ownerKey, seed })
    const public_key = formatKey(nobleSigner(seed).publicKey)
    try {
      return {
        secret,
        service: await this.#write(kind, name, { ...fields, keys: [{ public_key }, ...fields.keys] }, options),
      }
    } catch (error) {
      if (!(error instanceof RollcallError) || !REPEATED.has(error.code)) throw error
      const service = await client.service(serviceIdOf(ownerKey, name), { limit: 1 }, options)
      if (service.keys.some((key) => key.public_key === public_key)) return { secret, service }
      throw error
    }
  }

  async #write(kind: WriteKind, name: string, fields: JsonObject, options: TokenOptions): Promise<Service> {
    const { client, ownerKey } = this.#init
    const [method, path] =
      kind === 'create_service'
        ? (['POST', '/v1/services'] as const)
        : (['PUT', servicePath(serviceIdOf(ownerKey, name))] as const)
    const answer = await client.developerOperation(
      { method, path, kind, body: { ...this.#naming(name), ...fields } },
      options,
    )
    if (isService(answer)) return answer
    throw unexpectedAnswer(client.registry, 'a service')
  }

  #teamKey(name: string): string {
    return formatKey(nobleSigner(instancesSeed(this.#init.signer, name)).publicKey)
  }

  #naming(name: string): JsonObject {
    return { developer_public_key: formatKey(this.#init.ownerKey), name }
  }
}
