/** The search by words, as clients see it. It also reaches linked registries. */
import { useEffect, useRef, useState } from 'preact/hooks'
import { type ApiError, type Entity, type Loaded, recall, remember, request, type SearchAnswer, useApi } from './api.ts'
import { HitRow } from './hit-row.tsx'
import { folded, frequentTags } from './hits.ts'
import { Incomplete, LinksSwitch, linkVersion } from './linked.tsx'
import { useLive } from './live.ts'
import { Problem, Section, useNow, useSteady } from './parts.tsx'
import { Link, navigate, useUrl } from './router.tsx'
import { plural } from './words.ts'

const PAGE = 30
/** Results that a click on “Show more” adds. */
const MORE = 100
const CATEGORIES = 12
const TAGS = 12
/** Parameters of the URL that narrow the search. */
const FILTERS = ['q', 'category', 'tag'] as const
const STATUSES = [
  ['active', 'Running'],
  ['inactive', 'Not running'],
  ['any', 'All'],
] as const

/** `/agents` shows the list of services, unless its query asks for something that only the search can answer. */
export const isSearch = ({ pathname, searchParams: query }: URL): boolean =>
  pathname === '/agents' &&
  ([...FILTERS, 'links'].some((name) => query.has(name)) || query.get('status') === 'inactive')

/** The URL of this view with some parameters changed, without the further pages of the old list. */
const pathWith = (url: URL, changes: Readonly<Record<string, string>>): string => {
  const query = new URLSearchParams(url.pathname === '/agents' ? url.search : '')
  query.delete('pages')
  for (const [name, value] of Object.entries(changes)) {
    if (value === '') query.delete(name)
    else query.set(name, value)
  }
  return query.size === 0 ? '/agents' : `/agents?${query}`
}

/** The search field of the header. `/` moves the focus to it. */
export const Find = () => {
  const url = useUrl()
  const input = useRef<HTMLInputElement>(null)
  const query = url.pathname === '/agents' ? (url.searchParams.get('q') ?? '') : ''
  useEffect(() => {
    const onKey = (event: KeyboardEvent): void => {
      const isTyping = /^(?:INPUT|TEXTAREA|SELECT)$/.test(document.activeElement?.tagName ?? '')
      if (event.key !== '/' || isTyping) return
      event.preventDefault()
      input.current?.focus()
    }
    addEventListener('keydown', onKey)
    return () => removeEventListener('keydown', onKey)
  }, [])
  return (
    <search class="find">
      <input
        ref={input}
        type="search"
        aria-label="Find a service"
        placeholder="Find a service that can…"
        autoComplete="off"
        value={query}
        onInput={({ currentTarget: { value } }) => {
          navigate(pathWith(url, { q: value }), { replace: url.pathname === '/agents' })
        }}
      />
      <kbd>/</kbd>
    </search>
  )
}

export const Search = () => {
  const url = useUrl()
  const live = useLive()
  const nowMs = useNow()
  const status = url.searchParams.get('status') ?? 'active'
  const filters = new URLSearchParams({ status })
  for (const name of FILTERS) {
    const value = url.searchParams.get(name)
    if (value !== null) filters.set(name, value)
  }
  const isLinked = url.searchParams.has('links')
  if (isLinked) filters.set('federated', 'true')
  const path = `/v1/search?${filters}&group=service&implied=true`
  const first = useApi<SearchAnswer>(`${path}&limit=${PAGE}`, isLinked ? linkVersion(nowMs) : live.version)
  const pages = Number(url.searchParams.get('pages')) || 0
  const more = useMore(path, pages, first.value)
  const [shown, steady] = useSteady([...(first.value?.results ?? []), ...more.results], `${first.path} ${more.pages}`)
  const total = first.value?.total_found ?? 0
  return (
    <main>
      <h1 aria-live="polite">{titleOf(first, filters.get('q') ?? '')}</h1>
      <div>
        {first.error === undefined ? null : <Problem error={first.error} />}
        <Incomplete report={first.value?.links} />
        {total === 0 && first.value !== undefined ? (
          <NothingFound url={url} inactive={first.value.inactive_found ?? 0} />
        ) : null}
        {shown.length === 0 ? null : (
          <div class="rows" {...steady}>
            {shown.map((hit) => (
              <HitRow key={hit.service?.service_id ?? hit.entity_id} hit={hit} />
            ))}
          </div>
        )}
        {more.error === undefined ? null : <Problem error={more.error} />}
        {more.cursor === undefined ? null : (
          <p class="more">
            <button type="button" onClick={() => navigate(pathWith(url, { pages: `${pages + 1}` }), { replace: true })}>
              Show more
            </button>
          </p>
        )}
      </div>
      <aside class="facets">
        <Section title="Status">
          <div class="chips">
            {STATUSES.map(([value, label]) => (
              <Link
                key={value}
                class="chip"
                href={pathWith(url, { status: value === 'active' ? '' : value })}
                aria-current={status === value ? 'true' : undefined}
              >
                {label}
              </Link>
            ))}
          </div>
        </Section>
        <LinksSwitch
          isOn={isLinked}
          pathOf={(isOn) => pathWith(url, { links: isOn ? 'on' : '' })}
          report={first.value?.links}
        />
        <Categories url={url} />
        <Tags url={url} agents={shown} />
      </aside>
    </main>
  )
}

const titleOf = ({ value, error }: Loaded<SearchAnswer>, query: string): string => {
  if (value === undefined) return error === undefined ? 'Searching…' : 'No answer yet.'
  const { total_found: total } = value
  if (total === 0) return query === '' ? 'Nothing found.' : `Nothing matches “${query}”.`
  if (value.weak === true) return `Nothing fits “${query}” well. These are only the nearest.`
  return `${plural(total, 'result')}.`
}

interface More {
  readonly path: string
  readonly pages: number
  readonly results: readonly Entity[]
  readonly cursor: string | undefined
}

/**
 * Further pages of a search. They are loaded again after each new first page. Otherwise agents that newer ones push off the first
 * page would be missing.
 */
const useMore = (path: string, pages: number, first: SearchAnswer | undefined) => {
  const [more, setMore] = useState<More>()
  const [error, setError] = useState<ApiError>()
  const key = `${path} ${pages}`
  useEffect(() => {
    let isOutdated = false
    const load = async (): Promise<void> => {
      const results: Entity[] = []
      let cursor = first?.next_cursor
      for (let page = 0; page < pages && cursor !== undefined; page++) {
        const answer = await request<SearchAnswer>(`${path}&limit=${MORE}&cursor=${encodeURIComponent(cursor)}`)
        results.push(...answer.results)
        cursor = answer.next_cursor
      }
      if (isOutdated) return
      const loaded: More = { path, pages, results, cursor }
      remember(key, loaded)
      setMore(loaded)
      setError(undefined)
    }
    // The pages stay as they are until the next first page.
    load().catch((failed: ApiError) => {
      if (!isOutdated) setError(failed)
    })
    return () => {
      isOutdated = true
    }
  }, [key, first])
  const shown = more?.path === path ? more : { path, pages: 0, results: [], cursor: first?.next_cursor }
  return { ...(recall<More>(key) ?? shown), error }
}

const NothingFound = ({ url, inactive }: { url: URL; inactive: number }) => {
  if (inactive > 0) {
    return (
      <p>
        <Link class="inline" href={pathWith(url, { status: 'any' })}>
          {plural(inactive, 'instance')} {inactive === 1 ? 'matches, but is' : 'match, but are'} not running.
        </Link>
      </p>
    )
  }
  return <p>Try fewer or more general words, such as the task that the service should do.</p>
}

/** The most frequent tags of the agents in the list. The list of all tags can be long. */
const Tags = ({ url, agents }: { url: URL; agents: readonly Entity[] }) => {
  const chosen = url.searchParams.get('tag')
  const frequent = frequentTags(agents, TAGS)
  const isChosen = (tag: string): boolean => chosen !== null && folded(chosen) === folded(tag)
  const tags = chosen === null || frequent.some(isChosen) ? frequent : [chosen, ...frequent]
  if (tags.length === 0) return null
  return (
    <Section title="Tags">
      <div class="chips">
        {tags.map((tag) => (
          <Link
            key={tag}
            class="chip"
            href={pathWith(url, { tag: isChosen(tag) ? '' : tag })}
            aria-current={isChosen(tag) ? 'true' : undefined}
          >
            {tag}
          </Link>
        ))}
      </div>
    </Section>
  )
}

const Categories = ({ url }: { url: URL }) => {
  const { value } = useApi<{ counts: Readonly<Record<string, number>> }>('/v1/categories')
  const chosen = folded(url.searchParams.get('category') ?? '')
  const largest = Object.entries(value?.counts ?? {}).sort(([, a], [, b]) => b - a)
  if (largest.length === 0) return null
  return (
    <Section title="Categories">
      <div class="chips">
        {largest.slice(0, CATEGORIES).map(([name, count]) => (
          <Link
            key={name}
            class="chip"
            href={pathWith(url, { category: chosen === folded(name) ? '' : name })}
            aria-current={chosen === folded(name) ? 'true' : undefined}
          >
            {name} <span class="num">{count.toLocaleString('en-US')}</span>
          </Link>
        ))}
      </div>
    </Section>
  )
}
