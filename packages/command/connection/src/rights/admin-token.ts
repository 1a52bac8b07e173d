/** Token for commands that only an operator may run, and for registrations at closed nodes. */
import { RollcallClient } from '@rollcall/client'
import { UsageError } from '@rollcall/terminal'
import type { Command } from 'commander'
import type { Connection } from '../connection.ts'
import type { Purpose } from '../credentials/credential.ts'

const PRIVILEGED: Purpose = { isPrivileged: true }

/** Tells in the help that the command also takes the admin token. The program reads the option itself. */
export const withTokenOption = (command: Command): Command =>
  command.option('--token <token>', 'token (default: $ROLLCALL_ADMIN_TOKEN, then $ROLLCALL_TOKEN, then your login)')

/**
 * @param what operation that needs the token, as the start of a sentence.
 * @throws UsageError if no valid token is given and nobody has logged in; CommandError if the login cannot be used.
 */
export const adminToken = async (connection: Connection, what: string, needs = 'an admin token'): Promise<string> => {
  const given = await givenToken(connection)
  if (given !== undefined) return given
  throw new UsageError(
    `${what} needs ${needs}: pass --token, set ROLLCALL_ADMIN_TOKEN, or run \`rollcall login\` if the cluster has an issuer. \`rollcall token mint\` creates such a token.`,
  )
}

/** Like `adminToken`, but returns undefined if there is none. */
export const givenToken = async (connection: Connection): Promise<string | undefined> => {
  const credential = connection.credential(PRIVILEGED)
  return credential.kind === 'login' ? credential.login.requireToken() : tokenWithoutLogin(connection)
}

export const tokenWithoutLogin = (connection: Connection): string | undefined => {
  const credential = connection.credential(PRIVILEGED)
  return 'read' in credential ? credential.read() : undefined
}

export const hasGivenToken = (connection: Connection): boolean => connection.credential(PRIVILEGED).kind !== 'none'

/**
 * Returns the token for a registration, if it is not the one that goes with every request. @throws UsageError if either is
 * invalid, before the command creates a key.
 */
export const registrationToken = (connection: Connection): { readonly adminToken?: string } => {
  const usual = connection.given.tokens
  const credential = connection.credential(PRIVILEGED)
  const token = credential.kind === 'admin' ? credential.read() : undefined
  return token === undefined || usual.includes(token) ? {} : { adminToken: token }
}

/** Returns a client that also reads with the admin token, which a private registry requires. */
export const adminClient = (connection: Connection, token: string): RollcallClient =>
  new RollcallClient({ ...connection.clientOptions(connection.registries.urls), token })
