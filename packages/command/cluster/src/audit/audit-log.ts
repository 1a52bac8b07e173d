import { clusterKeyIfAny, type DataOptions, type Invocation, lifetimeMs, withDataOptions } from '@rollcall/connection'
import { count, EXIT, type Terminal } from '@rollcall/terminal'
import { type Command, Option } from 'commander'
import {
  type CallPage,
  type ChangePage,
  gapOfCalls,
  gapOfChanges,
  readCallSummary,
  readCalls,
  readChanges,
  warnOfUnanswered,
} from '../logs/changes.ts'
import { summaryLines } from './call-summary.ts'
import { callInDetail, sentenceOf, sentenceOfCall } from './sentence.ts'

interface Options extends DataOptions {
  readonly service?: string
  /** In milliseconds. */
  readonly since?: number
  readonly limit: number
  readonly calls?: boolean
  readonly caller?: string
  readonly requestId?: string
  readonly summary?: boolean
}

const ofCalls = (flags: string, help: string): Option => new Option(flags, help).implies({ calls: true })

const linesOf = <T extends { readonly at: string }>(newestFirst: readonly T[], inWords: (one: T) => string): string[] =>
  newestFirst.toReversed().map((one) => `${one.at.replace(/\.\d+Z$/, 'Z')}  ${inWords(one)}`)

/** `rollcall audit log`: who changed what, oldest first. Exits with 5 if a node did not answer. */
export const auditLog = (command: Command) => {
  withDataOptions(
    command
      .description('show who changed what, from the logs of all nodes')
      .option('--calls', 'show who called which tool instead')
      .addOption(ofCalls('--caller <who>', "only the calls of this subject, person's name or token's note"))
      .addOption(ofCalls('--request-id <id>', 'only the call with this request id'))
      .addOption(ofCalls('--summary', 'count the calls, and show slow instances and services without calls'))
      .option('--service <name>', 'only changes of this service and its instances, as NAME or TEAM/NAME')
      .option('--since <time>', 'only changes newer than this, such as 2h or 7d', lifetimeMs)
      .option('--limit <n>', 'number of the latest changes to show, at most 1000', count, 100),
  )
  return async ({ terminal, connection }: Invocation, options: Options): Promise<number> => {
    const { service, since, limit, caller, requestId } = options
    await clusterKeyIfAny(connection, options)
    const query = {
      ...(!options.summary && { limit: String(limit) }),
      ...(service !== undefined && { service }),
      ...(caller !== undefined && { caller }),
      ...(requestId !== undefined && { request_id: requestId }),
      ...(since !== undefined && { since_seconds: String(Math.ceil(since / 1_000)) }),
    }
    if (options.summary) {
      const summary = await terminal.progress('asking all nodes', readCallSummary(connection, query))
      const lines = summaryLines(summary)
      terminal.result({ json: summary, quiet: lines, human: lines })
      return reportMissing(terminal, summary, gapOfCalls)
    }
    const page = await terminal.progress<CallPage | ChangePage>(
      'asking all nodes',
      (options.calls ? readCalls : readChanges)(connection, query),
    )
    const lines = 'calls' in page ? linesOf(page.calls, sentenceOfCall) : linesOf(page.changes, sentenceOf)
    // A mistyped name is no error, because the log also has services that are gone.
    const under = options.service === undefined ? '' : ` under the name ${options.service}`
    terminal.result({
      json: page,
      quiet: lines,
      human: 'calls' in page ? linesOf(page.calls, callInDetail) : lines,
      notes: [
        ...(lines.length === 0 ? [options.calls ? `no calls${under} that you may see` : `no changes${under}`] : []),
        ...(page.has_more ? ['older ones are not shown; raise --limit, or pass --service'] : []),
        ...('changes' in page && page.changes.some(({ actor }) => actor === undefined)
          ? ['only its team and admins see who made a change']
          : []),
      ],
    })
    return reportMissing(terminal, page, options.calls ? gapOfCalls : gapOfChanges)
  }
}

/** Returns the exit code. */
const reportMissing = (
  terminal: Terminal,
  { unanswered, gaps }: Pick<CallPage, 'unanswered' | 'gaps'>,
  inWords: typeof gapOfCalls,
): number => {
  warnOfUnanswered(terminal, unanswered)
  for (const gap of gaps) terminal.warn(inWords(gap))
  return unanswered.length === 0 ? EXIT.ok : EXIT.unreachable
}
