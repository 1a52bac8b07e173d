/** A cluster knows nothing of a machine that has never started, or whose port for clients is closed. The folder of `cluster init` does. */

import { RollcallError } from '@rollcall/client'
import { type Connection, type Machine, MESH_PORT, readMachines, urlOf } from '@rollcall/connection'
import type { ClusterStatus } from './cluster-health.ts'

const TIMEOUT_MS = 3_000
const UPDATE = 'bring its folder there with the lines that `rollcall cluster init` prints'
const UNREACHED = `. Start those machines, and open port ${MESH_PORT} between all of them`

const adviceOn = (failure: string, { name, port }: Machine): string => {
  if (/ENOTFOUND|EAI_AGAIN/.test(failure))
    return `add that name to DNS, or if it is wrong, run \`rollcall cluster remove ${name}\``
  if (/certificate/.test(failure)) return `its certificate is not the one that it should have, so ${UPDATE}`
  return `start it, open its port ${port}, or see \`docker compose logs\` there`
}

/** Returns a sentence for each machine that clients cannot use. @param cluster undefined if no node has described it. */
export const machineProblems = async (
  connection: Connection,
  cluster: ClusterStatus | undefined,
  signal: AbortSignal,
): Promise<readonly string[]> => {
  const folder = connection.savedCluster?.folder
  const machines = (folder === undefined ? undefined : readMachines(folder))?.machines ?? []
  const problemAt = async (machine: Machine): Promise<string | []> => {
    const url = urlOf(machine)
    try {
      const client = connection.clientOf([url], undefined, { timeoutMs: TIMEOUT_MS })
      const { not_ready: reason } = await client.read('/health', { signal })
      if (reason !== undefined)
        return `${url} is not ready: ${reason}${String(reason).includes('cannot reach') ? UNREACHED : ''}`
      const isMember = cluster?.nodes.some((node) => node.node_id === machine.nodeId) ?? true
      return isMember ? [] : `${url} answers, but is not the node in ${machine.name}; ${UPDATE}`
    } catch (error) {
      if (!(error instanceof RollcallError)) throw error
      return `${url} does not answer (${error.message}); ${adviceOn(error.message, machine)}`
    }
  }
  return (
    await Promise.all(machines.filter((one) => connection.registries.urls.includes(urlOf(one))).map(problemAt))
  ).flat()
}
