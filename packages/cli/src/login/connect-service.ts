/** `rollcall login SERVICE` and `rollcall logout SERVICE`: the account or key with which the caller's calls of one service run. */
import type { ConnectionJson } from '@rollcall/answers'
import type { RollcallClient } from '@rollcall/client'
import type { Context } from '../program/context.ts'
import { UsageError } from '../program/failure.ts'
import { askKey, askLine } from './ask.ts'
import { browserCommand, openPage } from './browser.ts'

/** The watcher may have to ask a provider several things. */
const STEP_MS = 65_000

export const connectService = async (context: Context, service: string): Promise<undefined> => {
  const client = context.clientOf(context.registries.urls, undefined, { timeoutMs: STEP_MS })
  const { caller, connections } = await client.connections(service)
  const shown = connections[0] as ConnectionJson
  // The node knows why it is not possible, and nobody should type a key first.
  if (!shown.may_connect || shown.state === 'unknown') await client.addConnection({ service, instance: shown.instance })
  for (const line of consentLines(shown, caller)) context.note(line)
  const done = await (shown.login === 'key' ? withKey(client, shown) : withOAuth(context, client, shown))
  const whom = done.login === 'shared' ? 'all its callers' : caller
  context.result({ json: done, quiet: [done.service], human: [`connected ${done.service} for ${whom}`] })
}

const consentLines = ({ service, login, host, watcher, hint }: ConnectionJson, caller: string): readonly string[] => [
  `${service}${host === undefined ? '' : ` at ${host}`} will get your ${login === 'key' ? 'key' : 'login'} with the calls of ${login === 'shared' ? 'all its callers' : caller}.`,
  `It is kept by the watcher ${watcher}, and whoever runs that can read it.`,
  ...(hint === undefined ? [] : [`Its team says: ${hint}`]),
]

const withKey = async (client: RollcallClient, { service, instance }: ConnectionJson): Promise<ConnectionJson> => {
  const key = await askKey()
  if (key === '') throw new UsageError('no key was entered; nothing was connected.')
  return client.addConnection({ service, instance, key })
}

/** The provider knows only the dashboard as a place to return to, and the browser does not have the token of this command. */
const withOAuth = async (
  context: Context,
  client: RollcallClient,
  { service, instance }: ConnectionJson,
): Promise<ConnectionJson> => {
  const { authorization_url: url = '' } = await client.addConnection({ service, instance })
  // Also with --quiet and --json, because nobody can go on without it.
  context.printError(`Log in at ${url}`)
  const browser = browserCommand(context.environment)
  if (browser !== undefined) openPage(context, browser, url, '')
  const entered = await askLine('Then paste the address of the page at which you arrive: ', false)
  const answer = URL.canParse(entered) ? new URL(entered).searchParams : undefined
  if (!answer?.has('state'))
    throw new UsageError(
      'expected the whole address of the page after the login, which has /connections/callback?; nothing was connected.',
    )
  const given = ['state', 'code', 'iss', 'error'].map((name) => [name, answer.get(name) ?? ''])
  return client.finishConnection(Object.fromEntries(given))
}

export const disconnectService = async (context: Context, service: string): Promise<undefined> => {
  const client = context.clientOf(context.registries.urls, undefined, { timeoutMs: STEP_MS })
  const done = await client.endConnection(service)
  context.result({ json: done, quiet: [done.service], human: [`${done.service} is not connected now`] })
  if (done.unreachable.length > 0)
    context.warn(
      `${done.unreachable.join(', ')} did not answer, and may still hold a credential of yours; repeat this when it is back`,
    )
}
