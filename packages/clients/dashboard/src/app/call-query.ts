/** Converts between the URL of the page of calls and the requests for it. */

/** Parameters of the URL, which the API takes as they are. */
export const FILTERS = ['service', 'tool', 'caller', 'outcome', 'request_id'] as const

export interface Span {
  /** Value of the parameter `since`. */
  readonly key: string
  readonly text: string
  readonly seconds: number
}

const DAY: Span = { key: '24h', text: '24 hours', seconds: 86_400 }
/** A node keeps its calls for 90 days. */
export const SPANS: readonly Span[] = [
  { key: '1h', text: 'hour', seconds: 3_600 },
  DAY,
  ...[7, 30, 90].map((days) => ({ key: `${days}d`, text: `${days} days`, seconds: days * DAY.seconds })),
]

export const spanOf = (query: URLSearchParams): Span => SPANS.find(({ key }) => key === query.get('since')) ?? DAY

/** Returns the URL of the page with some parameters changed. An empty value removes one. */
export const callsPath = (changes: Readonly<Record<string, string>>, old = new URLSearchParams()): string => {
  const entries = Object.entries({ ...Object.fromEntries(old), ...changes }).filter(([, value]) => value !== '')
  return entries.length === 0 ? '/calls' : `/calls?${new URLSearchParams(entries)}`
}

export const apiQuery = (query: URLSearchParams): URLSearchParams =>
  new URLSearchParams([
    ...[...query].filter(([name]) => FILTERS.some((one) => one === name)),
    ['since_seconds', `${spanOf(query).seconds}`],
  ])
