/** Fields that programs of earlier releases send at each start. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { after, test } from 'node:test'
import type { JsonObject } from '@rollcall/protocol'
import { atBuiltDesk } from '../../packages/cli/test/command.ts'
import { LocalCluster } from '../access/local-cluster.ts'
import { call, ZyndAgent } from './support/zynd-agent.ts'

const cluster = new LocalCluster()
const server = createServer((_, response) => response.end('ok')).listen(0, '127.0.0.1')
after(() => Promise.all([cluster.clear(), server.close()]))
const [{ url }] = await Promise.all([cluster.start('a', []), once(server, 'listening')])
const { port } = server.address() as AddressInfo

test('a URL on which a server only listens is accepted, with a warning and a note', async () => {
  for (const host of ['0.0.0.0', '[::]']) {
    const [agent, address] = [new ZyndAgent(`listens on ${host}`), `http://${host}:${port}`]
    const registered = await agent.register(url, { entity_url: address })
    assert.equal(registered.status, 201)
    assert.match(String(registered.body.warnings), /^entity_url has the host .*callers can reach$/)
    const shown = async (): Promise<JsonObject> => (await call(`${url}/v1/entities/${agent.id}`)).body
    assert.deepEqual([(await shown()).url_warning], registered.body.warnings)
    const updated = await agent.update(url, { entity_url: `http://127.0.0.1:${port}`, service_endpoint: address })
    assert.match(String(updated.body.warnings), /^service_endpoint has the host/)
    assert.match(String((await shown()).url_warning), /^service_endpoint has the host/)
  }
})

test('run starts its command with a URL on which a server only listens', () =>
  atBuiltDesk(async (desk) => {
    const args = ['--registry', url, '--name', 'listener', '--url', `http://0.0.0.0:${port}`, '--drain', '0']
    const running = desk.start(['run', ...args, '--', 'sh', '-c', 'echo started; exec sleep 600'])
    for (const line of [/is active/, /started/, /callers can reach/]) await running.printed(line)
    assert.match((await desk.call(['info', '--registry', url])).stdout, /warning +entity_url has the host 0\.0\.0\.0/)
    running.kill('SIGTERM')
    await running.ended
  }))
