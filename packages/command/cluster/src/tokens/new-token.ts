/** Creates a token of the whole cluster, with the cluster key or as the child of a parent. */
import { randomBytes } from 'node:crypto'
import { rm } from 'node:fs/promises'
import type { ConfirmationJson } from '@rollcall/answers'
import { type RollcallClient, RollcallError } from '@rollcall/client'
import { adminClient, type Connection, type DataOptions, rightsOf, warnOfUnconfirmed } from '@rollcall/connection'
import {
  beyondParent,
  CLUSTER_TOKEN_PREFIX,
  cutText,
  type DeveloperId,
  foldHandle,
  formatSelection,
  type Grant,
  hashOfToken,
  LIMITS,
  parseDeveloperId,
  quoteText,
  type Scope,
  SELECTION_LIMITS,
  signChild,
  tokenIdOf,
} from '@rollcall/protocol'
import { type Terminal, UsageError } from '@rollcall/terminal'
import { submitDecision } from '../decisions/decide.ts'
import { keyHolder, withOwnKey } from './cluster-tokens.ts'
import { createParentKey, type Parent } from './parent.ts'
import { warnOfUnmatched } from './unmatched-tools.ts'

const TOKEN_BYTES = 32
const CHILD_LIFETIME_MS = 90 * 86_400_000

/** As `--json` prints it. */
export interface Minted {
  readonly id: string
  readonly token: string
  readonly scopes: readonly Scope[]
  readonly teams: readonly DeveloperId[]
  readonly created_at: string
  readonly expires_at: string | undefined
  readonly note: string
  readonly tools: string | undefined
  /** Of a parent. */
  readonly key_file?: string | undefined
  /** Of a child. */
  readonly parent?: string
}

interface Rights extends Pick<Grant, 'scopes' | 'note' | 'replaces' | 'tools'> {
  /** Handles or ids. */
  readonly teams: readonly string[]
  readonly lifetimeMs: number | undefined
  /** For the successor of a parent: the hashes of the children that stay. */
  readonly keptChildren?: readonly string[]
}

export interface PreparedToken {
  readonly minted: Minted
  /** Makes the cluster accept the token. */
  grant(): Promise<ConfirmationJson>
}

const draftOf = (
  rights: Rights,
  teams: readonly DeveloperId[],
  nowMs: number,
): { readonly minted: Minted; readonly grant: Grant } => {
  const { scopes, lifetimeMs, replaces, tools } = rights
  if (tools !== undefined && teams.length > SELECTION_LIMITS.teamsMax)
    throw new UsageError(`too many teams for a token with --tools (limit ${SELECTION_LIMITS.teamsMax}).`)
  const token = CLUSTER_TOKEN_PREFIX + randomBytes(TOKEN_BYTES).toString('base64url')
  const note = cutText(rights.note, LIMITS.tokenNoteCharsMax)
  const expiresAtMs = lifetimeMs === undefined ? undefined : nowMs + lifetimeMs
  const sha256 = hashOfToken(token)
  return {
    grant: { scopes, teams, expiresAtMs, note, replaces, tools, sha256 },
    minted: {
      id: tokenIdOf(sha256),
      token,
      scopes,
      teams,
      created_at: new Date(nowMs).toISOString(),
      expires_at: expiresAtMs === undefined ? undefined : new Date(expiresAtMs).toISOString(),
      note,
      tools: tools && formatSelection(tools),
    },
  }
}

/** Changes nothing in the cluster. For a parent, it saves the key file, which must not be lost once the token counts. */
export const prepareClusterToken = async (
  terminal: Terminal,
  connection: Connection,
  options: DataOptions,
  rights: Rights,
): Promise<PreparedToken> => {
  const { scopes, tools, replaces, keptChildren = [] } = rights
  const client = await keyHolder(connection, options)
  const teams = await Promise.all(rights.teams.map((team) => teamOf((path) => withOwnKey(client.read(path)), team)))
  await warnOfUnmatched(terminal, client, tools)
  const nowMs = Date.now()
  const { minted, grant } = draftOf(rights, [...new Set(teams)], nowMs)
  const key = scopes.includes('mint') ? await createParentKey(connection, minted.id) : undefined
  const parenthood = key && { publicKey: key.publicKey, keptChildren }
  const submit = (): Promise<ConfirmationJson> =>
    submitDecision(connection, options, { kind: 'grant', subjects: [], grant: { ...grant, parenthood }, nowMs }).catch(
      async (error: unknown) => {
        // The file would be in the way of a repetition.
        if (key !== undefined && error instanceof RollcallError && error.code === 'feature_unavailable')
          await rm(key.path)
        throw error
      },
    )
  const done = replaces ? `replaced the token ${replaces.id} by ${minted.id}` : `created the token ${minted.id}`
  return { minted: { ...minted, key_file: key?.path }, grant: () => terminal.change(done, submit()) }
}

const prepareChild = async (
  terminal: Terminal,
  connection: Connection,
  parent: Parent,
  rights: Rights,
): Promise<PreparedToken> => {
  const { id: parentId, expires_at: parentEnd } = parent.rights
  const client = adminClient(connection, parent.token)
  const teams = await Promise.all(rights.teams.map((team) => teamOfChild(client, parent, team)))
  const issuedAtMs = Date.now()
  const leftMs = parentEnd === undefined ? Number.POSITIVE_INFINITY : Date.parse(parentEnd) - issuedAtMs
  const { lifetimeMs = CHILD_LIFETIME_MS } = rights
  const expected = { ...rights, lifetimeMs: Math.min(lifetimeMs, leftMs) }
  const { minted, grant } = draftOf(expected, [...new Set(teams)], issuedAtMs)
  const excess = beyondParent(grant, rightsOf(parent.rights))
  if (excess !== undefined) throw new UsageError(`a token cannot do more than its parent ${parentId}: ${excess}.`)
  if (leftMs < (rights.lifetimeMs ?? 0))
    terminal.warn(`the token ends earlier than you asked, with its parent at ${parentEnd}, unless that is replaced`)
  await warnOfUnmatched(terminal, client, rights.tools)
  // It gets its whole lifetime, which counts once a successor of the parent has kept it.
  const child = signChild(parent.signer, {
    parentId,
    issuedAtMs,
    grant: { ...grant, expiresAtMs: issuedAtMs + lifetimeMs },
  })
  return {
    minted: { ...minted, parent: parentId },
    grant: () => terminal.change(`created the token ${minted.id}`, client.addChildToken(child, parent.token)),
  }
}

/** The caller prints it with `Terminal.secret`. If that fails, nothing is lost but a token that nobody has seen. */
export const mintClusterToken = async (
  terminal: Terminal,
  connection: Connection,
  signer: Parent | DataOptions,
  rights: Rights,
): Promise<Minted> => {
  const { minted, grant } = await ('signer' in signer
    ? prepareChild(terminal, connection, signer, rights)
    : prepareClusterToken(terminal, connection, signer, rights))
  terminal.ifUnfinished(keyAdvice(minted) + unprintedAdvice(minted.id))
  warnOfUnconfirmed(terminal, await grant())
  return minted
}

/** A file that `--key` has named would be in the way of a repetition. */
export const keyAdvice = ({ key_file: file }: Minted): string => (file === undefined ? '' : `Delete ${file}. `)

export const unprintedAdvice = (id: string): string =>
  `Nobody has that token. Repeat the command for another one, and tidy up with \`rollcall token revoke ${id}\`.`

/** Returns what a person must know about a new token beyond its scopes. */
export const notesOn = ({ tools, parent, key_file: keyFile }: Minted): readonly string[] => [
  ...(tools === undefined ? [] : [`it is limited to ${tools}`]),
  ...(parent === undefined
    ? []
    : [`it stops working when its parent ${parent} is revoked, or expires without being replaced`]),
  ...(keyFile === undefined
    ? []
    : [
        `it creates tokens only together with its key, ${keyFile}. Hand over both; --key FILE names the key on another machine`,
      ]),
]

/** A parent may lack the scope `search`, but it knows its own teams. */
const teamOfChild = async (client: RollcallClient, { rights }: Parent, text: string): Promise<DeveloperId> => {
  const own = rights.teams.find(({ developer_id: id, handle }) => text === id || handleIn(text) === handle)
  if (own === undefined && !rights.scopes.includes('admin'))
    throw new UsageError(`a token cannot do more than its parent ${rights.id}: the parent is not of the team ${text}.`)
  return teamOf((path) => client.read(path), own?.developer_id ?? text)
}

const handleIn = (text: string): string => foldHandle(text.trim().replace(/^@/, ''))

const teamOf = async (read: RollcallClient['read'], text: string): Promise<DeveloperId> => {
  const given = parseDeveloperId(text.trim().toLowerCase())
  if (given !== undefined) return given
  const holder = await read(`/v1/handles/${encodeURIComponent(handleIn(text))}`).catch((error: unknown) => {
    if (error instanceof RollcallError && error.http === 404) return undefined
    throw error
  })
  const id = parseDeveloperId(String(holder?.developer_id))
  if (id !== undefined) return id
  throw new UsageError(
    `no team has the name ${quoteText(text)}. For a key file without a team, pass the id zns:dev:… that \`rollcall keys show\` prints.`,
  )
}
