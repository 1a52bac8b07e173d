import type { JsonObject } from '../encoding/canonical-json.ts'
import { parseSignedJson } from '../encoding/recent-json.ts'
import { LIMITS } from '../errors/limits.ts'
import { fail, ok, type Result } from '../errors/result.ts'
import type { EntityId } from '../signing/ids.ts'
import { utf8 } from '../text/text.ts'
import { releasedHandle, releasedName, zyndDeveloperMessages, zyndRegistrationMessages } from './zynd-operation.ts'

/** Rules for one kind of operation. */
export interface OperationRules {
  /** True if the operation ends a registration. */
  readonly isEnd: boolean
  /** Maximum size of the signed text. Records keep one operation per field (M2), and tombstones stay on disk (T2). */
  readonly bytesMax: number
  /** Returns the fields set by a text in Zynd's form. */
  readonly body: (text: string) => Result<JsonObject>
  /** Returns the messages for a text in Zynd's form. The signature must cover one of them. */
  readonly messages: (text: string, id: EntityId) => readonly Uint8Array[]
}

const jsonBody = (text: string): Result<JsonObject> => {
  const body = parseSignedJson(text)
  return body === undefined ? fail('malformed', 'the body is not a JSON object') : ok(body)
}
const textItself = (text: string): readonly Uint8Array[] => [utf8(text)]
const fieldsIn =
  (messages: (body: JsonObject) => readonly Uint8Array[]) =>
  (text: string): readonly Uint8Array[] =>
    messages(parseSignedJson(text) ?? {})

const REGISTRATION = {
  isEnd: false,
  bytesMax: LIMITS.registrationBytesMax,
  body: jsonBody,
  messages: fieldsIn(zyndRegistrationMessages),
}
const UPDATE = { isEnd: false, bytesMax: LIMITS.updateBytesMax, body: jsonBody, messages: textItself }
const DEREGISTRATION = {
  isEnd: true,
  bytesMax: LIMITS.deregistrationBytesMax,
  body: () => ok({}),
  messages: (_: string, id: EntityId) => [utf8(id)],
}
const ofDeveloper = (kind: Parameters<typeof zyndDeveloperMessages>[0]): OperationRules => ({
  ...UPDATE,
  messages: fieldsIn((body) => zyndDeveloperMessages(kind, body)),
})

/** All kinds of operations. Each also needs a domain in signed-bytes.ts. */
const OPERATIONS = {
  register: REGISTRATION,
  update: UPDATE,
  deregister: DEREGISTRATION,
  bind_name: ofDeveloper('bind_name'),
  release_name: { ...UPDATE, body: releasedName },
  // Operations of a developer on its own record.
  register_developer: ofDeveloper('register_developer'),
  update_developer: UPDATE,
  deregister_developer: DEREGISTRATION,
  claim_handle: ofDeveloper('claim_handle'),
  release_handle: { ...UPDATE, body: releasedHandle },
  // Operations of a developer on its services. They exist only in the native form.
  create_service: UPDATE,
  update_service: UPDATE,
  remove_service: DEREGISTRATION,
} satisfies Record<string, OperationRules>
export type OperationKind = keyof typeof OPERATIONS
export const OPERATION_KINDS = Object.keys(OPERATIONS) as readonly OperationKind[]

export const operationRules = (kind: OperationKind): OperationRules => OPERATIONS[kind]

/** Returns true if operations of this kind end a registration. */
export const isDeregistration = (kind: OperationKind): boolean => operationRules(kind).isEnd
