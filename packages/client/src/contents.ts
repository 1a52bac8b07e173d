/** Tools and long texts, which a request carries beside the signed text (K2). */
import { type JsonObject, needsContentsFeature, type SplitBody, splitContents, textsIn } from '@rollcall/protocol'
import type { EntityFields } from './answers.ts'
import { RollcallError } from './errors.ts'

/** Fields that nodes of version 0.1 ignore without a word. */
const LATER_FIELDS = ['tools', 'instructions', 'server_json', 'transport', 'observed_by'] as const

/** Returns the body to sign, and the texts that it names. @throws RollcallError `validation_failed` if one is too long. */
export const splitBody = (body: JsonObject): SplitBody => {
  // Twenty long tags stay in the text, where every node accepts them.
  if (!needsContentsFeature(body) && LATER_FIELDS.every((field) => body[field] === undefined))
    return { body, contents: [] }
  const split = splitContents(body)
  if (split.ok) return split.value
  throw new RollcallError(split.code, split.message, { details: split.details as JsonObject | undefined })
}

/** Returns a warning if the entity lacks fields that were just written. */
export const ignoredFieldsWarning = (entity: JsonObject, fields: EntityFields): string | undefined => {
  // A node that knows a field says itself why it ignored a value.
  const isExplained = (field: string): boolean => textsIn(entity.warnings).some((text) => text.startsWith(`${field} `))
  const ignored = LATER_FIELDS.filter(
    (field) => field !== 'tools' && fields[field] && entity[field] === undefined && !isExplained(field),
  )
  return ignored.length === 0 ? undefined : `the node ignored ${ignored.join(', ')}; upgrade it to version 0.2`
}
