/** The load that `rivals` sends to each server. */

/**
 * Kinds of work, in the order in which they are measured. `activate` is the first heartbeat of each agent, where it differs
 * from the others.
 */
export const WORKS = ['register', 'activate', 'heartbeat', 'look-up', 'tag', 'word'] as const
export type Work = (typeof WORKS)[number]

/** Sends the next message and resolves when it is answered, with false if it failed. Undefined if no message is left. */
export type Lane = () => Promise<boolean> | undefined

export interface LoadTarget {
  /** HTTP port of the server on this machine. */
  readonly port: number
  readonly agents: number
  /** Number of lanes. Each has its own connection and sends one message at a time. */
  readonly connections: number
  /** Is sent with each request over HTTP. */
  readonly token?: string | undefined
}

/** Client of one server. */
export interface LoadClient {
  /** Opens the connections and prepares all messages. Undefined if the server has no such function. */
  readonly lanes: (work: Work, target: LoadTarget) => Promise<readonly Lane[] | undefined>
}

/** Returns true for work that each agent does once. */
export const isDoneOnce = (work: Work): boolean => work === 'register' || work === 'activate'

/** Agents derive their keys from this prefix and their number. */
export const KEY_PREFIX = 'rivals'

/** Divides items among lanes: lane 0 gets items 0, `lanes`, 2 × `lanes` and so on. */
export const dealt = <T>(items: readonly T[], lanes: number): T[][] =>
  Array.from({ length: lanes }, (_, lane) => items.filter((_item, at) => at % lanes === lane))

export interface LoadDone {
  readonly answered: number
  readonly failed: number
  readonly seconds: number
}

/** Sends until the time is over, `messagesMax` were sent or no message is left. */
export const runLanes = async (
  lanes: readonly Lane[],
  seconds: number,
  messagesMax = Number.POSITIVE_INFINITY,
): Promise<LoadDone> => {
  const startedMs = performance.now()
  const endMs = startedMs + seconds * 1_000
  let [sentCount, answered, failed] = [0, 0, 0]
  const follow = async (lane: Lane): Promise<void> => {
    while (performance.now() < endMs && sentCount++ < messagesMax) {
      const sent = lane()
      if (sent === undefined) return
      if (await sent) answered++
      else failed++
    }
  }
  await Promise.all(lanes.map(follow))
  return { answered, failed, seconds: (performance.now() - startedMs) / 1_000 }
}
