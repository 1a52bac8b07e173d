// A weather agent. Every node of the registry lists it as active while it runs.
import { createServer } from 'node:http'
import { fileSigner, startEntity } from 'rollcall/client/node'

createServer((_request, response) => response.end('Sunny\n')).listen(5000, '127.0.0.1')

const registries = ['http://127.0.0.1:8081', 'http://127.0.0.1:8082']
// The key is the identity of the agent. The file is created at the first start.
const signer = await fileSigner('weather.json')
const agent = await startEntity(
  { name: 'weather', entity_url: 'http://127.0.0.1:5000', tags: ['forecast'], summary: 'Forecasts by city' },
  { registries, signer, log: console.log },
)

// Tells the registry that the agent is gone.
for (const signal of ['SIGINT', 'SIGTERM']) {
  process.once(signal, () => agent.stop().then(() => process.exit()))
}
