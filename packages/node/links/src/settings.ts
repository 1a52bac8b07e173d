/** Settings of linked registries: the `links.*` settings. */
import { type ConfigOf, FORMATS, type Setting } from '@rollcall/settings'

export const LINK_SETTINGS = [
  {
    key: 'links.registries',
    kind: 'tables',
    default: [],
    max: 100,
    reason: 'Other clusters that a search with federated=true also asks. Give all full nodes the same list.',
    fields: [
      { key: 'url', kind: 'text', format: FORMATS.base_url, default: '', required: true, reason: 'URL of its API.' },
      {
        key: 'name',
        kind: 'text',
        format: FORMATS.name_host,
        default: '',
        reason: 'Name that its results carry. Default: the host and port of the URL.',
      },
      {
        key: 'token',
        kind: 'text',
        default: '',
        secret: true,
        reason: 'Token of that registry with the scope search.',
      },
      {
        key: 'allow',
        kind: 'choice',
        choices: ['auto', 'anyone', 'token'],
        default: 'auto',
        reason:
          'Who may search it. token: callers with the scope search. auto: like token if the link has a token or teams, else anyone.',
      },
      {
        key: 'teams',
        kind: 'list',
        format: FORMATS.developer_id,
        default: [],
        max: 1_000,
        reason: 'If there are any, only admins and tokens of these developers may search it.',
      },
    ],
  },
  {
    key: 'links.timeout_ms',
    kind: 'integer',
    unit: 'milliseconds',
    min: 10,
    max: 10_000,
    default: 1_000,
    reason: 'Time that a search waits for links. Later ones are left out, and the answer says that it is incomplete.',
  },
  {
    key: 'links.refresh_seconds',
    kind: 'number',
    unit: 'seconds',
    min: 0.05,
    max: 5,
    default: 3,
    reason:
      'Interval at which the changes of the bloom filter of each link are fetched. An exact search can miss an entity that is younger.',
  },
] as const satisfies readonly Setting[]

type LinksConfig = ConfigOf<typeof LINK_SETTINGS>
export type LinkSettings = LinksConfig['links']['registries'][number]

export const linkNameOf = ({ name, url }: LinkSettings): string => name || new URL(url).host

/** Returns the errors that the fields alone do not show. */
export const linkProblems = ({ links: { registries: links } }: LinksConfig): string[] =>
  links.flatMap((link, at) => {
    const name = linkNameOf(link)
    const invalid = (why: string): string => `invalid links.registries: table ${at + 1}: ${why}.`
    if (links.findIndex((other) => linkNameOf(other) === name) < at)
      return invalid(`another link is already named ${name}; set name`)
    if (!/^[!-~]*$/.test(link.token)) return invalid('token has a space or a character that no token has')
    return link.allow === 'anyone' && link.teams.length > 0 ? invalid('allow = "anyone" contradicts teams') : []
  })
