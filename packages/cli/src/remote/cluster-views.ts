/** Asks several registry URLs which node answers there, and which nodes it knows. */
import { type ClusterNode, RollcallError } from '@rollcall/client'
import type { Context } from '../program/context.ts'

export interface ClusterView {
  /** URL at which the node answered. It is reachable from here, unlike perhaps the public URL of the node. */
  readonly url: string
  readonly self: ClusterNode
  readonly nodes: readonly ClusterNode[]
}

/** Skips URLs that do not answer. @throws RollcallError if none answers. */
export const clusterViews = async (context: Context, urls: readonly string[]): Promise<readonly ClusterView[]> => {
  const views = (await Promise.all(urls.map((url) => viewFrom(context, url)))).filter((view) => view !== undefined)
  if (views.length === 0) await context.clientOf(urls).cluster()
  return views
}

export const viewFrom = async (context: Context, url: string): Promise<ClusterView | undefined> => {
  try {
    const { nodes } = await context.clientOf([url]).cluster()
    const self = nodes.find((node) => node.self === true)
    return self === undefined ? undefined : { url, self, nodes }
  } catch (error) {
    if (!(error instanceof RollcallError)) throw error
    warnOfWithheldToken(context, url, error)
    return undefined
  }
}

/** Advice must repeat the URLs in use, because the first `--registry` replaces those of the environment or the context. */
export const registryOptions = (urls: readonly string[]): string => urls.map((url) => `--registry ${url}`).join(' ')

export const warnOfWithheldToken = (context: Context, url: string, { details }: RollcallError): void => {
  if (details?.scope !== undefined && context.hasTokenOrLogin && !context.registries.urls.includes(url))
    context.warn(
      `the token goes only to registries that you name: pass ${registryOptions([...context.registries.urls, url])}`,
    )
}
