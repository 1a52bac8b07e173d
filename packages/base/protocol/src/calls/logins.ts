/** What node and watcher tell each other about the login of one caller at one server (R15). */
import { type JsonObject, textsIn } from '../encoding/canonical-json.ts'

export const LOGIN_PATH = '/login'

export const CALLBACK_PATH = '/connections/callback'
export const CLIENT_DOCUMENT_PATH = '/v1/connections/client'

/** How watchers describe themselves to a provider. */
export const loginClientOf = (
  redirectUri: string,
): { readonly client_name: string } & Record<'redirect_uris' | 'grant_types' | 'response_types', string[]> => ({
  client_name: 'rollcall',
  redirect_uris: [redirectUri],
  grant_types: ['authorization_code', 'refresh_token'],
  response_types: ['code'],
})

/** Returns the URL at which nodes publish that description. Since revision 2026-07-28 of MCP, it can be the id of the client. */
export const clientDocumentOf = (redirectUri: string): string =>
  redirectUri.slice(0, -CALLBACK_PATH.length) + CLIENT_DOCUMENT_PATH

/** The steps that a watcher tries for `rollcall doctor`, in their order. */
export const STEP_NAMES = ['address', 'provider', 'client', 'redirect'] as const
export type StepName = (typeof STEP_NAMES)[number]
export type DiagnosisStep = { readonly step: StepName; readonly ok: boolean; readonly text: string }

/** `each` and `shared` are logins by OAuth, and `key` is an API key of each caller. */
export const LOGIN_KINDS = ['each', 'shared', 'key'] as const
export type LoginKind = (typeof LOGIN_KINDS)[number]

export const LOGIN_LIMITS = {
  /** Of a key, and of a code from a provider. Both can be JSON Web Tokens or files with a private key. */
  secretCharsMax: 16 * 1024,
  hintCharsMax: 500,
  /** In one question for the callers whose tokens have ended. Long subjects must still fit into the body of a request. */
  callersMax: 100,
} as const

/** `refused`: the server no longer takes it. `outdated`: it was given for another address or command. */
export const LOGIN_STATES = ['connected', 'refused', 'outdated', 'none'] as const
export type LoginState = (typeof LOGIN_STATES)[number]

/** What a provider has sent to the redirect URI. Absent parameters are empty. */
export interface ProviderAnswer {
  readonly state: string
  readonly code: string
  readonly iss: string
  readonly error: string
}

export type LoginStep =
  | { readonly step: 'show' | 'end' }
  | { readonly step: 'key'; readonly key: string }
  | { readonly step: 'begin'; readonly redirectUri: string }
  | ({ readonly step: 'finish' } & ProviderAnswer)

export type LoginRequest = LoginStep & {
  readonly instance: string
  readonly caller: string
  readonly callerName?: string | undefined
  /** Names and ids of the teams of the caller. */
  readonly teams: readonly string[]
  /** When an admin last ended the logins of this person (Q7), or 0. A later time ends the credential too, whatever the watcher's clock says. */
  readonly endedAtMs: number
}

const TEXTS_OF_STEP: ReadonlyMap<unknown, readonly string[]> = new Map([
  ['show', []],
  ['end', []],
  ['key', ['key']],
  ['begin', ['redirectUri']],
  ['finish', ['state', 'code', 'iss', 'error']],
])

export const loginRequestIn = (given: JsonObject): LoginRequest | undefined => {
  const isValid =
    TEXTS_OF_STEP.get(given.step)
      ?.concat('instance', 'caller')
      .every((member) => typeof given[member] === 'string') && typeof (given.callerName ?? '') === 'string'
  return isValid
    ? ({ ...given, teams: textsIn(given.teams), endedAtMs: Number(given.endedAtMs) || 0 } as unknown as LoginRequest)
    : undefined
}
