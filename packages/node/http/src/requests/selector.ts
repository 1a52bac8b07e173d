/** Parameters that select instances by version, labels and tags (O7). */

import {
  isJsonObject,
  type Json,
  type Label,
  LIMITS,
  ok,
  parseLabel,
  type Result,
  type Selector,
} from '@rollcall/protocol'
import { Type } from '@sinclair/typebox'
import { type Field, field, invalidField, type Values } from '../routing/fields.ts'

/** A comma separates labels only before another key and value, because values may contain commas. */
const BETWEEN_LABELS = /,(?=\s*[^\s,:=]+\s*[:=])/

const readLabels = (value: Json | undefined = [], name: string): Result<readonly Label[]> => {
  const isMap = isJsonObject(value)
  const parts: readonly unknown[] = isMap ? Object.values(value) : Array.isArray(value) ? value : [value]
  if (!parts.every((part) => typeof part === 'string')) return invalidField(name, 'texts such as env:prod')
  const texts = isMap
    ? Object.keys(value).map((key, i) => `${key}:${parts[i]}`)
    : parts.flatMap((part) => part.split(BETWEEN_LABELS)).filter((text) => text.trim() !== '')
  const { queryFilterValuesMax: entriesMax } = LIMITS
  if (texts.length > entriesMax) return invalidField(name, `at most ${entriesMax} entries, got ${texts.length}`)
  const labels: Label[] = []
  for (const text of texts) {
    const label = parseLabel(text, name)
    if (!label.ok) return label
    labels.push(label.value)
  }
  return ok(labels)
}

export const SELECTOR_FIELDS = {
  version: field.text(LIMITS.versionCharsMax, { description: 'Only instances of this version.' }),
  label: {
    schema: Type.Optional(
      Type.Array(Type.String(), { description: 'Only instances with all these labels: env:prod.' }),
    ),
    aliases: ['labels'],
    read: readLabels,
  } satisfies Field<readonly Label[]>,
  all_tags: field.words({ description: 'Only instances with all these tags.' }),
  tags: field.alias(field.words({ description: 'Only instances with any of these tags.' }), 'tag'),
}

export const selectorOf = ({ version, label, all_tags, tags }: Values<typeof SELECTOR_FIELDS>): Selector => ({
  version,
  labels: label,
  allTags: all_tags,
  anyTags: tags,
})
