/** Walks every route that writes, with the keys of a team and without a live token, under each policy. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { test } from 'node:test'
import { DeveloperClient, developerProof, nobleSigner, RollcallClient, Team } from '@rollcall/client'
import { Tunnel } from '@rollcall/client/node'
import {
  developerIdOf,
  entityIdOf,
  formatKey,
  formatSignature,
  serviceIdOf,
  taskEndsBytes,
  teamSeed,
} from '@rollcall/protocol'
import { freePort } from '../../e2e/support/free-port.ts'
import { until } from '../../e2e/support/wait.ts'
import { clusterInMemory } from './clusters.ts'

const newKey = () => nobleSigner(randomBytes(32))
const idOf = (signer) => entityIdOf('agent', signer.publicKey)

/** Routes with another method than GET that change nothing, or that no key of a team can use. */
const NOT_OF_A_TEAM = {
  search: /^(?:POST \/v1\/search|POST \/ard\/\w+|(?:POST|DELETE) \/mcp(?:\/:team\/:name)?|POST \/v1\/links\/search)$/,
  byTokenAlone:
    /^(?:POST \/v1\/(?:calls(?:\/restart|\/diagnosis)?|tasks(?:\/answer|\/cancel)?|rules|approvals|login\/refusals)|PUT \/v1\/(?:approvals\/required|rules\/admins))$/,
  connections: /^(?:POST|DELETE) \/v1\/connections/,
  operator: /\/v1\/(?:admin\/|cluster\/|network\/peers|alerts\/test)/,
  unsupported: /^(?:POST \/v1\/handles\/:handle\/verify|PUT \/v1\/(?:agent|catalog)\/\*)$/,
}

/** What a person of the team owns: a service with an instance, and an entity with a name. */
const furnish = async (registries, token) => {
  const team = Team.ofToken(token)
  const [instance, agent] = [newKey(), newKey()]
  const as = (signer) => new RollcallClient({ registries, token, signer })
  const owner = new DeveloperClient({ registries, token, signer: team.signer })
  await owner.createService('checkout')
  const fields = { name: 'checkout', entity_url: 'http://127.0.0.1:1' }
  await as(instance).register(
    { ...fields, callable: { allow: ['callers'] } },
    team.join('checkout', instance.publicKey),
  )
  await as(agent).register(
    { ...fields, name: 'helper' },
    { developerProof: developerProof(team.signer, agent.publicKey, 0) },
  )
  await owner.bindName({ entityId: idOf(agent), name: 'helper' })
  return { team, instance, agent }
}

/** Returns the attempts by the endpoint that each must reach. */
const attemptsOf = ({ team, instance, agent }, options) => {
  const as = (signer) => new RollcallClient({ ...options, signer })
  const signed = (method, path, kind, body) => () => as(team.signer).developerOperation({ method, path, kind, body })
  const [fresh, fields] = [newKey(), { name: 'checkout', entity_url: 'http://127.0.0.1:2' }]
  const serviceId = serviceIdOf(team.signer.publicKey, 'checkout')
  const service = (name) => ({ developer_public_key: formatKey(team.signer.publicKey), name })
  const keys = [{ public_key: formatKey(fresh.publicKey) }]
  const [developer_id, name] = [team.id, { entity_id: idOf(agent), entity_name: 'helper' }]
  const byBoth = (write) => [
    () => write(as(instance), idOf(instance), {}),
    () => write(as(agent), idOf(agent), {}),
    () => write(as(team.signer), idOf(instance), { by: 'developer' }),
  ]
  const send = async (method, path, body, more = {}) => {
    const headers = {
      'content-type': 'application/json',
      ...(options.token && { authorization: `Bearer ${options.token.split('.')[0]}` }),
    }
    const init = { method, headers, body: JSON.stringify(body) }
    const response = await (options.fetch ?? fetch)(options.registries[0] + path, init)
    if (!response.ok) throw Object.assign(new Error(await response.text()), { http: response.status, ...more })
  }
  const mute = (method) => () => send(method, `/v1/alerts/mutes/${serviceId}`, { seconds: 60 }, { isMute: true })
  const reportEnds = async () => {
    const signature = formatSignature(await instance.sign(taskEndsBytes(idOf(instance), '[]')))
    await send('POST', '/v1/tasks/ends', { instance: idOf(instance), ends: '[]', signature })
  }
  return {
    'POST /v1/entities': [
      () => as(fresh).register(fields, team.join('checkout', fresh.publicKey)),
      () =>
        as(fresh).register(
          { ...fields, name: 'other' },
          { developerProof: developerProof(team.signer, fresh.publicKey, 0) },
        ),
      () => as(agent).register(fields, team.join('checkout', agent.publicKey)),
    ],
    'PUT /v1/entities/:id': byBoth((client, id, by) => client.update(id, { entity_url: 'http://127.0.0.1:3' }, by)),
    'DELETE /v1/entities/:id': byBoth((client, id, by) => client.deregister(id, by)),
    'POST /v1/tasks/ends': [reportEnds],
    'POST /v1/services': [signed('POST', '/v1/services', 'create_service', { ...service('other'), keys })],
    'PUT /v1/services/:id': [
      signed('PUT', `/v1/services/${serviceId}`, 'update_service', { ...service('checkout'), keys }),
    ],
    'DELETE /v1/services/:id': [signed('DELETE', `/v1/services/${serviceId}`, 'remove_service', service('checkout'))],
    'POST /v1/developers': [() => new DeveloperClient({ ...options, signer: team.signer }).register({ name: 'Other' })],
    'PUT /v1/developers/:id': [
      signed('PUT', `/v1/developers/${team.id}`, 'update_developer', { developer_id, name: 'Other' }),
    ],
    'DELETE /v1/developers/:id': [
      signed('DELETE', `/v1/developers/${team.id}`, 'deregister_developer', { developer_id }),
    ],
    'POST /v1/handles': [signed('POST', '/v1/handles', 'claim_handle', { developer_id, handle: 'other' })],
    'DELETE /v1/handles/:handle': [
      signed('DELETE', '/v1/handles/payments', 'release_handle', { developer_id, handle: 'payments' }),
    ],
    'POST /v1/names': [signed('POST', '/v1/names', 'bind_name', { ...name, entity_name: 'alias', version: '' })],
    'PUT /v1/names/:handle/:name': [signed('PUT', '/v1/names/payments/helper', 'bind_name', { ...name, version: '2' })],
    'DELETE /v1/names/:handle/:name': [signed('DELETE', '/v1/names/payments/helper', 'release_name', name)],
    'PUT /v1/alerts/mutes/:id': [mute('PUT')],
    'DELETE /v1/alerts/mutes/:id': [mute('DELETE')],
  }
}

for (const policy of ['open', 'token', 'developers'])
  test(`P6: under the policy ${policy}, the keys of a team change nothing without a live token of it`, async (t) => {
    const cluster = clusterInMemory()
    const receiver = createServer((_, response) => response.end()).listen(0, '127.0.0.1')
    await once(receiver, 'listening')
    t.after(async () => {
      await cluster.clear()
      receiver.close()
    })
    const teamId = developerIdOf(nobleSigner(teamSeed(await cluster.key(), 'payments')).publicKey)
    const settings = async () => [
      `registration.policy=${policy}`,
      ...(policy === 'developers' ? [`registration.developers=${teamId}`] : []),
      `access.read=${policy === 'open' ? 'everyone' : 'token'}`,
      `relay.listen=127.0.0.1:${await freePort()}`,
      'limits.registrations_per_address_per_minute=100000',
    ]
    const full = await cluster.start('full', [
      ...(await settings()),
      `alerts.webhook_url=http://127.0.0.1:${receiver.address().port}`,
    ])
    const edge = await cluster.start('edge', [...(await settings()), 'node.mode=edge'])
    await until(30_000, 'known features', async () => full.registry.cluster.view().healthy)
    const mint = await cluster.team('payments')
    const [live, revoked, reader] = [await mint(), await mint(), await mint('--scope search,call')]
    const stranger = await cluster.mint('--scope search,register')
    const owned = await furnish([full.url], revoked)
    const seed = revoked.split('.')[2].slice(0, 64)

    const tunnelAt = async (node, token) => {
      const lines = []
      const options = { registries: [node.url], signer: owned.instance, expose: receiver.address().port }
      const tunnel = await Tunnel.prepare({ ...options, token, log: (line) => lines.push(line) })
      t.after(() => tunnel.stop())
      tunnel.start()
      const said = (pattern) => until(30_000, String(pattern), async () => lines.some((line) => pattern.test(line)))
      return { lines, said, stop: () => tunnel.stop() }
    }
    const early = await tunnelAt(full, revoked)
    await early.said(/calls to .* go to/)
    assert.equal((await cluster.command(`token revoke ${revoked} --keep-instances`)).code, 0)
    await cluster.agreed()
    await early.said(/no tunnel at .* was revoked/)
    await early.stop()

    const stateOf = () => full.registry.cluster.self().digest
    const before = stateOf()
    const traffic = []
    const recorded = async (url, init) => {
      const response = await fetch(url, init)
      traffic.push(url, init.body, ...new Headers(init.headers).values(), await response.clone().text())
      return response
    }
    for (const node of [full, edge])
      for (const token of [undefined, revoked, reader, stranger]) {
        const options = { registries: [node.url], ...(token && { token }), fetch: recorded }
        const attempts = attemptsOf(owned, { ...options, token: token?.split('.')[0] })
        const writing = node.routes.map(({ endpoint }) => endpoint).filter((endpoint) => !endpoint.startsWith('GET '))
        const unwalked = writing.filter(
          (one) => !(one in attempts) && !Object.values(NOT_OF_A_TEAM).some((is) => is.test(one)),
        )
        assert.deepEqual(unwalked, [])
        for (const [endpoint, tries] of Object.entries(attempts))
          for (const [at, attempt] of tries.entries()) {
            const what = `${endpoint} #${at} at ${node === full ? 'full' : 'edge'} with ${token?.slice(0, 8)}`
            const error = await attempt().then(
              () => assert.fail(`accepted: ${what}`),
              (error) => error,
            )
            assert.ok([401, 403].includes(error.http), `${what}: ${error.message}`)
            if (!error.isMute) assert.match(error.message, /token/, what)
          }
        if (policy !== 'open' && token !== reader && token !== stranger)
          for (const signer of [owned.team.signer, owned.instance])
            await assert.rejects(new RollcallClient({ ...options, signer }).get(idOf(owned.instance)), /token/)
        const tunnel = await tunnelAt(node, token)
        await tunnel.said(/no tunnel at .* needs a live token/)
        await tunnel.stop()
        assert.ok(!tunnel.lines.some((line) => line.includes('calls to')))
      }
    assert.equal(stateOf(), before)

    const accepted = attemptsOf(owned, { registries: [edge.url], token: live, fetch: recorded })
    const last = [
      'DELETE /v1/names/:handle/:name',
      'DELETE /v1/entities/:id',
      'PUT /v1/services/:id',
      'DELETE /v1/services/:id',
      'DELETE /v1/handles/:handle',
      'POST /v1/handles',
      'DELETE /v1/developers/:id',
      'POST /v1/developers',
    ]
    const first = Object.keys(accepted).filter((one) => !last.includes(one) && !one.includes('mutes'))
    for (const endpoint of [...first, ...last]) await accepted[endpoint][0]()
    assert.ok(traffic.length > 500)
    assert.ok(!traffic.some((text) => String(text).includes(seed)), 'the key is in no request and no answer')
  })
