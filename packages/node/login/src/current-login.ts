/** The issuers and grants that count now: those of the cluster's policy, or without one those of this node (P8). */
import type { EffectivePolicy } from '@rollcall/core'
import type { Host } from '@rollcall/module'
import { isSameIssuer, type PolicyIssuer } from '@rollcall/protocol'
import { type Holders, remoteHolders } from './holders.ts'
import { IssuedTokens } from './issued-tokens.ts'
import { Issuer } from './issuer.ts'
import { hasSafeKeys } from './relations.ts'
import type { Provider } from './routes.ts'
import type { IssuerSettings, LOGIN_SETTINGS } from './settings.ts'

export interface ActiveLogin extends Provider {
  readonly issuers: readonly Issuer[]
  readonly tokens: IssuedTokens
}

export class CurrentLogin {
  readonly #host: Host<typeof LOGIN_SETTINGS>
  readonly #holders: Holders
  readonly #unsubscribe: () => void
  #policy: EffectivePolicy | undefined
  #active: ActiveLogin | undefined

  /** Begins to load the keys of the issuers, and does not wait for them. */
  constructor(host: Host<typeof LOGIN_SETTINGS>) {
    const { registry, fullNodeUrls } = host
    this.#host = host
    this.#holders =
      fullNodeUrls === undefined
        ? { get: (handle) => registry.names.holderOf(handle)?.id }
        : remoteHolders({ ...host, fullNodeUrls })
    this.#unsubscribe = registry.cluster.policy.subscribe(() => this.get())
    this.get()
    registry.cluster.watchFor('issuer_failing', () => this.#failures().join(' and ') || undefined)
  }

  /** Returns undefined without an issuer. */
  get(): ActiveLogin | undefined {
    const { current } = this.#host.registry.cluster.policy
    if (current !== this.#policy) this.#active = this.#activate(current.login)
    this.#policy = current
    return this.#active
  }

  stop(): void {
    this.#unsubscribe()
    for (const issuer of this.#active?.issuers ?? []) issuer.stop()
  }

  #failures(): readonly string[] {
    const used = this.#active?.issuers ?? []
    return (this.#policy?.login.issuers ?? []).flatMap((wanted) => {
      const issuer = used.find((one) => isSameIssuer(one.settings, wanted))
      const problem = issuer === undefined ? 'it has no https:// URL, and this node has no keys_file' : issuer.problem
      return problem === undefined ? [] : `${wanted.issuer} (${problem})`
    })
  }

  /** An issuer that stays keeps its keys, so that a new policy locks nobody out while the provider is down. */
  #activate(login: EffectivePolicy['login']): ActiveLogin | undefined {
    const { registry, ports, clock, log } = this.#host
    const before = this.#active?.issuers ?? []
    const settings = { ...login, issuers: login.issuers.flatMap((one) => this.#withOwnFiles(one) ?? []) }
    const issuers = settings.issuers.map((wanted) => {
      const issuer = before.find((one) => isSameIssuer(one.settings, wanted)) ?? new Issuer(wanted, { clock, log })
      issuer.settings = wanted
      return issuer
    })
    for (const one of before) if (!issuers.includes(one)) one.stop()
    const [issuer] = issuers
    // The relay is created after this part.
    const relayUrl = (): string | undefined => ports.relay?.address.url
    const init = { issuers, grants: login.grants, holders: this.#holders, rules: registry.rules, clock, relayUrl }
    return issuer && { settings, issuer, issuers, tokens: new IssuedTokens(init) }
  }

  /** The files count only for the same issuer and `keys_url`. Otherwise a policy could send the token in one of them anywhere. */
  #withOwnFiles(wanted: PolicyIssuer): IssuerSettings | undefined {
    const { config, log } = this.#host
    const own = config.access.issuers.find((one) => isSameIssuer(one, wanted))
    const settings = { keysFile: '', caFile: '', tokenFile: '', ...own, ...wanted }
    if (hasSafeKeys(settings)) return settings
    log.warn('issuer of the policy not used; it has no https:// URL, so give this node its keys_file', {
      issuer: wanted.issuer,
    })
    return undefined
  }
}
