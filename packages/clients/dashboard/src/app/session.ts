/**
 * Knows who is logged in, adds the token to requests, and renews it. A change of the user loads the page again, so that
 * nothing of the last one stays in memory.
 */

import { PREFIX } from './base.ts'
import { completeLogin, type Provider, renew } from './code-flow.ts'
import { store, stored, take } from './credentials.ts'

export interface Caller {
  readonly subject: string
  readonly name?: string
  readonly scopes: readonly string[]
  readonly teams: readonly string[]
  readonly expires_at?: string
}

/** The answer of `GET /v1/login`. */
export interface Session {
  readonly may_read: boolean
  readonly caller?: Caller
  readonly rejection?: string
  readonly provider?: Provider
  /** By the clock of the node. */
  readonly remainingMs?: number
}

const TIMEOUT_MS = 5_000
const RENEW_AHEAD_MS = 30_000
/** A page may ask nothing for hours, and a node that everybody may read takes a revoked token for none. */
const CHECK_MS = 10_000
/** Dispatched on the window after the token was replaced. */
export const RENEWED = 'rollcall:renewed'

/** Until the node answers, the page tries to read. */
let session: Session = { may_read: true }
let checking: Promise<void> | undefined
let timer: ReturnType<typeof setTimeout> | undefined

export const currentSession = (): Session => session

const bearer = (token: string | undefined): Record<string, string> =>
  token === undefined ? {} : { authorization: `Bearer ${token}` }

/** Returns undefined if the node does not answer, or is of a version without logins. */
const ask = async (token: string | undefined): Promise<Session | undefined> => {
  try {
    const response = await fetch(`${PREFIX}/v1/login`, {
      headers: bearer(token),
      signal: AbortSignal.timeout(TIMEOUT_MS),
    })
    if (!response.ok) return undefined
    const answer: Session = await response.json()
    const nowMs = Date.parse(response.headers.get('date') ?? '') || Date.now()
    const end = answer.caller?.expires_at
    return end === undefined ? answer : { ...answer, remainingMs: Date.parse(end) - nowMs }
  } catch {
    return undefined
  }
}

/** Asks the node about the token. Renews one that is rejected or about to expire, or else forgets a rejected one. */
const update = async (): Promise<void> => {
  const credentials = stored('credentials')
  let answer = await ask(credentials?.token)
  const isEnding =
    answer?.rejection !== undefined || (answer?.remainingMs ?? Number.POSITIVE_INFINITY) <= RENEW_AHEAD_MS
  const renewed = isEnding && credentials && answer?.provider && (await renew(answer.provider, credentials))
  // The user may have logged out meanwhile.
  if (stored('credentials')?.token !== credentials?.token) return
  if (renewed) {
    store('credentials', renewed)
    dispatchEvent(new Event(RENEWED))
    answer = await ask(renewed.token)
  }
  if (credentials !== undefined && answer?.rejection !== undefined) {
    take('credentials')
    store('notice', `You are logged out. The node says: ${answer.rejection}.`)
  }
  session = answer ?? session
  clearTimeout(timer)
  const remainingMs = answer?.remainingMs ?? Number.POSITIVE_INFINITY
  timer = setTimeout(check, Math.min(CHECK_MS, Math.max(remainingMs / 2, 1_000)))
}

const check = (): Promise<void> => {
  const { may_read, caller } = session
  checking ??= update().then(() => {
    checking = undefined
    if (may_read !== session.may_read || caller?.subject !== session.caller?.subject) location.reload()
  })
  return checking
}

/** Completes a login from which the browser returns, and learns who the user is. Returns a sentence for the user. */
export const openSession = async (): Promise<string | undefined> => {
  // The button Back can restore a page as it was before the user logged out.
  addEventListener('pageshow', ({ persisted }) => persisted && void check())
  const url = new URL(location.href)
  const isAnswer = url.pathname === `${PREFIX}/login` && url.searchParams.has('state')
  const problem = await (isAnswer ? completeFrom(url) : takeLinkedToken(url)).catch((error: Error) => error.message)
  // A link that differs only in its fragment does not load the page again.
  addEventListener('hashchange', () => LINKED_TOKEN.test(location.hash) && location.reload())
  await update()
  const notice = take('notice')
  return problem ?? notice
}

/**
 * The link of `rollcall dashboard`. It takes only the token of a single node, with which nobody can connect an account. With any
 * other, a stranger's link could make people connect their accounts to the stranger's token.
 */
const LINKED_TOKEN = /^#token=(rca_[\w-]+)$/

const takeLinkedToken = async ({ hash, pathname, search }: URL): Promise<undefined> => {
  const token = LINKED_TOKEN.exec(hash)?.[1]
  if (token === undefined) return
  history.replaceState(null, '', pathname + search)
  await checkToken(token).catch((error: Error) => {
    throw new Error(`${error.message} A link works until its node restarts; rollcall dashboard prints a new one.`)
  })
  store('credentials', { token })
}

const completeFrom = async (answer: URL): Promise<undefined> => {
  history.replaceState(null, '', `${PREFIX}/login`)
  const attempt = take('attempt')
  if (attempt === undefined) throw new Error('This login did not begin in this tab. Log in again.')
  const provider = (await ask(undefined))?.provider
  if (provider === undefined) throw new Error('This node does not answer. Log in again.')
  const credentials = await completeLogin(provider, attempt, answer)
  await checkToken(credentials.token)
  store('credentials', credentials)
  take('hasLoggedOut')
  history.replaceState(null, '', PREFIX + attempt.next)
}

const checkToken = async (token: string): Promise<void> => {
  if (!/^[!-~]+$/.test(token)) throw new Error('This is not a token: it has spaces or unusual characters.')
  const answer = await ask(token)
  if (answer === undefined) throw new Error('This node does not answer.')
  if (answer.caller === undefined) throw new Error(`The node says: ${answer.rejection ?? 'this is not a token'}.`)
}

/** Logs in with a token that the user entered, and opens the view `next`. @throws Error with a sentence for the user. */
export const logInWith = async (entered: string, next: string): Promise<void> => {
  // What follows the dot in the token of a team is its key, which must not leave this page.
  const token = entered
    .trim()
    .replace(/^Bearer +/i, '')
    .replace(/^(rcc_[^.]*)\..*/s, '$1')
  await checkToken(token)
  store('credentials', { token })
  history.replaceState(null, '', PREFIX + next)
  location.reload()
}

export const logOut = (): void => {
  take('credentials')
  store('hasLoggedOut', true)
  location.reload()
}

/** Like `fetch`, with the token. A request that the node rejected is repeated once if the token could be renewed. */
export const fetchAsUser = async (url: string | URL, init: RequestInit = {}): Promise<Response> => {
  const send = (token: string | undefined) => fetch(url, { ...init, headers: { ...init.headers, ...bearer(token) } })
  const sent = stored('credentials')?.token
  const response = await send(sent)
  if (response.status !== 401 && response.status !== 403) return response
  await check()
  const token = stored('credentials')?.token
  return token === undefined || token === sent ? response : send(token)
}
