/** Revokes a token of the cluster, and deals with its instances. Their heartbeats need no token, so they would go on getting requests. */
import type { ConfirmationJson } from '@rollcall/answers'
import { pause, RollcallError, systemClock } from '@rollcall/client'
import {
  adminClient,
  type Connection,
  type DataOptions,
  requireDone,
  riskOfLoss,
  type StrictOptions,
  spreadJson,
} from '@rollcall/connection'
import { CLUSTER_TOKEN_PREFIX, parseEntityId } from '@rollcall/protocol'
import { answerTo, CommandError, counted, EXIT, type Terminal, table } from '@rollcall/terminal'
import { decideAll } from '../decisions/decide.ts'
import { type ChangePage, fullName, gapOfChanges, readChanges } from '../logs/changes.ts'
import { clusterTokenId, listClusterTokens, liveChildrenIn, type Revocation, revokeAnyhow } from './cluster-tokens.ts'

export interface RevokeOptions extends DataOptions, StrictOptions {
  readonly removeInstances?: true
  readonly keepInstances?: true
}

interface Found extends ChangePage {
  /** Why no list could be had. */
  readonly problem?: string
}

interface Job extends Revocation {
  readonly terminal: Terminal
  readonly connection: Connection
  readonly options: RevokeOptions
  readonly id: string
}

const SHOWN_MAX = 20
const NONE: Found = { changes: [], has_more: false, unanswered: [], gaps: [] }

/** @param text the id of the token, or the token itself. */
export const revokeWithInstances = async (
  terminal: Terminal,
  connection: Connection,
  text: string,
  options: RevokeOptions,
): Promise<number> => {
  const id = clusterTokenId(text)
  const children = await childrenOf(connection, options, text)
  if (children.length > 0) terminal.warn(`this also ends ${counted(children.length, 'token')} that ${id} has created`)
  const job = { terminal, connection, options, id, ...(await revokeAnyhow(terminal, connection, options, text)) }
  const found = await terminal.progress('finding its instances', instancesOf(job))
  const entries = found.changes.map((one) => ({ entity_id: one.subject, name: fullName(one), registered_at: one.at }))
  const rows = entries.slice(0, SHOWN_MAX).map(({ name, entity_id, registered_at }) => [name, entity_id, registered_at])
  const count = `${found.has_more ? 'at least ' : ''}${counted(entries.length, 'instance')}`
  if (!terminal.json && !terminal.quiet) {
    const listing = rows.length === 0 ? [] : [`it registered ${count}:`, ...table(['NAME', 'ID', 'REGISTERED'], rows)]
    for (const line of [...riskOfLoss(job.spread), `revoked ${id}`, ...listing]) terminal.line(line)
  }
  const choice = await choiceOf(job, entries.length > 0)
  const removes = choice === 'remove' && entries.length > 0
  const { removed, last, spread } = removes
    ? await removeAll(job, found)
    : { removed: 0, last: found, spread: job.spread }
  const doubts = doubtsIn(last)
  terminal.result({
    json: {
      id,
      revoked: true,
      ...(children.length > 0 && { children }),
      entries,
      removed,
      complete: doubts.length === 0 && !job.hasInstances,
      unanswered: last.unanswered,
      gaps: last.gaps,
      ...spreadJson(spread),
    },
    quiet: [id],
    human: removes ? [deedOn(job, counted(removed, 'instance'))] : [],
  })
  // A revocation that most nodes lack matters more than what is left of its instances.
  if (riskOfLoss(spread).length > 0) requireDone(terminal, options, { spread })
  if (choice !== 'keep')
    requireNoneLeft(job, job.hasInstances ? 'instances' : entries.length > 0 && !removes ? count : undefined, doubts)
  requireDone(terminal, options, { spread })
  if (job.hasInstances) terminal.warn('the token has registered instances, which only an admin can list')
  for (const doubt of doubts) terminal.warn(`the token may have registered further instances: ${doubt}`)
  return EXIT.ok
}

/** Returns the ids of the valid children. Nothing may stop a revocation, so it returns none if it cannot list them. */
const childrenOf = async (connection: Connection, options: DataOptions, text: string): Promise<readonly string[]> => {
  const id = clusterTokenId(text)
  const asker = text.startsWith(CLUSTER_TOKEN_PREFIX) ? connection.with({ token: text }) : connection
  const [listed] = await Promise.allSettled([listClusterTokens(asker, options)])
  return listed.status === 'fulfilled' ? liveChildrenIn(listed.value, id, Date.now()).map((child) => child.id) : []
}

/** Undefined if the user has not said it. */
const choiceOf = async ({ terminal, options, by }: Job, hasAny: boolean): Promise<'remove' | 'keep' | undefined> => {
  if (options.removeInstances) return 'remove'
  if (options.keepInstances) return 'keep'
  const question = `${by === undefined ? 'Remove them' : 'Take them out of routing'}? [y/n] `
  const answer = (hasAny && (await answerTo(terminal, question))) || ''
  if (/^y(?:es)?$/i.test(answer)) return 'remove'
  return /^no?$/i.test(answer) ? 'keep' : undefined
}

const deedOn = ({ by }: Job, instances: string): string =>
  by === undefined ? `removed ${instances}` : `took ${instances} out of routing`

/** @param left the instances that stay, in words. @throws CommandError if some stay, or may. */
const requireNoneLeft = ({ id, by, options }: Job, left: string | undefined, doubts: readonly string[]): void => {
  const again = `\`rollcall token revoke ${id} --remove-instances${options.data ? ` --data ${options.data}` : ''}\``
  const who = by === 'itself' ? 'An admin can run' : 'Run'
  if (left !== undefined)
    throw new CommandError({
      code: 'instances_left',
      exit: EXIT.failed,
      message: `${left} that it registered can still get requests${doubts.length > 0 ? `, and there may be more: ${doubts.join('; ')}` : ''}`,
      remedy: `${who} ${again}, or else say --keep-instances.`,
    })
  if (doubts.length > 0 && options.strict !== false)
    throw new CommandError({
      code: 'unconfirmed',
      exit: EXIT.unreachable,
      message: `the token may have registered further instances, which can still get requests: ${doubts.join('; ')}`,
      remedy: `${who} ${again} when all nodes answer. If a log is gone, look for such instances with \`rollcall ls\`, and end them with \`rollcall remove\`.`,
    })
}

const doubtsIn = ({ problem, has_more: hasMore, unanswered, gaps }: Found): readonly string[] => [
  ...(problem === undefined ? [] : [problem]),
  ...(unanswered.length === 0 ? [] : [`no answer from ${unanswered.map(({ name }) => name).join(', ')}`]),
  ...gaps.map(gapOfChanges),
  ...(hasMore ? ['not all of the audit log could be read'] : []),
]

/** The token is revoked by now, so a node that cannot tell must not hide that. */
const instancesOf = async ({ connection, id, by, hasInstances }: Job): Promise<Found> => {
  if (by === 'itself')
    return typeof hasInstances === 'boolean'
      ? NONE
      : { ...NONE, problem: 'a node is silent or gone, and only an admin can see which' }
  try {
    const page = await readChanges(connection, { registered_by: `token:${id}`, limit: '1000' }, by)
    // One token can both register an instance and take it over.
    return { ...page, changes: [...new Map(page.changes.map((one) => [one.subject, one])).values()] }
  } catch (error) {
    if (!(error instanceof RollcallError)) throw error
    return { ...NONE, problem: `cannot list them: ${error.message}` }
  }
}

/** Nodes take a moment to apply a removal, and list the entries until then. */
const STALLS_MAX = 10

const removeAll = async (
  job: Job,
  first: Found,
): Promise<{ readonly removed: number; readonly last: Found; readonly spread: ConfirmationJson }> => {
  const removed = new Set<string>()
  const isLeft = ({ subject }: Found['changes'][number]): boolean => !removed.has(subject)
  let spread = job.spread
  job.terminal.ifUnfinished('Its instances may still get requests until you repeat the command.')
  for (let [page, stalls] = [first, 0]; ; page = await instancesOf(job)) {
    const before = removed.size
    const left = page.changes.filter(isLeft).map(({ subject }) => subject)
    if (left.length > 0) {
      const done = await removeSome(job, left)
      for (const id of done.ids) removed.add(id)
      spread = done.spread
    }
    stalls = removed.size === before ? stalls + 1 : 0
    const hasMore = page.has_more || page.changes.some(isLeft)
    if (!hasMore || page.changes.length === 0 || stalls === STALLS_MAX)
      return { removed: removed.size, last: { ...page, has_more: hasMore }, spread }
    await pause(systemClock, 500)
  }
}

/** Without the cluster key, the node finds the instances itself, so that an admin can end only those of a revoked token. */
const removeSome = async (
  job: Job,
  ids: readonly string[],
): Promise<{ readonly ids: readonly string[]; readonly spread: ConfirmationJson }> => {
  const { terminal, connection, options, id, by } = job
  if (by === undefined) {
    const subjects = ids.flatMap((one) => parseEntityId(one) ?? [])
    return {
      ids,
      spread: await decideAll(terminal, connection, options, { kind: 'remove', subjects }, (named) =>
        deedOn(job, named),
      ),
    }
  }
  const answer = await terminal.change(deedOn(job, 'instances'), adminClient(connection, by).unrouteInstances(id, by))
  return { ids: answer.unrouted, spread: answer }
}
