/** Connects the login by OpenID Connect with the settings and the registry. */
import type { Clock, Log } from '@rollcall/core'
import { type Login, remoteHolders, startLogin } from '@rollcall/gateway'
import type { Signer } from '@rollcall/protocol'
import type { Runtime } from '@rollcall/runtime'
import type { ClosingStack } from './closing-stack.ts'
import type { Config } from './config/index.ts'

interface LoginParts {
  readonly runtime: Runtime
  readonly signer: Signer
  readonly clock: Clock
  readonly log: Log
  readonly stack: ClosingStack
}

/** Returns undefined without an issuer. */
export const openLogin = (
  { access, node }: Config,
  { runtime, signer, clock, log, stack }: LoginParts,
): Login | undefined => {
  const login = startLogin({
    settings: {
      issuers: access.issuers,
      grants: access.grants,
      loginScopes: access.loginScopes,
      dashboardClientId: access.dashboardClientId,
      dashboardParameters: access.dashboardParameters,
      dashboardToken: access.dashboardToken,
    },
    holders:
      node.mode === 'edge'
        ? remoteHolders({ fullNodeUrls: () => runtime.fullNodeUrls(), signer, clock, log })
        : { get: (handle) => runtime.registry.names.holderOf(handle)?.id },
    clock,
    log,
  })
  if (login !== undefined) stack.push('login', () => login.stop())
  return login
}
