/** Asks a node how an editor gets in, and says what the person needs for that. */
import { RollcallError } from '@rollcall/client'
import { type Connection, isEditorUrl, NOT_FOR_COMMANDS } from '@rollcall/connection'
import type { Access } from '@rollcall/known-editors'
import { CLUSTER_TOKEN_PREFIX, objectAt } from '@rollcall/protocol'
import type { Terminal } from '@rollcall/terminal'

/** Who has a token of the cluster may have no account at its issuer. */
export const accessOf = async (terminal: Terminal, connection: Connection): Promise<Access> => {
  // The key of a team follows the dot, and no editor needs it.
  const token = connection.token?.replace(/^(rcc_[^.]*)\..*/s, '$1')
  if (token?.startsWith(CLUSTER_TOKEN_PREFIX) || !(await hasIssuer(terminal, connection)))
    return { by: 'variable', token }
  const { editor } = await connection.client().read('/v1/login')
  return { by: 'login', client: objectAt(editor) }
}

const hasIssuer = async (terminal: Terminal, connection: Connection): Promise<boolean> => {
  try {
    await terminal.progress('asking the node', connection.client().read('/.well-known/oauth-protected-resource/mcp'))
    return true
  } catch (error) {
    if (!(error instanceof RollcallError)) throw error
    if (error.http !== 404) terminal.warn(`the entry is not checked, because the node did not answer: ${error.message}`)
    return false
  }
}

/** A node that does not answer has already caused a warning. */
export const checkNode = async (terminal: Terminal, connection: Connection, node: string): Promise<void> => {
  const [info] = await Promise.allSettled([connection.client().read('/v1/info')])
  if ('value' in info) {
    if (info.value.mcp === false) terminal.warn(`${node} has http.mcp = false, so no editor can use it`)
  } else if (isEditorUrl(node)) terminal.warn(`the entry may not work: ${node} ${NOT_FOR_COMMANDS}`)
  else if (info.reason instanceof RollcallError && info.reason.http === 404)
    terminal.warn(`${node} is not the URL of a node, so the entry will not work; leave out a path such as /tools`)
}

export const tokenNotes = (connection: Connection, { by, token }: Access): readonly string[] => {
  if (by === 'login')
    return ['To use a token instead of the login, run this command again with a team token in ROLLCALL_TOKEN.']
  const create = 'An operator can create such a token with `rollcall team token TEAM --data DIR --scope search,call`.'
  if (connection.team !== undefined)
    return [`Your token has the key of its team, so give the editor a token with fewer rights. ${create}`]
  if (token !== undefined) return []
  const isAtNode = connection.nodeToken(connection.client().registry) !== undefined
  return isAtNode ? [create, 'On this machine, `--write` adds an entry that needs no token.'] : [create]
}
