/** The settings of a policy, at two full nodes and an edge node whose own files differ. Each test builds on the previous ones. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { DeveloperClient } from '@rollcall/client'
import { formatPolicySettings, OPEN_SETTINGS, signDecision } from '@rollcall/protocol'
import { exportJWK, generateKeyPair, SignJWT } from 'jose'
import { WebSocket } from 'ws'
import { startAgentServer } from '../../../packages/calls/calls/test/nodes/relay/support/agent-server.ts'
import {
  developerProofJson,
  expose,
  newSigner,
  RELAY,
  reachable,
  relayOf,
} from '../../../packages/calls/calls/test/nodes/relay/support/exposed.ts'
import { ZyndAgent } from '../../e2e/support/zynd-agent.ts'
import { CLOSED, eventually, operatorOf, statusAt } from '../policy-support.ts'
import { clusterInMemory } from './clusters.ts'

const pair = await generateKeyPair('ES256')
const [keys, fetched] = [JSON.stringify({ keys: [await exportJWK(pair.publicKey)] }), []]
const provider = createServer(({ url, headers }, response) => {
  fetched.push(`${url} ${headers.authorization}`)
  response.writeHead(provider.isDown ? 503 : 200, { 'content-type': 'application/json' }).end(keys)
}).listen(0, '127.0.0.1')
await once(provider, 'listening')
const issuer = `http://127.0.0.1:${provider.address().port}`
const loginOf = (groups) =>
  new SignJWT({ iss: issuer, aud: 'rollcall', sub: groups, groups })
    .setProtectedHeader({ alg: 'ES256' })
    .setIssuedAt()
    .setExpirationTime('1h')
    .sign(pair.privateKey)
const [staff, platform, former] = await Promise.all(['staff', 'platform', 'former'].map(loginOf))

const cluster = clusterInMemory()
after(() => cluster.clear().then(() => provider.close().closeAllConnections()))
const tokenFile = join(cluster.folder, 'provider.token')
writeFileSync(tokenFile, 'secret-of-b')
const own = (admins, more) => [
  `access.issuers=${JSON.stringify([{ issuer, audiences: ['rollcall'], keys_url: `${issuer}/keys`, ...more }])}`,
  `access.grants=${JSON.stringify([
    { claims: { groups: 'staff' }, scopes: ['search'] },
    { claims: { groups: admins }, scopes: ['admin'] },
  ])}`,
]
const a = await cluster.start('a', [...own('platform'), 'log.calls=true', RELAY])
await cluster.start('b', own('former', { token_file: tokenFile }))
const { run, done, apply, applied } = operatorOf(join(cluster.folder, 'cluster.key'), () => a)
const policyWith = (scopes, path = 'keys') =>
  `${CLOSED}[[access.issuers]]\nissuer = "${issuer}"\naudiences = ["rollcall"]\nkeys_url = "${issuer}/${path}"\n` +
  Object.entries(scopes)
    .map(([group, scope]) => `[[access.grants]]\nclaims = { groups = "${group}" }\nscopes = ["${scope}"]\n`)
    .join('')
const USUAL = policyWith({ staff: 'search', platform: 'admin' })
const everywhere = (path, token) => Promise.all(cluster.nodes.map((node) => statusAt(node, path, token)))
const warningOf = (node, kind) => node.registry.cluster.view().warnings.find((one) => one.kind === kind)?.text

/** Opens both kinds of stream at each node. Returns a function that counts those which are still open. */
const streamsOf = async (token) => {
  const [headers, open] = [token ? { authorization: `Bearer ${token}` } : {}, new Set()]
  for (const { url } of cluster.nodes) {
    const socket = new WebSocket(`${url.replace('http', 'ws')}/v1/ws/activity`, { headers })
    await once(socket, 'open')
    const events = await fetch(`${url}/v1/events`, { headers })
    assert.equal(events.status, 200)
    open.add(socket.on('close', () => open.delete(socket))).add(events)
    void Promise.allSettled([events.text()]).then(() => open.delete(events))
  }
  return () => open.size
}

test('P5: without a policy each node follows its own file, the cluster warns of that, and export writes what all share', async () => {
  assert.deepEqual(await everywhere('/v1/cluster/tokens', former), [403, 200])
  assert.match(
    await eventually('the warning', () => warningOf(a, 'access_differs')),
    /^access.grants has one value on [ab], and another on [ab];/,
  )
  const { stdout, stderr } = await run('cluster export', { token: platform })
  assert.deepEqual(stdout.match(/^claims = .*/gm), ['claims = { groups = "staff" }'])
  for (const told of [stdout, stderr])
    assert.match(told, /a also has .*platform.*b lacks log.calls.*b also has .*former/s)
  assert.doesNotMatch(stdout, /provider.token|secret/)
  assert.equal((await run('cluster export', { token: staff })).code, 4)
})

test('P9: a ready node that lacks the policy of its peers shows and registers nothing for a stranger', async (t) => {
  t.mock.getter(a.registry.cluster.policy, 'certainty', () => 'unsure')
  const { status } = await new ZyndAgent('early').register(a.url)
  assert.deepEqual([status, await statusAt(a, '/v1/services')], [503, 503])
})

test('the first apply shows what it takes away, and changes nothing without the key or without --yes for more access', async () => {
  const checked = await apply(USUAL, '--check', { token: platform })
  assert.equal(checked.code, 1)
  assert.match(checked.stdout, /^- access.grants: .*"former".*\(for b\)$/m)
  assert.match(checked.stdout, /^\+ access.grants: .*"platform".*\(for b\) {2}\[widens access]$/m)
  assert.match((await apply(USUAL, '--yes', { token: platform })).stderr, /no cluster key/)
  assert.match((await apply(USUAL)).stderr, /nothing was changed.*--yes/)
  assert.deepEqual(await everywhere('/v1/services'), [200, 200])
})

test('P7, P8: one apply closes all nodes and their streams, and replaces the logins of each', async () => {
  await cluster.start('edge', ['node.mode=edge'])
  const open = await streamsOf()
  const index = (await fetch(`${a.url}/v1/catalog/services`)).headers.get('x-consul-index')
  const blocking = statusAt(a, `/v1/catalog/services?index=${index}&wait=5m`).catch(() => 'cut')
  await applied(USUAL)
  assert.equal(await blocking, 'cut')
  assert.deepEqual(await everywhere('/v1/services'), [401, 401, 401])
  assert.deepEqual(await everywhere('/v1/cluster/tokens', former), [403, 403, 403])
  assert.deepEqual(await everywhere('/v1/cluster/tokens', platform), [200, 200, 200])
  assert.deepEqual(await everywhere('/.well-known/oauth-protected-resource'), [200, 200, 200])
  for (const { url } of cluster.nodes) assert.equal((await new ZyndAgent('stranger').register(url)).status, 401)
  await eventually('the end of the streams', () => open() === 0)
  const textsAt = ({ registry }) => registry.cluster.view().warnings.map(({ text }) => text)
  await eventually('the overruled grants', () => /overrules [^;]*access.grants[^;]* of b;/.test(textsAt(a).join()))
  await eventually('no other warning', () =>
    textsAt(a).every((text) => text.startsWith('the policy of the cluster overrules')),
  )
  assert.equal((await apply(USUAL, '--check', { token: platform })).code, 0)
})

test('P8: a login that loses a scope loses its streams, and the others go on even while the provider is down', async () => {
  const [ofStaff, ofPlatform] = [await streamsOf(staff), await streamsOf(platform)]
  provider.isDown = true
  await applied(policyWith({ staff: 'call', platform: 'admin' }))
  await eventually('the end of the streams', () => ofStaff() === 0)
  assert.deepEqual([await everywhere('/v1/services', platform), ofPlatform()], [[200, 200, 200], 6])
  provider.isDown = false
  assert.match(
    await done('audit log'),
    /cluster key .*applied a policy \(- access.grants: .*staff.*search.*\+ access.grants: .*staff.*call/,
  )
})

test('P8: a node sends the token in its file only to the keys_url that its own file names', async () => {
  assert.ok(fetched.includes('/keys Bearer secret-of-b'))
  await applied(policyWith({ platform: 'admin' }, 'elsewhere'))
  assert.deepEqual(await everywhere('/v1/services', platform), [200, 200, 200])
  assert.deepEqual([...new Set(fetched.filter((one) => one.startsWith('/elsewhere')))], ['/elsewhere undefined'])
})

test('the key can apply again after a mistake has locked everybody out, and only a setting that is named opens it, with --yes', async () => {
  await applied(CLOSED)
  assert.deepEqual(await everywhere('/v1/services', platform), [401, 401, 401])
  assert.match((await apply('[access]\nread = "token"')).stdout, /^nothing was changed/)
  const { code, stdout } = await apply('[registration]\npolicy = "open"')
  assert.deepEqual([code, stdout], [1, '- registration.policy = "token"  [widens access]\n'])
  await applied(USUAL)
  assert.deepEqual(await everywhere('/v1/services', platform), [200, 200, 200])
})

test('a policy with 4,000 grants reaches every node', async () => {
  await applied(
    policyWith({
      ...Object.fromEntries(Array.from({ length: 3_999 }, (_, at) => [`group-${at}`, 'call'])),
      former: 'search',
    }),
  )
  assert.deepEqual(await everywhere('/v1/services', former), [200, 200, 200])
})

test('P7: a node refuses a policy that has not seen its present one', async () => {
  const policy = { replaces: [], text: formatPolicySettings(OPEN_SETTINGS) }
  const decision = signDecision(await cluster.key(), { kind: 'policy', subjects: [], policy, issuedAtMs: Date.now() })
  assert.match((await a.registry.cluster.decide(decision)).message, /another policy was applied meanwhile/)
})

test('P8: the restrictions of a node hold, and it opens only the networks and views that the policy allows', async () => {
  const strict = await cluster.start('strict', [
    'access.read=token',
    'access.open_networks=127.0.0.1',
    'access.open_views=api,consul',
  ])
  const answers = (node) =>
    Promise.all(['services', 'catalog/services', 'audit'].map((path) => statusAt(node, `/v1/${path}`)))
  assert.deepEqual(await answers(strict), [401, 401, 401])
  await applied('[access]\nread = "token"\nopen_networks = ["127.0.0.0/8"]\nopen_views = ["consul", "audit"]')
  assert.deepEqual(
    [await answers(a), await answers(strict)],
    [
      [401, 200, 200],
      [401, 200, 401],
    ],
  )
  assert.match(
    (await apply('[access]\nread = "everyone"', '--check')).stderr,
    /strict stays stricter than the file in access.read/,
  )
  await applied('[access]\nread = "everyone"')
  assert.deepEqual(
    [await answers(a), await answers(strict)],
    [
      [200, 200, 200],
      [200, 200, 401],
    ],
  )
})

test('P8: closing the cluster ends the relayed stream of a stranger who came by a name that only readers may use', async (t) => {
  await applied('[access]\nread = "everyone"\n[registration]\npolicy = "open"')
  const [owner, signer, relay, streams] = [newSigner(), newSigner(), await relayOf(a), []]
  await new DeveloperClient({ registries: [a.url], signer: owner }).register({ name: 'Acme', handle: 'acme' })
  const server = await startAgentServer('news', {
    '/feed': (_, response) => streams.push(response) && response.write('first'),
  })
  const fields = { name: 'news', developer_proof: developerProofJson(owner, signer.publicKey) }
  const agent = await expose([a.url], server.port, { allow: ['anyone'], signer, fields })
  t.after(() => agent.stop().then(server.close))
  await reachable(`${relay}/acme/news`)
  const bodies = []
  for (const address of ['acme/news', agent.id])
    bodies.push((await fetch(`${relay}/${address}/feed`)).text().catch(() => 'cut'))
  await applied(CLOSED)
  for (const stream of streams) stream.end(' and last')
  assert.deepEqual(await Promise.all(bodies), ['cut', 'first and last'])
})
