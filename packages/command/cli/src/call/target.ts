/** Chooses the instance that a call goes to, and the way to it. */

import type { Entity, ServiceDetail } from '@rollcall/client'
import type { Connection } from '@rollcall/connection'
import { routable } from '@rollcall/core/routes'
import { compareText, isJsonObject, parseEntityId } from '@rollcall/protocol'
import { ambiguous, anyRoute, getAnywhere, healthIn, healthInWords, type Named } from '@rollcall/services'
import { ago, CommandError, EXIT, type Terminal, UsageError } from '@rollcall/terminal'

export interface Target {
  readonly id: string
  readonly name: string
  /** The registered endpoint, or its address at the relay. */
  readonly url: string
  /** Root of the agent's server, without a slash at the end. No request leaves it. */
  readonly root: string
  /** The node named this address. Any other one is the choice of the agent's owner, and gets no token of the node. */
  readonly isRelayed: boolean
}

/** @throws CommandError `agent_offline` if no instance is active. */
export const findTarget = async (
  terminal: Terminal,
  connection: Connection,
  named: Named,
  text: string,
): Promise<Target> => {
  const entity = named.id === undefined ? instanceOf(named.service) : await getAnywhere(connection.client(), named.id)
  const name = named.service?.name ?? entity?.name ?? text
  if (entity?.status !== 'active') throw offline(name, entity?.last_heartbeat, notSent(entity))
  const isRelayed = typeof entity.relay_url === 'string'
  if (!isRelayed && entity.relay_allow !== undefined && connection.hasTokenOrLogin)
    terminal.warn(
      `your token is not sent, because the node has no relay to ${name}; use --registry with a node that has one`,
    )
  const address = String(entity.relay_url ?? (entity.entity_url || entity.service_endpoint))
  if (!/^https?:\/\//i.test(address) || !URL.canParse(address)) {
    const why = entity.transport === 'stdio' ? 'is a local MCP server' : 'has no HTTP address'
    const so = isJsonObject(entity.callable)
      ? `only its tools can be called, by the name of the service: rollcall call ${named.service ? text : 'SERVICE'} TOOL`
      : 'it cannot be called'
    throw new CommandError({ code: 'no_address', exit: EXIT.failed, message: `${name} ${why}, so ${so}` })
  }
  const { origin, pathname, search } = new URL(address)
  // A relay serves each agent below its id, unless each has a host name.
  const segments = pathname.split('/')
  const prefix = segments.slice(0, segments.findIndex((segment) => parseEntityId(segment) === entity.entity_id) + 1)
  return { id: entity.entity_id, name, url: origin + pathname + search, root: origin + prefix.join('/'), isRelayed }
}

/** Returns an instance to which callers are sent, or else the one that was alive last. */
const instanceOf = (service: ServiceDetail): Entity | undefined => {
  const { name, instances, contested } = service
  if (contested === true)
    throw ambiguous(
      `anybody can register under the name ${name}, and it runs at several addresses: pass one of these ids`,
      routable(instances),
    )
  return (
    anyRoute(service) ??
    instances.toSorted((a, b) => compareText(a.last_heartbeat ?? '', b.last_heartbeat ?? '')).at(-1)
  )
}

const notSent = (entity: Entity | undefined): string => {
  const health = entity && healthIn(entity)
  return `${health?.is === 'failed' ? `It has ${healthInWords(health)}. ` : ''}The call was not sent, and will not run later`
}

export const offline = (name: string, lastHeartbeat: unknown, more: string): CommandError => {
  const at = typeof lastHeartbeat === 'string' ? lastHeartbeat : null
  const last = at === null ? 'no heartbeat is known' : `its last heartbeat was at ${at} (${ago(at, Date.now())})`
  return new CommandError({
    code: 'agent_offline',
    exit: EXIT.unreachable,
    message: `${name} is offline: ${last}. ${more}`,
    details: { last_heartbeat: at },
  })
}

/** `/path` starts at the root of the agent's server, `./path` at its endpoint. */
export const isPath = (text: string): boolean => /^\.?\/|^\?/.test(text)

/** @throws UsageError for a path that leaves the agent's server. */
export const urlOf = ({ url, root }: Target, path: string): string => {
  const endpoint = url.replace(/\?.*/s, '')
  const whole = path.startsWith('/')
    ? root + path
    : path.startsWith('?')
      ? endpoint + path
      : endpoint.replace(/\/?$/, '/') + path
  const { href } = new URL(whole)
  if (isBelow(root, href)) return href
  throw new UsageError(`the path ${path} leaves the server of the agent`)
}

export const isBelow = (root: string, url: string): boolean =>
  url.startsWith(root) && /^[/?]?$/.test(url.charAt(root.length))
