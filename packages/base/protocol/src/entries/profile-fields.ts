/**
 * The fields that the owner of an entity sets. Validation, the profile, the JSON of an entity, OpenAPI and search follow from
 * this table. Records store the signed text, so a new field needs no new format.
 */
import { callable } from '../calls/calls.ts'
import { allowList } from '../calls/relay.ts'
import { isJsonObject, type Json } from '../encoding/canonical-json.ts'
import { LIMITS } from '../errors/limits.ts'
import type { Failure } from '../errors/result.ts'
import {
  displayName,
  type FieldType,
  freeJson,
  httpUrl,
  limitedJson,
  limitedText,
  removable,
  tagList,
} from '../fields/field-types.ts'
import { labelMap } from '../fields/labels.ts'
import { isTool, toolList } from '../fields/tools.ts'
import { verdict, watcherProof } from '../fields/watch.ts'

export interface FieldDeclaration<T = unknown> {
  /** Name of the member in a `Profile`. */
  readonly key: string
  readonly type: FieldType<T>
  /** Explanation for OpenAPI. */
  readonly about?: string
  /** Search finds the entity by the texts in the value. Name, category, tags and summary have weights of their own. */
  readonly isSearched?: true
  /** The signed text may name the value by its hash (K2). */
  readonly isLong?: true
  /** Only the answer about a single entity shows the value. */
  readonly isDetail?: true
  /**
   * Returns the part of a value that has the right type, or null. In Zynd's form the rest gets a warning and no refusal, because
   * its registry lacks the field, and its programs may use the name for something else. `type.read` must skip the same parts.
   */
  readonly usable?: (value: Json) => Json
}

const ifText = (value: Json): Json => (typeof value === 'string' ? value : null)

/** Fields that every entity has, by their names on the wire. */
const REQUIRED = {
  name: { key: 'name', type: displayName },
  entity_url: { key: 'url', type: httpUrl, about: 'An http or https URL at which others reach the entity.' },
  category: { key: 'category', type: limitedText(LIMITS.categoryCharsMax) },
  tags: { key: 'tags', type: tagList, isLong: true },
  summary: { key: 'summary', type: limitedText(LIMITS.summaryCharsMax), isLong: true },
} as const satisfies Record<string, FieldDeclaration>

/** Fields that an entity may lack. Add new ones at the end. */
const OPTIONAL = {
  service_endpoint: { key: 'serviceEndpoint', type: removable(httpUrl) },
  openapi_url: { key: 'openapiUrl', type: removable(httpUrl) },
  entity_pricing: { key: 'pricing', type: removable(freeJson) },
  capability_summary: { key: 'capabilitySummary', type: removable(freeJson), isSearched: true },
  entity_name: {
    key: 'entityName',
    type: removable(limitedText(LIMITS.nameCharsMax)),
    about: 'Name under the handle of the developer.',
  },
  version: { key: 'version', type: removable(limitedText(LIMITS.versionCharsMax)) },
  labels: {
    key: 'labels',
    type: removable(labelMap),
    usable: (value) =>
      isJsonObject(value)
        ? Object.fromEntries(Object.entries(value).filter(([, text]) => typeof text === 'string'))
        : null,
    about: 'Keys and values that select instances.',
  },
  tools: {
    key: 'tools',
    type: removable(toolList),
    usable: (value) => (Array.isArray(value) ? value.filter(isTool) : null),
    isLong: true,
    isDetail: true,
    about: 'Tools or skills, at most 1 MiB as JSON.',
  },
  instructions: {
    key: 'instructions',
    type: removable(limitedText(LIMITS.instructionsCharsMax)),
    usable: ifText,
    isLong: true,
    isDetail: true,
    about: 'What an MCP server tells the model about its use.',
  },
  server_json: {
    key: 'serverJson',
    type: removable(limitedJson(LIMITS.serverJsonBytesMax)),
    isLong: true,
    isDetail: true,
    about: 'Description of an MCP server in the format of the MCP registry.',
  },
  transport: {
    key: 'transport',
    type: removable(limitedText(LIMITS.versionCharsMax)),
    usable: ifText,
    about: 'Transport of an MCP server: streamable-http, sse or stdio.',
  },
  observed_by: {
    key: 'observedBy',
    type: removable(limitedText(LIMITS.nameCharsMax)),
    usable: ifText,
    about: 'Name of the watcher that checks the endpoint and sends the heartbeats for it.',
  },
  relay_allow: {
    key: 'relayAllow',
    type: removable(allowList),
    usable: (value) => (Array.isArray(value) ? value : null),
    about: 'Who may call an exposed entity through the relay: anyone, callers, or developer ids of teams.',
  },
  watcher_proof: {
    key: 'watcherProof',
    type: removable(watcherProof),
    usable: (value) => watcherProof.read(value) ?? null,
    isDetail: true,
    about: 'The entity of the watcher, and its signature of the key of this entry.',
  },
  verdict: {
    key: 'verdict',
    type: removable(verdict),
    usable: (value) => verdict.read(value) ?? null,
    isDetail: true,
    about: 'Why the check does not pass, or that there is none. Read state and cause instead.',
  },
  callable: {
    key: 'callable',
    type: removable(callable),
    usable: (value) => callable.read(value) ?? null,
    about: 'Who may call which of its tools through its watcher. It counts only under a managed team.',
  },
} as const satisfies Record<string, FieldDeclaration>

/** Number of fields that the first release had. A merge treats all later ones as unknown, as older nodes do (V1). */
const FIRST_FIELDS = 11

export type OptionalField = keyof typeof OPTIONAL
export type ProfileField = keyof typeof REQUIRED | OptionalField

type Members<Table extends Record<string, FieldDeclaration>> = {
  readonly [F in keyof Table as Table[F]['key']]: NonNullable<ReturnType<Table[F]['type']['read']>>
}

/** Members of a profile that fields set. JSON values are kept as text, because objects need up to a hundred times the memory. */
export type ProfileMembers = Members<typeof REQUIRED> & Partial<Members<typeof OPTIONAL>>

export const FIELDS: Readonly<Record<ProfileField, FieldDeclaration & { readonly key: keyof ProfileMembers }>> = {
  ...REQUIRED,
  ...OPTIONAL,
}

/** Field names on the wire, in the order used for parsing and display. */
export const PROFILE_FIELDS = Object.keys(FIELDS) as readonly ProfileField[]
export const OPTIONAL_FIELDS = Object.keys(OPTIONAL) as readonly OptionalField[]
export const MERGED_FIELDS: readonly ProfileField[] = PROFILE_FIELDS.slice(0, FIRST_FIELDS)
export const LONG_FIELDS: readonly ProfileField[] = PROFILE_FIELDS.filter((field) => FIELDS[field].isLong)

/** Returns a failure if all or a part of a value would count as absent. Only clients in Zynd's form may send such a value (V2). */
export const typeProblem = (field: ProfileField, value: Json): Failure | undefined => {
  const { type, usable } = FIELDS[field]
  const problem = usable && type.problem(value, field)
  // What is left may still exceed a limit, which is another matter.
  return problem?.message === (usable && type.problem(usable(value), field))?.message ? undefined : problem
}

/** Returns the reason for rejecting the value that a client gives a field, or undefined. */
export const fieldProblem = (field: ProfileField, value: Json): Failure | undefined => {
  const { type, usable, isLong } = FIELDS[field]
  if (usable === undefined) return type.problem(value, field)
  // Release 0.1 accepted any value that fits into the signed text, and all nodes read it (V2). A long value can exceed that
  // size, and clients learn from the refusal that it is too large.
  return isLong ? type.problem(usable(value), field) : undefined
}
