/** Asks several registry URLs which node answers there, and which nodes it knows. */
import { type ClusterNode, RollcallError } from '@rollcall/client'
import type { Connection } from '../connection.ts'

export interface ClusterView {
  /** URL at which the node answered. It is reachable from here, unlike perhaps the public URL of the node. */
  readonly url: string
  readonly self: ClusterNode
  readonly nodes: readonly ClusterNode[]
}

/** Skips URLs that do not answer. @throws RollcallError if none answers. */
export const clusterViews = async (
  connection: Connection,
  urls: readonly string[],
): Promise<readonly ClusterView[]> => {
  const views = (await Promise.all(urls.map((url) => viewFrom(connection, url)))).filter((view) => view !== undefined)
  if (views.length === 0) await connection.clientOf(urls).cluster()
  return views
}

export const viewFrom = async (connection: Connection, url: string): Promise<ClusterView | undefined> => {
  try {
    const { nodes } = await connection.clientOf([url]).cluster()
    const self = nodes.find((node) => node.self === true)
    return self === undefined ? undefined : { url, self, nodes }
  } catch (error) {
    if (!(error instanceof RollcallError)) throw error
    return undefined
  }
}

/**
 * Says how to send the token or login to all of these URLs. They must include those in use, because the first `--registry`
 * replaces the URLs of the environment or the context.
 */
export const howToName = ({ login }: Connection, urls: readonly string[]): string => {
  const options = [...new Set(urls)].map((url) => `--registry ${url}`).join(' ')
  return `pass ${options}${login === undefined ? '' : ', first to `rollcall login` and then to this command'}`
}
