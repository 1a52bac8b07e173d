import { bodyText } from '@rollcall/http'
import {
  type EntityRecord,
  fail,
  isSignedRequest,
  type Operation,
  type OperationSigner,
  ok,
  operationContent,
  parseSignature,
  parseSignedRequest,
  profileWarnings,
  type Result,
} from '@rollcall/protocol'
import type { Input } from '../route.ts'
import { signedInput } from './signed-input.ts'

interface SignedCall {
  readonly kind: 'update' | 'deregister'
  /** The body as received. */
  readonly body: string
  /** The Authorization header. */
  readonly authorization: string | undefined
  readonly zyndSignatures: boolean
}

/**
 * Returns the possible operations of a call, in the order to try them. With Zynd signatures disabled, the error names
 * the setting (L10).
 */
const operationsOfCall = (call: SignedCall): Result<readonly Operation[]> => {
  if (isSignedRequest(call.body)) {
    const operation = parseSignedRequest(call.kind, call.body)
    return operation.ok ? ok([operation.value]) : operation
  }
  if (call.authorization === undefined) {
    return fail('unauthenticated', 'missing signature: expected a signed body or an Authorization header')
  }
  if (!call.zyndSignatures) return zyndSignaturesDisabled('this form of signature')
  const [, scheme = '', credential = ''] = /^(\S+)[ \t]+(\S+)$/.exec(call.authorization.trim()) ?? []
  const signers = SIGNERS[`${call.kind} ${scheme.toLowerCase()}`]
  if (signers === undefined)
    return fail('unauthenticated', 'invalid Authorization header: expected "Bearer" and a signature')
  const signature = parseSignature(credential)
  if (signature === undefined)
    return fail('signature_invalid', 'invalid signature: expected "ed25519:" and 64 bytes in base64')
  const text = call.kind === 'update' ? call.body : ''
  return ok(signers.map((by) => ({ kind: call.kind, form: 'zynd', by, text, signature })))
}

const SIGNERS: Readonly<Record<string, readonly OperationSigner[]>> = {
  'update bearer': ['entity', 'developer'],
  'update bearer-dev': ['developer'],
  'deregister bearer': ['entity', 'developer'],
  'deregister bearer-dev': ['entity', 'developer'],
}

/** Tries each operation until one passes signature verification. If none does, returns the first failure. */
export const tryOperations = async <T>(
  operations: readonly Operation[],
  attempt: (operation: Operation) => Promise<Result<T>>,
): Promise<Result<T>> => {
  let first: Result<T> | undefined
  for (const operation of operations) {
    const result = await attempt(operation)
    if (first === undefined) first = result
    if (result.ok) return result
    // For a record without a developer, the developer signature fails as `forbidden`. The first failure is more
    // informative.
    const isRejected = result.code === 'signature_invalid' || (result.code === 'forbidden' && first !== result)
    if (!isRejected) return result
  }
  return first ?? fail('unauthenticated', 'missing signature')
}

/** Returns the failure for replayable signature forms while they are disabled. It names the setting. */
export const zyndSignaturesDisabled = (what: string) =>
  fail('forbidden', `${what} can be replayed and is disabled by security.zynd_signatures = false`, {
    setting: 'security.zynd_signatures',
  })

/** Reads the possible operations of an update or a deregistration. */
export const entityOperations = (kind: SignedCall['kind']): Input<readonly Operation[]> =>
  signedInput(
    kind,
    (
      request,
      {
        settings: {
          security: { zyndSignatures },
        },
      },
    ) =>
      operationsOfCall({ kind, body: bodyText(request), authorization: request.headers.authorization, zyndSignatures }),
  )

/** Returns warnings about the fields of an operation that was accepted. */
export const fieldWarnings = (operation: Operation, { contents }: EntityRecord): readonly string[] => {
  const content = operationContent(operation)
  return content.ok ? profileWarnings(content.value.body, contents) : []
}
