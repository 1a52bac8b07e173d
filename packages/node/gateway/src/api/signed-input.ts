/** The body of a signed request, in the native form or in that of Zynd's clients. */

import { bodyText, noJsonObject, unknownNames } from '@rollcall/http'
import { fail, isJsonObject, jsonObjectProblem, type OperationKind, parseSignedJson } from '@rollcall/protocol'
import { membersOf, signedRequestSchema } from '../pages/signed-requests.ts'
import type { Input } from '../route.ts'

/** Members that only repeat who signs or is meant. OpenAPI does not list them. */
const REPEATED: Partial<Record<OperationKind, readonly string[]>> = {
  register_developer: ['developer_id'],
  update_developer: ['public_key'],
  claim_handle: ['public_key'],
  release_name: ['developer_handle'],
}

/** Adds to `read` the schema, the position of errors in JSON, and warnings about unknown members. */
export const signedInput = <T>(kind: OperationKind, read: Input<T>['read']): Input<T> => {
  const known = [...membersOf(kind), ...(REPEATED[kind] ?? [])]
  return {
    schema: () => signedRequestSchema(kind),
    read: (request, context) => {
      const text = bodyText(request)
      const sent = parseSignedJson(text)
      if (typeof sent?.payload === 'string' && parseSignedJson(sent.payload) === undefined)
        return fail('malformed', `invalid payload: ${jsonObjectProblem(sent.payload)}`)
      const result = read(request, context)
      // Zynd's form of a deregistration or a release does not read the body.
      const isNeeded = !result.ok || kind === 'update'
      return sent === undefined && text !== '' && isNeeded ? noJsonObject(text) : result
    },
    warnings: (request) => {
      const sent = parseSignedJson(bodyText(request)) ?? {}
      if (typeof sent.payload !== 'string') return unknownNames('field', sent, [...known, 'signature'])
      const payload = parseSignedJson(sent.payload) ?? {}
      return [
        ...unknownNames('field', sent, ['payload', 'signature', 'by', 'contents']),
        ...unknownNames('field', payload, ['body', 'issued_at', 'nonce']),
        ...unknownNames('field', isJsonObject(payload.body) ? payload.body : {}, known),
      ]
    },
  }
}
