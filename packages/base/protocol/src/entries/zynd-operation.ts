/** Texts that Zynd's clients sign for operations (zynd-wire S1, S4, S6, S9, S10, S11). */
import { canonicalJson, goEscaped, type Json, type JsonObject } from '../encoding/canonical-json.ts'
import { fail, ok, type Result } from '../errors/result.ts'
import { parseFqan } from '../fields/names.ts'
import { utf8 } from '../text/text.ts'

/**
 * Returns the messages that a Zynd registration may have signed (zynd-wire S1). Clients sign absent `tags` as `[]` or
 * `null`, other absent fields as an empty string or, in the TypeScript SDK, as `null`. `entity_type` is signed only if
 * it is not empty.
 */
export const zyndRegistrationMessages = (body: JsonObject): readonly Uint8Array[] => {
  const { entity_type } = body
  const typed = typeof entity_type === 'string' && entity_type !== '' ? { entity_type } : {}
  const covered = (tags: Json, absent: Json): Uint8Array => {
    const { category = absent, entity_url = absent, name = absent, public_key = absent, summary = absent } = body
    return utf8(canonicalJson({ category, entity_url, name, public_key, summary, tags, ...typed }))
  }
  const tags: readonly Json[] = body.tags === undefined ? [[], null] : [body.tags]
  const absent = ['category', 'entity_url', 'summary'].some((field) => body[field] === undefined) ? ['', null] : ['']
  return absent.flatMap((text) => tags.map((list) => covered(list, text)))
}

/**
 * Returns the messages of which the signature must cover one. Some clients sign canonical JSON as written by JavaScript,
 * others as written by Go's `json.Marshal`. Both are accepted; JavaScript's form is tried first.
 */
export const zyndDeveloperMessages = (
  kind: 'register_developer' | 'claim_handle' | 'bind_name',
  body: JsonObject,
): readonly Uint8Array[] =>
  signables(kind, body).flatMap((signable) => {
    const canonical = canonicalJson(signable)
    const escaped = goEscaped(canonical)
    return escaped === canonical ? [utf8(canonical)] : [utf8(canonical), utf8(escaped)]
  })

const signables = (kind: 'register_developer' | 'claim_handle' | 'bind_name', body: JsonObject): JsonObject[] => {
  const text = (key: string): Json => body[key] ?? ''
  switch (kind) {
    case 'register_developer':
      return [
        {
          github: text('github'),
          name: text('name'),
          profile_url: text('profile_url'),
          public_key: text('public_key'),
        },
      ]
    case 'claim_handle':
      return [{ developer_id: text('developer_id'), handle: text('handle'), public_key: text('public_key') }]
    case 'bind_name': {
      const tags = body.capability_tags ?? null
      // The TypeScript SDK omits an empty list from the body and signs it as `null` or `[]`.
      const isEmpty = tags === null || (Array.isArray(tags) && tags.length === 0)
      return (isEmpty ? [null, []] : [tags]).map((capability_tags) => ({
        capability_tags,
        developer_handle: text('developer_handle'),
        entity_id: text('entity_id'),
        entity_name: text('entity_name'),
        version: text('version'),
      }))
    }
  }
}

const RELEASE = 'release:'

/** Returns the signed text for the release of a handle (S10) or of a full name (S11). */
export const releaseText = (what: string): string => RELEASE + what

const releasedIn = (text: string): string | undefined =>
  text.startsWith(RELEASE) ? text.slice(RELEASE.length) : undefined

/** Parses the signed release of a handle to the field `handle`. */
export const releasedHandle = (text: string): Result<JsonObject> => {
  const handle = releasedIn(text)
  return handle === undefined
    ? fail('malformed', 'a release must sign "release:" followed by the handle')
    : ok({ handle })
}

/** Parses the signed release of a full name to the fields `developer_handle` and `entity_name`. */
export const releasedName = (text: string): Result<JsonObject> => {
  const fqan = parseFqan(releasedIn(text) ?? '')
  return fqan === undefined
    ? fail('malformed', 'the release of a name must sign "release:" followed by the full name')
    : ok({ developer_handle: fqan.handle, entity_name: fqan.name })
}
