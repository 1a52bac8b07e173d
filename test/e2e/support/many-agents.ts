/** Helpers for many agents: presigned registrations and concurrent calls. */
import { call, type Reply, ZyndAgent } from './zynd-agent.ts'

export interface Registration {
  readonly id: string
  readonly body: string
}

export const agentsNamed = (prefix: string, count: number): ZyndAgent[] =>
  Array.from({ length: count }, (_, number) => new ZyndAgent(`${prefix}-${number}`))

export const signRegistrations = (prefix: string, count: number): Registration[] =>
  agentsNamed(prefix, count).map((agent) => ({ id: agent.id, body: agent.registration() }))

/** Processes `items` in order, `concurrency` at a time, until `isOver` returns true. */
export const inParallel = async <T>(
  items: readonly T[],
  concurrency: number,
  work: (item: T) => Promise<void>,
  isOver: () => boolean = () => false,
): Promise<void> => {
  const left = items[Symbol.iterator]()
  const worker = async (): Promise<void> => {
    for (const item of left) {
      if (isOver()) return
      await work(item)
    }
  }
  await Promise.all(Array.from({ length: concurrency }, worker))
}

const TRIES_MAX = 20

/** Registers all entities and returns the responses other than 201. */
export const registerAll = async (url: string, registrations: readonly Registration[]): Promise<Reply[]> => {
  const rejected: Reply[] = []
  await inParallel(registrations, 50, async ({ body }) => {
    const register = () => call(`${url}/v1/entities`, { method: 'POST', body })
    let reply = await register()
    // On a busy machine, a node sheds requests without executing them. Clients repeat those.
    for (let tries = 1; reply.body.error === 'overloaded' && tries < TRIES_MAX; tries++) reply = await register()
    if (reply.status !== 201) rejected.push(reply)
  })
  return rejected
}

/** Returns all entities that a node lists, by id. */
export const listed = async (url: string): Promise<ReadonlyMap<string, Readonly<Record<string, unknown>>>> => {
  const found = new Map<string, Readonly<Record<string, unknown>>>()
  for (let offset = 0; ;) {
    const { status, body } = await call(`${url}/v1/entities?limit=500&offset=${offset}`)
    if (status !== 200 || !Array.isArray(body.entities)) throw new Error(`${status}: ${JSON.stringify(body)}`)
    for (const entity of body.entities) found.set(String(entity.entity_id), entity)
    offset += body.entities.length
    if (body.has_more !== true) return found
  }
}
