import type { Login } from '@rollcall/http'
import type { Host, Part } from '@rollcall/module'
import { type Holders, remoteHolders } from './holders.ts'
import { IssuedTokens } from './issued-tokens.ts'
import { Issuer } from './issuer.ts'
import { refusalRoute } from './refusals.ts'
import {
  acceptedAudiences,
  isRelayAudience,
  isServiceAudience,
  loginParameters,
  METADATA_PATH,
  parametersFor,
  withoutSlash,
} from './resource.ts'
import { loginRoutes, metadataJson, type Provider } from './routes.ts'
import type { LOGIN_SETTINGS } from './settings.ts'

/** Begins to load the keys of the issuers, and does not wait for them. */
export const createPart = (host: Host<typeof LOGIN_SETTINGS>): Part => {
  const { registry, fullNodeUrls, clock, log } = host
  const settings = host.config.access
  const issuers = settings.issuers.map((own) => new Issuer(own, { clock, log }))
  const [issuer] = issuers
  if (issuer === undefined) return { routes: [...loginRoutes(undefined), refusalRoute([])] }
  const holders: Holders =
    fullNodeUrls === undefined
      ? { get: (handle) => registry.names.holderOf(handle)?.id }
      : remoteHolders({ ...host, fullNodeUrls })
  const audiences = settings.issuers.flatMap((one) => acceptedAudiences(one.audiences))
  const listed = (name: string): string | undefined => audiences.find((one) => withoutSlash(one) === withoutSlash(name))
  // The relay is created after this part.
  const relayUrl = (): string | undefined => host.ports.relay?.address.url
  const tokens = new IssuedTokens({ issuers, grants: settings.grants, holders, rules: registry.rules, clock, relayUrl })
  const login: Login = {
    tokens,
    describeClaims: (principal) => tokens.describe(principal),
    isAudience: (name) =>
      listed(name) !== undefined || isServiceAudience(name, audiences) || isRelayAudience(name, audiences, relayUrl()),
    relayResource: (origin) => ({
      metadata: metadataJson({ settings, issuer }, listed(origin) ?? origin),
      challengeParameters: parametersFor(settings, origin + METADATA_PATH),
    }),
    challengeParameters: (dialed) => loginParameters(settings, dialed),
    tokenEndpointSource: () => tokenEndpointSource({ settings, issuer }),
  }
  const stop = (): void => {
    for (const one of issuers) one.stop()
  }
  const routes = [...loginRoutes({ settings, issuer }), refusalRoute(settings.issuers.map((one) => one.issuer))]
  return { routes, ports: { login }, stop }
}

const tokenEndpointSource = ({ settings, issuer }: Provider): string | undefined => {
  if (settings.dashboardClientId === '') return undefined
  const { origin, pathname } = new URL(issuer.endpoints?.token ?? new URL('/', issuer.settings.issuer))
  // Both characters separate the parts of a policy.
  return (origin + pathname).replace(/[;,]/g, encodeURIComponent)
}
