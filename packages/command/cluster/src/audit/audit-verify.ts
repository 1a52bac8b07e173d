import { RollcallClient, RollcallError } from '@rollcall/client'
import { type Connection, checkRegistries, howToName, type Invocation } from '@rollcall/connection'
import { collect, EXIT, type Terminal, table, UsageError } from '@rollcall/terminal'
import { type Command, InvalidArgumentError } from 'commander'
import { gapOfChanges } from '../logs/changes.ts'
import type { ChainResult } from './verify.ts'
import type { Place, Witnesses } from './witnesses.ts'

interface Options {
  readonly node?: readonly string[]
  readonly allNodes?: boolean
  readonly since?: number
}

interface Outcome extends Place {
  readonly verdict?: ChainResult
  readonly error?: RollcallError
  /** Why the chain could not be verified, with the remedies. */
  readonly advice: readonly string[]
}

/** Timeout per request. The node verifies its whole chain to answer. */
const TIMEOUT_MS = 120_000

/**
 * `rollcall audit verify`: recomputes every hash of a node's audit chain and compares the chain with the heads that
 * other nodes remember (A1). Exits with 0 only if every chain is valid and witnessed.
 */
export const auditVerify = (command: Command) => {
  command
    .description('verify the audit chain of a node against the heads that other nodes remember')
    .option('--node <url>', 'URL of a node to verify (default: the registry); repeatable', collect)
    .option('--all-nodes', 'verify every node of the cluster')
    .option('--since <time>', 'accept a break before this time, such as a restore: 2027-01-31T12:00:00Z', parseTime)
  return async ({ terminal, connection }: Invocation, options: Options): Promise<number> => {
    const outcomes = await verifyChains(terminal, connection, options)
    print(terminal, outcomes)
    return exitOf(outcomes)
  }
}

const verifyChains = async (
  terminal: Terminal,
  connection: Connection,
  options: Options,
): Promise<readonly Outcome[]> => {
  const { urls } = connection.registries
  const named = options.node === undefined ? [] : checkRegistries({ urls: options.node, source: '--node' }).urls
  if (options.allNodes === true && named.length > 0) {
    throw new UsageError('--node and --all-nodes cannot be combined.')
  }
  // Imported on demand: other commands start faster without the core.
  const { verifyNode } = await import('./verify.ts')
  const { collectWitnesses } = await import('./witnesses.ts')
  const trimmed = [...new Set([...named, ...urls])]
  // The user has named the URLs of --node too, so they get what --registry would. Announced ones get nothing.
  const clientOf = (some: readonly string[], limits = {}): RollcallClient => {
    const isOfOption = some.every((url) => named.includes(url) && !urls.includes(url))
    const options = (isOfOption ? connection.at(some) : connection).clientOptions(some)
    return new RollcallClient({ ...options, ...limits })
  }
  const cluster = await terminal.progress(
    'collecting remembered heads',
    collectWitnesses(clientOf, trimmed, (all) => howToName(connection, all)),
  )
  const chosen =
    options.allNodes === true ? cluster.places : placesOf(trimmed.slice(0, named.length || 1), cluster.places)
  const outcomes: Outcome[] = []
  for (const place of chosen) {
    const client = clientOf([place.url], { attemptTimeoutMs: TIMEOUT_MS, deadlineMs: TIMEOUT_MS })
    let followed = 0
    const verified = settled(
      verifyNode(client, { ...cluster, sinceMs: options.since ?? 0 }, (upTo) => {
        followed = upTo
      }),
    )
    const words = (): string => `verifying the chain of ${place.node}: ${followed} links`
    const outcome = { ...place, ...(await terminal.progress(words, verified)) }
    outcomes.push({ ...outcome, advice: adviceFor(outcome, cluster) })
  }
  return outcomes
}

const parseTime = (text: string): number => {
  const ms = /^\d{4}-\d\d-\d\d/.test(text) ? Date.parse(text) : Number.NaN
  if (Number.isNaN(ms)) throw new InvalidArgumentError('Expected a time such as 2027-01-31T12:00:00Z.')
  return ms
}

const placesOf = (urls: readonly string[], known: readonly Place[]): readonly Place[] =>
  urls.map((url) => known.find((place) => place.url === url) ?? { node: url, url })

const settled = async (work: Promise<ChainResult>): Promise<Pick<Outcome, 'verdict' | 'error'>> => {
  try {
    return { verdict: await work }
  } catch (error) {
    if (error instanceof RollcallError) return { error }
    throw error
  }
}

const adviceFor = ({ url, verdict }: Omit<Outcome, 'advice'>, cluster: Witnesses): readonly string[] => {
  if (verdict?.afterMs !== undefined)
    return [
      `if you have restored it or replaced its disk, pass --since ${new Date(verdict.afterMs + 1).toISOString()} from now on`,
    ]
  if (verdict !== undefined) return verdict.result === 'tail_unwitnessed' ? cluster.adviceOf(verdict.nodeId) : []
  const obstacle = cluster.obstacleAt(url)
  return obstacle === undefined ? [] : [obstacle]
}

const resultOf = ({ verdict, error }: Outcome): string => verdict?.result ?? error?.code ?? 'failed'

const exitOf = (outcomes: readonly Outcome[]): number => {
  if (outcomes.some(({ verdict }) => verdict !== undefined && verdict.result !== 'ok')) return EXIT.failed
  return outcomes.every(({ verdict }) => verdict !== undefined) ? EXIT.ok : EXIT.unreachable
}

const print = (terminal: Terminal, outcomes: readonly Outcome[]): void => {
  const worst =
    outcomes.find((one) => one.verdict?.result === 'broken') ?? outcomes.find((one) => resultOf(one) !== 'ok')
  const { style } = terminal
  const gaps = [
    ...new Map(outcomes.flatMap(({ verdict }) => verdict?.gaps ?? []).map((gap) => [gap.node_id, gap])).values(),
  ]
  const painted = (result: string): string =>
    result === 'ok' ? style.green(result) : result === 'tail_unwitnessed' ? style.yellow(result) : style.red(result)
  terminal.result({
    json: {
      ok: worst === undefined,
      ...(worst === undefined ? { result: 'ok' } : brief(worst)),
      ...(gaps.length > 0 && { gaps }),
      nodes: outcomes.map((one) => ({
        node: one.node,
        url: one.url,
        ...brief(one),
        ...details(one),
        ...(one.advice.length > 0 && { advice: one.advice }),
      })),
    },
    quiet: outcomes.map(resultOf),
    human: [
      ...table(
        ['NODE', 'RESULT', 'LINKS', 'FIRST BROKEN', 'WITNESSES', 'SELF-REPORTED', 'URL'],
        outcomes.map((one) => [
          one.node,
          painted(resultOf(one)),
          one.verdict === undefined ? '-' : String(one.verdict.length),
          String(one.verdict?.firstBrokenId ?? '-'),
          one.verdict?.witnesses.join(', ') || '-',
          one.verdict?.selfReported ?? '-',
          one.url,
        ]),
      ),
      ...outcomes.flatMap((one) => [...reasonLine(one), ...one.advice.map((line) => `  ${line}`)]),
      ...gaps.map((gap) => `gap: ${gapOfChanges(gap)}`),
    ],
  })
}

const reasonLine = ({ node, verdict, error }: Outcome): readonly string[] => {
  if (error !== undefined) return [`${node}: ${error.message}`]
  if (verdict?.reason === undefined) return []
  const where = verdict.firstBrokenId === undefined ? '' : `link ${verdict.firstBrokenId}: `
  return [`${node}: ${where}${verdict.reason}`]
}

const brief = (one: Outcome) => ({
  result: resultOf(one),
  ...(one.verdict?.firstBrokenId === undefined ? {} : { first_broken_id: one.verdict.firstBrokenId }),
  ...(one.verdict?.reason === undefined ? {} : { reason: one.verdict.reason }),
  ...(one.error === undefined ? {} : { reason: one.error.message }),
})

const details = ({ verdict }: Outcome) =>
  verdict === undefined
    ? {}
    : {
        node_id: verdict.nodeId,
        length: verdict.length,
        oldest: verdict.oldest,
        witnesses: verdict.witnesses,
        node_says: verdict.selfReported,
      }
