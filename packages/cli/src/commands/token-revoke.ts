import { pause, RollcallError, systemClock } from '@rollcall/client'
import { CLUSTER_TOKEN_PREFIX, parseEntityId } from '@rollcall/protocol'
import type { Command } from 'commander'
import { type TokenFileOptions, tokenFile, withTokenFileOptions } from '../credentials/admin-token-file.ts'
import { clusterTokenId, isClusterTokenId, type Revocation, revokeAnyhow } from '../credentials/cluster-tokens.ts'
import { decideAll } from '../credentials/decide.ts'
import { endLogins } from '../login/end-logins.ts'
import { isAffirmed } from '../output/confirm.ts'
import { counted } from '../output/counted.ts'
import {
  requireSafe,
  riskOfLoss,
  type StrictOptions,
  spreadJson,
  warnOfUnconfirmed,
  withStrictOption,
} from '../output/restriction.ts'
import { table } from '../output/table.ts'
import type { Context } from '../program/context.ts'
import { EXIT, LocalError, UsageError } from '../program/failure.ts'
import { type ChangePage, fullName, gapOfChanges, readChanges, warnOfUnanswered } from '../remote/changes.ts'

interface Options extends TokenFileOptions, StrictOptions {
  readonly removeInstances?: true
}

/** `rollcall token revoke`: revokes a token. Nodes reject it from the next request on, and close its streams. */
export const tokenRevoke = (command: Command) => {
  withTokenFileOptions(
    command
      .description(
        'revoke a token, and list the instances that it registered; needs the token itself, an admin or the cluster key',
      )
      .argument(
        '<id>',
        'id of the token, as shown by `token list`, a token of the cluster itself, or ISSUER#SUB to end the logins of a person',
      ),
  ).option(
    '--remove-instances',
    'also remove those instances, which can end their programs; needs the cluster key, and works on a revoked token too',
  )
  withStrictOption(command)
  return async (context: Context, text: string, options: Options): Promise<number | undefined> => {
    const id = text.trim()
    if (id.includes('#')) return endLogins(context, id, options)
    if (options.cluster === true || id.startsWith(CLUSTER_TOKEN_PREFIX) || isClusterTokenId(id))
      return revokeOfCluster(context, id, options)
    if (options.removeInstances)
      throw new UsageError(
        '--remove-instances needs the text or the whole id of a token of the cluster; `rollcall token list --cluster` shows the ids.',
      )
    const file = await tokenFile(context, options)
    const { revokeToken } = await import('@rollcall/node/admin-tokens')
    if (!revokeToken(file, id)) {
      throw new LocalError({
        ok: false,
        code: 'not_found',
        message: `no token ${id} in ${file}; \`rollcall token list --cluster\` shows the ids of the tokens of teams. To end a person's logins, pass ISSUER#SUB`,
      })
    }
    context.result({ json: { id, revoked: true, file }, quiet: [id], human: [`revoked ${id}`] })
    return undefined
  }
}

const SHOWN_MAX = 20
const UNKNOWN: ChangePage = { changes: [], has_more: true, unanswered: [], gaps: [] }

/** Returns the exit code. A revocation succeeds by itself, and a removal only if all nodes have told all entries. */
const revokeOfCluster = async (context: Context, text: string, options: Options): Promise<number> => {
  const id = clusterTokenId(text)
  const { spread, by } = await context
    .progress('revoking', revokeAnyhow(context, options, text))
    .catch((error: unknown): Revocation => {
      const isRepeated = error instanceof RollcallError && error.details?.revoked === true
      if (!isRepeated || !(options.removeInstances || options.strict)) throw error
      return { spread: error.details ?? {} }
    })
  const found = by === 'itself' ? UNKNOWN : await context.progress('finding its instances', entriesOf(context, id, by))
  const entries = found.changes.map((one) => ({ entity_id: one.subject, name: fullName(one), registered_at: one.at }))
  const rows = entries.slice(0, SHOWN_MAX).map(({ name, entity_id, registered_at }) => [name, entity_id, registered_at])
  const count = `${found.has_more ? 'at least ' : ''}${counted(entries.length, 'instance')}`
  if (!context.json && !context.quiet) {
    const listing = rows.length === 0 ? [] : [`it registered ${count}:`, ...table(['NAME', 'ID', 'REGISTERED'], rows)]
    for (const line of [...riskOfLoss(spread), `revoked ${id}`, ...listing]) context.line(line)
  }
  const removes =
    by === undefined && entries.length > 0 && (options.removeInstances || (await isAffirmed(context, 'Remove them?')))
  const { removed, last } = removes ? await removeAll(context, id, found, options) : { removed: 0, last: found }
  const complete = !last.has_more && last.unanswered.length === 0
  const again = `rollcall token revoke ${id} --remove-instances${options.data ? ` --data ${options.data}` : ''}`
  context.result({
    json: {
      id,
      revoked: true,
      entries,
      removed,
      complete,
      unanswered: last.unanswered,
      gaps: last.gaps,
      ...spreadJson(spread),
    },
    quiet: [id],
    human: removes ? [`removed ${counted(removed, 'instance')}`] : [],
    notes:
      removes || entries.length === 0
        ? []
        : [`they stay registered; to remove them${by ? ' with the cluster key' : ''}: ${again}`],
  })
  warnOfUnconfirmed(context, spread)
  warnOfUnanswered(context, last.unanswered)
  for (const gap of last.gaps)
    context.warn(`${gapOfChanges(gap)}; look for further instances of this token with \`rollcall ls\``)
  if (by === 'itself')
    context.note(`instances that it has registered stay; with the cluster key, \`${again}\` removes them`)
  else if (!complete)
    context.warn(
      `the token may have registered further instances; to remove those too, repeat later: ${again}. Those from before the oldest line of the audit log need \`rollcall remove\``,
    )
  requireSafe(options, spread)
  if (options.removeInstances && by !== undefined && (entries.length > 0 || !complete))
    throw new UsageError('the token is revoked, but removing its instances needs the cluster key: pass --data DIR.')
  return complete || !options.removeInstances ? EXIT.ok : EXIT.unreachable
}

/** The token is revoked by now, so a node that cannot tell must not hide that. */
const entriesOf = (context: Context, id: string, token?: string): Promise<ChangePage> =>
  readChanges(context, { registered_by: `token:${id}`, limit: '1000' }, token).then(
    withoutRepeats,
    (error: unknown) => {
      if (!(error instanceof RollcallError)) throw error
      context.warn(`cannot list the instances that the token registered: ${error.message}`)
      return UNKNOWN
    },
  )

/** One token can both register an instance and take it over. */
const withoutRepeats = (page: ChangePage): ChangePage => ({
  ...page,
  changes: [...new Map(page.changes.map((one) => [one.subject, one])).values()],
})

/** Nodes take a moment to apply a removal, and list the entries until then. */
const STALLS_MAX = 10

const removeAll = async (
  context: Context,
  id: string,
  first: ChangePage,
  options: Options,
): Promise<{ readonly removed: number; readonly last: ChangePage }> => {
  const removed = new Set<string>()
  for (let [page, stalls] = [first, 0]; ; page = await entriesOf(context, id)) {
    const subjects = page.changes.flatMap(({ subject }) => (removed.has(subject) ? [] : (parseEntityId(subject) ?? [])))
    await context.progress('removing', decideAll(context, options, { kind: 'remove', subjects }))
    for (const subject of subjects) removed.add(subject)
    stalls = subjects.length === 0 ? stalls + 1 : 0
    if (!page.has_more || page.changes.length === 0 || stalls === STALLS_MAX)
      return { removed: removed.size, last: page }
    await pause(systemClock, 500)
  }
}
