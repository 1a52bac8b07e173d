/** Converts between the URL of the list of services and the request for it. */

export const PAGE = 50

/** Columns, each with the order of the API that sorts it. */
export const COLUMNS = [
  ['name', 'Service'],
  ['worst', 'State'],
  ['healthy', 'Instances'],
  ['owner', 'Team'],
  ['version', 'Versions'],
  ['protocol', 'Protocol'],
  ['uptime', 'Uptime'],
] as const

/** Whoever names a service wants to find it, also if it is idle. */
const NAMING = ['q', 'name', 'developer'] as const
/** For these the node reads every service, as it does for the choices that the page offers. */
const COSTLY = ['flapping', 'protocol', 'version'] as const
/** Parameters of the URL, which the API takes as they are. */
export const FILTERS = [...NAMING, ...COSTLY, 'state', 'status', 'idle', 'callable'] as const

/** Returns the URL of the list with some parameters changed, on its first page. */
export const pathWith = (old: URLSearchParams, changes: Readonly<Record<string, string>>): string => {
  const query = new URLSearchParams(old)
  for (const [name, value] of Object.entries({ page: '', ...changes })) {
    if (value === '') query.delete(name)
    else query.set(name, value)
  }
  return query.size === 0 ? '/services' : `/services?${query}`
}

export const pageOf = (query: URLSearchParams): number => Math.max(1, Number.parseInt(query.get('page') ?? '', 10) || 1)

export const sortOf = (query: URLSearchParams): string =>
  COLUMNS.find(([order]) => order === query.get('sort'))?.[0] ?? 'worst'

/** Returns the URL that sorts by a column, or reverses the order if it does so already. */
export const sortedPath = (query: URLSearchParams, sort: string): string =>
  pathWith(query, {
    sort: sort === 'worst' ? '' : sort,
    reverse: sort === sortOf(query) && !query.has('reverse') ? 'true' : '',
  })

export const hasMoreFilters = (query: URLSearchParams): boolean => ['more', ...COSTLY].some((name) => query.has(name))

export const listQuery = (query: URLSearchParams): URLSearchParams => {
  const asked = new URLSearchParams({ sort: sortOf(query), limit: `${PAGE}`, offset: `${PAGE * (pageOf(query) - 1)}` })
  if (!NAMING.some((name) => query.has(name))) asked.set('idle', 'false')
  if (hasMoreFilters(query)) asked.set('overview', 'true')
  for (const name of [...FILTERS, 'reverse']) if (query.has(name)) asked.set(name, query.get(name) ?? '')
  return asked
}
