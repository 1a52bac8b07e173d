/** Warns the owner of offers that will not work as they seem to. */
import type { Entity, RollcallClient } from '@rollcall/client'
import { isJsonObject, type JsonObject, quoteText } from '@rollcall/protocol'
import { type Agent, missingExtension } from '@rollcall/serving'
import type { Detection } from '../probes/types.ts'
import type { Target } from '../target.ts'
import { NOT_CALLED, obstacleOfAgent } from './offer.ts'

export const adviceOnOffer = ({ kind, tools, agent }: Detection, target: Target): string | undefined => {
  const { callable } = target
  if (callable === undefined || kind === undefined || target.openapi !== undefined) return undefined
  if (kind === 'a2a') return agent && adviceOnAgent(agent, target)
  if (kind !== 'mcp') return `callable has no effect: ${NOT_CALLED}`
  const unknown = tools && callable.tools?.find((offered) => !tools.some(({ name }) => name === offered))
  return unknown && `the callable tool ${quoteText(unknown)} is not among its tools`
}

const adviceOnAgent = (agent: Agent, target: Target): string | undefined => {
  const { callable, isShared, self } = target
  const obstacle = obstacleOfAgent(target, agent)
  if (obstacle !== undefined) return `callable has no effect: ${obstacle}`
  const extension = missingExtension(agent, target.headers)
  if (extension !== undefined)
    return `its card requires the extension ${quoteText(extension)}, so the agent will refuse calls; make it optional, or name it in the header A2A-Extensions`
  if (isShared === true || (callable?.resources ?? callable?.roots))
    return 'shared, resources and roots have no effect: an A2A agent has only tasks, and each caller has its own'
  if (self === undefined || agent.zyndKey === undefined || agent.zyndKey === callable?.same_as?.public_key)
    return undefined
  const why = callable?.same_as === undefined ? '' : ', which is not the one that was given'
  return `the agent also registers itself, so models find it twice. Pass --agent-key with the file of its key${why}`
}

/** @throws RollcallError */
export const adviceOnService = async (
  client: RollcallClient,
  own: Entity,
  { isLocal, isNew }: { readonly isLocal: boolean; readonly isNew: boolean },
): Promise<readonly string[]> => {
  const query = isLocal ? '' : '?limit=1'
  const service = await client.read(`/v1/services/${encodeURIComponent(`${own.developer_id}/${own.name}`)}${query}`)
  return [isNew && adviceOnName(service), isLocal && adviceOnReplicas(service, own)].filter(
    (text) => typeof text === 'string',
  )
}

const adviceOnName = ({ name, title, holds_name: holds, name_rival: rival }: JsonObject): string | undefined => {
  if (holds !== false || !isJsonObject(rival)) return undefined
  const other = [rival.developer_handle ?? [], rival.name].flat().join('/')
  return `${other} had the name ${name} first, and gets the calls that name no team; callers reach yours as ${title}`
}

/** Two people who each list their `filesystem` in one team would get each other's calls. */
const adviceOnReplicas = ({ instances }: JsonObject, own: Entity): string | undefined => {
  const other = (Array.isArray(instances) ? instances : [])
    .filter(isJsonObject)
    .filter(({ entity_id: id, status, suspect }) => id !== own.entity_id && status === 'active' && suspect !== true)
    .find(({ observed_by: watcher }) => watcher === undefined || watcher !== own.observed_by)
  if (other === undefined) return undefined
  const where = typeof other.observed_by === 'string' ? ` at ${quoteText(other.observed_by)}` : ''
  return `the team already runs this service${where}. Both are now replicas, and a caller may reach either; if each serves its own files or login, choose another name`
}
