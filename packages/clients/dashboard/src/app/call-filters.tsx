/** The controls above the calls. Each request reads the logs of all nodes, so typing asks nothing until it is submitted. */
import type { JSX, TargetedSubmitEvent } from 'preact'
import { callsPath, FILTERS, SPANS, spanOf } from './call-query.ts'
import { Link, navigate } from './router.tsx'

const LABELS = {
  service: 'Service',
  tool: 'Tool',
  caller: 'Caller',
  outcome: 'Outcome',
  request_id: 'Request id',
} as const

export const CallFilters = ({ query, onRefresh }: { query: URLSearchParams; onRefresh: () => void }): JSX.Element => {
  const onSubmit = (event: TargetedSubmitEvent<HTMLFormElement>): void => {
    event.preventDefault()
    const form = new FormData(event.currentTarget)
    const path = callsPath(Object.fromEntries(FILTERS.map((name) => [name, `${form.get(name)}`.trim()])), query)
    if (path === callsPath({}, query)) onRefresh()
    else navigate(path)
  }
  return (
    <form class="filters" aria-label="Filters" onSubmit={onSubmit}>
      <div class="chips">
        {SPANS.map((span) => (
          <Link
            key={span.key}
            class="chip"
            href={callsPath({ since: span.key }, query)}
            aria-current={span === spanOf(query) ? 'true' : undefined}
          >
            {span.key.replace(/\D/, ' $&')}
          </Link>
        ))}
        {FILTERS.some((name) => query.has(name)) ? (
          <Link class="chip inline" href={callsPath({ since: query.get('since') ?? '' })}>
            Clear the filters
          </Link>
        ) : null}
      </div>
      {FILTERS.map((name) => (
        <input
          key={`${name} ${query.get(name)}`}
          type="search"
          name={name}
          aria-label={LABELS[name]}
          placeholder={LABELS[name]}
          autoComplete="off"
          list={name === 'outcome' ? 'outcomes' : undefined}
          defaultValue={query.get(name) ?? ''}
        />
      ))}
      <datalist id="outcomes">
        {['ok', 'failed', 'refused'].map((kind) => (
          <option key={kind} value={kind} />
        ))}
      </datalist>
      <button type="submit" class="button">
        Update
      </button>
    </form>
  )
}
