/** Logs in through a browser on this machine: the authorization code flow with PKCE and a loopback redirect (RFC 8252). */
import { once } from 'node:events'
import { createServer, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import * as oauth from 'oauth4webapi'
import { EXPIRED, loginFailed } from '../credentials/issuer.ts'
import { type Attempt, challengeOf } from './attempt.ts'
import { openPage } from './browser.ts'

const WAIT_MS = 10 * 60_000
const HEADERS = { 'content-type': 'text/plain; charset=utf-8', 'cache-control': 'no-store', connection: 'close' }

/** @throws CommandError, or the reason of the signal. */
export const codeFlow = async (attempt: Attempt): Promise<oauth.TokenEndpointResponse> => {
  const { terminal, issuer, parameters, browser } = attempt
  const { server, client } = issuer
  const [state, nonce] = [oauth.generateRandomState(), oauth.generateRandomNonce()]
  const { verifier, challenge } = await challengeOf()
  const url = authorizationUrl(attempt)
  const listener = createServer()
  try {
    await once(listener.listen(attempt.port ?? 0, '127.0.0.1'), 'listening').catch(({ code }) => {
      throw loginFailed(
        `cannot listen on port ${attempt.port ?? 0} (${code}); stop the program that has it, or pass another --port`,
      )
    })
    const redirect = `http://127.0.0.1:${(listener.address() as AddressInfo).port}/login`
    const own = { response_type: 'code', client_id: client.client_id, redirect_uri: redirect, state, nonce }
    for (const [name, value] of Object.entries({ ...parameters, ...own, ...challenge }))
      url.searchParams.set(name, value)
    if (attempt.port === undefined)
      terminal.printError(`If the issuer refuses the redirect URI ${redirect}, pass the port that it knows as --port.`)
    terminal.printError('To log in, open this URL in a browser on this machine:')
    terminal.printError(`  ${url.href}`)
    if (browser !== undefined) openPage(terminal, browser, url.href)
    const answer = await answerAt(listener, state, attempt)
    return await issuer.ask(async (options) => {
      const code = oauth.validateAuthResponse(server, client, answer, state)
      const sent = [server, client, issuer.authentication, code, redirect, verifier, options] as const
      const response = await oauth.authorizationCodeGrantRequest(...sent)
      return oauth.processAuthorizationCodeResponse(server, client, response, { expectedNonce: nonce })
    })
  } finally {
    listener.close().closeAllConnections()
  }
}

/** The system opens any scheme, and some of them start programs. */
const authorizationUrl = ({ issuer: { server, allowsHttp } }: Attempt): URL => {
  const { authorization_endpoint: text = '' } = server
  if (URL.canParse(text) && (allowsHttp ? /^https?:$/ : /^https:$/).test(new URL(text).protocol)) return new URL(text)
  throw loginFailed(`the issuer ${server.issuer} names no page for logins with https`)
}

/** Any page and any user of this machine can reach the port, so requests without the state do not end the wait. */
const answerAt = (listener: Server, state: string, { signal, clock }: Attempt): Promise<URLSearchParams> =>
  new Promise((resolve, reject) => {
    signal.throwIfAborted()
    signal.addEventListener('abort', () => reject(signal.reason))
    listener.once(
      'close',
      clock.schedule(WAIT_MS, () => reject(loginFailed(EXPIRED))),
    )
    listener.on('request', ({ url = '' }, response) => {
      const answer = new URLSearchParams(url.slice(url.indexOf('?') + 1))
      if (answer.get('state') !== state)
        response.writeHead(400, HEADERS).end('This is not the login that rollcall waits for.')
      else {
        response.once('close', () => resolve(answer))
        response.writeHead(200, HEADERS).end('You can close this tab. rollcall shows the result in your terminal.')
      }
    })
  })
