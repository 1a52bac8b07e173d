/** Tries the client and the redirect URI without a person, for `rollcall doctor`. Each function says what it has seen. */
import type { Begun } from './authorization.ts'
import { explained, fetchOf, OAuthFault, refusalText, type Server } from './requests.ts'
import { finishOAuth, isAboutClient, isAboutCode } from './tokens.ts'

const PAGE_CHARS_MAX = 200_000

/** A provider checks the client before the code, so a code that it never gave shows whether it knows the client. @throws OAuthFault */
export const tryClient = async (server: Server, begun: Begun): Promise<string> => {
  const answer = { state: '', code: 'rollcall-doctor', iss: begun.metadata?.issuer ?? '', error: '' }
  const fault = await finishOAuth(server, begun, answer, 0).then(
    () => undefined,
    (error: OAuthFault) => error,
  )
  if (fault === undefined || isAboutCode(fault))
    return `its provider does not object to the client ${begun.client.client_id}`
  if (fault.refusal === undefined || isAboutClient(fault)) throw fault
  return `only a login can show whether the client ${begun.client.client_id} works; to a made-up code, ${fault.message}`
}

/** Opens the page of the login. A provider refuses by a page of its own, or by sending the browser on. @throws OAuthFault */
export const tryRedirect = (server: Server, { url, redirectUri }: Begun): Promise<string> =>
  explained(async () => {
    const response = await fetchOf(server)(url, { headers: { accept: 'text/html' } })
    const { status, headers } = response
    const page = (await response.text()).slice(0, PAGE_CHARS_MAX)
    const next = new URL(headers.get('location') ?? '/', url).searchParams
    const ofGoogle = Buffer.from(next.get('authError') ?? '', 'base64')
      .toString()
      .replace(/[^ -~]+/g, ' ')
    // Entra's page of errors has the status 200.
    const told = [next.get('error'), next.get('error_description'), ofGoogle, /AADSTS\d+: [^"<]*/.exec(page)?.[0]]
      .filter(Boolean)
      .join(': ')
    const words = status < 400 ? '' : page.replace(/<(script|style)\b.*?(?:<\/\1>|$)|<[^<>]*>/gis, ' ').trim()
    // A guard against bots, or a login by Kerberos, says nothing about the client.
    const isGuard = [401, 403, 429].includes(status) && !/redirect|callback|client/i.test(words)
    if (isGuard)
      return `only a browser can show whether its provider knows ${redirectUri}: the login page answers HTTP ${status}`
    if (told !== '' || status >= 400)
      throw new OAuthFault(`with the redirect URI ${redirectUri}, ${refusalText(told || `HTTP ${status} (${words})`)}`)
    return `the login page opens with the redirect URI ${redirectUri}; some providers check that only after the password`
  })
