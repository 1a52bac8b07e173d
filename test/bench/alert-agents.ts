/** A process with ten agents, each with a session of its own. Prints their ids when all are active. Arguments: URLs of nodes. */
import { generateSeed, HeartbeatSession, nobleSigner, RollcallClient } from '@rollcall/client'
import { nodeWebSocket } from '@rollcall/client/node'

const registries = process.argv.slice(2)
const ids: string[] = []
while (ids.length < 10) {
  const signer = nobleSigner(generateSeed())
  const client = new RollcallClient({ registries, signer })
  const { entity } = await client.ensure({
    name: `agent-${process.pid}-${ids.length}`,
    entity_url: 'http://127.0.0.1:9',
  })
  const session = new HeartbeatSession({ registries, entities: [{ signer }], WebSocket: nodeWebSocket })
  const active = new Promise((resolve) => session.on('acked', resolve))
  session.start()
  await active
  ids.push(entity.entity_id)
}
process.stdout.write(JSON.stringify(ids))
