/** Labels of entities, and the selection of instances by version, labels and tags (O7). */
import { isJsonObject } from '../encoding/canonical-json.ts'
import { LIMITS } from '../errors/limits.ts'
import { type Failure, fail, ok, type Result } from '../errors/result.ts'
import { foldText, quoteText } from '../text/user-text.ts'
import type { FieldType } from './field-types.ts'

export type EntityLabels = Readonly<Record<string, string>>

export interface Label {
  readonly key: string
  /** Undefined selects all entities that have the key. */
  readonly value: string | undefined
}

/** Admits the keys of Kubernetes and Docker. Without a colon or an equals sign, `key:value` has one meaning. */
const KEY = /^[\p{L}\p{N}][\p{L}\p{M}\p{N}._/-]*$/u

/** Records can have other keys, which selectors do not match. */
export const isLabelKey = (key: string): boolean => KEY.test(key)

const invalid = (field: string, what: string): Failure => fail('validation_failed', `${field} ${what}`, { field })

const invalidKey = (field: string, key: string): Failure => {
  const expected = `1 to ${LIMITS.labelKeyCharsMax} letters, digits, dots, hyphens, underscores and slashes`
  return invalid(field, `has the key ${quoteText(key)}; expected ${expected}, starting with a letter or digit`)
}

const labelProblem = (field: string, key: string, value: string): Failure | undefined => {
  const { labelKeyCharsMax, labelValueCharsMax } = LIMITS
  if ([...key].length > labelKeyCharsMax) return invalidKey(field, key)
  const chars = [...value].length
  return chars > labelValueCharsMax
    ? invalid(field, `has ${chars} characters for ${key}, at most ${labelValueCharsMax} are allowed`)
    : undefined
}

export const labelMap: FieldType<EntityLabels | undefined> = {
  form: 'plain',
  schema: {
    type: 'object',
    additionalProperties: { type: 'string', maxLength: LIMITS.labelValueCharsMax },
    maxProperties: LIMITS.labelsMax,
  },
  problem: (value, field) => {
    if (!isJsonObject(value)) return invalid(field, 'is not an object, such as {"env": "prod"}')
    const labels = Object.entries(value)
    // Types come before limits, so that a warning names the label that is left out.
    const other = labels.find(([, text]) => typeof text !== 'string')
    if (other !== undefined) return invalid(field, `has a value for ${other[0]} that is not a string`)
    if (labels.length > LIMITS.labelsMax)
      return invalid(field, `has ${labels.length} entries, at most ${LIMITS.labelsMax} are allowed`)
    return labels.map(([key, text]) => labelProblem(field, key, String(text))).find((problem) => problem !== undefined)
  },
  // Release 0.1 accepted any key.
  warning: (value, field) => {
    const key = Object.keys(isJsonObject(value) ? value : {}).find((one) => !isLabelKey(one))
    return key === undefined ? undefined : `${invalidKey(field, key).message}; the filter label cannot select it`
  },
  read: (value) => {
    const labels = isJsonObject(value) ? Object.entries(value) : []
    const texts = labels.filter((label): label is [string, string] => typeof label[1] === 'string')
    return texts.length === 0 ? undefined : Object.fromEntries(texts)
  },
}

/** Parses `env:prod`, `env=prod` or `env`. */
export const parseLabel = (text: string, field = 'label'): Result<Label> => {
  const at = text.search(/[:=]/)
  const key = (at < 0 ? text : text.slice(0, at)).trim()
  const value = at < 0 ? undefined : text.slice(at + 1).trim()
  if (!isLabelKey(key)) return invalidKey(field, key)
  return labelProblem(field, key, value ?? '') ?? ok({ key, value })
}

/** All conditions must hold. An absent or empty one lets every entity pass. Texts compare as `foldText` has them. */
export interface Selector {
  readonly version?: string | undefined
  readonly labels?: readonly Label[] | undefined
  readonly allTags?: readonly string[] | undefined
  readonly anyTags?: readonly string[] | undefined
}

/** The members of a profile that a selector reads. */
export interface Selectable {
  readonly version?: string | undefined
  readonly labels?: EntityLabels | undefined
  readonly tags: readonly string[]
}

/** Returns a version as it compares: `v2.0.0` is `2.0.0`. */
export const foldVersion = (version: string): string => foldText(version).replace(/^v(?=\d)/, '')

export const isSelected = (
  profile: Selectable,
  { version, labels = [], allTags = [], anyTags = [] }: Selector,
): boolean => {
  if (version !== undefined && version !== '' && foldVersion(profile.version ?? '') !== foldVersion(version))
    return false
  if (!labels.every((label) => hasLabel(profile.labels ?? {}, label))) return false
  const hasTag = (wanted: string): boolean => profile.tags.some((tag) => foldText(tag) === foldText(wanted))
  return allTags.every(hasTag) && (anyTags.length === 0 || anyTags.some(hasTag))
}

const hasLabel = (labels: EntityLabels, wanted: Label): boolean =>
  Object.entries(labels).some(
    ([key, value]) =>
      foldText(key) === foldText(wanted.key) &&
      isLabelKey(key) &&
      (wanted.value === undefined || foldText(value) === foldText(wanted.value)),
  )
