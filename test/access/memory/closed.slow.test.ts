/** A full node and an edge node that have no settings for access, with a team, its services, a caller and the relay. */
import assert from 'node:assert/strict'
import { after, test } from 'node:test'
import { DeveloperClient, developerProof, RollcallClient } from '@rollcall/client'
import { Tunnel } from '@rollcall/client/node'
import { DEFAULT_ACCESS } from '@rollcall/testkit'
import { watch } from '@rollcall/watcher'
import { httpWorkshop } from '../../../packages/calls/calls/test/nodes/support/servers.ts'
import { freePort } from '../../e2e/support/free-port.ts'
import { until } from '../../e2e/support/wait.ts'
import { ZyndAgent } from '../../e2e/support/zynd-agent.ts'
import { ask, waysToAsk } from '../ask.ts'
import { clusterInMemory } from './clusters.ts'

const LIMITLESS = ['reads_per_address', 'registrations_per_address', 'registrations_per_key'].map(
  (limit) => `limits.${limit}_per_minute=0`,
)
const cluster = clusterInMemory()
const [agent, owner, stranger] = ['covert-agent', 'covert-owner', 'stranger'].map((name) => new ZyndAgent(name))
const stops = []
after(async () => {
  for (const stop of stops) await stop()
  await cluster.clear()
})

const relay = `http://127.0.0.1:${await freePort()}`
const settings = [...DEFAULT_ACCESS, ...LIMITLESS]
const full = await cluster.start('full', [...settings, `relay.listen=${new URL(relay).host}`])
const edge = await cluster.start('edge', [...settings, 'node.mode=edge'])
const team = await (await cluster.team('covert-team'))('--note covert-caller')
const inUrl = await cluster.mint('--scope search,register')

const server = await httpWorkshop()
const services = [{ name: 'covert-service', url: server.url, callable: true }]
const watcher = await watch({ registries: [full.url], token: team, key: `${cluster.folder}/watcher.json`, services })
const options = { registries: [full.url], token: inUrl }
const developer = new DeveloperClient({ ...options, signer: owner.signer })
await developer.register({ name: 'covert', handle: 'covert-owner' })
await new RollcallClient({ ...options, signer: agent.signer }).register(
  { name: 'covert-agent', entity_name: 'covert-agent', entity_url: server.url },
  { developerProof: developerProof(owner.signer, agent.signer.publicKey, 0) },
)
const tunnel = await Tunnel.prepare({ ...options, signer: agent.signer, expose: new URL(server.url).port })
await new RollcallClient({ ...options, signer: agent.signer }).update(agent.id, tunnel.fields)
tunnel.start()
stops.push(watcher.stop, () => tunnel.stop(), server.close)
const call = 'call covert-team/covert-service session'
await until(60_000, 'a call', async () => (await cluster.command(call, { ROLLCALL_TOKEN: team })).code === 0)

const service = full.registry.catalog.find('covert-team/covert-service').value
const real = [
  { team: 'covert-team', name: 'covert-service', id: service.id, developer: service.developerId },
  { team: 'covert-owner', name: 'covert-agent', id: agent.id, developer: developer.id },
]
const other = (id) => id.replace(/\w{32}$/, 'a1'.repeat(16))
const madeUp = real.map(({ id, developer }) => ({
  team: 'nobody-s',
  name: 'nothing',
  id: other(id),
  developer: other(developer),
}))

const pathOf = (pattern, { team, name, id, developer }) =>
  pattern
    .replace('developers/:id', `developers/${developer}`)
    .replace(/:handle|:team/, team)
    .replace(/:name|:service/, name)
    .replace(/(?<=\/):\w+/g, id)

/** Leaves out what repeats the request, and what differs between any two answers. */
const told = ({ status, text }, target) =>
  `${status} ${Object.values(target).reduce((rest, word) => rest.replaceAll(word, ''), text)}`.replace(
    /"request_id":"\w+"/,
    '',
  )

const stateOf = ({ registry: { cluster, rules } }) =>
  JSON.stringify([cluster.self().digest, cluster.control().value.decisions.length, rules.version, cluster.readiness()])

/** Returns the bodies with which the real clients would change this target, signed with the key of a stranger. */
const bodiesFor = async ({ team, name, id }) => {
  const bodies = new Set(['{}', stranger.registration({ name })])
  const fetch = async (url, init) => {
    if (init.body) bodies.add(init.body)
    return globalThis.fetch(url, {
      ...init,
      headers: { ...(init.method === 'GET' && { authorization: `Bearer ${inUrl}` }) },
    })
  }
  const options = { registries: [full.url], signer: stranger.signer, fetch, deadlineMs: 2_000 }
  const [entities, developer] = [new RollcallClient(options), new DeveloperClient(options)]
  await Promise.allSettled([
    entities.register({ name, entity_url: 'http://127.0.0.1:1' }),
    entities.update(id, { summary: 'mine' }),
    entities.deregister(id),
    developer.register({ name: team, handle: team }),
    developer.claimHandle(team),
    developer.releaseHandle(team),
    developer.bindName({ entityId: id, name }),
    developer.createService(name),
  ])
  const call = { name: 'call_tool', arguments: { id: `${team}/${name}:echo` } }
  return [
    ...bodies,
    JSON.stringify({ jsonrpc: '2.0', id: 1, method: 'tools/call', params: call, service: `${team}/${name}` }),
  ]
}

test('P1, P2: without a credential, no route or socket tells what exists from what does not, or changes anything', async () => {
  const before = stateOf(full)
  const forged = { authorization: `Bearer ed25519:${'A'.repeat(86)}==` }
  const bodies = await bodiesFor(real[1])
  const bodyFor = (body, one) =>
    body && Object.keys(one).reduce((text, key) => text.replaceAll(real[1][key], one[key]), body)
  assert.ok(bodies.length >= 8, `only ${bodies.length} bodies`)
  for (const node of [full, edge])
    for (const { route, method, pattern, isSocket } of waysToAsk(node.routes))
      for (const [at, target] of real.entries())
        for (const body of method === 'GET' ? [undefined] : bodies)
          for (const headers of route.cost === 'write' ? [{}, forged] : [{}]) {
            const answerFor = async (one) =>
              told(
                await ask(node.url + pathOf(pattern, one), { method, body: bodyFor(body, one), headers, isSocket }),
                one,
              )
            const [answer, what] = [await answerFor(target), `${route.endpoint} ${body} at ${node.url}`]
            assert.doesNotMatch(answer, /covert/, what)
            assert.ok(route.access === 'public' || /^[45]/.test(answer), `${what}: ${answer}`)
            // An agent must learn that it is not registered, and its heartbeats carry no token. Nobody can guess its id.
            const isHeartbeat = isSocket && route.docs.tag === 'heartbeat'
            if (pattern.includes(':') && !isHeartbeat) assert.equal(answer, await answerFor(madeUp[at]), what)
          }
  assert.equal(stateOf(full), before)
})

test('P2: a signed write of a stranger fails in the same way for a name that is taken and for one that is free', async () => {
  const answersFor = async (target) => {
    const answers = []
    for (const body of await bodiesFor(target))
      for (const path of ['/v1/entities', '/v1/developers', '/v1/handles', '/v1/names', '/v1/services'])
        answers.push(told(await ask(full.url + path, { method: 'POST', body }), target))
    return [...new Set(answers)].sort()
  }
  for (const [at, target] of real.entries()) assert.deepEqual(await answersFor(target), await answersFor(madeUp[at]))
})

test('the relay tells a stranger nothing about a name or an id', async () => {
  for (const [at, target] of real.entries())
    for (const pattern of ['/:team/:name/', '/:id/']) {
      const answerFor = async (one) => told(await ask(relay + pathOf(pattern, one)), one)
      assert.match(await answerFor(target), /^401 /)
      assert.equal(await answerFor(target), await answerFor(madeUp[at]))
    }
})

test('a refusal says how to get a token, and the status of every node names the address', async () => {
  const { status, text } = await ask(`${edge.url}/v1/services`)
  assert.equal(status, 401)
  assert.match(text, /rollcall token mint --scope search/)
  await until(30_000, 'the report of the edge node', async () => {
    const { stdout } = await cluster.command('status', { ROLLCALL_TOKEN: inUrl })
    return /edge has lately refused requests without a token from 127\.0\.0\.1/.test(stdout)
  })
})

test('P11: with a token in its URL, an agent of Zynd does all that it does, and without it only sends heartbeats', async () => {
  for (const node of [full, edge]) {
    const [zynd, url] = [new ZyndAgent(`zynd at ${node.url}`), `${node.url}/t/${inUrl}/`]
    assert.deepEqual([(await zynd.get(node.url)).status, (await zynd.register(node.url)).status], [404, 401])
    assert.deepEqual([(await zynd.get(url)).status, (await zynd.register(url)).status], [404, 201])
    for (const at of [url, node.url]) {
      const socket = await zynd.connect(at)
      socket.send(zynd.frame())
      await until(30_000, 'an active agent', async () => (await zynd.status(url)) === 'active')
      socket.close()
    }
    assert.equal((await zynd.update(node.url, { summary: 'recorded' })).status, 401)
    assert.equal((await zynd.deregister(node.url)).status, 401)
    assert.equal((await zynd.update(url, { summary: 'new' })).status, 200)
    assert.equal((await zynd.deregister(url)).status, 200)
  }
})

test('P11: only the routes of Zynd exist below /t/, they refuse a strong token, and no answer repeats the token', async () => {
  const mintOfTeam = await cluster.team('covert-team')
  const strong = [
    await cluster.mint('--scope admin'),
    await cluster.mint('--scope search,call'),
    await mintOfTeam('--scope search'),
    await mintOfTeam('--scope search,register'),
  ]
  for (const node of [full, edge])
    for (const { route, method, pattern, isSocket } of waysToAsk(node.routes)) {
      const asked = async (token) => {
        const body = method === 'GET' ? undefined : '{}'
        const answer = await ask(`${node.url}/t/${token}${pathOf(pattern, real[1])}`, { method, body, isSocket })
        assert.ok(!JSON.stringify(answer).includes(token.slice(4, 40)), route.endpoint)
        return answer
      }
      const { status, text } = await asked(inUrl)
      if (!route.isOfZynd) assert.equal(status, 404, route.endpoint)
      else if (route.access === 'everyone') assert.doesNotMatch(text, /missing token|below \/t/, route.endpoint)
      for (const token of route.isOfZynd ? strong : []) assert.equal((await asked(token)).status, 403, route.endpoint)
    }
  for (const path of [`/t/${inUrl}/nowhere`, `/registry/t/${inUrl}/v1/info`, `/x/t/${inUrl}/%zz`])
    assert.ok(!(await ask(full.url + path)).text.includes(inUrl), path)
})

test("the command takes the token from Zynd's URL, and never prints it", async () => {
  const minted = JSON.parse((await cluster.command('token mint --cluster --scope search,register --json')).stdout)
  assert.equal(minted.zynd_registry_url, `${full.url}/t/${minted.token}`)
  const variables = { ROLLCALL_REGISTRY_URL: '', ZYND_REGISTRY_URL: minted.zynd_registry_url }
  assert.match((await cluster.command('ls', variables)).stdout, /covert-service/)
  for (const line of ['whoami', 'info nothing', `context add zynd ${minted.zynd_registry_url}`])
    assert.ok(!JSON.stringify(await cluster.command(line, variables)).includes(minted.token), line)
})
