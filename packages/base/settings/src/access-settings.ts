/** Settings that decide who may read. */
import { VIEWS } from '@rollcall/protocol'
import { FORMATS } from './formats.ts'
import type { Setting } from './setting.ts'

export const ACCESS_SETTINGS = [
  {
    key: 'access.read',
    kind: 'choice',
    choices: ['everyone', 'token'],
    default: '',
    reason:
      'Who may read entities, events and all views of them: everyone, or only callers whose token has the scope search. Not set: as the policy of the cluster says, and token if it has none.',
  },
  {
    key: 'access.open_networks',
    kind: 'list',
    format: FORMATS.network,
    max: 1_000,
    default: [],
    reason:
      'Networks whose clients read the views in access.open_views without a token. Requests through a proxy match only with http.trust_proxy, and then by the address of the client.',
  },
  {
    key: 'access.open_views',
    kind: 'list',
    choices: VIEWS,
    max: 100,
    default: ['dns'],
    reason:
      'What access.open_networks may read. Editors need mcp_registry, and the clients of Zynd need api to search and to call other agents.',
  },
] as const satisfies readonly Setting[]
