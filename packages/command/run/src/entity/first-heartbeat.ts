/** Reports which entity became active, on which node and when. */
import { type HeartbeatSession, RollcallError } from '@rollcall/client'
import type { Connection } from '@rollcall/connection'
import type { EntityId, Signer } from '@rollcall/protocol'

/** Names only make the output readable, so a slow registry must not delay anything. */
const TIMEOUT_MS = 2_000

/** Calls `say` once, after the first accepted heartbeat. */
export const reportFirstHeartbeat = (
  connection: Connection,
  { session, signer }: { readonly session: HeartbeatSession; readonly signer: Signer },
  say: (line: string) => void,
): void => {
  let url = ''
  session.on('connected', (event) => {
    url = event.url
  })
  const release = session.on('acked', ({ entityId, beatMs, status }) => {
    if (status !== 'active') return
    release()
    const time = new Date(beatMs).toLocaleTimeString('en-GB')
    void Promise.all([nameOf(connection, [url], { id: entityId, signer }), nodeName(connection, url)]).then(
      ([name, node]) =>
        say(
          `${name ?? 'the instance'} is running: ${entityId} on ${node ?? 'the node'} at ${url}, first heartbeat ${time}`,
        ),
    )
  })
}

/** Returns the name of an entity, or undefined if it is unknown or no registry answers in time. */
export const nameOf = async (
  connection: Connection,
  registries: readonly string[],
  { id, signer }: { readonly id: EntityId; readonly signer: Signer },
): Promise<string | undefined> =>
  optional(async () => {
    const client = connection.clientOf(registries, signer, { timeoutMs: TIMEOUT_MS })
    return (await client.get(id, { consistency: 'local' })).name
  })

const nodeName = (connection: Connection, url: string): Promise<string | undefined> =>
  optional(async () => {
    const { name } = await connection.clientOf([url], undefined, { timeoutMs: TIMEOUT_MS }).info()
    return typeof name === 'string' ? name : undefined
  })

const optional = async <T>(work: () => Promise<T>): Promise<T | undefined> => {
  try {
    return await work()
  } catch (error) {
    if (error instanceof RollcallError) return undefined
    throw error
  }
}
