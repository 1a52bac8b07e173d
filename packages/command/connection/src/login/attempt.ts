/** What both ways to log in share. */
import type { Clock } from '@rollcall/client'
import type { Terminal } from '@rollcall/terminal'
import { calculatePKCECodeChallenge, generateRandomCodeVerifier } from 'oauth4webapi'
import type { Issuer } from '../credentials/issuer.ts'
import type { BrowserCommand } from './browser.ts'
import type { Provider } from './provider.ts'

export interface Attempt extends Pick<Provider, 'parameters'> {
  readonly terminal: Terminal
  readonly issuer: Issuer
  readonly browser: BrowserCommand | undefined
  readonly port?: number | undefined
  readonly clock: Clock
  readonly signal: AbortSignal
}

/** Returns a new secret for PKCE, and the parameters that announce it. */
export const challengeOf = async () => {
  const verifier = generateRandomCodeVerifier()
  const challenge = { code_challenge: await calculatePKCECodeChallenge(verifier), code_challenge_method: 'S256' }
  return { verifier, challenge }
}
