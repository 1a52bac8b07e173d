/** Decides which service a name means (H7). */
import {
  allOf,
  beatOfUse,
  type Claimant,
  firstOf,
  handleKey,
  isSuspect,
  type Namesakes,
  plainName,
  type RegistryState,
} from '@rollcall/core'
import {
  type DeveloperId,
  isDeveloperId,
  parseDeveloperId,
  parseFqan,
  parseServiceId,
  recordIn,
  slugOf,
} from '@rollcall/protocol'
import type { Directory } from '../api/directory.ts'
import { headOf } from './members.ts'

/** Returns the services that have a name. Only implied services of different developers can be several. */
export const servicesNamed = (state: RegistryState, directory: Directory, text: string): readonly Claimant[] => {
  const id = parseServiceId(plainName(text))
  if (id !== undefined) return [headOf(state, id) ?? []].flat()
  const { team, name } = split(state, text)
  if (team !== undefined) {
    const handle = directory.handleOf(team)
    const holder = handle === undefined ? undefined : directory.resolve({ handle, name })?.entry
    const declared = holder?.kind === 'service' ? holder : recordIn(holder)
    if (declared !== undefined) return [declared]
    const unnamed = handle === undefined ? state.services.all() : []
    const own = unnamed.find((one) => one.developerId === team && one.name === name)
    return own === undefined ? implied(state, name, team) : [own]
  }
  const label = slugOf(name)
  const holder = state.services.names.contestFor(label)?.holder
  // Another spelling must not reach those that lost the name to a declared service.
  if (holder?.kind === 'service') return name.replace(/[\s_]+/g, '-') === label ? [holder] : []
  return implied(state, name, undefined)
}

/** A slash divides team and name only if a team has that handle. Many MCP servers have one in their own name. */
const split = ({ claims }: RegistryState, text: string): { readonly team?: DeveloperId; readonly name: string } => {
  const whole = plainName(text)
  const slash = whole.indexOf('/')
  const { handle, name } = parseFqan(text) ?? {
    handle: whole.slice(0, Math.max(0, slash)),
    name: whole.slice(slash + 1),
  }
  const team = handle === '' ? undefined : (parseDeveloperId(handle) ?? claims.holder(handleKey(handle)))
  return team !== undefined && isDeveloperId(team) ? { team, name } : { name: whole }
}

const implied = ({ services }: RegistryState, name: string, team: DeveloperId | undefined): readonly Claimant[] => {
  const owned = services.implied.named(name, team).map(firstOf)
  const exact = owned.filter((record) => plainName(record.name) === name)
  return exact.length > 0 ? exact : owned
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

const lifeOf = ({ entities }: RegistryState, members: Namesakes | undefined): number =>
  allOf(members).reduce((best, { id }) => {
    const live = entities.get(id)?.live
    if (live?.active === true) return Math.max(best, isSuspect(live) ? SUSPECT : HEALTHY)
    return Math.max(best, (live && beatOfUse(live)?.timeMs) ?? 0)
  }, 0)
