/** Finds the ids that name nothing, because a node accepts a removal or a ban of any id. */
import { type RollcallClient, RollcallError } from '@rollcall/client'
import type { Connection, Unmatched } from '@rollcall/connection'
import { isServiceId, objectAt, parseDeveloperId, parseEntryId, type Subject } from '@rollcall/protocol'

const TIMEOUT_MS = 2_000
const AT_ONCE = 50

export interface Strangers {
  readonly unknown: readonly Subject[]
  /** The node could not tell whether these exist. */
  readonly unchecked: readonly Subject[]
}

export const unknownSubjects = async (connection: Connection, subjects: readonly Subject[]): Promise<Strangers> => {
  const answers: (boolean | undefined)[] = []
  // A node that cannot tell must not hold up the removal for each part of a long list.
  for (let at = 0; at < subjects.length && !answers.includes(undefined); at += AT_ONCE)
    answers.push(...(await Promise.all(subjects.slice(at, at + AT_ONCE).map((one) => isUnknown(connection, one)))))
  return {
    unknown: subjects.filter((_, at) => answers[at] === true),
    unchecked: subjects.filter((_, at) => answers[at] === undefined),
  }
}

const quickClient = (connection: Connection): RollcallClient =>
  connection.clientOf(connection.registries.urls, undefined, { timeoutMs: TIMEOUT_MS })

/** Empty if the node cannot tell. */
export const bannedIds = async (connection: Connection): Promise<readonly unknown[]> => {
  const [answer] = await Promise.allSettled([quickClient(connection).read('/v1/cluster/bans')])
  const bans = answer.status === 'fulfilled' && answer.value.bans
  return Array.isArray(bans) ? bans.map((one) => objectAt(one).id) : []
}

/** Undefined if the node cannot tell. */
const isUnknown = async (connection: Connection, subject: Subject): Promise<boolean | undefined> => {
  const [client, id] = [quickClient(connection), parseEntryId(subject)]
  try {
    if (id === undefined) {
      const { nodes, missing } = await client.cluster()
      // A node that has lost its store knows the members that are away only as missing.
      return !missing.includes(subject) && !nodes.some(({ node_id }) => node_id === subject)
    }
    // The entities of a developer outlast its deregistration.
    if (parseDeveloperId(id) && (await client.read(`/v1/entities?developer_id=${id}&limit=1`)).total !== 0) return false
    await client.read(`/v1/${parseDeveloperId(id) ? 'developers' : isServiceId(id) ? 'services' : 'entities'}/${id}`)
    return false
  } catch (error) {
    if (!(error instanceof RollcallError)) throw error
    // 410 is for an entry that was deregistered.
    return error.http === 404 || error.http === 410 ? error.http === 404 : undefined
  }
}

export const nothingHas = (ids: readonly Subject[]): string => `nothing in the cluster has the id ${ids.join(' or ')}`

/** Undefined if all ids are known. */
export const unmatchedOf = ({ unknown, unchecked }: Strangers): Unmatched | undefined => {
  const remedy = 'Check the id. If it is right, nothing more is needed, and --no-strict accepts such an id.'
  if (unknown.length > 0) return { message: nothingHas(unknown), remedy }
  return unchecked.length === 0
    ? undefined
    : { message: `the node could not tell whether anything has the id ${unchecked[0]}`, remedy, isUnsure: true }
}
