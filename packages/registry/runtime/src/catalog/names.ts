/** Decides which service a name means (H7). */

import {
  allOf,
  beatOfUse,
  type Claimant,
  type FullName,
  handleKey,
  isSuspect,
  type Namesakes,
  type RegistryState,
} from '@rollcall/core'
import {
  type DeveloperId,
  isDeveloperId,
  parseDeveloperId,
  parseFqan,
  parseServiceId,
  plainName,
  type ServiceId,
  type ServiceRecord,
  serviceIn,
  serviceNameOf,
  slugOf,
} from '@rollcall/protocol'
import { LruMap } from '@rollcall/utils'
import type { Directory } from './directory.ts'
import { headOf } from './members.ts'

export interface Meaning {
  /** Only implied services of different developers can be several. */
  readonly heads: readonly Claimant[]
  /** The owner has bound this name to the entity in `heads`. */
  readonly boundName?: string
}

/** The ways to read a text as a name. They depend on no state. */
interface Reading {
  readonly whole: string
  readonly id: ServiceId | undefined
  readonly teamId: DeveloperId | undefined
  readonly handle: string
  readonly name: string
}

const readingOf = (asked: string): Reading => {
  const whole = plainName(asked)
  const slash = whole.indexOf('/')
  const { handle, name } = parseFqan(asked) ?? {
    handle: whole.slice(0, Math.max(0, slash)),
    name: whole.slice(slash + 1),
  }
  return { whole, id: parseServiceId(whole), teamId: parseDeveloperId(handle), handle, name }
}

/** Each call and each look-up names its service, and reading that text takes longer than finding the service. */
const readings = new LruMap<string, Reading>(1_000)
const KEPT_CHARS_MAX = 200

export const meaningOf = (state: RegistryState, directory: Directory, asked: string | FullName): Meaning => {
  if (typeof asked !== 'string') {
    const team = teamWith(state, plainName(asked.handle))
    return team === undefined ? { heads: [] } : belowTeam(state, directory, team, plainName(asked.name))
  }
  const { whole, id, teamId, handle, name } =
    asked.length > KEPT_CHARS_MAX ? readingOf(asked) : readings.getOrCompute(asked, () => readingOf(asked))
  if (id !== undefined) return { heads: [headOf(state, id) ?? []].flat() }
  // A slash divides team and name only if a team has that handle. Many MCP servers have one in their own name.
  const team = teamId ?? teamWith(state, handle)
  if (team !== undefined) return belowTeam(state, directory, team, name)
  const label = slugOf(whole)
  const holder = declaredHolderOf(state, label)
  if (holder === undefined) return { heads: implied(state, whole, undefined) }
  // Another spelling must not reach those that lost the name to a declared service.
  return { heads: whole.replace(/[\s_]+/g, '-') === label ? [holder] : [] }
}

export const declaredHolderOf = ({ services }: RegistryState, label: string): ServiceRecord | undefined =>
  serviceIn(services.names.contestFor(label)?.holder)

const teamWith = ({ claims }: RegistryState, handle: string): DeveloperId | undefined => {
  const team = handle === '' ? undefined : claims.holder(handleKey(handle))
  return team !== undefined && isDeveloperId(team) ? team : undefined
}

const belowTeam = (state: RegistryState, directory: Directory, team: DeveloperId, name: string): Meaning => {
  const handle = directory.handleOf(team)
  const holder =
    handle === undefined
      ? state.services.all().find((one) => one.developerId === team && one.name === name)
      : directory.resolve({ handle, name })?.entry
  if (holder?.kind === 'record') return { heads: [holder], boundName: name }
  const heads = holder?.kind === 'service' ? [holder] : implied(state, name, team)
  if (heads.length > 0 || handle === undefined || name === '' || name.includes(':')) return { heads }
  // People ask for `order_api` if they have written that into the watcher's file.
  const adapted = directory.resolve({ handle, name: serviceNameOf(handle, name) })?.entry
  return { heads: adapted?.kind === 'service' ? [adapted] : [] }
}

/** A text that is no name may be the DNS label of several, such as `c-helper`. It then means the one that was first (O6). */
const implied = ({ services }: RegistryState, name: string, team: DeveloperId | undefined): readonly Claimant[] => {
  const exact = services.implied.named(name, team)
  const holder = exact.length === 0 ? services.implied.holderOf(name, team) : undefined
  return holder === undefined ? exact : services.implied.named(holder.name, team)
}

/** Keeps the services that run, or else the one that ran last. Dead entries thus make no name ambiguous. */
export const liveliest = (state: RegistryState, heads: readonly Claimant[]): readonly Claimant[] => {
  if (heads.length < 2) return heads
  const lives = heads.map((head) => lifeOf(state, state.services.implied.of(head)))
  const best = lives.reduce((a, b) => Math.max(a, b))
  const found = heads.filter((_, at) => lives[at] === best)
  return best >= SUSPECT ? found : found.toSorted((a, b) => (a.id < b.id ? -1 : 1)).slice(0, 1)
}

/** Both are greater than any time. */
const [SUSPECT, HEALTHY] = [Number.MAX_SAFE_INTEGER - 1, Number.MAX_SAFE_INTEGER]

const lifeOf = (state: RegistryState, members: Namesakes | undefined): number =>
  allOf(members).reduce((best, { id }) => {
    const entity = state.entities.get(id)
    if (entity === undefined || state.unrouted.has(entity.entry)) return best
    const { live } = entity
    if (live.active) return Math.max(best, isSuspect(live) ? SUSPECT : HEALTHY)
    return Math.max(best, beatOfUse(live)?.timeMs ?? 0)
  }, 0)
