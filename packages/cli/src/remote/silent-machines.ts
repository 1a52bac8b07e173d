/** A cluster knows nothing of a machine that has never started, or whose port for clients is closed. The folder of `cluster init` does. */
import { RollcallError } from '@rollcall/client'
import type { Context } from '../program/context.ts'
import type { ClusterStatus } from './cluster-health.ts'

const TIMEOUT_MS = 3_000

/** Returns a sentence for each machine that clients cannot use. @param cluster undefined if no node has described it. */
export const machineProblems = async (
  context: Context,
  cluster: ClusterStatus | undefined,
  signal: AbortSignal,
): Promise<readonly string[]> => {
  if (context.savedCluster?.folder === undefined) return []
  const problemAt = async (url: string): Promise<string | []> => {
    try {
      const client = context.clientOf([url], undefined, { timeoutMs: TIMEOUT_MS })
      const { not_ready: reason } = await client.read('/health', { signal })
      if (reason !== undefined) return `${url} is not ready: ${reason}`
      const isMember = cluster?.nodes.some((node) => node.url === url) ?? true
      return isMember ? [] : `${url} answers, but is no member; copy its folder there, and run \`docker compose up -d\``
    } catch (error) {
      if (!(error instanceof RollcallError)) throw error
      return `${url} does not answer (${error.message}); open its port, and see \`docker compose logs\` there`
    }
  }
  return (await Promise.all(context.registries.urls.map(problemAt))).flat()
}
