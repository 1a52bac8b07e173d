/** Step 17 of the story. It needs a cluster of its own, because that of the other steps has settings. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { atBuiltDesk } from '../../packages/command/cli/test/command.ts'
import { ask } from '../access/ask.ts'
import { freePort } from '../e2e/support/free-port.ts'
import { until } from '../e2e/support/wait.ts'
import { ZyndAgent } from '../e2e/support/zynd-agent.ts'
import { surfacesOf } from './surfaces.ts'

test('17. a cluster starts with no settings: a stranger and a web page get nothing, and an agent of Zynd gets in by its URL', () =>
  atBuiltDesk(async (desk) => {
    const start = async (name, variables) => {
      const [http, mesh] = [`127.0.0.1:${await freePort()}`, `127.0.0.1:${await freePort()}`]
      const node = desk.start(
        ['node', 'start', '--name', name, '--data', desk.path(name), '--http', http, '--mesh', mesh],
        variables,
      )
      await until(60_000, `${name} ready`, async () => (await fetch(`http://${http}/ready`)).ok)
      return { node, mesh, url: `http://${http}` }
    }
    const first = await start('first')
    const operator = async (...words) => {
      const { code, stdout, stderr } = await desk.call([
        ...words,
        '--data',
        desk.path('first'),
        '--registry',
        first.url,
      ])
      assert.equal(code, 0, stderr)
      return stdout.trim()
    }
    const second = await start('second', {
      ROLLCALL_JOIN: await operator('cluster', 'invite', '-q', '--address', first.mesh),
    })

    const minted = JSON.parse(await operator('token', 'mint', '--cluster', '--scope', 'search,register', '--json'))
    const agent = new ZyndAgent('payroll')
    assert.equal((await agent.register(minted.zynd_registry_url)).status, 201)
    const socket = await agent.connect(minted.zynd_registry_url)
    socket.send(agent.frame())

    for (const { url, node } of [first, second]) {
      const impostor = new ZyndAgent('impostor').registration({ name: 'payroll', entity_url: 'http://192.0.2.1' })
      for (const headers of [{}, { origin: 'https://page.test' }, { 'x-forwarded-for': '127.0.0.1' }]) {
        for (const path of [
          '/v1/services',
          '/v1/discovery/traefik',
          '/v1/discovery/prometheus',
          '/v1/catalog/services',
        ])
          assert.equal((await ask(url + path, { headers })).status, 401, path)
        assert.equal((await ask(`${url}/v1/entities`, { method: 'POST', headers, body: impostor })).status, 401)
      }
      // On the machine of a node, nobody pastes a token.
      await until(60_000, `the agent at ${url}`, async () =>
        /^payroll +/m.test((await desk.call(['ls', '--registry', url])).stdout),
      )
      const surfaces = surfacesOf({ url, token: minted.token })
      await until(60_000, `the surfaces of ${url}`, async () => {
        const { routes, disagreements } = await surfaces.compare('payroll')
        assert.deepEqual([routes, disagreements], [['http://127.0.0.1:5000'], []])
        return true
      })
      assert.ok(!(node.stdout + node.stderr).includes(minted.token))
    }
    socket.close()
  }))
