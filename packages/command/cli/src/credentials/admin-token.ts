/** Token for commands that only an operator may run, and for registrations at closed nodes. */
import { RollcallClient } from '@rollcall/client'
import type { Command } from 'commander'
import type { Context } from '../program/context.ts'
import { UsageError } from '../program/failure.ts'
import { tokenIn } from './token-text.ts'

/** Tells in the help that the command also takes the admin token. The program reads the option itself. */
export const withTokenOption = (command: Command): Command =>
  command.option('--token <token>', 'token (default: $ROLLCALL_ADMIN_TOKEN, then $ROLLCALL_TOKEN, then your login)')

/**
 * @param what operation that needs the token, as the start of a sentence.
 * @throws UsageError if no valid token is given and nobody has logged in; CommandError if the login cannot be used.
 */
export const adminToken = async (context: Context, what: string, needs = 'an admin token'): Promise<string> => {
  const given = await givenToken(context)
  if (given !== undefined) return given
  throw new UsageError(
    `${what} needs ${needs}: pass --token, set ROLLCALL_ADMIN_TOKEN, or run \`rollcall login\` if the cluster has an issuer. \`rollcall token mint\` creates such a token.`,
  )
}

/** Like `adminToken`, but returns undefined if there is none. */
export const givenToken = async (context: Context): Promise<string | undefined> =>
  tokenWithoutLogin(context) ?? context.login?.requireToken()

export const tokenWithoutLogin = (context: Context): string | undefined => ownToken(context) ?? context.token

export const hasGivenToken = (context: Context): boolean => ownToken(context) !== undefined || context.hasTokenOrLogin

/**
 * Returns the token for a registration, if it is not the one that goes with every request. @throws UsageError if either is
 * invalid, before the command creates a key.
 */
export const registrationToken = (context: Context): { readonly adminToken?: string } => {
  const [given, usual] = [ownToken(context), context.tokens]
  return given === undefined || usual.includes(given) ? {} : { adminToken: given }
}

/** Reads never carry this variable: they may go to the registry of someone else. */
const ownToken = (context: Context): string | undefined =>
  context.hasTokenOption ? undefined : tokenIn(context.environment.ROLLCALL_ADMIN_TOKEN, 'admin token')

/** Returns a client that also reads with the admin token, which a private registry requires. */
export const adminClient = (context: Context, token: string): RollcallClient =>
  new RollcallClient({ ...context.clientOptions(context.registries.urls), token })
