/** The controls above the list of services. */
import type { ServiceList } from './api.ts'
import { Link, navigate } from './router.tsx'
import { COLUMNS, hasMoreFilters, pathWith, sortOf } from './service-query.ts'
import { ownerName, STATES, stateText } from './service-words.ts'

export const Filters = ({ query, list: { states, overview } }: { query: URLSearchParams; list: ServiceList }) => {
  const chip = (name: string, value: string, text: string, count = 0) => {
    const isChosen = query.get(name) === value
    return count === 0 && !isChosen ? null : (
      <Link
        key={text}
        class="chip"
        href={pathWith(query, { status: '', idle: '', [name]: isChosen ? '' : value })}
        aria-current={isChosen ? 'true' : undefined}
      >
        {text} <span class="num">{count.toLocaleString('en-US')}</span>
      </Link>
    )
  }
  const select = (name: string, label: string, values: readonly string[] = [], textOf = (value: string) => value) => {
    const chosen = query.get(name) ?? ''
    return (
      <select
        aria-label={label}
        value={chosen}
        onChange={({ currentTarget }) => navigate(pathWith(query, { more: 'true', [name]: currentTarget.value }))}
      >
        {[...new Set(['', ...values, chosen])].map((value) => (
          <option key={value} value={value}>
            {value === '' ? `Any ${label.toLowerCase()}` : textOf(value)}
          </option>
        ))}
      </select>
    )
  }
  const hasMore = hasMoreFilters(query)
  return (
    <search class="filters" aria-label="Filters">
      <div class="chips">
        {STATES.map((state) => chip('state', state, stateText(state), states?.[state]))}
        {chip('flapping', 'true', 'flapping', overview?.flapping)}
      </div>
      <input
        type="search"
        aria-label="Filter services"
        placeholder="Filter by name or team"
        value={query.get('q') ?? ''}
        onInput={({ currentTarget }) => navigate(pathWith(query, { q: currentTarget.value }), { replace: true })}
      />
      {hasMore ? (
        <>
          {select('developer', 'Team', overview?.owners, ownerName)}
          {select('version', 'Version', overview?.versions)}
          {select('protocol', 'Protocol', overview?.protocols)}
          <select
            class="narrow"
            aria-label="Order"
            value={sortOf(query)}
            onChange={({ currentTarget }) => navigate(pathWith(query, { sort: currentTarget.value, reverse: '' }))}
          >
            {COLUMNS.map(([order, title]) => (
              <option key={order} value={order}>
                {order === 'worst' ? 'Worst first' : `By ${order === 'name' ? order : title.toLowerCase()}`}
              </option>
            ))}
          </select>
        </>
      ) : (
        <Link class="button" href={pathWith(query, { more: 'true' })}>
          More filters
        </Link>
      )}
    </search>
  )
}
