/** Reads the JSON schema of a tool. Owners write it, so it can have any shape, refer to itself, or grow without end. */

export type Members = Readonly<Record<string, unknown>>

/** A part of a schema, with its `$ref` and `allOf` filled in. */
export type ReadSchema = (part: unknown) => Members

/** A few references to references can stand for billions of fields. Beyond this many characters, parts read as empty. */
const CHARS_MAX = 10_000_000
/** What a part counts for beside its text. */
const PART_CHARS = 500
/** Also of the callers, which follow a schema into its fields. */
export const DEPTH_MAX = 16

export const membersOf = (value: unknown): Members =>
  typeof value === 'object' && value !== null && !Array.isArray(value) ? (value as Members) : {}

export const itemsOf = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : [])

/** Follows a pointer such as `#/$defs/Address`. A reference to another document leads nowhere. */
const targetOf = (root: unknown, reference: unknown): unknown => {
  if (typeof reference !== 'string' || !/^#(?:\/|$)/.test(reference)) return undefined
  const pointer = new URLSearchParams(`p=${reference.replace(/[+&]/g, encodeURIComponent)}`).get('p') ?? ''
  const steps = pointer.split('/').map((step) => step.replaceAll('~1', '/').replaceAll('~0', '~'))
  return steps.slice(1).reduce((at, step) => (Object.hasOwn(Object(at), step) ? Object(at)[step] : undefined), root)
}

/** Keeps the identity of `properties` if only one side has them, because that shows where a schema repeats itself. */
const merged = (one: Members, other: Members): Members => ({
  ...one,
  ...other,
  ...(one.properties !== undefined &&
    other.properties !== undefined && { properties: { ...membersOf(one.properties), ...membersOf(other.properties) } }),
  required: [...new Set([...itemsOf(one.required), ...itemsOf(other.required)])],
})

export const readerOf = (root: unknown): ReadSchema => {
  let chars = 0
  const read = (part: unknown, depth: number): Members => {
    if (chars > CHARS_MAX || depth > DEPTH_MAX) return {}
    chars += PART_CHARS + JSON.stringify(membersOf(part)).length
    const { $ref, allOf, ...own } = membersOf(part)
    const bases = [...($ref === undefined ? [] : [targetOf(root, $ref)]), ...itemsOf(allOf)]
    return [...bases.map((base) => read(base, depth + 1)), own].reduce(merged)
  }
  return (part) => read(part, 0)
}

/** Returns the alternatives of a schema, each with what they have in common. Empty if it has none. */
export const choicesOf = (read: ReadSchema, { anyOf, oneOf, ...common }: Members): readonly Members[] =>
  itemsOf(anyOf ?? oneOf).map((choice) => merged(common, read(choice)))

/** Returns the schemas of the places of a tuple, as the drafts 2020-12 and 7 write them. */
export const placesOf = ({ prefixItems, items }: Members): readonly unknown[] => itemsOf(prefixItems ?? items)

/** The registry keeps the numbers of a definition as doubles, so 9007199254740993 arrives here with another last digit. */
export const isRounded = (value: unknown): boolean =>
  typeof value === 'object' && value !== null
    ? Object.values(value).some(isRounded)
    : Number.isInteger(value) && !Number.isSafeInteger(value)
