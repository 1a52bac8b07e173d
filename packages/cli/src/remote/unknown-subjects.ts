/** Finds the ids that name nothing, because a node accepts a removal or a ban of any id. */
import { type RollcallClient, RollcallError } from '@rollcall/client'
import { isServiceId, objectAt, parseDeveloperId, parseEntryId, type Subject } from '@rollcall/protocol'
import type { Context } from '../program/context.ts'

const TIMEOUT_MS = 2_000
/** A longer list comes from a program, which mistypes nothing. */
const CHECKED_MAX = 50

export const unknownSubjects = async (context: Context, subjects: readonly Subject[]): Promise<readonly Subject[]> => {
  const answers = await Promise.all(subjects.slice(0, CHECKED_MAX).map((subject) => isUnknown(context, subject)))
  return subjects.filter((_, at) => answers[at])
}

const quickClient = (context: Context): RollcallClient =>
  context.clientOf(context.registries.urls, undefined, { timeoutMs: TIMEOUT_MS })

/** Empty if the node cannot tell. */
export const bannedIds = async (context: Context): Promise<readonly unknown[]> => {
  const [answer] = await Promise.allSettled([quickClient(context).read('/v1/cluster/bans')])
  const bans = answer.status === 'fulfilled' && answer.value.bans
  return Array.isArray(bans) ? bans.map((one) => objectAt(one).id) : []
}

/** A node that cannot tell must not hold up the removal. */
const isUnknown = async (context: Context, subject: Subject): Promise<boolean> => {
  const [client, id] = [quickClient(context), parseEntryId(subject)]
  try {
    if (id === undefined) {
      const { nodes, whole } = await client.cluster()
      // A node that has lost its store does not list the members that are away.
      return whole !== false && !nodes.some(({ node_id }) => node_id === subject)
    }
    // The entities of a developer outlast its deregistration.
    if (parseDeveloperId(id) && (await client.read(`/v1/entities?developer_id=${id}&limit=1`)).total !== 0) return false
    await client.read(`/v1/${parseDeveloperId(id) ? 'developers' : isServiceId(id) ? 'services' : 'entities'}/${id}`)
    return false
  } catch (error) {
    if (!(error instanceof RollcallError)) throw error
    return error.http === 404
  }
}

export const nothingHas = (ids: readonly Subject[]): string | undefined =>
  ids.length === 0 ? undefined : `nothing in the cluster has the id ${ids.join(' or ')}`
