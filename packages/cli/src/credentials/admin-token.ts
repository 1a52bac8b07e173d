/** Admin token for commands that only an operator may run, and for registrations at closed nodes. */
import { withoutQuotes } from '@rollcall/identity/node'
import type { Command } from 'commander'
import type { Context } from '../program/context.ts'
import { UsageError } from '../program/failure.ts'

export interface TokenOptions {
  readonly token?: string
}

export const withTokenOption = (command: Command): Command =>
  command.option('--token <token>', 'admin token (default: $ROLLCALL_ADMIN_TOKEN)')

/** @param what operation that needs the token, as the start of a sentence. @throws UsageError if no valid token is given. */
export const adminToken = (context: Context, { token }: TokenOptions, what: string): string => {
  const given = givenToken(context, token)
  if (given !== undefined) return given
  throw new UsageError(
    `${what} needs an admin token: pass --token or set ROLLCALL_ADMIN_TOKEN. \`rollcall token mint\` creates one.`,
  )
}

/** Returns the token for a registration, which nodes need if their registration.policy is token. */
export const registrationToken = (context: Context, { token }: TokenOptions): { readonly adminToken?: string } => {
  const given = givenToken(context, token)
  return given === undefined ? {} : { adminToken: given }
}

/** @throws UsageError if the token is invalid. */
const givenToken = (context: Context, token: string | undefined): string | undefined => {
  const given = withoutQuotes((token ?? context.environment.ROLLCALL_ADMIN_TOKEN ?? '').trim()).replace(
    /^Bearer +/i,
    '',
  )
  if (given === '') return undefined
  if (/^[\w-]+$/.test(given)) return given
  throw new UsageError('invalid admin token: expected letters, digits, _ and - without quotes.')
}
