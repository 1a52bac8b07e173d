/** Connects the login by OpenID Connect with the settings and the registry. */
import type { Clock, Log, Registry } from '@rollcall/core'
import { type Login, startLogin } from '@rollcall/gateway'
import type { ClosingStack } from './closing-stack.ts'
import type { Config } from './config/index.ts'

interface LoginParts {
  readonly registry: Registry
  readonly clock: Clock
  readonly log: Log
  readonly stack: ClosingStack
}

/** Returns undefined without an issuer. */
export const openLogin = ({ access, node }: Config, { registry, clock, log, stack }: LoginParts): Login | undefined => {
  const login = startLogin({
    settings: {
      issuers: access.issuers,
      grants: access.grants,
      loginScopes: access.loginScopes,
      dashboardClientId: access.dashboardClientId,
      dashboardParameters: access.dashboardParameters,
      dashboardToken: access.dashboardToken,
    },
    // An edge node does not hold all claims, so it cannot tell who holds a handle.
    teamOf: (handle) => (node.mode === 'edge' ? undefined : registry.names.holderOf(handle)?.id),
    clock,
    log,
  })
  if (login !== undefined) stack.push('login', () => login.stop())
  return login
}
