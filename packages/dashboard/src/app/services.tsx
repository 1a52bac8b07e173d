/** All services, worst first. The filters, the order and the page are in the URL. */
import { type Overview, type ServiceList, useApi } from './api.ts'
import { NODE_URL } from './base.ts'
import { useLive } from './live.ts'
import { Copy, Phrases, Problem, Section, useNow } from './parts.tsx'
import { Link, navigate, useUrl } from './router.tsx'
import { COLUMNS, ServiceTable } from './service-table.tsx'
import { ownerName, serviceCount, servicesHeadline } from './service-words.ts'
import { plural } from './words.ts'

const PAGE = 100
/** Parameters of the URL, which the API takes as they are. */
const FILTERS = ['q', 'status', 'flapping', 'developer', 'protocol', 'version'] as const
const STATUSES = ['down', 'degraded', 'healthy'] as const

/** The URL of this view with some parameters changed, on its first page. */
const pathWith = (old: URLSearchParams, changes: Readonly<Record<string, string>>): string => {
  const query = new URLSearchParams(old)
  for (const [name, value] of Object.entries({ page: '', ...changes })) {
    if (value === '') query.delete(name)
    else query.set(name, value)
  }
  return query.size === 0 ? '/services' : `/services?${query}`
}

const sortOf = (query: URLSearchParams): string =>
  COLUMNS.find(([order]) => order === query.get('sort'))?.[0] ?? 'worst'

/** Returns the URL that sorts by a column, or reverses the order if it does so already. */
export const sortedPath = (query: URLSearchParams, sort: string): string =>
  pathWith(query, {
    sort: sort === 'worst' ? '' : sort,
    reverse: sort === sortOf(query) && !query.has('reverse') ? 'true' : '',
  })

export const Services = () => {
  const { searchParams: query } = useUrl()
  const live = useLive()
  const nowMs = useNow()
  const page = Math.max(1, Number.parseInt(query.get('page') ?? '', 10) || 1)
  const asked = new URLSearchParams({ sort: sortOf(query), overview: 'true', limit: `${PAGE}` })
  for (const name of [...FILTERS, 'reverse']) if (query.has(name)) asked.set(name, query.get(name) ?? '')
  const { value, error, path } = useApi<ServiceList>(`/v1/services?${asked}&offset=${PAGE * (page - 1)}`, live.version)
  const overview = value?.overview
  if (value === undefined || overview === undefined || serviceCount(overview) === 0) {
    const waiting = error === undefined ? 'Loading…' : 'No answer yet.'
    return (
      <main class="single">
        <h1>{value === undefined ? waiting : 'No services yet.'}</h1>
        <div>
          {error === undefined ? null : <Problem error={error} />}
          {value === undefined ? null : <FirstService />}
        </div>
      </main>
    )
  }
  return (
    <main class="single tight">
      <h1 aria-live="polite">
        <Phrases phrases={servicesHeadline(overview)} />
      </h1>
      <div>
        <Filters query={query} overview={overview} />
        {error === undefined ? null : <Problem error={error} />}
        {FILTERS.some((name) => query.has(name)) ? (
          <p class="quiet found" role="status">
            {plural(value.total, 'service')} {value.total === 1 ? 'matches' : 'match'}.{' '}
            <Link class="inline" href={pathWith(query, Object.fromEntries(FILTERS.map((name) => [name, ''])))}>
              Clear the filters
            </Link>
          </p>
        ) : null}
        {value.services.length === 0 ? null : (
          <ServiceTable
            services={value.services}
            question={path}
            sort={sortOf(query)}
            isReversed={query.has('reverse')}
            sortedPath={(sort) => sortedPath(query, sort)}
            nowMs={nowMs}
          />
        )}
        <Pages page={page} pages={Math.ceil(value.total / PAGE)} pathOf={(to) => pathWith(query, { page: `${to}` })} />
      </div>
    </main>
  )
}

export const Pages = ({ page, pages, pathOf }: { page: number; pages: number; pathOf: (page: number) => string }) =>
  page === 1 && pages <= 1 ? null : (
    <p class="more pages num">
      {page > 1 ? <Link href={pathOf(Math.max(1, Math.min(page - 1, pages)))}>Previous</Link> : null}
      <span class="quiet">
        Page {page} of {Math.max(1, pages)}
      </span>
      {page < pages ? <Link href={pathOf(page + 1)}>Next</Link> : null}
    </p>
  )

const Filters = ({ query, overview }: { query: URLSearchParams; overview: Overview }) => {
  const chip = (name: string, value: string, text: string, count: number) => (
    <Link
      key={text}
      class="chip"
      href={pathWith(query, { [name]: query.get(name) === value ? '' : value })}
      aria-current={query.get(name) === value ? 'true' : undefined}
    >
      {text} <span class="num">{count.toLocaleString('en-US')}</span>
    </Link>
  )
  const select = (name: string, label: string, values: readonly string[], textOf = (value: string) => value) => {
    const chosen = query.get(name) ?? ''
    return (
      <select
        aria-label={label}
        value={chosen}
        onChange={({ currentTarget }) => navigate(pathWith(query, { [name]: currentTarget.value }))}
      >
        {[...new Set(['', ...values, chosen])].map((value) => (
          <option key={value} value={value}>
            {value === '' ? `Any ${label.toLowerCase()}` : textOf(value)}
          </option>
        ))}
      </select>
    )
  }
  return (
    <search class="filters" aria-label="Filters">
      <div class="chips">
        {STATUSES.map((status) => chip('status', status, status, overview[status]))}
        {chip('flapping', 'true', 'flapping', overview.flapping)}
      </div>
      <input
        type="search"
        aria-label="Filter services"
        placeholder="Filter by name"
        value={query.get('q') ?? ''}
        onInput={({ currentTarget }) => navigate(pathWith(query, { q: currentTarget.value }), { replace: true })}
      />
      {select('developer', 'Owner', overview.owners, ownerName)}
      {select('version', 'Version', overview.versions)}
      {select('protocol', 'Protocol', overview.protocols)}
      <select
        class="narrow"
        aria-label="Order"
        value={sortOf(query)}
        onChange={({ currentTarget }) => navigate(pathWith(query, { sort: currentTarget.value, reverse: '' }))}
      >
        {COLUMNS.map(([order, title]) => (
          <option key={order} value={order}>
            {order === 'worst' ? 'Worst first' : `By ${order === 'name' ? order : title.toLowerCase().split(',')[0]}`}
          </option>
        ))}
      </select>
    </search>
  )
}

const FirstService = () => (
  <Section title="Create a service">
    <p>A service has one owner and any number of instances. The first command prints the secret that starts them.</p>
    <Copy label="create" text={`rollcall service create checkout --registry ${NODE_URL}`} />
    <Copy
      label="run"
      text={`ROLLCALL_SERVICE=SECRET rollcall run --registry ${NODE_URL} --url http://localhost:5000 -- node server.js`}
    />
  </Section>
)
