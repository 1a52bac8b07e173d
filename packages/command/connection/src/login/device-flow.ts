/** Logs in with a code that the person enters in a browser on any machine (RFC 8628). */
import { pause } from '@rollcall/client'
import { CommandError } from '@rollcall/terminal'
import * as oauth from 'oauth4webapi'
import { EXPIRED, errorCodeOf, loginFailed } from '../credentials/issuer.ts'
import { type Attempt, challengeOf } from './attempt.ts'

/** The default time between two polls, and what each `slow_down` adds to it. */
const INTERVAL_SECONDS = 5

export interface DeviceCode extends oauth.DeviceAuthorizationResponse {
  readonly verifier: string
}

/** @throws CommandError, or the reason of the signal. */
export const requestDeviceCode = async ({ issuer, parameters }: Attempt): Promise<DeviceCode> => {
  const { server, client } = issuer
  if (server.device_authorization_endpoint === undefined)
    throw loginFailed(`the issuer ${server.issuer} offers no device codes`)
  // Keycloak demands PKCE here too, if the client has it. Other issuers ignore it.
  const { verifier, challenge } = await challengeOf()
  return issuer.ask(async (options) => {
    const sent = [server, client, issuer.authentication, { ...parameters, ...challenge }, options] as const
    const response = await oauth.deviceAuthorizationRequest(...sent)
    // Google has kept the name of a draft.
    const named = new Response((await response.text()).replace('"verification_url"', '"verification_uri"'), response)
    return { ...(await oauth.processDeviceAuthorizationResponse(server, client, named)), verifier }
  })
}

/** @throws CommandError, or the reason of the signal. */
export const deviceFlow = async (attempt: Attempt, code: DeviceCode): Promise<oauth.TokenEndpointResponse> => {
  const { terminal, clock, signal } = attempt
  terminal.printError(`To log in, open this URL on any device, and enter or confirm the code ${code.user_code}:`)
  terminal.printError(`  ${code.verification_uri_complete ?? code.verification_uri}`)
  const endMs = clock.monotonicMs() + code.expires_in * 1_000
  let seconds = code.interval ?? INTERVAL_SECONDS
  while (clock.monotonicMs() < endMs) {
    await pause(clock, seconds * 1_000, signal)
    try {
      return await poll(attempt, code)
    } catch (error) {
      const isOutage = error instanceof CommandError && error.code === 'unreachable'
      if (isOutage) terminal.warn(`${error.message}; trying again`)
      if (isOutage || errorCodeOf(error) === 'slow_down') seconds += INTERVAL_SECONDS
      else if (errorCodeOf(error) !== 'authorization_pending') throw error
    }
  }
  throw loginFailed(EXPIRED)
}

const poll = ({ issuer }: Attempt, { device_code, verifier }: DeviceCode): Promise<oauth.TokenEndpointResponse> =>
  issuer.ask(async (options) => {
    const { server, client } = issuer
    const additionalParameters = new URLSearchParams(options.additionalParameters)
    additionalParameters.set('code_verifier', verifier)
    const sent = [server, client, issuer.authentication, device_code, { ...options, additionalParameters }] as const
    return oauth.processDeviceCodeResponse(server, client, await oauth.deviceCodeGrantRequest(...sent))
  })
