/** `rollcall login SERVICE` and `rollcall logout SERVICE`: the account or key with which the caller's calls of one service run. */
import type { ConnectionJson } from '@rollcall/answers'
import { errorSpec, type RollcallClient, RollcallError } from '@rollcall/client'
import { CommandError, EXIT, type Terminal, UsageError } from '@rollcall/terminal'
import type { Connection } from '../connection.ts'
import { askKey, askLine } from './ask.ts'
import { browserCommand, openPage } from './browser.ts'

/** The watcher may have to ask a provider several things. */
const STEP_MS = 65_000
const PASTES_MAX = 3
/** The messages of these say what to do. The usual advice of their codes is about calls and fields, and would mislead. */
const EXPLAINED: readonly string[] = ['agent_error', 'agent_offline', 'validation_failed', 'forbidden']

const withClient = async (
  connection: Connection,
  work: (client: RollcallClient) => Promise<void>,
): Promise<undefined> => {
  try {
    await work(connection.clientOf(connection.registries.urls, undefined, { timeoutMs: STEP_MS }))
  } catch (error) {
    if (!(error instanceof RollcallError) || !EXPLAINED.includes(error.code) || error.details?.scope) throw error
    throw new CommandError({ code: error.code, exit: errorSpec(error.code).exit, message: error.message, cause: error })
  }
}

export const connectService = (
  terminal: Terminal,
  connection: Connection,
  service: string,
  also = false,
): Promise<undefined> =>
  withClient(connection, async (client) => {
    const { caller, connections } = await client.connections(service)
    const [first, kept] = [connections[0] as ConnectionJson, also ? { also } : {}]
    // For a shared login, the node already chooses a watcher that has none.
    const shown = also && first.login !== 'shared' ? spareOf(first) : first
    // The node knows why it is not possible, and nobody should type a key first.
    if (!shown.may_connect || shown.state === 'unknown')
      await client.addConnection({ service, instance: shown.instance })
    for (const line of consentLines(shown, caller)) terminal.note(line)
    const done = await (shown.login === 'key'
      ? withKey(terminal, client, shown, kept)
      : withOAuth(terminal, client, shown, kept))
    terminal.result({
      json: done,
      quiet: [done.service],
      human: [`connected ${done.service} for ${done.login === 'shared' ? 'all its callers' : caller}`],
      notes: done.login === 'key' ? ['your next call shows whether its server takes the key'] : [],
    })
  })

type Kept = { readonly also?: boolean }

const spareOf = ({ host: _, spare, ...rest }: ConnectionJson): ConnectionJson => {
  if (spare !== undefined) return { ...rest, ...spare }
  throw new UsageError(
    `${rest.service} has no further watcher at which you could connect; \`rollcall connections\` shows where you are connected.`,
  )
}

const consentLines = ({ service, login, host, watcher, hint }: ConnectionJson, caller: string): readonly string[] => {
  const server = host === undefined ? service : `${service} at ${host}`
  const what = login === 'key' ? 'key' : 'login'
  return [
    login === 'shared'
      ? `Everybody who may call ${server} will act with the account with which you log in now.`
      : `The calls of ${caller} to ${server} will use your ${what}.`,
    `The watcher ${watcher} keeps the ${what}, and whoever runs that watcher can read it.`,
    ...(hint === undefined ? [] : [`Its team says: ${hint}`]),
  ]
}

const withKey = async (
  terminal: Terminal,
  client: RollcallClient,
  { service, instance }: ConnectionJson,
  kept: Kept,
): Promise<ConnectionJson> => {
  const key = await askKey()
  if (key === '') throw new UsageError('no key was entered; nothing was connected.')
  return terminal.change(`connected ${service}`, client.addConnection({ service, instance, key, ...kept }))
}

/** The provider knows only the dashboard as a place to return to, and the browser does not have the token of this command. */
const withOAuth = async (
  terminal: Terminal,
  client: RollcallClient,
  { service, instance }: ConnectionJson,
  kept: Kept,
): Promise<ConnectionJson> => {
  const { authorization_url: url = '' } = await client.addConnection({ service, instance })
  // Also with --quiet and --json, because nobody can go on without it.
  terminal.printError(`Log in at ${url}`)
  const browser = browserCommand(terminal.environment)
  if (browser !== undefined) openPage(terminal, browser, url, '')
  for (let pastes = 1; ; pastes++) {
    const entered = await askLine('Then paste the address of the page at which you arrive: ', false)
    const answer = new URLSearchParams(/\?([^#]*)/.exec(entered)?.[1])
    const problem = problemOfPaste(answer, new URL(url).searchParams)
    if (problem === undefined)
      return terminal.change(
        `connected ${service}`,
        client.finishConnection({
          ...Object.fromEntries(
            [...answer].filter(([name]) => /^(?:state|code|iss|error|error_description)$/.test(name)),
          ),
          ...kept,
        }),
      )
    if (entered === '' || pastes === PASTES_MAX || process.stdin.isTTY !== true)
      throw new UsageError(`${problem}; nothing was connected.`)
    terminal.printError(problem)
  }
}

/** The address of an earlier attempt would connect that one's service, to which the person has not agreed now. */
const problemOfPaste = (pasted: URLSearchParams, begun: URLSearchParams): string | undefined => {
  if (pasted.has('code_challenge'))
    return 'that is the address to open; expected the one at which you arrive after the login'
  if (!pasted.has('code') && !pasted.has('error'))
    return 'expected the whole address of the page after the login, which has code= in it. If the provider shows an error, the team of the service can run `rollcall doctor SERVICE`'
  return pasted.get('state') === begun.get('state')
    ? undefined
    : 'that address is cut off, or belongs to another login than this one'
}

export const disconnectService = (terminal: Terminal, connection: Connection, service: string): Promise<undefined> =>
  withClient(connection, async (client) => {
    const done = await terminal.change(
      `disconnected ${service} at the watchers that answer`,
      client.endConnection(service),
    )
    const isDone = done.unreachable.length === 0
    terminal.result({
      json: done,
      quiet: [done.service],
      human: isDone ? [`${done.service} is not connected now`] : [],
    })
    if (!isDone)
      throw new CommandError({
        code: 'agent_offline',
        exit: EXIT.unreachable,
        message: `${done.unreachable.join(', ')} did not answer, and may still hold a credential of yours`,
        remedy: 'Repeat this when it is back.',
      })
  })
