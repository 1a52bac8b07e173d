/** Queries the nodes for the status of entities and prints it as a table. */
import { fitted, terminalLine, terminalText } from '@rollcall/terminal'

const REQUEST_TIMEOUT_MS = 900
const DEFAULT_COLUMNS = 120
const DEFAULT_ROWS = 40

export type Reported = {
  name: string
  status: string
  state?: string
  hasTools?: boolean
  isHealthy?: boolean
  isWatched?: boolean
  failure?: string
  /** Time of its last heartbeat or goodbye. */
  heardAtMs?: number
}

/** Status of each entity by id, as reported by one node, and the node's view of convergence. */
export type NodeReport = {
  /** At most 100. */
  entities: ReadonlyMap<string, Reported>
  counts: Counts
  converged: boolean
  reasons: readonly string[]
  /** What its search model does, if it has one. */
  model?: string | undefined
}

/** Number of entities by status. */
type Counts = { active: number; inactive: number }

/** Queries one node. Resolves with undefined if it does not respond. */
export async function fetchReport(url: string): Promise<NodeReport | undefined> {
  try {
    const [search, cluster] = await Promise.all([
      fetchJson(`${url}/v1/search?status=any&limit=100`),
      fetchJson(`${url}/v1/cluster`),
    ])
    return toReport(search, cluster)
  } catch (error) {
    // Expected while a node is starting, stopping or dead; its column then shows `?`.
    if (error instanceof Error) return undefined
    throw error
  }
}

async function fetchJson(url: string): Promise<Record<string, unknown>> {
  const response = await fetch(url, { signal: AbortSignal.timeout(REQUEST_TIMEOUT_MS) })
  if (!response.ok) throw new Error(`${url} returned status ${response.status}`)
  const body: unknown = await response.json()
  if (!isObject(body)) throw new Error(`${url} did not return a JSON object`)
  return body
}

const isObject = (value: unknown): value is Record<string, unknown> =>
  typeof value === 'object' && value !== null && !Array.isArray(value)

function toReport(search: Record<string, unknown>, cluster: Record<string, unknown>): NodeReport {
  const results = Array.isArray(search.results) ? search.results.filter(isObject) : []
  const reasons = Array.isArray(cluster.reasons) ? cluster.reasons.map(String) : []
  const entities = new Map(
    results.map(
      ({ entity_id, name, status, suspect, tools_count: tools, state, cause, observed_by, last_heartbeat }) => [
        String(entity_id),
        {
          name: String(name),
          status: suspect === true ? 'suspect' : String(status),
          state: String(state).replace('_', ' '),
          hasTools: Number(tools) > 0,
          isHealthy: state === 'healthy',
          isWatched: observed_by !== undefined,
          ...(typeof last_heartbeat === 'string' && { heardAtMs: Date.parse(last_heartbeat) }),
          ...((state === 'failed' || state === 'starting') && typeof cause === 'string' && { failure: cause }),
        },
      ],
    ),
  )
  const nodes = Array.isArray(cluster.nodes) ? cluster.nodes.filter(isObject) : []
  const warnings = Array.isArray(cluster.warnings)
    ? cluster.warnings.filter(isObject).map(({ text }) => String(text))
    : []
  const counts = nodes.find(({ self }) => self === true)?.entities
  const count = (status: string): number => (isObject(counts) ? Number(counts[status]) : 0)
  return {
    entities,
    counts: { active: count('active'), inactive: count('inactive') },
    // Each side of a split has converged.
    converged: cluster.healthy === true,
    reasons: [...reasons, ...(cluster.whole === false ? ['some nodes do not hear each other'] : []), ...warnings],
    model: modelLine(cluster),
  }
}

function modelLine({ search_model: model, warnings }: Record<string, unknown>): string | undefined {
  if (!isObject(model)) return undefined
  const problem = [warnings]
    .flat()
    .filter(isObject)
    .find(({ kind }) => kind === 'model_unused')
  return problem === undefined ? `search model: ${model.fingerprint ? 'ready' : model.progress}` : String(problem.text)
}

export const isOfThisStart = ({ heardAtMs = 0 }: Reported, startedAtMs: number): boolean => heardAtMs >= startedAtMs

/** Each start of the shop makes new instances, so those that earlier starts have stopped would fill the table. */
export const withoutEarlier = (report: NodeReport, startedAtMs: number): NodeReport => {
  const entities = new Map(
    [...report.entities].filter(([, one]) => one.state !== 'stopped' || isOfThisStart(one, startedAtMs)),
  )
  const inactive = report.counts.inactive - (report.entities.size - entities.size)
  return { ...report, entities, counts: { ...report.counts, inactive } }
}

/** Returns true if every node reports that it has the same entries as the others. */
export const haveConverged = (reports: readonly (NodeReport | undefined)[]): boolean =>
  reports.every((report) => report?.converged === true)

interface TableOptions {
  readonly rowsMax?: number
  readonly isJoining?: boolean
  /** Some of the servers are still starting. */
  readonly isWaiting?: boolean
}

/**
 * Formats the table: one row per entity, one column per node, and a last line about convergence. Of more entities than
 * `rowsMax`, it shows those that are not active everywhere first, and counts the rest.
 */
export function tableLines(
  nodes: readonly string[],
  reports: readonly (NodeReport | undefined)[],
  { rowsMax = Number.POSITIVE_INFINITY, isJoining = false, isWaiting = false }: TableOptions = {},
): string[] {
  const names = new Map<string, string>()
  for (const report of reports) for (const [id, { name }] of report?.entities ?? []) names.set(id, name)
  const ids = [...names].sort(([, a], [, b]) => a.localeCompare(b, undefined, { numeric: true })).map(([id]) => id)
  const rowOf = (id: string): string[] => [
    names.get(id) ?? '',
    shortId(id),
    ...reports.map((report) => cell(report, id)),
  ]
  const total = Math.max(ids.length, ...reports.map((report) => sum(report?.counts)))
  const table = [
    ['service', 'instance', ...nodes],
    ...(total > Math.min(ids.length, rowsMax) ? cutRows() : ids.map(rowOf)),
  ]

  function cutRows(): string[][] {
    const isActive = (id: string): boolean =>
      reports.every((report) => report === undefined || report.entities.get(id)?.status === 'active')
    const shown = [...ids.filter((id) => !isActive(id)), ...ids.filter(isActive)].slice(0, rowsMax - 1)
    const rest = reports.map((report) => {
      if (report === undefined) return '?'
      const left = (status: keyof Counts): number =>
        Math.max(0, report.counts[status] - shown.filter((id) => report.entities.get(id)?.status === status).length)
      return `${left('active')} running${left('inactive') === 0 ? '' : `, ${left('inactive')} not`}`
    })
    return [...shown.map(rowOf), [`and ${total - shown.length} more`, '', ...rest]]
  }
  const widths = table[0]?.map((_, column) => Math.max(...table.map((row) => row[column]?.length ?? 0))) ?? []
  const lines = table.map((row) =>
    row
      .map((text, column) => text.padEnd(widths[column] ?? 0))
      .join('  ')
      .trimEnd(),
  )
  return [
    ...lines,
    ...new Set(reports.flatMap((report) => report?.model ?? [])),
    lastLine(reports, isJoining, isWaiting),
  ]
}

const sum = (counts: Counts | undefined): number => (counts === undefined ? 0 : counts.active + counts.inactive)

const shortId = (id: string): string => (id.length > 20 ? `${id.slice(0, 16)}…` : id)

function cell(report: NodeReport | undefined, id: string): string {
  if (report === undefined) return '?'
  const entity = report.entities.get(id)
  return entity?.state ?? entity?.status ?? '–'
}

function lastLine(reports: readonly (NodeReport | undefined)[], isJoining: boolean, isWaiting: boolean): string {
  const silent = reports.filter((report) => report === undefined).length
  if (silent > 0) return `${silent} of ${reports.length} nodes not responding`
  if (haveConverged(reports)) return isWaiting ? 'waiting for the servers …' : 'all nodes have converged'
  if (isJoining) return 'joining …'
  const reasons = new Set(reports.flatMap((report) => report?.reasons ?? []))
  return `nodes have not converged${reasons.size === 0 ? '' : `: ${[...reasons].join('; ')}`}`
}

export type ScreenOutput = { isTTY?: boolean; columns?: number; rows?: number; write: (text: string) => unknown }

/** Prints lines that change: redrawn in place on a terminal, otherwise only the lines that are new. */
export class Screen {
  readonly #out: ScreenOutput
  #lines: readonly string[] = []
  /** Number of terminal rows in use. */
  #height = 0

  constructor(out: ScreenOutput) {
    this.#out = out
  }

  /** Maximum entities in the table. The upper half of a terminal stays free for messages. */
  get rowsMax(): number {
    if (this.#out.isTTY !== true) return Number.POSITIVE_INFINITY
    return Math.max(2, Math.floor((this.#out.rows || DEFAULT_ROWS) / 2) - 2)
  }

  draw(unmasked: readonly string[]): void {
    const lines = unmasked.map(terminalLine)
    const before = this.#lines
    this.#lines = lines
    if (this.#out.isTTY === true) {
      this.#redraw('')
      return
    }
    const fresh = lines.filter((line) => !before.includes(line))
    if (fresh.length > 0) this.#out.write(`${fresh.join('\n')}\n`)
  }

  /** Prints a permanent line above the table. */
  print(unmasked: string): void {
    const line = terminalText(unmasked)
    if (this.#out.isTTY === true) this.#redraw(`${line}\n`)
    else this.#out.write(`${line}\n`)
  }

  /** Erases the table, then writes `above` and the table. */
  #redraw(above: string): void {
    // Return to the first column: the terminal echoes Ctrl-C as `^C`.
    const erase = this.#height === 0 ? '' : `\r\u001b[${this.#height}A\u001b[J`
    const shown = this.#fit(this.#lines)
    this.#height = shown.length
    this.#out.write(`${erase}${above}${shown.map((line) => `${line}\n`).join('')}`)
  }

  /** Truncates the lines to the size of the terminal: wrapped or scrolled lines cannot be erased. */
  #fit(lines: readonly string[]): readonly string[] {
    // A terminal of unknown size reports 0.
    const columns = this.#out.columns || DEFAULT_COLUMNS
    const rows = this.#out.rows || DEFAULT_ROWS
    const cut = lines.map((line) => fitted(line, columns - 1))
    if (cut.length < rows) return cut
    return [...cut.slice(0, rows - 3), `… ${cut.length - rows + 2} more lines`, ...cut.slice(-1)]
  }
}
