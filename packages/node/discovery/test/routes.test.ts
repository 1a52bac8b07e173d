/** Walks all declared routes: those of the gateway and those of all modules. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { HttpServer } from '@rollcall/http'
import { ok } from '@rollcall/protocol'
import { systemClock } from '../../gateway/test/support/harness.ts'
import { OTHER_NODE } from '../../gateway/test/support/scripted-registry.ts'
import { configWith } from '../../gateway/test/support/with-modules.ts'
import { ACCESS } from '../../http/src/routing/access.ts'
import { startGateway } from './harness.ts'

const OPERATOR = {
  metricsText: async () => '',
  addPeer: () => ok(OTHER_NODE),
  drain: () => {},
  resume: () => {},
  backup: async function* () {},
}

test('every route has an access rule and an id of its own', async (t) => {
  const { routes } = (await startGateway(t)).gateway
  assert.ok(routes.length > 80)
  assert.deepEqual(
    routes.filter(({ access }) => !Object.hasOwn(ACCESS, access)),
    [],
  )
  assert.equal(new Set(routes.map(({ id }) => id)).size, routes.length)
})

test('routes for operators need their token, and edge nodes answer them themselves', async (t) => {
  const { gateway, url } = await startGateway(t, {}, OPERATOR)
  const guarded = gateway.routes.filter(({ access }) => ['admin', 'token', 'team'].includes(access))
  assert.deepEqual(guarded.map(({ id }) => id).sort(), [
    'addPeer',
    'applyAdminRules',
    'approveDefinitions',
    'approveDeveloper',
    'changeRules',
    'downloadBackup',
    'drainNode',
    'endDrain',
    'endLogins',
    'forgetNode',
    'getControl',
    'getMetrics',
    'getPolicy',
    'listAdminRules',
    'listTokens',
    'muteService',
    'requireApproval',
    'testAlerts',
    'unmuteService',
    'unrouteInstances',
  ])
  for (const { endpoint, access, served } of guarded) {
    const [method = '', path = ''] = endpoint.split(' ')
    const statuses: (number | 'admitted')[] = []
    for (const token of [undefined, 'wrong', 'read-only', 'let-me-in']) {
      const headers = token === undefined ? {} : { authorization: `Bearer ${token}` }
      const { status } = await fetch(url + path, { method, headers })
      statuses.push(status === 401 || status === 403 ? status : 'admitted')
    }
    assert.deepEqual(statuses, [401, 401, access !== 'token' ? 403 : 'admitted', 'admitted'], endpoint)
    // Tokens never reach another machine.
    assert.equal(served, 'local', endpoint)
  }
})

test('the server accepts no route that was not declared', () => {
  const { app } = new HttpServer({
    registry: { cluster: { watchFor: () => {} } },
    settings: configWith(),
    clock: systemClock,
  })
  assert.throws(() => app.get('/secret', async () => ''), /GET \/secret is not declared/)
})
