/**
 * Client for developers: registers a developer, claims handles, binds full names (handle/name) and manages services.
 * The developer's key signs every operation, and every node verifies it.
 *
 * @example
 * const developer = new DeveloperClient({ registries, signer: developerSigner })
 * await developer.claimHandle('alice')
 * const { fqan } = await developer.bindName({ entityId, name: 'weather', version: '1.0.0' })
 */
import {
  developerIdOf,
  foldHandle,
  foldText,
  formatKey,
  type JsonObject,
  type OperationKind,
  type Signer,
  withoutTeamKey,
} from '@rollcall/protocol'
import { type CallOptions, type ClientOptions, RollcallClient, type TokenOptions } from './client.ts'
import { systemClock, systemRandom } from './clock.ts'
import { textOfToken } from './http/with-token.ts'
import { namePath } from './names.ts'
import { type CreationOptions, type NewSecret, type RotationOptions, ServiceOwner } from './service-owner.ts'
import type { Service } from './services.ts'

export interface DeveloperFields {
  readonly name: string
  readonly github?: string
  readonly profileUrl?: string
  /** Handle to claim with the registration. */
  readonly handle?: string
}

export interface NameBinding {
  /** Entity whose registration has this developer's proof. */
  readonly entityId: string
  /** 3 to 40 characters: a-z, 0-9 and single hyphens, starting with a letter. */
  readonly name: string
  readonly version?: string
  readonly capabilityTags?: readonly string[]
}

export class DeveloperClient {
  /** Developer id, derived from the key (I1). */
  readonly id: string
  readonly #signer: Signer
  readonly #client: RollcallClient
  readonly #services: ServiceOwner

  constructor(options: ClientOptions & { readonly signer: Signer }) {
    this.#signer = options.signer
    this.#client = new RollcallClient(options)
    const { signer, token, clock = systemClock, random = systemRandom } = options
    const isTeam = async (): Promise<boolean> => {
      const text = token && (await textOfToken(token))
      return text !== undefined && withoutTeamKey(text) !== text
    }
    this.#services = new ServiceOwner({ client: this.#client, signer, clock, random, isTeam })
    this.id = developerIdOf(options.signer.publicKey)
  }

  /** Registers the developer with a name and profile. @throws RollcallError `already_registered`, … */
  register({ name, github, profileUrl, handle }: DeveloperFields, options: TokenOptions = {}): Promise<JsonObject> {
    const body = {
      public_key: formatKey(this.#signer.publicKey),
      name,
      ...(github === undefined ? {} : { github }),
      ...(profileUrl === undefined ? {} : { profile_url: profileUrl }),
      ...(handle === undefined ? {} : { handle: foldHandle(handle) }),
    }
    return this.#operation('register_developer', ['POST', '/v1/developers'], body, options)
  }

  /** Claims a handle. If two developers claim the same handle, the older claim wins on every node. */
  claimHandle(handle: string, options: CallOptions = {}): Promise<JsonObject> {
    return this.#operation(
      'claim_handle',
      ['POST', '/v1/handles'],
      { developer_id: this.id, handle: foldHandle(handle) },
      options,
    )
  }

  /** Releases the handle and all full names under it. */
  releaseHandle(handle: string, options: CallOptions = {}): Promise<JsonObject> {
    const body = { developer_id: this.id, handle: foldHandle(handle) }
    return this.#operation(
      'release_handle',
      ['DELETE', `/v1/handles/${encodeURIComponent(body.handle)}`],
      body,
      options,
    )
  }

  /** Binds a full name to an entity of this developer. Binding the same name again adds a version. */
  bindName({ entityId, name, version, capabilityTags }: NameBinding, options: CallOptions = {}): Promise<JsonObject> {
    const body = {
      entity_id: entityId,
      entity_name: foldText(name),
      version: version ?? '',
      ...(capabilityTags === undefined ? {} : { capability_tags: [...capabilityTags] }),
    }
    return this.#operation('bind_name', ['POST', '/v1/names'], body, options)
  }

  /** Releases a full name. The entity stays registered. */
  async releaseName(
    of: { readonly handle: string; readonly name: string },
    options: CallOptions = {},
  ): Promise<JsonObject> {
    const path = namePath('names', of)
    const held = await this.#client.read(path, options)
    const body = { entity_id: held.entity_id ?? null, entity_name: foldText(of.name) }
    return this.#operation('release_name', ['DELETE', path], body, options)
  }

  /** Creates a service of this developer, and the secret that starts its instances. */
  createService(name: string, options: CreationOptions & TokenOptions = {}): Promise<NewSecret> {
    return this.#services.create(name, options)
  }

  /** Replaces the secret of a service. After the overlap, the instances of earlier secrets end. */
  rotateService(service: string, options: RotationOptions = {}): Promise<NewSecret> {
    return this.#services.rotate(service, options)
  }

  /** Sets the time after which inactive instances of a service disappear. */
  setServiceExpiry(service: string, expireMs: number, options: CallOptions = {}): Promise<Service> {
    return this.#services.setExpiry(service, expireMs, options)
  }

  /** Keeps a name in the MCP registry with a service, also while it has no instance. */
  reserveMcpName(service: string, mcpName: string, options: CallOptions = {}): Promise<Service> {
    return this.#services.reserveMcpName(service, mcpName, options)
  }

  /** Removes a service and ends its instances. */
  removeService(service: string, options: CallOptions = {}): Promise<JsonObject> {
    return this.#services.remove(service, options)
  }

  #operation(
    kind: OperationKind,
    [method, path]: readonly ['POST' | 'DELETE', string],
    body: JsonObject,
    options: TokenOptions,
  ): Promise<JsonObject> {
    return this.#client.developerOperation({ method, path, kind, body }, options)
  }
}
