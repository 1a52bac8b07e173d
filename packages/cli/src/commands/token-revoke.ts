import { RollcallError } from '@rollcall/client'
import { CLUSTER_TOKEN_PREFIX, parseEntityId } from '@rollcall/protocol'
import type { Command } from 'commander'
import { type TokenFileOptions, tokenFile, withTokenFileOptions } from '../credentials/admin-token-file.ts'
import { clusterTokenId, isClusterTokenId, revokeClusterToken } from '../credentials/cluster-tokens.ts'
import { decideAll } from '../credentials/decide.ts'
import { isAffirmed } from '../output/confirm.ts'
import { counted } from '../output/counted.ts'
import { table } from '../output/table.ts'
import type { Context } from '../program/context.ts'
import { LocalError, UsageError } from '../program/failure.ts'
import { type ChangePage, fullName, readChanges, warnOfUnanswered } from '../remote/changes.ts'

interface Options extends TokenFileOptions {
  readonly removeEntries?: true
}

/** `rollcall token revoke`: revokes a token. Nodes reject it from the next request on, and close its streams. */
export const tokenRevoke = (command: Command) => {
  withTokenFileOptions(
    command
      .description('revoke a token, and list the entries that it registered')
      .argument('<id>', 'id of the token, as shown by `token list`, or a token of the cluster itself'),
  ).option('--remove-entries', 'also remove those entries, which ends their programs; works on a revoked token too')
  return async (context: Context, text: string, options: Options): Promise<undefined> => {
    const id = text.trim()
    if (options.cluster === true || id.startsWith(CLUSTER_TOKEN_PREFIX) || isClusterTokenId(id))
      return void (await revokeOfCluster(context, clusterTokenId(id), options))
    if (options.removeEntries) throw new UsageError('--remove-entries needs a token of the cluster.')
    const file = await tokenFile(context, options)
    const { revokeToken } = await import('@rollcall/node/admin-tokens')
    if (!revokeToken(file, id)) {
      throw new LocalError({ ok: false, code: 'not_found', message: `no token ${id} in ${file}` })
    }
    context.result({ json: { id, revoked: true, file }, quiet: [id], human: [`revoked ${id}`] })
  }
}

const SHOWN_MAX = 20

const revokeOfCluster = async (context: Context, id: string, options: Options): Promise<void> => {
  await context.progress('revoking', revokeClusterToken(context, options, id)).catch((error: unknown) => {
    if (!(options.removeEntries && error instanceof RollcallError && error.details?.revoked === true)) throw error
  })
  const {
    changes,
    has_more: hasMore,
    unanswered,
  } = await context.progress('finding its entries', entriesOf(context, id))
  const entries = changes.map((change) => ({
    entity_id: change.subject,
    name: fullName(change),
    registered_at: change.at,
  }))
  const rows = entries.slice(0, SHOWN_MAX).map(({ name, entity_id, registered_at }) => [name, entity_id, registered_at])
  const count = `${hasMore ? 'at least ' : ''}${counted(entries.length, 'entry', 'entries')}`
  if (!context.json && !context.quiet) {
    const listing = rows.length === 0 ? [] : [`it registered ${count}:`, ...table(['NAME', 'ID', 'REGISTERED'], rows)]
    for (const line of [`revoked ${id}`, ...listing]) context.line(line)
  }
  warnOfUnanswered(context, unanswered)
  const removes = entries.length > 0 && (options.removeEntries || (await isAffirmed(context, 'Remove them?')))
  const removed = removes ? await removeAll(context, id, options) : 0
  context.result({
    json: { id, revoked: true, entries, removed, unanswered },
    quiet: [id],
    human: removes ? [`removed ${counted(removed, 'entry', 'entries')}`] : [],
    notes:
      removes || entries.length === 0
        ? []
        : [`they stay listed; to remove them: rollcall token revoke ${id} --remove-entries`],
  })
}

/** The token is revoked by now, so a node that cannot tell must not make the command fail. */
const entriesOf = (context: Context, id: string): Promise<ChangePage> =>
  readChanges(context, { registered_by: `token:${id}`, limit: '1000' }).catch((error: unknown) => {
    if (!(error instanceof RollcallError)) throw error
    context.warn(`cannot list the entries that the token registered: ${error.message}`)
    return { changes: [], has_more: false, unanswered: [] }
  })

const removeAll = async (context: Context, id: string, options: Options): Promise<number> => {
  const removed = new Set<string>()
  for (;;) {
    const { changes } = await entriesOf(context, id)
    const subjects = changes.flatMap(({ subject }) => (removed.has(subject) ? [] : (parseEntityId(subject) ?? [])))
    if (subjects.length === 0) return removed.size
    await context.progress('removing', decideAll(context, options, { kind: 'remove', subjects }))
    for (const subject of subjects) removed.add(subject)
  }
}
