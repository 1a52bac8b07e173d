import { constants } from 'node:os'
import { isJsonObject, type JsonObject, textsIn } from '@rollcall/protocol'
import { CommandError, facts, onStopSignal, type Terminal, UsageError } from '@rollcall/terminal'
import { type Command, InvalidArgumentError } from 'commander'
import type { Connection, Invocation } from '../connection.ts'
import type { SavedLogin } from '../credentials/login-file.ts'
import { connectService } from '../login/connect-service.ts'
import type { LoginOptions } from '../login/log-in.ts'

/** `rollcall login`: logs a person in at the first issuer of the registry, for all later commands, or at one service. */
export const login = (command: Command) => {
  command
    .description('log in at the issuer of the registry, or connect your account or key at a service')
    .argument('[service]', 'a service that asks for a login or a key; a key can also come from standard input')
    .option('--device', 'confirm a code on any device (default where no browser can be opened)')
    .option('--client-id <id>', 'public client at the issuer (default: that of the dashboard, or else that of editors)')
    .option('--client-secret <text>', 'for Google, whose desktop clients have one that is not confidential')
    .option(
      '--port <number>',
      'port of the redirect URI, for an issuer that compares it (default: access.editor_port, or a free one)',
      portOf,
    )
    .option('--also', 'with a service: connect at one more of its instances, in case a watcher fails')
  return async (
    { terminal, connection }: Invocation,
    service: string | undefined,
    options: LoginOptions & { readonly also?: true },
  ): Promise<undefined> => {
    if (
      service !== undefined &&
      (options.device ?? options.clientId ?? options.clientSecret ?? options.port) !== undefined
    )
      throw new UsageError(
        '--port, --client-secret, --device and --client-id are for the login at the registry; omit them, or the service.',
      )
    if (service !== undefined) return connectService(terminal, connection, service, options.also)
    if (options.also) throw new UsageError('--also needs a service.')
    // Imported on demand: other commands start faster without the OAuth library.
    const { logIn } = await import('../login/log-in.ts')
    const stop = new AbortController()
    const release = onStopSignal((signal) => {
      const message = `the login was canceled by ${signal}; nothing was saved`
      stop.abort(new CommandError({ code: 'canceled', exit: 128 + constants.signals[signal], message }))
    })
    const { login, caller } = await logIn(terminal, connection, options, stop.signal).finally(release)
    terminal.changed(`saved the login of ${login.name}`)
    print(terminal, connection, login, caller)
  }
}

const portOf = (text: string): number => {
  if (/^[1-9]\d*$/.test(text) && Number(text) <= 65_535) return Number(text)
  throw new InvalidArgumentError('Expected a port from 1 to 65535.')
}

const print = (terminal: Terminal, connection: Connection, login: SavedLogin, caller: JsonObject): void => {
  const { name, subject, issuer, registries, refreshToken, expiresAtMs } = login
  const handles = Object.entries(isJsonObject(caller.handles) ? caller.handles : {})
  const teams = textsIn(caller.teams).map((id) => handles.find(([, held]) => held === id)?.[0] ?? id)
  const scopes = textsIn(caller.scopes)
  terminal.result({
    json: { name, subject, issuer, registries, scopes, teams },
    quiet: [name],
    human: facts([
      ['logged in as', `${name} (${subject})`],
      ['registry', registries.join(', ')],
      ['scopes', scopes.join(', ') || 'none'],
      ['teams', teams.join(', ') || 'none'],
    ]),
  })
  if (refreshToken === undefined)
    terminal.warn(
      `this login expires at ${new Date(expiresAtMs).toISOString()}, because the issuer gave no refresh token; many give one only if access.login_scopes has offline_access`,
    )
  if (connection.login === undefined)
    terminal.warn('commands use this login only without --token, --token-file, ROLLCALL_TOKEN and ROLLCALL_TOKEN_FILE')
}
