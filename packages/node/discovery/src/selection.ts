/** Query parameters that select instances by version, labels and tags. They are the same in all views. */

import { type Field, field, SELECTOR_FIELDS, selectorOf, type Values } from '@rollcall/http'
import { fail, LIMITS, ok, type Selector } from '@rollcall/protocol'
import { Type } from '@sinclair/typebox'

/** A parameter that may be repeated. Commas in its values are text. */
export const repeated = (description: string): Field<readonly string[]> => ({
  schema: Type.Optional(Type.Array(Type.String(), { description })),
  read: (value = [], name) => {
    const texts = [value].flat().flatMap((one) => String(one).trim() || [])
    const { queryFilterValuesMax: valuesMax } = LIMITS
    if (texts.length <= valuesMax) return ok(texts)
    return fail('validation_failed', `invalid ${name}: expected at most ${valuesMax} values, got ${texts.length}`)
  },
})

const CURSOR_CHARS_MAX = 2048

/** The cursor of the previous page. Offsets would skip entities when others leave. */
export const PAGE_CURSOR: Field<string> = field.text(CURSOR_CHARS_MAX)

export const SELECTION = {
  ...SELECTOR_FIELDS,
  // As in Consul, a repeated tag narrows the answer.
  tag: repeated('Only instances with all of these tags.'),
  tags: field.labels({ description: 'Only instances with any of these tags.' }),
}

export const selectorIn = (query: Values<typeof SELECTION>): Selector => ({
  ...selectorOf(query),
  allTags: [...query.tag, ...query.all_tags],
})

export const selectsAll = ({ version = '', labels = [], allTags = [], anyTags = [] }: Selector): boolean =>
  version === '' && labels.length + allTags.length + anyTags.length === 0
