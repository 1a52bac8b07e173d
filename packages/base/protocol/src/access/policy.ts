/**
 * The settings that a `policy` decision sets for the whole cluster (P7). They travel as JSON, in the shape of a node's configuration.
 *
 * A later release may add members and choices. A reader ignores an unknown setting, so one that restricts needs a feature. It takes an
 * unknown choice for the strictest one, and drops an issuer or a grant with an unknown member, which could be a further condition.
 */
import {
  canonicalJson,
  isJsonObject,
  type Json,
  type JsonObject,
  parseJsonObject,
  textsIn,
} from '../encoding/canonical-json.ts'
import { LOGIN_SCOPES, type Scope, VIEWS, type View } from './scopes.ts'

export type PolicyIssuer = { readonly issuer: string; readonly audiences: readonly string[]; readonly keysUrl: string }

export type PolicyGrant = {
  readonly issuer: string
  readonly claims: Readonly<Record<string, string>>
  readonly scopes: readonly Scope[]
  readonly teams: readonly string[]
  readonly teamsClaim: string
}

export type PolicySettings = {
  readonly access: {
    readonly read: 'everyone' | 'token'
    readonly openNetworks: readonly string[]
    readonly openViews: readonly View[]
    readonly issuers: readonly PolicyIssuer[]
    readonly grants: readonly PolicyGrant[]
    readonly loginScopes: readonly string[]
    readonly dashboardClientId: string
    readonly dashboardParameters: Readonly<Record<string, string>>
    readonly dashboardToken: 'access' | 'id'
    readonly editorClientId: string
    readonly editorPort: number
  }
  readonly registration: { readonly policy: 'open' | 'token' | 'developers'; readonly developers: readonly string[] }
  readonly log: { readonly calls: boolean; readonly audit: boolean }
}

export interface PolicyContent {
  /** Ids of the policies that counted when this one was signed. */
  readonly replaces: readonly string[]
  /** `PolicySettings` as JSON. */
  readonly text: string
}

export const POLICY_LIMITS = { textBytesMax: 1024 * 1024, replacedMax: 1_000 } as const

const objectIn = (value: Json | undefined): JsonObject => (isJsonObject(value) ? value : {})
const textIn = (value: Json | undefined): string => (typeof value === 'string' ? value : '')
const setOf = (texts: readonly string[]): readonly string[] => [...new Set(texts)].sort()

const pairsIn = (value: Json | undefined): Readonly<Record<string, string>> =>
  Object.fromEntries(Object.entries(objectIn(value)).map(([name, text]) => [name, textIn(text)]))

const tablesIn = (value: Json | undefined, known: readonly string[]): readonly JsonObject[] =>
  (Array.isArray(value) ? value : [])
    .filter(isJsonObject)
    .filter((table) => Object.keys(table).every((name) => known.includes(name)))

const accessIn = (access: JsonObject): PolicySettings['access'] => {
  const issuers = tablesIn(access.issuers, ['issuer', 'audiences', 'keysUrl']).map((one) => ({
    issuer: textIn(one.issuer),
    audiences: textsIn(one.audiences),
    keysUrl: textIn(one.keysUrl),
  }))
  const grants = tablesIn(access.grants, ['issuer', 'claims', 'scopes', 'teams', 'teamsClaim']).map((one) => ({
    issuer: textIn(one.issuer) || (issuers[0]?.issuer ?? ''),
    claims: pairsIn(one.claims),
    scopes: LOGIN_SCOPES.filter((scope) => textsIn(one.scopes).includes(scope)),
    teams: setOf(textsIn(one.teams).map((team) => team.replace(/^@/, '').toLowerCase())),
    teamsClaim: textIn(one.teamsClaim),
  }))
  return {
    read: (access.read ?? 'everyone') === 'everyone' ? 'everyone' : 'token',
    openNetworks: setOf(textsIn(access.openNetworks)),
    openViews: VIEWS.filter((view) => textsIn(access.openViews ?? ['dns']).includes(view)),
    issuers,
    grants,
    loginScopes: textsIn(access.loginScopes),
    dashboardClientId: textIn(access.dashboardClientId),
    dashboardParameters: pairsIn(access.dashboardParameters),
    dashboardToken: access.dashboardToken === 'id' ? 'id' : 'access',
    editorClientId: textIn(access.editorClientId),
    editorPort: typeof access.editorPort === 'number' ? access.editorPort : 0,
  }
}

const settingsIn = (given: JsonObject): PolicySettings => {
  const [{ policy = 'open', developers }, log] = [objectIn(given.registration), objectIn(given.log)]
  return {
    access: accessIn(objectIn(given.access)),
    registration: {
      policy: policy === 'open' || policy === 'token' ? policy : 'developers',
      developers: policy === 'developers' ? setOf(textsIn(developers)) : [],
    },
    log: { calls: Boolean(log.calls), audit: Boolean(log.audit) },
  }
}

/** Restricts nothing. A stored policy names both `read` and `policy`, so it does not depend on the defaults of a release. */
export const OPEN_SETTINGS: PolicySettings = settingsIn({})

/** A text that cannot be read closes everything. */
export const parsePolicySettings = (text: string): PolicySettings =>
  settingsIn(parseJsonObject(text) ?? { access: { read: 'token' }, registration: { policy: 'token' } })

/** A node refuses a text with settings that it does not know, so those of later releases are left out until somebody sets them. */
export const formatPolicySettings = (settings: PolicySettings): string => {
  const { editorClientId, editorPort, ...access } = settings.access
  return canonicalJson(editorClientId === '' && editorPort === 0 ? { ...settings, access } : settings)
}

/** The same settings as a file has them, where an empty choice is one that nobody has made. */
export type WrittenSettings = {
  readonly access: Omit<PolicySettings['access'], 'read'> & { readonly read: PolicySettings['access']['read'] | '' }
  readonly registration: {
    readonly policy: PolicySettings['registration']['policy'] | ''
    readonly developers: readonly string[]
  }
  readonly log: PolicySettings['log']
}

/** Takes them from a node's configuration or a policy file, in one spelling and without paths. What nobody has opened is closed. */
export const policySettingsOf = ({ access, registration, log }: WrittenSettings): PolicySettings => {
  const issuers = access.issuers.map(({ issuer, audiences, keysUrl }) => ({ issuer, audiences, keysUrl }))
  return settingsIn({
    access: { ...access, read: access.read || 'token', issuers },
    registration: { ...registration, policy: registration.policy || 'token' },
    log,
  })
}

/** Returns the keys of the settings that `policySettingsOf` closes by default. */
export const unsetIn = ({ access, registration }: WrittenSettings): readonly string[] => [
  ...(access.read === '' ? ['access.read'] : []),
  ...(registration.policy === '' ? ['registration.policy'] : []),
]

/**
 * Returns the settings of a node as they count beside a policy. A default is no restriction there, or a policy could open
 * nothing at a node without settings.
 */
export const besidePolicy = (settings: PolicySettings, unset: readonly string[]): PolicySettings => ({
  ...settings,
  ...(unset.includes('access.read') && { access: { ...settings.access, read: 'everyone' } }),
  ...(unset.includes('registration.policy') && { registration: OPEN_SETTINGS.registration }),
})

export const isSameIssuer = (one: PolicyIssuer, other: PolicyIssuer): boolean =>
  one.issuer === other.issuer && one.keysUrl === other.keysUrl

/** Returns the items of the first list that all others have too. */
export const commonItems = <T extends Json>([first = [], ...others]: readonly (readonly T[])[]): readonly T[] => {
  const sets = others.map((list) => new Set(list.map(canonicalJson)))
  return first.filter((item) => sets.every((set) => set.has(canonicalJson(item))))
}

/** Returns what all of these permit. The first supplies the values that permit nothing, such as the client of the dashboard. */
export const commonSettings = (all: readonly PolicySettings[]): PolicySettings => {
  const [first = OPEN_SETTINGS] = all
  const accesses = all.map(({ access }) => access)
  const shared = first.access.issuers.map((issuer) => ({
    ...issuer,
    audiences: commonItems(
      accesses.map(({ issuers }) => issuers.find((one) => isSameIssuer(one, issuer))?.audiences ?? []),
    ),
  }))
  const grants = commonItems(accesses.map((one) => one.grants)).filter((grant) =>
    shared.some(({ issuer, audiences }) => issuer === grant.issuer && audiences.length > 0),
  )
  const issuers = shared.filter(({ issuer }) => grants.some((grant) => grant.issuer === issuer))
  const closed = accesses.filter(({ read }) => read === 'token')
  const opening = closed.length > 0 ? closed : accesses
  const listing = all.flatMap(({ registration }) =>
    registration.policy === 'developers' ? [registration.developers] : [],
  )
  const needsToken = all.some(({ registration }) => registration.policy === 'token')
  return {
    access: {
      // The client belongs to the first issuer.
      ...(issuers[0] === shared[0] ? first : OPEN_SETTINGS).access,
      read: closed.length > 0 ? 'token' : 'everyone',
      openNetworks: commonItems(opening.map(({ openNetworks }) => openNetworks)),
      openViews: commonItems(opening.map(({ openViews }) => openViews)),
      issuers,
      grants,
    },
    registration: {
      policy: listing.length > 0 ? 'developers' : needsToken ? 'token' : 'open',
      developers: commonItems(listing),
    },
    log: { calls: all.some(({ log }) => log.calls), audit: all.some(({ log }) => log.audit) },
  }
}
