/** Formats the summary of the log of calls. */
import type { CallSummaryJson } from '@rollcall/answers'
import { table } from '@rollcall/terminal'

/** A node sends no more of each list. */
const GROUPS_MAX = 200

export const summaryLines = ({ services, instances = [], uncalled, complete }: CallSummaryJson): readonly string[] => [
  ...section(
    ['SERVICE', 'CALLS', 'FAILED', 'REFUSED'],
    services.map(({ service, calls, failed, refused = 0 }) => [service, `${calls}`, `${failed}`, `${refused}`]),
  ),
  ...section(
    ['SERVICE', 'INSTANCE', 'CALLS', 'FAILED', 'MEAN', 'LONGEST'],
    instances.map((one) => [
      one.service,
      one.name,
      `${one.calls}`,
      `${one.failed}`,
      `${one.mean_ms} ms`,
      `${one.max_ms} ms`,
    ]),
  ),
  ...(services.length === 0 ? ['no calls that you may see'] : []),
  ...(complete ? [] : ['the counts are too low, because a node could not read all calls in time; shorten --since']),
  ...(uncalled === undefined ? [] : uncalledLines(uncalled)),
]

const section = (heading: readonly string[], rows: readonly (readonly string[])[]): readonly string[] => {
  const cut =
    rows.length < GROUPS_MAX ? [] : [`these are the ${GROUPS_MAX} with the most calls; pass --service for others`]
  return rows.length === 0 ? [] : [...table(heading, rows), ...cut, '']
}

const uncalledLines = ({ services, since, complete }: Required<CallSummaryJson>['uncalled']): readonly string[] => [
  `callable services with no calls since ${since}${complete ? '' : ', in a log that may be incomplete'}:`,
  ...(services.length === 0 ? ['none'] : services).map((service) => `  ${service}`),
]
