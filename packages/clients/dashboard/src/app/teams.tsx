/** The managed teams and the tokens of the cluster. An admin can revoke a token, and all else needs a key. */
import type { TokenJson } from '@rollcall/answers'
import { underParents } from '@rollcall/utils/under-parents'
import type { JSX } from 'preact'
import { type Teams, useApi } from './api.ts'
import { NODE_URL } from './base.ts'
import { tokenCommands } from './commands.ts'
import { useLive } from './live.ts'
import { isAdmin } from './login.tsx'
import { Problem, Section, Snippets } from './parts.tsx'
import { useQuestion } from './question.tsx'
import { Revealed } from './revealed.tsx'
import { useRevocation } from './revocation.tsx'
import { Link } from './router.tsx'
import { useMayChange } from './rule-changes.ts'
import { ownerName } from './service-words.ts'
import { useFirst } from './some.tsx'
import { plural } from './words.ts'

const FIRST = 25
/** Tokens last for years, so the dates have one. */
const DATE = new Intl.DateTimeFormat('en-GB', { dateStyle: 'medium' })
const dayOf = (time: string): string => DATE.format(new Date(time))

export const TeamsPage = (): JSX.Element => {
  const { version } = useLive()
  const { value, error } = useApi<Teams>('/v1/teams', version)
  const tokens = useApi<{ readonly tokens: readonly TokenJson[] }>(
    isAdmin() ? '/v1/cluster/tokens' : undefined,
    version,
  )
  const count = value?.teams.length
  return (
    <main class="single tight">
      <h1 aria-live="polite">
        {count === undefined ? 'Teams' : `The cluster has ${count === 0 ? 'no team yet' : plural(count, 'team')}.`}
      </h1>
      <div>
        {error === undefined ? null : <Problem error={error} />}
        {value === undefined || count === 0 ? null : <TeamTable {...value} />}
        <Section title="Tokens" note="of the cluster, newest first">
          {isAdmin() ? null : <p class="quiet">Only admins see the tokens.</p>}
          {tokens.error === undefined ? null : <Problem error={tokens.error} />}
          {tokens.value === undefined ? null : <TokenTable {...tokens.value} />}
        </Section>
        <Section title="Create and replace">
          <p class="quiet">
            These commands need the cluster key. Run them on the machine that has it. A token with the scope mint can
            also create tokens.
          </p>
          <Snippets snippets={tokenCommands(NODE_URL)} />
        </Section>
      </div>
    </main>
  )
}

const Table = ({
  kind,
  titles,
  rows,
}: {
  kind: string
  titles: readonly string[]
  rows: readonly JSX.Element[]
}): JSX.Element => {
  const [shown, more] = useFirst(rows, FIRST)
  return (
    <>
      <div class="rows">
        <table class={kind}>
          <thead>
            <tr>
              {titles.map((title) => (
                <th key={title} scope="col">
                  {title}
                </th>
              ))}
            </tr>
          </thead>
          <tbody>{shown}</tbody>
        </table>
      </div>
      {more}
    </>
  )
}

const TeamTable = ({ teams }: Teams): JSX.Element => (
  <Section title="Teams">
    <Table
      kind="teams num"
      titles={['Team', 'Services', 'Valid tokens', 'Created']}
      rows={teams.map((team) => (
        <tr key={team.developer_id}>
          <th scope="row">
            <Link
              href={`/services?${new URLSearchParams({ developer: team.holds_name ? team.name : team.developer_id })}`}
            >
              {team.name}
            </Link>{' '}
            {team.holds_name ? null : <span class="tag warning">does not hold its name</span>}
          </th>
          <td data-label="Services">{team.services.toLocaleString('en-US')}</td>
          <td data-label="Valid tokens">{team.tokens.toLocaleString('en-US')}</td>
          <td data-label="Created">{dayOf(team.created_at)}</td>
        </tr>
      ))}
    />
  </Section>
)

const childrenText = (tokens: readonly TokenJson[], id: string): string => {
  const { length } = tokens.filter(({ parent, expires_at: end = '' }) => parent === id && Date.parse(end) > Date.now())
  return length === 0 ? '' : `This also ends ${plural(length, 'token')} that it has created. `
}

const TokenTable = ({ tokens }: { tokens: readonly TokenJson[] }): JSX.Element => {
  const [mayRevoke, { ask, dialog }, { isRunning, revoke, result }] = [useMayChange(), useQuestion(), useRevocation()]
  const askToRevoke = (id: string, note: string): void =>
    ask({
      title: (
        <>
          Revoke the token <Revealed text={note} /> ({id})?
        </>
      ),
      text: `Nodes refuse it as soon as they learn of it, and its connected accounts are deleted. ${childrenText(tokens, id)}This cannot be undone.`,
      yes: 'Revoke it',
      onYes: () => revoke(id),
    })
  const rows = underParents(tokens.toReversed()).map(
    ({
      id,
      note,
      scopes,
      teams,
      tools,
      parent,
      created_at: created,
      expires_at: end,
      expires_soon,
      replaced_by: successor,
    }) => (
      <tr key={id} class={parent && 'child'}>
        <th scope="row">
          <Revealed text={note} />{' '}
          {end !== undefined && Date.parse(end) <= Date.now() ? (
            <span class="tag">expired</span>
          ) : successor ? (
            <span class="tag">replaced by {successor}</span>
          ) : expires_soon ? (
            <span class="tag warning">expires soon</span>
          ) : null}
          <code>{id}</code>
          {parent === undefined ? null : <small class="quiet">created by {parent}</small>}
        </th>
        <td data-label="Scopes">
          {scopes.join(', ')}
          {tools === undefined ? null : (
            <small class="quiet">
              only <Revealed text={tools.replaceAll(',', ', ')} />
            </small>
          )}
        </td>
        <td data-label="Teams">
          {teams.map(({ handle, developer_id }) => ownerName(handle ?? developer_id)).join(', ')}
        </td>
        <td data-label="Created">{dayOf(created)}</td>
        <td data-label="Expires" title={end}>
          {end === undefined ? 'never' : dayOf(end)}
        </td>
        {mayRevoke ? (
          <td>
            <button
              type="button"
              aria-label={`Revoke ${id}`}
              disabled={isRunning}
              onClick={() => askToRevoke(id, note)}
            >
              Revoke
            </button>
          </td>
        ) : null}
      </tr>
    ),
  )
  const titles = ['Note and id', 'Scopes', 'Teams', 'Created', 'Expires', ...(mayRevoke ? ['Action'] : [])]
  return (
    <>
      {tokens.length === 0 ? <p class="quiet">None.</p> : <Table kind="tokens num" titles={titles} rows={rows} />}
      {result}
      {dialog}
    </>
  )
}
