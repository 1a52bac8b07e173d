import { RollcallError } from '@rollcall/client'
import type { Connection } from '@rollcall/connection'
import type { DeveloperId } from '@rollcall/protocol'
import { counted } from '@rollcall/terminal'

const NAMED_MAX = 10

/** Says what the removal of a developer ends. */
export const whatEnds = async (connection: Connection, id: DeveloperId): Promise<string> => {
  const client = connection.client()
  try {
    const [{ services, total }, entities] = await Promise.all([
      client.services({ developer: id, limit: NAMED_MAX }),
      client.read(`/v1/entities?developer_id=${id}&limit=1`),
    ])
    const names = [...services.map(({ name }) => name), ...(total > NAMED_MAX ? ['…'] : [])].join(', ')
    return `${counted(total, 'service')}${names && ` (${names})`} and ${counted(Number(entities.total), 'instance')}`
  } catch (error) {
    // The numbers only add to a question, which must not fail for them.
    if (error instanceof RollcallError) return 'all its services and instances'
    throw error
  }
}
