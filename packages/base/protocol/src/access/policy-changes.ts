/** Says how two policies differ, in the words of a settings file, and which of the differences let somebody do more. */
import type { PolicyGrant, PolicySettings } from './policy.ts'

export interface PolicyChange {
  readonly change: 'add' | 'remove'
  readonly text: string
  readonly widens: boolean
}

interface Fact {
  readonly text: string
  /** Removing it widens access. */
  readonly restricts?: true
  /** Returns true if adding it to that policy widens access. */
  readonly opens?: (before: PolicySettings) => boolean
}

const quoted = (text: string): string => JSON.stringify(text)
const listText = (texts: readonly string[]): string => `[${texts.map(quoted).join(', ')}]`

const pairsText = (pairs: Readonly<Record<string, string>>): string =>
  `{ ${Object.keys(pairs)
    .sort()
    .map((name) => `${/^\w+$/.test(name) ? name : quoted(name)} = ${quoted(pairs[name] ?? '')}`)
    .join(', ')} }`

const grantText = ({ issuer, claims, scopes, teams, teamsClaim }: PolicyGrant): string =>
  [
    `access.grants: claims = ${pairsText(claims)}`,
    `scopes = ${listText(scopes)}`,
    teams.length > 0 && `teams = ${listText(teams)}`,
    teamsClaim && `teams_claim = ${quoted(teamsClaim)}`,
    `issuer = ${quoted(issuer)}`,
  ]
    .filter(Boolean)
    .join(', ')

/** Other teams count as more, because a grant without teams registers for anybody. */
const covers = (held: PolicyGrant, wanted: PolicyGrant): boolean =>
  Object.entries(wanted.claims).every(([name, value]) => held.claims[name] === value) &&
  grantText({ ...held, scopes: [] }) === grantText({ ...wanted, scopes: [] }) &&
  (held.scopes.includes('admin') || wanted.scopes.every((scope) => held.scopes.includes(scope)))

const readingFacts = ({ access }: PolicySettings): readonly (Fact | false)[] => {
  const opens = (before: PolicySettings): boolean => before.access.read === 'token' && access.openNetworks.length > 0
  return [
    access.read === 'token' && { text: 'access.read = "token"', restricts: true },
    ...access.openNetworks.map((network) => ({ text: `access.open_networks: ${network}`, opens })),
    ...access.openViews.map((view) => ({ text: `access.open_views: ${view}`, opens })),
  ]
}

const loginFacts = ({ access }: PolicySettings): readonly (Fact | false)[] => [
  ...access.issuers.flatMap(({ issuer, keysUrl, audiences }) =>
    audiences.map((audience) => ({
      text: `access.issuers: ${quoted(issuer)} for the audience ${quoted(audience)}${keysUrl && `, keys_url = ${quoted(keysUrl)}`}`,
      opens: () => true,
    })),
  ),
  access.issuers.length > 1 && { text: `access.issuers: people log in at ${access.issuers[0]?.issuer}` },
  ...access.grants.map(
    (grant): Fact => ({
      text: grantText(grant),
      opens: (before) => !before.access.grants.some((held) => covers(held, grant)),
    }),
  ),
  access.loginScopes.length > 0 && { text: `access.login_scopes = ${listText(access.loginScopes)}` },
  access.dashboardClientId !== '' && { text: `access.dashboard_client_id = ${quoted(access.dashboardClientId)}` },
  Object.keys(access.dashboardParameters).length > 0 && {
    text: `access.dashboard_parameters = ${pairsText(access.dashboardParameters)}`,
  },
  access.dashboardToken === 'id' && { text: 'access.dashboard_token = "id"' },
  access.editorClientId !== '' && { text: `access.editor_client_id = ${quoted(access.editorClientId)}` },
  access.editorPort !== 0 && { text: `access.editor_port = ${access.editorPort}` },
]

const otherFacts = ({ registration: { policy, developers }, log }: PolicySettings): readonly (Fact | false)[] => [
  policy !== 'open' && { text: `registration.policy = "${policy}"`, restricts: true },
  ...developers.map(
    (id): Fact => ({
      text: `registration.developers: ${id}`,
      opens: (before) => before.registration.policy === 'developers',
    }),
  ),
  log.calls && { text: 'log.calls = true', restricts: true },
  log.audit && { text: 'log.audit = true', restricts: true },
]

const factsOf = (settings: PolicySettings): ReadonlyMap<string, Fact> =>
  new Map(
    [readingFacts, loginFacts, otherFacts]
      .flatMap((of) => of(settings))
      .flatMap((fact) => (fact ? [[fact.text, fact]] : [])),
  )

export const policyChanges = (before: PolicySettings, after: PolicySettings): readonly PolicyChange[] => {
  const [old, now] = [factsOf(before), factsOf(after)]
  const removed = [...old.values()].filter(({ text }) => !now.has(text))
  const added = [...now.values()].filter(({ text }) => !old.has(text))
  return [
    ...removed.map(({ text, restricts }): PolicyChange => ({ change: 'remove', text, widens: restricts === true })),
    ...added.map(({ text, opens }): PolicyChange => ({ change: 'add', text, widens: opens?.(before) === true })),
  ]
}
