/** The search for single tools, as `find_tools` answers it to a model with the same token. */
import type { FoundToolsSchema, Received } from '@rollcall/answers'
import type { JSX } from 'preact'
import { type Loaded, useApi } from './api.ts'
import { NODE_URL } from './base.ts'
import { ChosenTools, Tick } from './chosen-tools.tsx'
import { EditorEntry } from './editor-entry.tsx'
import { useLive } from './live.ts'
import { isAdmin, LoginLink } from './login.tsx'
import { Problem, useNow } from './parts.tsx'
import { Revealed } from './revealed.tsx'
import { Link, navigate, servicePath, useUrl } from './router.tsx'
import { pageOf } from './service-query.ts'
import { currentSession } from './session.ts'

type Found = Received<typeof FoundToolsSchema>

const PAGE = 20
/** The loss of a tunnel has no event. */
const REFRESH_MS = 10_000

const MODEL_PROBLEMS: ReadonlyMap<string, string> = new Map([
  ['loading', 'is still loading'],
  ['failed', 'does not work'],
  ['overloaded', 'is overloaded'],
])

const pathWith = (old: URLSearchParams, changes: Readonly<Record<string, string>>): string => {
  const query = new URLSearchParams(old)
  for (const [name, value] of Object.entries({ page: '', ...changes })) {
    if (value === '') query.delete(name)
    else query.set(name, value)
  }
  return query.size === 0 ? '/tools' : `/tools?${query}`
}

export const ToolSearch = (): JSX.Element => {
  const query = useUrl().searchParams
  const [words, page] = [query.get('q') ?? '', pageOf(query)]
  const mayCall = isAdmin() || currentSession().caller?.scopes.includes('call') === true
  const onlyCallable = mayCall && !query.has('all')
  const asked = new URLSearchParams({
    q: words,
    limit: `${PAGE}`,
    offset: `${PAGE * (page - 1)}`,
    callable: `${onlyCallable}`,
  })
  const loaded = useApi<Found>(`/v1/tools?${asked}`, `${useLive().version} ${Math.floor(useNow() / REFRESH_MS)}`)
  const { tools = [], down = [], next_offset: next, model = '' } = loaded.value ?? {}
  return (
    <main class="tight tool-search">
      <h1 aria-live="polite">{titleOf(loaded, words.trim(), onlyCallable)}</h1>
      <div>
        <div class="filters">
          <input
            type="search"
            aria-label="Find a tool"
            placeholder="Find a tool that can…"
            autoComplete="off"
            value={words}
            onInput={({ currentTarget: { value } }) => navigate(pathWith(query, { q: value }), { replace: true })}
          />
          {mayCall ? (
            <>
              <Link class="chip" href={pathWith(query, { all: '' })} aria-current={onlyCallable ? 'true' : undefined}>
                Callable for you
              </Link>
              <Link
                class="chip"
                href={pathWith(query, { all: 'true' })}
                aria-current={onlyCallable ? undefined : 'true'}
              >
                All that run
              </Link>
            </>
          ) : (
            <span class="quiet">
              Calls need a <LoginLink look="inline">login</LoginLink> with the scope call.
            </span>
          )}
        </div>
        {loaded.error === undefined ? null : <Problem error={loaded.error} />}
        {MODEL_PROBLEMS.has(model) ? (
          <p class="quiet">The search model {MODEL_PROBLEMS.get(model)}, so this search ran without it.</p>
        ) : null}
        {down.map(({ service, cause }) => (
          <p key={service} class="problem">
            <Link class="inline" href={servicePath(service)}>
              <bdi>{service}</bdi>
            </Link>{' '}
            may fit, but cannot be used: <bdi>{cause}</bdi>
          </p>
        ))}
        {tools.length === 0 ? null : (
          <div class="rows">
            {tools.map((tool) => (
              <div key={tool.id} class={mayCall ? 'tickable' : undefined}>
                {tool.callable ? <Tick item={tool.id} /> : null}
                <ToolRow tool={tool} mayCall={mayCall} />
              </div>
            ))}
          </div>
        )}
        {page === 1 && next === undefined ? null : (
          <p class="more pages num">
            {page > 1 ? <Link href={pathWith(query, { page: `${page - 1}` })}>Previous</Link> : null}
            <span class="quiet">Page {page}</span>
            {next === undefined ? null : <Link href={pathWith(query, { page: `${page + 1}` })}>Next</Link>}
          </p>
        )}
      </div>
      <aside>
        <ChosenTools>
          <EditorEntry title="All tools in your editor" server={{ name: 'rollcall', url: `${NODE_URL}/mcp` }}>
            {mayCall ? <p class="quiet">To give an editor or an agent only some tools, tick them.</p> : null}
          </EditorEntry>
        </ChosenTools>
      </aside>
    </main>
  )
}

const titleOf = ({ value, error }: Loaded<Found>, words: string, onlyCallable: boolean): string => {
  if (value === undefined) return error === undefined ? 'Searching…' : 'No answer yet.'
  const which = onlyCallable ? 'that you can call' : 'that runs'
  if (value.tools.length === 0)
    return words === '' ? `There is no tool ${which} now.` : `No tool ${which} matches “${words}”.`
  if (words === '') return onlyCallable ? 'Tools that you can call now.' : 'Tools that run now.'
  return value.weak === true ? `No tool fits “${words}” well. These are only the nearest.` : `Tools for “${words}”.`
}

const ToolRow = ({ tool, mayCall }: { tool: Found['tools'][number]; mayCall: boolean }): JSX.Element => {
  const { id, signature, summary, callable, reason, read_only: isReadOnly } = tool
  // The id of a service has colons of its own.
  const [, service = '', name = ''] = /^(zns:[a-z:]*[0-9a-f]{32}|[^:]*):(.*)$/s.exec(id) ?? []
  const tone = callable ? 'alive' : reason === undefined ? 'stopped' : 'gone'
  return (
    <Link
      class={`row ${mayCall ? tone : 'alive'}`}
      href={`${servicePath(service)}?${new URLSearchParams({ tool: name })}`}
    >
      <div>
        <div class="name">
          <span class="dot" />
          <b class="mono">
            <Revealed text={name} />
          </b>
          {isReadOnly ? <span class="tag">read-only</span> : null}
        </div>
        <p>
          <Revealed text={summary} />
        </p>
        <p class="addresses mono">
          <Revealed text={signature} />
        </p>
      </div>
      <div class="when">
        <bdi>{service}</bdi>
        {callable || !mayCall ? null : (
          <small class="says">{reason === undefined ? 'not offered to you' : 'not callable now'}</small>
        )}
      </div>
    </Link>
  )
}
