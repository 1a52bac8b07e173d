/** Checks the record and status of the entity, also on a second node. */

import type { ServiceRulesJson } from '@rollcall/answers'
import { type ClusterNode, type Entity, type RollcallClient, RollcallError, type Service } from '@rollcall/client'
import { type EntityId, formatKey, type Health } from '@rollcall/protocol'
import { healthIn, healthInWords, ruleCaveats, statusInWords } from '@rollcall/services'
import { ago, EXIT } from '@rollcall/terminal'
import { wayOf } from '@rollcall/utils/service-use'
import { type Finding, failed, notApplicable, passed, skipped } from './checks.ts'
import { exitOf, remedyOf } from './heartbeat.ts'
import { type Rejection, rejectionRemedy, rejectionText } from './rejection.ts'

/** Gossip takes under a second. A repair by sync takes longer. */
const TIMEOUT_MS = 10_000
const POLL_MS = 200
const HOW_TO_START = 'a local server runs only if its entry has a command and the watcher has --start'

export const ofError = (error: RollcallError): Finding =>
  failed(`${error.code}: ${error.message}`, remedyOf(error.code), exitOf(error.code))

const FAILING_REMEDY =
  'Read the log of its server; rollcall audit log --calls has the failed calls. It gets its callers back when a call succeeds, or after rollcall service restart.'

export const checkStatus = (entity: Entity, rejection: Rejection | undefined): Finding => {
  const lastHeartbeat = entity.last_heartbeat
  const when =
    lastHeartbeat === null || lastHeartbeat === undefined
      ? 'no heartbeat yet'
      : `last heartbeat ${ago(lastHeartbeat, Date.now())}`
  const reason = rejection === undefined ? '' : `; ${rejectionText(rejection)}`
  const health = healthIn(entity)
  const watcher = entity.observed_by
  if (health.is === 'failing') return failed(`${healthInWords(health)}, ${when}`, FAILING_REMEDY, EXIT.failed)
  if (watcher && health.is !== 'healthy') {
    const text = `${healthInWords(health)}, by the word of the watcher ${watcher}, ${when}`
    if (health.is !== 'not_checked') return failed(text, watchedRemedy(health, watcher, entity), EXIT.failed)
    // This is no failure, because a team may register a local server only so that others can find it.
    return passed(entity.transport === 'stdio' ? `${text}; ${HOW_TO_START}` : text)
  }
  if (health.is === 'suspect') {
    const remedy = 'Check that its process still runs, and the network and proxies between it and its node.'
    return failed(`${healthInWords(health)}, ${when}${reason}`, remedy, EXIT.failed)
  }
  if (health.is === 'not_checked') return passed(`running, but not checked, ${when}${reason}`)
  if (entity.status === 'active') return passed(`healthy, ${when}${reason}`)
  const cause = `not running, ${entity.inactive_reason || lastHeartbeat ? `${healthInWords(health)}, ` : ''}${when}${reason}`
  if (rejection !== undefined) return failed(cause, rejectionRemedy(rejection), exitOf(rejection.error))
  const remedy =
    GOODBYE_REMEDIES[String(entity.inactive_reason)] ??
    'Send heartbeats with rollcall run, or check the log, key and registry URL of the process that should send them.'
  return failed(cause, remedy, EXIT.failed)
}

const watchedRemedy = ({ is }: Health, watcher: string, { transport }: Entity): string => {
  if (is === 'unknown')
    return `Start the watcher ${watcher} again, or remove its instances with rollcall deregister --watcher.`
  if (is === 'stopped') return `Start it again, or take it out of what ${watcher} watches.`
  if (transport === 'stdio')
    return `Read the log of the watcher ${watcher}. The lines that the server has printed begin with its name, and the log names the environment variables that the server does not inherit.`
  return `Read the log of the service, and request its URL from the machine of the watcher ${watcher}.`
}

const GOODBYE_REMEDIES: Readonly<Record<string, string>> = {
  check_failed:
    'Its own check fails: request its URL, or that of --check, on its machine, and read the log of rollcall run.',
  exited: 'Its command has ended: read its log and start it again.',
}

/** Shows what the node has derived. @param use what the node says about the person who asks. */
export const checkCalls = (
  service: Service,
  { status }: Entity,
  rules: ServiceRulesJson | undefined,
  use: string | undefined,
): Finding | undefined => {
  const way = wayOf(service)
  if (way === undefined) return undefined
  const isRelayed = way === service.relay
  if (!way.callable) {
    const cause = `${isRelayed ? 'no request passes the relay' : 'not callable'}: ${way.cause}`
    // A guard is meant to take no calls.
    return way.reason === 'only_for_nodes' && !isRelayed
      ? notApplicable(cause)
      : failed(cause, way.remedy ?? '', EXIT.failed)
  }
  const passes =
    status === 'active'
      ? `calls through ${isRelayed ? 'the relay' : 'a node'} can pass`
      : 'another instance takes the calls'
  const caveats = [service.calls?.warning ?? [], ruleCaveats(rules)].flat()
  const text = caveats.length === 0 ? passes : `${passes}, but ${caveats.join('; ')}`
  const isLimited = way.allowed === false || way.failing === true || way.tools !== undefined
  return passed(isLimited && use !== undefined ? `${text}. ${use}` : text)
}

/** Waits until any other node shows the entity as active. */
export const checkSecondNode = async (
  id: EntityId,
  others: readonly ClusterNode[],
  clientOf: (url: string) => RollcallClient,
): Promise<Finding> => {
  if (others.length === 0) return skipped('no second node with a public URL')
  const until = performance.now() + TIMEOUT_MS
  let views: readonly string[]
  do {
    const asked = await Promise.all(others.map(async (node) => ({ node, view: await viewOf(clientOf(node.url), id) })))
    const seen = asked.find(({ view }) => view === 'active')
    if (seen !== undefined) return passed(`also running on ${seen.node.name}`)
    views = asked.map(({ node, view }) => `${node.name} (${node.url}): ${statusInWords(view)}`)
    await new Promise((resolve) => setTimeout(resolve, POLL_MS))
  } while (performance.now() < until)
  const cause = `not running on any other node within ${TIMEOUT_MS / 1000} s: ${views.join('; ')}`
  const isUnreachable = views.every((view) => view.endsWith('unreachable') || view.endsWith('timeout'))
  if (isUnreachable) {
    const remedy =
      'The other nodes are unreachable from here: check their public URLs (http.public_url) and the network.'
    return failed(cause, remedy, EXIT.unreachable)
  }
  return failed(
    cause,
    'The nodes disagree: run rollcall node status and check that the nodes can reach each other on their mesh ports.',
    EXIT.failed,
  )
}

/** Asks all nodes, because only those that receive the heartbeats notice a second process. */
export const checkInstances = async (
  id: EntityId,
  nodes: readonly ClusterNode[],
  clientOf: (url: string) => RollcallClient,
): Promise<Finding> => {
  const entities = await Promise.allSettled(nodes.map(({ url }) => clientOf(url).get(id, { consistency: 'local' })))
  const found = nodes.find((_, i) => {
    const entity = entities[i]
    return entity?.status === 'fulfilled' && entity.value.duplicate_instance === true
  })
  if (found === undefined) return passed('no node noticed two processes with the same key')
  return failed(
    `two processes send heartbeats with the same key, as ${found.name} noticed in the last minutes`,
    `Stop one of them, or give each its own key. The log of ${found.name} contains their addresses.`,
    EXIT.failed,
  )
}

const viewOf = async (client: RollcallClient, id: EntityId): Promise<string> => {
  try {
    return (await client.get(id, { consistency: 'local' })).status
  } catch (error) {
    if (error instanceof RollcallError) return error.code
    throw error
  }
}

export const checkKey = (entity: Entity, publicKey: Uint8Array, path: string): Finding => {
  const held = formatKey(publicKey)
  if (entity.public_key === held) return passed('the key matches the record')
  if (entity.observed_by) return notApplicable(`the watcher ${entity.observed_by} has the key of this instance`)
  if (entity.status === 'active') return notApplicable(`${path} is another key, and the instance runs with its own`)
  const remedy =
    'If the instance is yours, use its key file: --key FILE or ROLLCALL_KEY. If it is not, only its owner can start it.'
  return failed(
    `key mismatch: ${path} holds ${held}, the record has ${entity.public_key ?? 'none'}`,
    remedy,
    EXIT.rejected,
  )
}
