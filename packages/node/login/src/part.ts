import type { Login } from '@rollcall/http'
import type { Host, Part } from '@rollcall/module'
import { fail } from '@rollcall/protocol'
import { type ActiveLogin, CurrentLogin } from './current-login.ts'
import { isWebToken } from './issued-tokens.ts'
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

const UNSURE = fail('node_not_ready', 'cannot check the login: this node has not yet synced with the cluster')

export const createPart = (host: Host<typeof LOGIN_SETTINGS>): Part => {
  const current = new CurrentLogin(host)
  const withLogin = <T>(use: (active: ActiveLogin) => T): T | undefined => {
    const active = current.get()
    return active && use(active)
  }
  const audiences = (): readonly string[] =>
    current.get()?.settings.issuers.flatMap((one) => acceptedAudiences(one.audiences)) ?? []
  const listed = (name: string): string | undefined =>
    audiences().find((one) => withoutSlash(one) === withoutSlash(name))
  const login: Login = {
    tokens: {
      check: (token) =>
        host.registry.cluster.policy.certainty !== 'sure' && isWebToken(token)
          ? UNSURE
          : current.get()?.tokens.check(token),
    },
    hasIssuer: () => current.get() !== undefined,
    describeClaims: (principal) => current.get()?.tokens.describe(principal),
    isAudience: (name) =>
      listed(name) !== undefined ||
      isServiceAudience(name, audiences()) ||
      isRelayAudience(name, audiences(), host.ports.relay?.address.url),
    relayResource: (origin) =>
      withLogin((active) => ({
        metadata: metadataJson(active, listed(origin) ?? origin),
        challengeParameters: parametersFor(active.settings, origin + METADATA_PATH),
      })),
    challengeParameters: (dialed) => withLogin(({ settings }) => loginParameters(settings, dialed)),
    tokenEndpointSource: () => withLogin(tokenEndpointSource),
  }
  const issuers = (): readonly string[] => current.get()?.settings.issuers.map(({ issuer }) => issuer) ?? []
  return {
    routes: [...loginRoutes(() => current.get()), refusalRoute(issuers)],
    ports: { login },
    stop: () => current.stop(),
  }
}

const tokenEndpointSource = ({ settings, issuer }: Provider): string | undefined => {
  if (settings.dashboardClientId === '') return undefined
  const { origin, pathname } = new URL(issuer.endpoints?.token ?? new URL('/', issuer.settings.issuer))
  // Both characters separate the parts of a policy.
  return (origin + pathname).replace(/[;,]/g, encodeURIComponent)
}
