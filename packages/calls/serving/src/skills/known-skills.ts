/** The skills that a server has shown to the watcher or to a caller. The registry has none, so reviews and reads depend on these. */
import {
  fingerprintOfSkill,
  folderOfSkill,
  type Json,
  objectAt,
  type Skill,
  type SkillFile,
  skillIn,
} from '@rollcall/protocol'
import { LruMap } from '@rollcall/utils'

export const SKILL_CHARS_MAX = 2 * 1024 * 1024
const SKILLS_MAX = 10_000
/** The viewer of a server that shows the same to all callers. */
export const ANYBODY = ''

/** Equal for the spellings of a URI that a lenient server could take for one file. */
export const pathOf = (uri: string): string => {
  const decoded = uri.replace(/%([0-7][0-9a-f])/gi, (_, hex: string) => String.fromCharCode(Number.parseInt(hex, 16)))
  const resolved = URL.parse(decoded)?.href ?? decoded
  return resolved.replace(/\/?(?:[?#].*)?$/s, '').toLowerCase()
}

/** Returns a path or a URI, and those of the folders above it. */
const withFolders = (path: string): readonly string[] => [
  path,
  ...Array.from(path.matchAll(/(?<!\/)\//g), ({ index }) => path.slice(0, index)),
]

interface Version {
  readonly skill: Skill
  readonly files: readonly (readonly [path: string, file: SkillFile])[]
}

interface Sighting {
  readonly viewer: string
  readonly uri: string
  readonly fingerprint: string
}

/** The files and folders of approved skills, by path. A file can be approved in several versions. */
export interface ApprovedPaths {
  readonly files: ReadonlyMap<string, readonly SkillFile[]>
  /** The URI of each, as an approved entry spells it. */
  readonly folders: ReadonlyMap<string, string>
}

export class KnownSkills {
  /** By fingerprint. Earlier versions stay, so that the review can show a difference. */
  readonly #versions = new LruMap<string, Version>(SKILL_CHARS_MAX, {
    sizeOf: ({ skill }) => JSON.stringify(skill).length,
  })
  /** The version of each skill that each viewer saw last. */
  readonly #latest = new LruMap<string, Sighting>(SKILLS_MAX)
  /** Also of the skills that nobody can approve. */
  readonly #folders = new LruMap<string, true>(SKILLS_MAX)

  /** Takes an entry without secrets. Returns undefined if nobody can approve it. */
  note(entry: Json | undefined, viewer: string): { readonly skill: Skill; readonly fingerprint: string } | undefined {
    const folder = folderOfSkill(objectAt(entry).uri)
    if (folder !== undefined) this.#folders.set(pathOf(folder), true)
    const skill = skillIn(entry)
    if (skill === undefined) return undefined
    const fingerprint = fingerprintOfSkill(skill)
    this.#versions.getOrCompute(fingerprint, () => ({
      skill,
      files: skill.resources.map((file) => [pathOf(file.uri), file]),
    }))
    this.#latest.set(`${viewer}\n${skill.uri}`, { viewer, uri: skill.uri, fingerprint })
    return { skill, fingerprint }
  }

  /** Takes all that the server has now, so that a skill which it has withdrawn no longer waits. */
  replace(entries: readonly Json[]): void {
    for (const [key, { viewer }] of [...this.#latest.entries()]) if (viewer === ANYBODY) this.#latest.delete(key)
    for (const entry of entries) this.note(entry, ANYBODY)
  }

  /** The URIs of the skills that any caller can get. A server need not list them all. */
  get uris(): readonly string[] {
    return [...this.#latest.values()].filter(({ viewer }) => viewer === ANYBODY).map(({ uri }) => uri)
  }

  /** Returns the versions that the server has now, and the earlier ones, the latest first. */
  versions(): { readonly current: readonly Skill[]; readonly earlier: readonly Skill[] } {
    const latest = new Set([...this.#latest.values()].map(({ fingerprint }) => fingerprint))
    const { current = [], earlier = [] } = Object.groupBy(this.#versions.entries(), ([fingerprint]) =>
      latest.has(fingerprint) ? 'current' : 'earlier',
    )
    return { current: current.map(([, { skill }]) => skill), earlier: earlier.map(([, { skill }]) => skill) }
  }

  /** A client can read a skill without asking for its entry, so a URI also counts if it only looks like that of a skill. */
  isOfSkill(uri: Json | undefined): boolean {
    if (typeof uri !== 'string') return false
    const path = pathOf(uri)
    return /^skill:|\/skill\.md$/.test(path) || withFolders(path).some((folder) => this.#folders.has(folder))
  }

  approvedPaths(approved: readonly string[]): ApprovedPaths {
    const pairs = approved.flatMap((fingerprint) => this.#versions.peek(fingerprint)?.files ?? [])
    const files = new Map<string, readonly SkillFile[]>()
    for (const [path, file] of pairs) files.set(path, [...(files.get(path) ?? []), file])
    const folders = new Set(pairs.flatMap(([, { uri }]) => withFolders(uri).slice(1)))
    return { files, folders: new Map(folders.values().map((uri) => [pathOf(uri), uri])) }
  }
}
