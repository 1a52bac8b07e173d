/** The requests of one watcher to the registry: a few at a time, and first to the node that answered last. */
import {
  type ClientOptions,
  KeptRecord,
  type RegisterOptions,
  RollcallClient,
  type Token,
  type TokenOptions,
} from '@rollcall/client'
import type { Signer } from '@rollcall/protocol'
import pLimit from 'p-limit'

export type RegistryOptions = Omit<ClientOptions, 'signer' | 'clock'> & Pick<TokenOptions, 'adminToken'>

/** How an entity registers. */
export interface Registration {
  readonly signer: Signer
  readonly register: Omit<RegisterOptions, 'signal'>
  /** That of its team, in place of the watcher's. */
  readonly token?: Token | undefined
  /** The watcher writes all its fields, so it can register again to gain an owner. */
  readonly mayReplace?: boolean
}

const REQUESTS_MAX = 16

export class Registry {
  readonly #options: RegistryOptions
  readonly #limit = pLimit(REQUESTS_MAX)
  #urls: readonly string[]

  constructor(options: RegistryOptions) {
    this.#options = options
    this.#urls = options.registries
  }

  /** Gossip may not have told the other nodes yet what the first one knows. */
  readonly urls = (): readonly string[] => this.#urls

  tokenOf({ token }: Registration): Token | undefined {
    return token ?? this.#options.token
  }

  recordOf({ signer, register, token, mayReplace = false }: Registration): KeptRecord {
    const { adminToken, ...options } = this.#options
    const admin = adminToken === undefined || token !== undefined ? {} : { adminToken }
    return new KeptRecord({
      ...options,
      ...(token && { token }),
      signer,
      mayReplace,
      registries: this.urls,
      register: { ...admin, ...register },
    })
  }

  clientOf(signer: Signer | undefined, token?: Token): RollcallClient {
    return new RollcallClient({
      ...this.#options,
      registries: this.#urls,
      ...(signer && { signer }),
      ...(token && { token }),
    })
  }

  ask<T>(signer: Signer | undefined, requests: (client: RollcallClient) => Promise<T>, token?: Token): Promise<T> {
    const client = this.clientOf(signer, token)
    return this.pass(client, () => requests(client))
  }

  /** Runs the requests when it is their turn. */
  pass<T>(sender: { readonly registry: string }, requests: () => Promise<T>): Promise<T> {
    return this.#limit(async () => {
      const result = await requests()
      const { registries } = this.#options
      // A token must not go to a URL that a node has announced.
      if (registries.includes(sender.registry)) this.#urls = [...new Set([sender.registry, ...registries])]
      return result
    })
  }
}
