import type { Command } from 'commander'
import type { Invocation } from '../connection.ts'
import { checkRegistries } from '../nodes/registry.ts'

/** Browsers do not send a fragment to the server, so no log of a node or a proxy gets the token. */
export const dashboardLink = (url: string, token: string | undefined): string =>
  token === undefined ? `${url}/` : `${url}/#token=${token}`

/** `rollcall dashboard`: prints a link that logs in with the token which a node has saved on this machine. */
export const dashboard = (
  command: Command,
): ((invocation: Invocation, url: string | undefined) => Promise<undefined>) => {
  command
    .description('print the link to the dashboard; on the machine of a node, it logs you in')
    .argument('[url]', 'where your browser reaches this node, if that differs (default: $ROLLCALL_BROWSER_URL)')
  return async ({ terminal, connection }, given = terminal.environment.ROLLCALL_BROWSER_URL || undefined) => {
    const client = connection.client()
    // Fails if no node answers, and settles which of several does.
    await terminal.progress('asking the node', client.read('/health'))
    const { registry } = client
    const [url = registry] = given === undefined ? [] : checkRegistries({ urls: [given], source: 'url' }).urls
    const token = connection.nodeToken(registry)
    const link = dashboardLink(url, token)
    const note =
      token === undefined
        ? 'log in there with your token or your account'
        : 'whoever has this link can search, call and register at this node until it restarts'
    terminal.result({ json: { url: link, logs_in: token !== undefined }, quiet: [link], human: [link], notes: [note] })
  }
}
