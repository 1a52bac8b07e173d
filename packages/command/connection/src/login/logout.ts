import { existsSync } from 'node:fs'
import { CommandError, EXIT, type Terminal } from '@rollcall/terminal'
import type { Command } from 'commander'
import type { Invocation } from '../connection.ts'
import { withLock } from '../credentials/lock.ts'
import { isForAny, loginFileOf, readLogins, type SavedLogin, writeLogins } from '../credentials/login-file.ts'
import { disconnectService } from '../login/connect-service.ts'

/** `rollcall logout`: deletes the login at the registries in use, and revokes its refresh token. That asks no node. */
export const logout = (command: Command) => {
  command
    .description('delete your login at the registry and revoke it at the issuer, or disconnect a service')
    .argument('[service]', 'only deletes the login or key that the watchers of this service hold for you')
  return async ({ terminal, connection }: Invocation, service: string | undefined): Promise<undefined> => {
    if (service !== undefined) return disconnectService(terminal, connection, service)
    const [path, { urls }] = [loginFileOf(terminal.environment), connection.registries]
    const { deleted, kept } = existsSync(path) ? await withLock(path, () => remove(terminal, path, urls)) : NOTHING
    for (const { name } of deleted) terminal.changed(`deleted the login of ${name}`)
    const problems: string[] = []
    const logins = await Promise.all(
      deleted.map(async (login) => {
        const { name, issuer, registries } = login
        return { name, issuer, registries, revoked: await revoke(terminal, login, problems) }
      }),
    )
    const lines = logins.map(({ name, registries }) => `logged out ${name} at ${registries.join(', ')}`)
    terminal.result({
      json: { logged_out: logins },
      quiet: logins.map(({ name }) => name),
      human: lines.length > 0 ? lines : [`not logged in at ${urls.join(', ')}`],
      notes: kept.map(({ registries }) => `still logged in at ${registries.join(', ')}`),
    })
    if (problems.length > 0)
      throw new CommandError({
        code: 'unreachable',
        exit: EXIT.unreachable,
        message: `the refresh token is deleted, but not revoked: ${problems.join('; ')}`,
        remedy: 'If somebody may have a copy of it, end the session at the issuer.',
      })
  }
}

const NOTHING: Readonly<Record<'deleted' | 'kept', readonly SavedLogin[]>> = { deleted: [], kept: [] }

const remove = (terminal: Terminal, path: string, urls: readonly string[]): typeof NOTHING => {
  const before = readLogins(path)
  if (!before.ok) terminal.warn(`${before.message}; deleting it, without revoking its logins`)
  const logins = before.ok ? before.value : []
  const kept = logins.filter((one) => !isForAny(one, urls))
  writeLogins(path, kept)
  return { deleted: logins.filter((one) => !kept.includes(one)), kept }
}

const revoke = async (terminal: Terminal, login: SavedLogin, problems: string[]): Promise<boolean> => {
  if (login.refreshToken === undefined) return false
  const { Issuer } = await import('../credentials/issuer.ts')
  try {
    if (await (await Issuer.discover(login)).revoke(login.refreshToken)) return true
    terminal.note(`the refresh token is deleted, but not revoked: ${login.issuer} does not offer that`)
  } catch (error) {
    if (!(error instanceof CommandError)) throw error
    problems.push(error.message)
  }
  return false
}
