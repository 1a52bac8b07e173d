/** All services, worst first. The filters, the order and the page are in the URL. */
import { FirstService, Headline, serviceCount, useServices } from './catalog.tsx'
import { Pages, Problem, useNow } from './parts.tsx'
import { Link, useUrl } from './router.tsx'
import { Filters } from './service-filters.tsx'
import { FILTERS, listQuery, PAGE, pageOf, pathWith } from './service-query.ts'
import { ServiceTable } from './service-table.tsx'
import { plural } from './words.ts'

export const Services = () => {
  const { searchParams: query, pathname } = useUrl()
  // At the former tab Agents, `status` is that of entities.
  if (pathname === '/agents') query.delete('status')
  const nowMs = useNow()
  const asked = listQuery(query)
  const { value, error, path } = useServices(`${asked}`, nowMs)
  const problem = error === undefined ? null : <Problem error={error} />
  if (value === undefined)
    return (
      <main class="single">
        <h1>{error === undefined ? 'Loading…' : 'No answer yet.'}</h1>
        <div>{problem}</div>
      </main>
    )
  if (serviceCount(value) === 0)
    return (
      <main class="single tight">
        <Headline list={value} />
        <div>
          {problem}
          <FirstService />
        </div>
      </main>
    )
  const idle = asked.get('idle') === 'false' ? (value.states?.idle ?? 0) : 0
  return (
    <main class="single tight">
      <Headline list={value} />
      <div>
        <Filters query={query} list={value} />
        {problem}
        {FILTERS.some((name) => query.has(name)) ? <Found query={query} total={value.total} /> : null}
        {value.warnings?.map((text) => (
          <p key={text} class="quiet found">
            The node says: {text}.
          </p>
        ))}
        {value.services.length === 0 ? null : (
          <ServiceTable services={value.services} question={path} query={query} nowMs={nowMs} />
        )}
        <Pages
          page={pageOf(query)}
          pages={Math.ceil(value.total / PAGE)}
          pathOf={(to) => pathWith(query, { page: `${to}` })}
        />
        {idle === 0 ? null : (
          <p class="more quiet">
            <Link class="inline" href={pathWith(new URLSearchParams(), { idle: 'true' })}>
              {plural(idle, 'service')} stopped for more than a day
            </Link>
          </p>
        )}
      </div>
    </main>
  )
}

const Found = ({ query, total }: { query: URLSearchParams; total: number }) => {
  const words = query.get('q')
  const verb = query.get('idle') === 'true' ? 'stopped for more than a day' : total === 1 ? 'matches' : 'match'
  return (
    <p class="quiet found" role="status">
      {plural(total, 'service')} {verb}.{' '}
      <Link class="inline" href={pathWith(query, Object.fromEntries(FILTERS.map((name) => [name, ''])))}>
        Clear the filters
      </Link>{' '}
      {words === null ? null : (
        <Link class="inline" href={`/agents?${new URLSearchParams({ q: words, status: 'any' })}`}>
          Search also tools and tags
        </Link>
      )}
    </p>
  )
}
