/** Revokes a token that holds at one node only, in that node's file of tokens. */

import { type Connection, nodeConfig } from '@rollcall/connection'
import { originsOfNode } from '@rollcall/identity/node'
import { listTokens, mintToken, revokeToken } from '@rollcall/node/admin-tokens'
import { CommandError, EXIT, LocalError, type Terminal, UsageError } from '@rollcall/terminal'
import { type TokenFileOptions, tokenFile } from './admin-token-file.ts'
import { requireNoInstances } from './instances-left.ts'
import type { RevokeOptions } from './token-instances.ts'

export const revokeNodeToken = async (
  terminal: Terminal,
  connection: Connection,
  id: string,
  options: TokenFileOptions & RevokeOptions,
): Promise<undefined> => {
  const file = await tokenFile(terminal, options).catch((error: unknown) => {
    if (!(error instanceof UsageError)) throw error
    throw new UsageError(
      `${id} is not the id of a token of the cluster, which \`rollcall token list\` shows. If it is that of a single node: ${error.message}`,
    )
  })
  const revoked = listTokens(file).find((token) => token.id === id)
  if (revoked === undefined)
    throw new LocalError({
      ok: false,
      code: 'not_found',
      message: `no token ${id} in ${file}; \`rollcall token list\` shows the ids. To end a person's logins, pass ISSUER#SUB`,
    })
  revokeToken(file, id)
  terminal.changed(`revoked the token ${id}`)
  terminal.result({ json: { id, revoked: true, file }, quiet: [id], human: [`revoked ${id}`] })
  if (revoked.scope !== 'admin' || options.keepInstances) return

  const remedy = 'Look for its registrations in `rollcall audit log`, and end them with `rollcall remove`.'
  terminal.ifUnfinished(remedy)
  const urls = originsOfNode((await nodeConfig(terminal, options)).node.dataDir)
  if (urls.length === 0) {
    if (options.strict === false) return
    const message = 'no node runs in the data directory, so instances that the token registered may still get requests'
    throw new CommandError({ code: 'unconfirmed', exit: EXIT.unreachable, message, remedy })
  }
  // Only an admin may read the audit log. Who can write this file is one, and need not paste a token for it.
  const { token, entry } = mintToken(file, `looks for the instances of ${id}`)
  try {
    await requireNoInstances(connection, `token:${id}`, token, urls)
  } finally {
    revokeToken(file, entry.id)
  }
}
