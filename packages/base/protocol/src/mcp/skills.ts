/** The skills of an MCP server, as the extension of that name describes them (Q5b). Those of an A2A agent are tools instead. */
import { canonicalJson, isJsonObject, type Json, type JsonObject } from '../encoding/canonical-json.ts'
import { sha256 } from '../signing/sha256.ts'
import { compareText } from '../text/compare.ts'
import { base16, utf8 } from '../text/text.ts'
import { objectAt } from './mcp-message.ts'

export const SKILLS_EXTENSION = 'io.modelcontextprotocol/skills'
const MAIN_FILE = 'SKILL.md'
const URI_CHARS_MAX = 1_000
const DIGEST = /^sha256:[0-9a-f]{64}$/

export interface SkillFile extends JsonObject {
  readonly uri: string
  readonly digest: string
  /** In bytes. */
  readonly size: number
}

export interface Skill extends JsonObject {
  /** That of its main file. */
  readonly uri: string
  readonly frontmatter: JsonObject
  /** Sorted by URI. */
  readonly resources: readonly SkillFile[]
}

export const announcesSkills = (capabilities: JsonObject): boolean =>
  objectAt(capabilities, 'extensions')[SKILLS_EXTENSION] !== undefined

/** Returns the start of the URIs of a skill's files, with its slash. Undefined if the URI cannot be that of a skill. */
export const folderOfSkill = (uri: Json | undefined): string | undefined =>
  typeof uri === 'string' && uri.length <= URI_CHARS_MAX && uri.endsWith(`/${MAIN_FILE}`)
    ? uri.slice(0, -MAIN_FILE.length)
    : undefined

const fileIn = (value: Json, folder: string): SkillFile | undefined => {
  const { uri, digest, size } = objectAt(value)
  if (typeof uri !== 'string' || uri.length > URI_CHARS_MAX || !uri.startsWith(folder)) return undefined
  return typeof digest === 'string' && DIGEST.test(digest) && typeof size === 'number'
    ? { uri, digest, size }
    : undefined
}

/**
 * Returns the members of an entry that the extension defines. Undefined if it is invalid, or `dynamic`: such a skill has no
 * digests, so no approval could say which text it is for.
 */
export const skillIn = (entry: Json | undefined): Skill | undefined => {
  const { uri, frontmatter, resources } = objectAt(entry)
  const folder = folderOfSkill(uri)
  if (folder === undefined || !isJsonObject(frontmatter) || !Array.isArray(resources)) return undefined
  const files = resources.flatMap((file: Json) => fileIn(file, folder) ?? [])
  const uris = new Set(files.map((file) => file.uri))
  if (uris.size !== resources.length || !uris.has(String(uri))) return undefined
  return { uri: String(uri), frontmatter, resources: files.sort((one, other) => compareText(one.uri, other.uri)) }
}

const hashOf = (text: string): string => base16(sha256(utf8(text)))

/**
 * It is as long as that of a tool. The registry has no skills, so its start tells a node that it is that of a skill, and which
 * other fingerprints are versions of the same one.
 */
export const fingerprintOfSkill = (skill: Skill): string =>
  `skill:${hashOf(skill.uri).slice(0, 8)}:${hashOf(canonicalJson(skill)).slice(0, 49)}`

/** Returns what the fingerprints of all versions of one skill share. Undefined for that of a tool or a text. */
export const skillOfFingerprint = (fingerprint: string): string | undefined => /^skill:\w+:/.exec(fingerprint)?.[0]
