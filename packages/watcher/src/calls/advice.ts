/** Warns the owner of offers that will not work as they seem to. */
import type { Entity, RollcallClient } from '@rollcall/client'
import { isJsonObject, quoteText } from '@rollcall/protocol'
import type { Detection } from '../probes/types.ts'
import type { Target } from '../target.ts'

export const adviceOnOffer = ({ kind, tools }: Detection, { callable }: Target): string | undefined => {
  if (callable === undefined || kind === undefined) return undefined
  if (kind !== 'mcp') return 'callable has no effect: it is no MCP server'
  const unknown = tools && callable.tools?.find((offered) => !tools.some(({ name }) => name === offered))
  return unknown && `the callable tool ${quoteText(unknown)} is not among its tools`
}

/** Two people who each list their `filesystem` in one team would get each other's calls. @throws RollcallError */
export const adviceOnReplicas = async (client: RollcallClient, own: Entity): Promise<string | undefined> => {
  const name = encodeURIComponent(`${own.developer_id}/${own.name}`)
  const { instances } = await client.read(`/v1/services/${name}`)
  const other = (Array.isArray(instances) ? instances : [])
    .filter(isJsonObject)
    .filter(({ entity_id: id, status, suspect }) => id !== own.entity_id && status === 'active' && suspect !== true)
    .find(({ observed_by: watcher }) => watcher === undefined || watcher !== own.observed_by)
  if (other === undefined) return undefined
  const where = typeof other.observed_by === 'string' ? ` at ${quoteText(other.observed_by)}` : ''
  return `the team already runs this service${where}. Both are now replicas, and a caller may reach either; if each serves its own files or login, choose another name`
}
