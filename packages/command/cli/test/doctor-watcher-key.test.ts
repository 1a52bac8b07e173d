import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { test } from 'node:test'
import { generateSeed, keyPairOf, writeKeyFile } from '@rollcall/identity/node'
import { entityIdOf } from '@rollcall/protocol'
import { holdName } from '../../../calls/watcher/src/identity/saved-name.ts'
import { FleetKeys } from '../../../calls/watcher/src/loop/fleet-keys.ts'
import { atDesk } from './command.ts'

const watcherOf = (seed, name) => {
  const keys = new FleetKeys({ seed, name })
  return { name, mark: keys.mark, entity_id: entityIdOf('agent', keys.ownRules.signer.publicKey) }
}

test('doctor without an argument tells the key of a watcher from that of an instance', (t) =>
  atDesk(async (desk) => {
    const pair = keyPairOf(generateSeed())
    const id = entityIdOf('agent', pair.publicKey)
    const keyPath = desk.path('key.json')
    await writeKeyFile(keyPath, pair)
    let watchers = [watcherOf(generateSeed(), 'stranger')]
    let instance: object | undefined
    const answer = (path) => {
      if (path.startsWith('/v1/watchers')) return { watchers, total: watchers.length }
      if (path === '/v1/cluster') return { converged: true, nodes: [{ node_id: 'a', name: 'a', url: '', self: true }] }
      if (path === '/health') return { status: 'ok' }
      return path.includes(id) ? instance : undefined
    }
    const server = createServer(({ url }, response) => {
      const body = answer(decodeURIComponent(url))
      response.writeHead(body === undefined ? 404 : 200, { 'content-type': 'application/json' })
      response.end(JSON.stringify(body ?? { error: 'entity_not_found', message: 'not found' }))
    }).listen(0, '127.0.0.1')
    t.after(() => server.close())
    await once(server, 'listening')
    const doctor = async () =>
      (await desk.call(['doctor', '--key', keyPath, '--registry', `127.0.0.1:${server.address().port}`])).stdout

    assert.match(await doctor(), /fail +record +entity_not_found/)

    watchers = [...watchers, watcherOf(pair.seed, 'named')]
    assert.match(await doctor(), /skipped +record +no instance to check: .*key\.json is the key of the watcher named;/)

    watchers = []
    await (await holdName({ keyPath, host: 'laptop', sources: ['file'], warn: assert.fail })).release()
    assert.match(await doctor(), /skipped +record +.* is the key of the watcher laptop;/)

    instance = { entity_id: id, name: 'weather', status: 'active' }
    assert.match(await doctor(), /ok +record +weather is registered/)
  }))
