/** Parses the query of the onboarding page, as sent by the program that logs in (zynd-wire.md §4.4). */

import { type Field, field, invalidField, mapResult, parseFields, queryOf, schemaOfFields } from '@rollcall/http'
import { LIMITS, ok } from '@rollcall/protocol'
import { Type } from '@sinclair/typebox'
import type { Input } from '../route.ts'

export interface OnboardingRequest {
  /** Shared secret of the program and the user's browser. It encrypts the key. */
  readonly state: string
  /** Port of the program on the caller's machine. */
  readonly callbackPort: number
  /** Display name of the developer; may be empty. */
  readonly name: string
}

const STATE_CHARS_MAX = 512
const PRINTABLE = /^[\x21-\x7e]+$/

/** The secret that the program generated for this login. */
export const LOGIN_STATE: Field<string> = {
  schema: Type.String({ minLength: 1, maxLength: STATE_CHARS_MAX }),
  read: (state, name) =>
    typeof state === 'string' && PRINTABLE.test(state) && state.length <= STATE_CHARS_MAX
      ? ok(state)
      : invalidField(name, `1 to ${STATE_CHARS_MAX} printable ASCII characters`),
}

const CALLBACK_PORT: Field<number> = {
  schema: Type.Integer({ minimum: 1, maximum: 65_535 }),
  read: (text, name) => {
    const port = typeof text === 'string' && /^\d{1,5}$/.test(text) ? Number(text) : 0
    return port >= 1 && port <= 65_535 ? ok(port) : invalidField(name, 'a port from 1 to 65535')
  },
}

const DISPLAY_NAME: Field<string> = {
  schema: Type.Optional(Type.String({ description: 'Display name. If set, the developer is registered.' })),
  read: (text = '', name) =>
    typeof text === 'string' && text.length <= LIMITS.nameCharsMax
      ? ok(text.trim())
      : invalidField(name, `at most ${LIMITS.nameCharsMax} characters`),
}

const FIELDS = {
  state: LOGIN_STATE,
  callback_port: CALLBACK_PORT,
  name: DISPLAY_NAME,
  by: field.ignored(Type.Literal('registry', { description: 'Makes the registry create the key for browsers too.' })),
}

/** Yields `page` for a browser. The script of the page reads the query itself. */
export const onboardingQuery: Input<OnboardingRequest | 'page'> = {
  schema: () => schemaOfFields(FIELDS),
  read: (request) => {
    const query = queryOf(request)
    if (query.by !== 'registry' && (request.headers.accept ?? '').includes('text/html')) return ok('page')
    return mapResult(parseFields(FIELDS, query), ({ state, callback_port: callbackPort, name }) => ({
      state,
      callbackPort,
      name,
    }))
  },
}

/**
 * Returns the URL that delivers the key. The host is always the caller's machine, so that nobody can redirect a key to
 * another host.
 */
export const callbackUrl = (
  { state, callbackPort }: OnboardingRequest,
  key: { readonly developerId: string; readonly sealedKey: string },
): string => {
  const query = new URLSearchParams({ state, developer_id: key.developerId, private_key_enc: key.sealedKey })
  return `http://127.0.0.1:${callbackPort}/callback?${query}`
}
