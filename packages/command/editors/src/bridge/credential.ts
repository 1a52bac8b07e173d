/** The person's login or token, as the bridge sends it to a node. */

import type { ChosenRegistries, Connection } from '@rollcall/connection'
import { type Failure, fail } from '@rollcall/protocol'
import type { Credential } from './nodes.ts'
import { ownCommandLine } from './own-command.ts'

/**
 * Each request reads the login or the token's file again, so the editor needs no restart after a new one.
 * @param entry the options with which `connect` writes the same entry again.
 */
export const credentialOf = (
  connection: Connection,
  registries: ChosenRegistries,
  entry: readonly string[] = [],
): Credential => ({
  token: (url) => connection.currentToken(url),
  renew: async (refused) => connection.login?.renewRefused(refused),
  explain: ({ code, message }): Failure => {
    const run = (...words: readonly string[]): string => `\`${ownCommandLine(words, registries)}\``
    if (connection.token !== undefined)
      return fail(
        code,
        `${message}. Get a new token from the operator, and run ${run('connect', 'EDITOR', ...entry, '--write', '--token', 'TOKEN')}`,
      )
    const cause =
      connection.login === undefined ? 'you are not logged in to rollcall' : (connection.login.problem ?? message)
    return fail(code, `${cause}. Nothing has run. Run ${run('login')} in a terminal, and try again`)
  },
})
