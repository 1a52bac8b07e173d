/**
 * A native operation over HTTP: `{"payload": "<text>", "signature": "ed25519:…", "by"?: "developer", "contents"?: […]}`. The payload is a
 * string, so that both sides use identical bytes whatever their JSON libraries do with white space.
 */

import { textsIn } from '../encoding/canonical-json.ts'
import { parseSignedJson } from '../encoding/recent-json.ts'
import { LIMITS } from '../errors/limits.ts'
import { fail, ok, type Result } from '../errors/result.ts'
import { formatSignature, parseSignature } from '../signing/keys.ts'
import type { Operation } from './operation.ts'
import type { OperationKind } from './operation-kinds.ts'
import { LONG_FIELDS } from './profile-fields.ts'

export const isSignedRequest = (body: string): boolean => typeof parseSignedJson(body)?.payload === 'string'

export const parseSignedRequest = (kind: OperationKind, body: string): Result<Operation> => {
  const request = parseSignedJson(body)
  if (request === undefined || typeof request.payload !== 'string') {
    return fail('malformed', 'the body is not {"payload": string, "signature": string}')
  }
  if (request.payload.length > LIMITS.registrationBytesMax)
    return fail(
      'payload_too_large',
      `the payload is longer than ${LIMITS.registrationBytesMax} characters; send long values as contents, as the client libraries do`,
    )
  const signature = typeof request.signature === 'string' ? parseSignature(request.signature) : undefined
  if (signature === undefined)
    return fail('signature_invalid', 'signature is not "ed25519:" followed by 64 bytes in base64')
  if (request.by !== undefined && request.by !== 'entity' && request.by !== 'developer') {
    return fail('malformed', 'by is neither "entity" nor "developer"')
  }
  const operation: Operation = { kind, form: 'native', by: request.by ?? 'entity', text: request.payload, signature }
  if (request.contents === undefined) return ok(operation)
  const contents = textsIn(request.contents)
  return Array.isArray(request.contents) &&
    contents.length === request.contents.length &&
    contents.length <= LONG_FIELDS.length
    ? ok({ ...operation, contents })
    : fail('malformed', `contents is not a list of at most ${LONG_FIELDS.length} JSON texts`)
}

export const formatSignedRequest = (operation: Operation): string =>
  JSON.stringify({
    payload: operation.text,
    signature: formatSignature(operation.signature),
    by: operation.by,
    contents: operation.contents,
  })
