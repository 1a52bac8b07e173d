/** Constraints between the settings for OpenID Connect. Most of them prevent a grant that admits more than intended. */
import { parseDeveloperId, quoteText } from '@rollcall/protocol'
import type { LoginSettings as Access } from './settings.ts'

/** Issuers that give a token for any audience to anyone, with the claims that tell their customers apart. */
const SHARED_ISSUERS: Readonly<Record<string, readonly string[]>> = {
  'https://token.actions.githubusercontent.com': ['repository_owner_id', 'repository_id', 'enterprise_id'],
  'https://gitlab.com': ['namespace_id', 'project_id'],
  // Anyone can create an account with any `email`.
  'https://accounts.google.com': ['hd', 'sub'],
  'accounts.google.com': ['hd', 'sub'],
}

/** Returns one error per violated constraint. */
export const loginContradictions = ({ access }: { readonly access: Access }): readonly string[] => [
  ...problemsOf('access.issuers', access.issuers, (issuer) => issuerProblem(issuer, access)),
  ...problemsOf('access.grants', access.grants, (grant) => grantProblem(grant, access)),
  ...problemsOf('access.dashboard_client_id', [access], dashboardProblem),
  ...problemsOf('access.login_scopes', access.loginScopes, (scope) =>
    /^[!#-[\]-~]+$/.test(scope) ? undefined : `expected one scope without spaces and quotes, got ${quoteText(scope)}`,
  ),
]

const problemsOf = <T>(key: string, items: readonly T[], problemOf: (item: T) => string | undefined): string[] =>
  items.flatMap((item, index) => {
    const problem = problemOf(item)
    return problem === undefined ? [] : `invalid ${key}${items.length > 1 ? `, entry ${index + 1}` : ''}: ${problem}.`
  })

const issuerProblem = (own: Access['issuers'][number], { issuers, grants }: Access): string | undefined => {
  const { issuer, keysUrl, keysFile } = own
  if (issuers.find((other) => other.issuer === issuer) !== own) return `${quoteText(issuer)} is listed twice`
  if (keysUrl !== '' && keysFile !== '') return 'set keys_url or keys_file, not both'
  if (!hasSafeKeys(own))
    return `${keysUrl === '' ? 'issuer' : 'keys_url'} must be an https:// URL without a password, or http:// on this machine; otherwise set keys_file`
  // Under a policy, a node lists an issuer only to name its files.
  const namesFiles = keysFile + own.caFile + own.tokenFile !== ''
  if (!namesFiles && !grants.some((grant) => grant.issuer === issuer || grant.issuer === ''))
    return `no entry of access.grants is for ${quoteText(issuer)}, so its tokens would allow nothing`
  return undefined
}

export const hasSafeKeys = ({ issuer, keysUrl, keysFile }: Access['issuers'][number]): boolean =>
  keysFile !== '' || isProtected(keysUrl || issuer)

/** Whoever can change the keys on their way can make tokens. */
const isProtected = (text: string): boolean => {
  if (!URL.canParse(text)) return false
  const { protocol, hostname, username, password } = new URL(text)
  const isLocal = /^(?:(?:.+\.)?localhost|127\.[\d.]+|\[::1\])$/.test(hostname)
  return username + password === '' && (protocol === 'https:' || (protocol === 'http:' && isLocal))
}

const grantProblem = (grant: Access['grants'][number], { issuers }: Access): string | undefined => {
  if (grant.issuer === '' && issuers.length > 1) return 'issuer is missing, and access.issuers has several'
  const issuer = issuers.find(({ issuer }) => grant.issuer === '' || issuer === grant.issuer)?.issuer
  if (issuer === undefined) return `its issuer ${quoteText(grant.issuer)} is not in access.issuers`
  if (grant.scopes.length + grant.teams.length === 0 && grant.teamsClaim === '') return 'it has no scopes and no teams'
  const team = grant.teams.find((name) => !parseDeveloperId(name.toLowerCase()) && !/^@?[a-z0-9-]+$/i.test(name))
  if (team !== undefined) return `the team ${quoteText(team)} is neither a developer id nor a handle`
  const owners = Object.hasOwn(SHARED_ISSUERS, issuer) ? SHARED_ISSUERS[issuer] : undefined
  if (owners === undefined || owners.some((name) => grant.claims[name]?.includes('*') === false)) return undefined
  return `anyone gets tokens from ${issuer}; claims must have one of ${owners.join(', ')}, without *`
}

const dashboardProblem = ({ dashboardClientId, dashboardToken, issuers: [first] }: Access): string | undefined => {
  if (dashboardClientId === '') return undefined
  if (first === undefined) return 'access.issuers is empty'
  if (first.keysUrl + first.keysFile !== '')
    return 'the login needs the discovery document of the first issuer; remove its keys_url and keys_file'
  if (dashboardToken === 'id' && !first.audiences.includes(dashboardClientId))
    return 'the audiences of the first issuer must contain it, because access.dashboard_token is id'
  return undefined
}
