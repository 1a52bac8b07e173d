import { bodyText } from '@rollcall/http'
import {
  copyOf,
  cutText,
  type DeveloperId,
  developerOf,
  fail,
  isSignedRequest,
  type JsonObject,
  type Operation,
  type OperationKind,
  ok,
  operationContent,
  parseDeveloperId,
  parseSignature,
  parseSignedJson,
  parseSignedRequest,
  type Result,
} from '@rollcall/protocol'
import type { FastifyRequest } from 'fastify'
import type { GatewayContext } from '../context.ts'
import type { Input } from '../route.ts'
import { zyndSignaturesDisabled } from './entity-operations.ts'
import { signedInput } from './signed-input.ts'

/** Signed operation with its parsed content. */
export interface ParsedOperation {
  readonly operation: Operation
  readonly body: JsonObject
}

/** Parses an operation whose Zynd form has the signature in the body. */
export const signedInBody = (kind: OperationKind): Input<ParsedOperation> =>
  signedInput(kind, (request, context) => operationInBody(context, request, kind))

const operationInBody = (
  context: GatewayContext,
  request: FastifyRequest,
  kind: OperationKind,
): Result<ParsedOperation> => {
  const text = bodyText(request)
  if (isSignedRequest(text)) return nativeOperation(kind, text)
  const body = parseSignedJson(text)
  if (body === undefined) return fail('malformed', 'the body is not a JSON object')
  if (!context.settings.security.zyndSignatures) return zyndSignaturesDisabled('this form of signature')
  if (body.signature === undefined || body.signature === '') {
    return fail('unauthenticated', 'missing signature in the body')
  }
  const signature = typeof body.signature === 'string' ? parseSignature(body.signature) : undefined
  if (signature === undefined)
    return fail('signature_invalid', 'invalid signature: expected "ed25519:" and 64 bytes in base64')
  return ok({ operation: { kind, form: 'zynd', by: 'developer', text, signature }, body })
}

/**
 * Parses an operation whose Zynd form has the signature in the Authorization header. `textOf` returns the signed text of
 * that form.
 */
export const signedInHeader = (
  kind: OperationKind,
  textOf: (request: FastifyRequest, context: GatewayContext) => Result<string>,
): Input<ParsedOperation> =>
  signedInput(kind, (request, context) => {
    const text = textOf(request, context)
    return text.ok ? operationInHeader(context, request, { kind, text: text.value }) : text
  })

const operationInHeader = (
  context: GatewayContext,
  request: FastifyRequest,
  zynd: { readonly kind: OperationKind; readonly text: string },
): Result<ParsedOperation> => {
  const body = bodyText(request)
  if (isSignedRequest(body)) return nativeOperation(zynd.kind, body)
  const signature = signatureInHeader(context, request)
  if (!signature.ok) return signature
  const operation = {
    kind: zynd.kind,
    form: 'zynd',
    by: 'developer',
    text: zynd.text,
    signature: signature.value,
  } as const
  return withContent(operation)
}

/** Returns the signature of `Authorization: Bearer …`, or of `Bearer-Dev …`, which some Zynd clients send. */
export const signatureInHeader = (context: GatewayContext, request: FastifyRequest): Result<Uint8Array> => {
  const { authorization } = request.headers
  if (authorization === undefined) {
    return fail('unauthenticated', 'missing signature: expected a signed body or an Authorization header')
  }
  if (!context.settings.security.zyndSignatures) return zyndSignaturesDisabled('this form of signature')
  const credential = /^Bearer(?:-Dev)?[ \t]+(\S+)$/i.exec(authorization.trim())?.[1]
  if (credential === undefined)
    return fail('unauthenticated', 'invalid Authorization header: expected "Bearer" and a signature')
  const signature = parseSignature(credential)
  return signature === undefined
    ? fail('signature_invalid', 'invalid signature: expected "ed25519:" and 64 bytes in base64')
    : ok(signature)
}

/**
 * Parses the developer id of the path. An invalid id yields 404, because clients interpret a 404 as "not registered".
 * Copies it like `idOfPath`.
 */
export const developerOfPath = (text: string): Result<DeveloperId> => {
  const id = parseDeveloperId(text)
  return id === undefined
    ? fail('developer_not_found', `${cutText(text, 80)} is not a valid developer id`)
    : ok(copyOf(id))
}

/** Returns the developer that an operation names by id or by key. */
export const developerOfBody = (body: JsonObject): Result<DeveloperId> => {
  if (typeof body.developer_id === 'string' && body.developer_id !== '') return developerOfPath(body.developer_id)
  const who = developerOf(body)
  return who.ok ? ok(who.value.id) : who
}

const nativeOperation = (kind: OperationKind, body: string): Result<ParsedOperation> => {
  const operation = parseSignedRequest(kind, body)
  // Only developers sign these operations, so clients may omit the signer.
  return operation.ok ? withContent({ ...operation.value, by: 'developer' }) : operation
}

const withContent = (operation: Operation): Result<ParsedOperation> => {
  const content = operationContent(operation)
  return content.ok ? ok({ operation, body: content.value.body }) : content
}
