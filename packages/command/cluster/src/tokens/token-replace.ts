import { rm } from 'node:fs/promises'
import type { TokenJson } from '@rollcall/answers'
import {
  type Connection,
  clusterKey,
  type Invocation,
  lifetimeMs,
  requireDone,
  rightsOf,
  type StrictOptions,
  tokenIn,
  withDataOptions,
  withStrictOption,
} from '@rollcall/connection'
import { CLUSTER_TOKEN_PREFIX, formatTeamToken, KEPT_CHILDREN_MAX, parseTeamToken } from '@rollcall/protocol'
import {
  CommandError,
  collect,
  counted,
  durationMs,
  EXIT,
  OutputError,
  type Terminal,
  UsageError,
  words,
} from '@rollcall/terminal'
import type { Command } from 'commander'
import { clusterTokenId, listClusterTokens, liveChildrenIn } from './cluster-tokens.ts'
import { keyAdvice, notesOn, type PreparedToken, prepareClusterToken } from './new-token.ts'
import { listTeams, type TeamKeyOptions, teamKey } from './team-keys.ts'

interface Options extends TeamKeyOptions, StrictOptions {
  readonly overlap?: number
  readonly keep?: readonly string[]
  readonly note?: string
  readonly expires?: number
  /** False with --no-key. */
  readonly key?: boolean
}

const OVERLAP_MS = 3_600_000
const OVERLAP_MS_MAX = 365 * 86_400_000

/** `rollcall token replace`: creates the successor of a token, which keeps its rights, instances and connected accounts. */
export const tokenReplace = (
  command: Command,
): ((invocation: Invocation, text: string, options: Options) => Promise<undefined>) => {
  withDataOptions(command.description('replace a token by one with the same rights, instances and connected accounts'))
    .argument('<id>', 'id of a token of the cluster, or the token itself')
    .option('--overlap <time>', 'time for which the old token stays valid, 0 after a leak (default: 1h)', durationMs)
    .option('--expires <time>', 'lifetime, such as 12h or 90d (default: as long as that of the old one)', lifetimeMs)
    .option('--note <text>', 'who or what has the token (default: the note of the old one)')
    .option(
      '--keep <id>',
      'of a parent: keep only these children; repeatable (default: all, and none with --overlap 0)',
      collect,
    )
    .option('--no-key', 'leave out the key of the team, as `team token --no-key` does')
    .option('--from-key <file>', 'key of a team that was created with --from-key')
  withStrictOption(command)
  return async ({ terminal, connection }, given, options) => {
    const { old, children, kept, team, minted, token, overlap, endsAt, grant } = await prepareSuccessor(
      terminal,
      connection,
      given,
      options,
    )
    const json = {
      ...minted,
      token,
      has_key: team !== undefined,
      replaces: old.id,
      replaced_ends_at: endsAt,
      ...(children.length > 0 && { kept_children: kept.map(({ id }) => id) }),
    }
    const print = (): Promise<void> => terminal.secret({ json, quiet: [token], human: [token] })
    // Without an overlap, nothing may end before the successor is saved. With one, the old token bridges a failure, and a token
    // that the cluster then refuses must not get into the file of a watcher, which uses the last one.
    const printsFirst = overlap === 0
    if (printsFirst) {
      await print().catch(async (error: unknown) => {
        if (minted.key_file !== undefined) await rm(minted.key_file)
        throw error instanceof OutputError
          ? new OutputError(terminal.outputFailure.reason, {
              isSecret: true,
              remedy: `Nothing was changed, and ${old.id} still works.`,
            })
          : error
      })
      terminal.changed(`printed the new token ${minted.id}`)
      terminal.ifUnfinished(
        `If \`rollcall token list --cluster\` shows ${minted.id}, it has replaced ${old.id}. If not, ${old.id} still works: delete the new token where you have saved it, and repeat the command.`,
      )
    } else {
      const keyOption = team === undefined && options.key !== false && old.teams.length > 0 ? ' --no-key' : ''
      terminal.ifUnfinished(
        `${keyAdvice(minted)}Nobody has ${minted.id}, and ${old.id} works until ${endsAt}. Run \`rollcall token replace ${minted.id}${keyOption}\` with the same options, or repeat this command if the cluster has no such token.`,
      )
    }
    const spread = await grant()
    if (!printsFirst) await print()
    requireDone(
      terminal,
      options,
      { spread },
      `Until then they refuse the new token. To end ${old.id} there sooner, send this command to one of them with --registry, and use the token that it prints.`,
    )
    const until = minted.expires_at === undefined ? '' : ` until ${minted.expires_at}`
    terminal.note(
      `token ${minted.id} may ${old.scopes.join(', ')}${team ? ` with the key of ${team.team}` : ''}${until}; it is not shown again`,
    )
    for (const note of notesOn(minted)) terminal.note(note)
    if (kept.length > 0) terminal.note(`it keeps ${counted(kept.length, 'token')} that ${old.id} has created`)
    terminal.note(
      `${old.id} ${overlap === 0 ? 'has ended' : `works until ${endsAt}; \`rollcall token revoke ${old.id} --keep-instances\` ends it sooner`}`,
    )
  }
}

interface Successor extends PreparedToken {
  readonly old: TokenJson
  readonly children: readonly TokenJson[]
  /** The children that outlive the old token. */
  readonly kept: readonly TokenJson[]
  /** Set if the text of the successor carries the key of this team. */
  readonly team: { readonly team: string } | undefined
  readonly token: string
  readonly overlap: number
  /** When the old token stops working. */
  readonly endsAt: string
}

/** Changes nothing in the cluster, because the command decides whether to print the successor before or after `grant`. */
const prepareSuccessor = async (
  terminal: Terminal,
  connection: Connection,
  given: string,
  options: Options,
): Promise<Successor> => {
  const { overlap = OVERLAP_MS } = options
  if (overlap > OVERLAP_MS_MAX) throw new UsageError('invalid --overlap: expected at most a year.')
  const text = tokenIn(given, 'token') ?? ''
  await clusterKey(connection, options)
  const all = await listClusterTokens(connection, options)
  const old = findLive(all, clusterTokenId(text))
  const children = liveChildrenIn(all, old.id, Date.now())
  const kept = keptAmong(children, options.keep?.flatMap(words) ?? (overlap === 0 ? [] : undefined))
  if (old.replaced_by !== undefined && options.expires === undefined)
    throw new UsageError(
      'an earlier successor has shortened the life of this token, so pass --expires for the new one.',
    )
  const team = options.key === false ? undefined : await teamKeyOf(connection, options, old, text)
  const oldEndMs = old.expires_at === undefined ? undefined : Date.parse(old.expires_at)
  const endsAtMs = Math.round(Math.min(Date.now() + overlap, oldEndMs ?? Number.POSITIVE_INFINITY))
  const { minted, grant } = await prepareClusterToken(terminal, connection, options, {
    ...rightsOf(old),
    keptChildren: kept.flatMap(({ hash }) => hash ?? []),
    note: options.note ?? old.note,
    lifetimeMs: options.expires ?? (oldEndMs && oldEndMs - Date.parse(old.created_at)),
    replaces: { id: old.id, firstId: old.first_id ?? old.id, endsAtMs },
  })
  if (kept.length < children.length)
    terminal.warn(`${old.id} ends together with ${counted(children.length - kept.length, 'token')} that it has created`)
  const token = team === undefined ? minted.token : formatTeamToken({ token: minted.token, ...team })
  const endsAt = new Date(endsAtMs).toISOString()
  return { old, children, kept, team, minted, token, overlap, endsAt, grant }
}

/** @param named undefined keeps all. */
const keptAmong = (children: readonly TokenJson[], named: readonly string[] | undefined): readonly TokenJson[] => {
  const unknown = named?.find((id) => !children.some((child) => child.id === id))
  if (unknown !== undefined)
    throw new UsageError(`${unknown} is no valid child of this token; \`rollcall token list\` shows them.`)
  const kept = children.filter(({ id }) => named?.includes(id) ?? true)
  if (kept.length > KEPT_CHILDREN_MAX)
    throw new UsageError(`a successor keeps at most ${KEPT_CHILDREN_MAX} children; name them with --keep.`)
  return kept
}

/** Watchers delete the accounts of a token that has ended, so there is nothing left to keep. */
const findLive = (all: readonly TokenJson[], id: string): TokenJson => {
  const token = all.find((one) => one.id === id)
  const refuse = (code: string, exit: number, message: string): never => {
    throw new CommandError({ code, exit, message })
  }
  if (token === undefined)
    return refuse(
      'not_found',
      EXIT.notFound,
      `the cluster has no token ${id}, or it is revoked; see \`rollcall token list\``,
    )
  if (token.parent !== undefined)
    return refuse(
      'conflict',
      EXIT.rejected,
      `the token ${id} is a child of ${token.parent}, and gets no successor; create a new token`,
    )
  if (all.some((one) => one.id === token.replaced_by))
    return refuse(
      'conflict',
      EXIT.rejected,
      `the token ${id} has a successor already; replace that one, ${token.replaced_by}`,
    )
  if (Date.parse(token.expires_at ?? '') <= Date.now())
    return refuse(
      'conflict',
      EXIT.rejected,
      `the token ${id} has expired, and its accounts with it; create a new token`,
    )
  return token
}

/** Nodes cannot tell whether a token came with the key of its team. Its text can, and otherwise `team token` sets the default. */
const teamKeyOf = async (
  connection: Connection,
  options: Options,
  { scopes, teams: [first, ...others] }: TokenJson,
  text: string,
): Promise<{ readonly team: string; readonly seed: Uint8Array } | undefined> => {
  const parsed = parseTeamToken(text)
  if (text.startsWith(CLUSTER_TOKEN_PREFIX))
    return parsed.ok && parsed.value ? { team: parsed.value.team, seed: parsed.value.seed } : undefined
  if (first === undefined || others.length > 0 || !scopes.includes('register')) return undefined
  const team = (await listTeams(connection)).find(({ developer_id }) => developer_id === first.developer_id)?.name
  if (team === undefined) return undefined
  const { id, seed } = await teamKey(connection, team, options)
  if (id === first.developer_id) return { team, seed }
  throw new UsageError(`the key of the team ${team} is unknown here: pass the whole old token, --from-key or --no-key.`)
}
