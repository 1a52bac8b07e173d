/** A process with ten agents, each with a session of its own. Prints their ids when all are active. Arguments: URLs of nodes. */
import { generateSeed, HeartbeatSession, RollcallClient } from '@rollcall/client'
import { nodeWebSocket } from '@rollcall/client/node'
import { nativeSigner } from '@rollcall/identity/node'

const registries = process.argv.slice(2)

const start = async (_: unknown, number: number): Promise<string> => {
  const signer = nativeSigner(generateSeed())
  const client = new RollcallClient({ registries, signer })
  const { entity } = await client.ensure({ name: `agent-${process.pid}-${number}`, entity_url: 'http://127.0.0.1:9' })
  const session = new HeartbeatSession({ registries, entities: [{ signer }], WebSocket: nodeWebSocket })
  const active = new Promise((resolve) => session.on('acked', resolve))
  session.start()
  await active
  return entity.entity_id
}

void Promise.all(Array.from({ length: 10 }, start)).then((ids) => process.stdout.write(JSON.stringify(ids)))
