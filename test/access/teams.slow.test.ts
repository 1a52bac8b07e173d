/** Teams in a private cluster of three nodes, as their people and the operator use them. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { DeveloperClient, nobleSigner, RollcallClient, Team } from '@rollcall/client'
import { startInstance, Tunnel } from '@rollcall/client/node'
import { KEY_PROOF_HEADER, OPERATOR_PROOF_HEADER, signKeyProof, signOperatorProof } from '@rollcall/protocol'
import { watch } from '../../packages/calls/watcher/src/index.ts'
import { freePort } from '../e2e/support/free-port.ts'
import { runPython, withoutPython } from '../e2e/support/python-sources.ts'
import { until } from '../e2e/support/wait.ts'
import { LocalCluster } from './local-cluster.ts'

const cluster = new LocalCluster()
const receiver = createServer((_, response) => response.end())
const running = []

const PRIVATE = ['access.read=token', 'registration.policy=token', 'limits.reads_per_address_per_minute=1000000']

await once(receiver.listen(0, '127.0.0.1'), 'listening')
const hook = `alerts.webhook_url=http://127.0.0.1:${receiver.address().port}`
for (const name of ['a', 'b', 'c'])
  await cluster.start(name, [...PRIVATE, hook, `relay.listen=127.0.0.1:${await freePort()}`])
await until(30_000, 'known features', async () => cluster.nodes[0].registry.cluster.view().healthy)
const payments = await cluster.team('payments')
const support = await cluster.team('support')
const admin = await cluster.mint('--scope admin --note operator')

after(async () => {
  await Promise.all(running.map((one) => one.stop()))
  await cluster.clear()
  receiver.close()
})

const start = async (token, name, { node = 0, ...options } = {}) => {
  const [registries, patient] = [[cluster.nodes[node].url], { attemptTimeoutMs: 60_000, deadlineMs: 60_000 }]
  const instance = await startInstance(
    { name, entity_url: 'http://127.0.0.1:1' },
    { token, registries, log: () => {}, ...patient, ...options },
  )
  running.push(instance)
  return instance
}
const say = async (line, token) => {
  const { code, stdout, stderr } = await cluster.command(line, token && { ROLLCALL_TOKEN: token })
  assert.equal(code, 0, `${line}: ${stderr}`)
  return { stdout, stderr }
}
const refused = async (line, token) => {
  const { code, stderr } = await cluster.command(line, token && { ROLLCALL_TOKEN: token })
  assert.notEqual(code, 0, line)
  return stderr
}
const everywhere = (what, holds) =>
  until(30_000, what, async () =>
    (
      await Promise.all(cluster.nodes.map(({ url }) => holds(new RollcallClient({ registries: [url], token: admin }))))
    ).every(Boolean),
  )

test('ten starts at once at three nodes give one service with ten instances', async () => {
  const token = await payments('--note laptop-7')
  await Promise.all(Array.from({ length: 10 }, (_, at) => start(token, 'checkout', { node: at % 3 })))
  await everywhere('ten instances', async (client) => (await client.service('payments/checkout')).counts.healthy === 10)
  assert.equal((await say('service list -q', token)).stdout, 'payments/checkout')
  assert.match((await say('team list')).stdout, /^payments +1 +10 +1 +zns:dev:.*\nsupport +0 +0 +0 /m)
})

test('the token of a team mutes and rotates for that team alone, and a rotation keeps its instances', async () => {
  const [own, other] = [await payments('--note laptop-8'), await support('--note desk-2')]
  assert.match((await say('alerts mute payments/checkout --for 2h --reason upgrade', own)).stdout, /is muted/)
  assert.match(await refused('alerts unmute payments/checkout', other), /not one of the team of payments\/checkout/)
  await say('alerts unmute payments/checkout', own)
  const { stdout: secret, stderr } = await say('service rotate checkout --overlap 0 -q', own)
  assert.doesNotMatch(stderr, /ignored/)
  assert.match(await refused('service rotate payments/checkout', other), /belongs to/)
  await start(own, 'checkout')
  const less = await payments('--no-key')
  assert.doesNotMatch(less, /\./)
  await start(less, 'checkout', { secret })
  await assert.rejects(start(less, 'checkout'), /or a token from `rollcall team token`/)
  await everywhere('twelve', async (client) => (await client.service('payments/checkout')).counts.healthy === 12)
  const reader = await payments('--scope search')
  assert.doesNotMatch(reader, /\./, 'a token that cannot register has no key')
  await refused('alerts mute payments/checkout --for 2h', reader)
})

test('A2: the log names who changed a service, to its team and to admins, and every reader can verify it', async () => {
  const [own, other] = [await payments('--scope search'), await support()]
  const { stdout } = await say('audit log --service payments/checkout --since 1h', own)
  for (const sentence of [
    /laptop-7 \(token \w{12}\) created the service payments\/checkout, from 127\.0\.0\.1 at [abc]/,
    ...['a', 'b', 'c'].map(
      (node) => new RegExp(`laptop-7 \\(token \\w+\\) registered payments/checkout .* at ${node}$`, 'm'),
    ),
    /laptop-8 \(token \w+\) muted payments\/checkout for 2 h: upgrade, .*\n.*laptop-8 .* unmuted .*\n.*laptop-8 .* changed the secrets of/,
  ])
    assert.match(stdout, sentence)
  assert.doesNotMatch(stdout, /support/)
  const all = (await say('audit log', admin)).stdout
  assert.match(all, /the holder of the cluster key created the team support/)
  assert.match(all, /the holder of the cluster key created the token \w{12} "desk-2" of support/)
  const hidden = (await say('audit log --json', other)).stdout
  assert.match(hidden, /desk-2/)
  assert.doesNotMatch(hidden, /laptop/)
  assert.match(
    (await say('audit log --service checkout', other)).stdout,
    /somebody created the service payments\/checkout, at/,
  )
  const asOther = new RollcallClient({ registries: [cluster.nodes[0].url], token: other })
  await assert.rejects(asOther.read('/v1/audit/log?registered_by=token:0'), /lacks the scope admin/)
  assert.doesNotMatch(JSON.stringify(await asOther.auditLinks({ after: 0, limit: 1_000 })), /laptop|127\.0\.0\.1/)
  const everyNode = { ROLLCALL_TOKEN: other, ROLLCALL_REGISTRY_URL: cluster.nodes.map(({ url }) => url).join() }
  await until(
    60_000,
    'verified chains',
    async () => (await cluster.command('audit verify --all-nodes', everyNode)).code === 0,
  )
})

test('revoking a token lists the entries that it registered at any node, and removes them on request', async () => {
  const [leaving, staying] = [await support('--note leaving'), await support()]
  const gone = [await start(leaving, 'tickets', { node: 1 }), await start(leaving, 'drafts', { node: 2 })]
  const kept = await start(staying, 'tickets')
  const byNote = await cluster.command('token revoke leaving --remove-instances')
  assert.match(byNote.stderr, /"leaving" is a note, and nothing was revoked.*: \w{12} /)
  const { stdout, stderr } = await cluster.command(`token revoke ${leaving}`)
  assert.match(stdout, /^revoked (\w{12})\nit registered 2 instances:\nNAME.*\nsupport\/drafts .*\nsupport\/tickets /)
  const [, line] = /Run `rollcall (.*?)`/.exec(stderr)
  assert.match((await say(line)).stdout, /removed 2 instances$/)
  for (const instance of gone) assert.equal((await instance.ended).code, 'forbidden')
  await everywhere('one instance', async (client) => {
    const { instances } = await client.service('support/tickets')
    return instances.length === 1 && instances[0].entity_id === kept.id
  })
  for (const name of ['support/tickets', 'support/drafts'])
    assert.match(
      (await say(`audit log --service ${name}`, staying)).stdout,
      new RegExp(`cluster key removed the instance ${name} \\(zns:`),
    )
  assert.match(await refused('service list', leaving), /was revoked/)
  assert.doesNotMatch((await say('token list --cluster')).stdout, /leaving/)
})

test('a service that was removed is created again by the start of a program, and not by one that runs', async () => {
  const token = await support()
  const instance = await start(token, 'survey')
  await say('service remove survey', token)
  // The program learns it from its session, or from its next registration.
  assert.match((await instance.ended).code, /^(?:secret_revoked|service_not_found)$/)
  await refused('service info support/survey', token)
  await start(token, 'survey')
  await everywhere('the new service', async (client) => (await client.service('support/survey')).counts.healthy === 1)
})

test('a node that is sent the whole text takes the token in it, and a damaged text is named', async () => {
  const token = await payments()
  const ask = (text) =>
    fetch(`${cluster.nodes[1].url}/v1/login`, { headers: { authorization: `Bearer ${text}` } }).then((one) =>
      one.text(),
    )
  assert.match(await ask(token), /"handles":\{"payments":"zns:dev:/)
  assert.ok(!(await ask(`rcc_x${token.slice(5)}`)).includes(token.slice(-40, -10)))
  writeFileSync(join(cluster.folder, 'token'), `# payments\r\n${token} # since May\r\n`)
  const { stdout } = await cluster.command('whoami', { ROLLCALL_TOKEN_FILE: join(cluster.folder, 'token') })
  assert.match(stdout, /^team +payments, with the token \w{12}\nregistry/)
  assert.match(await refused('service list', token.slice(0, -3)), /incomplete or was changed; copy all of it/)
  assert.match(
    await refused('team token paymnets'),
    /no team has the name "paymnets"; the cluster has payments, support/,
  )
})

test('an existing developer becomes a team with its ids, and its key file then changes nothing alone', async () => {
  const key = join(cluster.folder, 'legacy.json')
  await say(`keys new --key ${key}`)
  await say(`developer register --key ${key} --name Legacy --handle legacy`, admin)
  const { service_id: id, secret } = JSON.parse((await say(`service create ledger --key ${key} --json`, admin)).stdout)
  const narrow = await cluster.mint('--scope register --handle legacy')
  assert.match((await say(`service info legacy/ledger --key ${key}`)).stdout, /^legacy\/ledger/, 'a key reads its own')
  const options = { registries: [cluster.nodes[0].url], token: narrow, signer: nobleSigner(randomBytes(32)) }
  const tunnel = await Tunnel.prepare({ ...options, expose: 1, allow: ['legacy'] })
  assert.match(tunnel.fields.relay_allow[0], /^zns:dev:/, 'a token that cannot read names its own team')

  assert.match(
    await refused('team create legacy'),
    /belongs to zns:dev:\w+; to make that key a team, pass its file as --from-key/,
  )
  const legacy = await cluster.team('legacy', `--from-key ${key}`)
  assert.match(await refused('team token legacy'), /was created from a key file/)
  for (const line of ['service rotate ledger', 'service remove ledger', 'handle release legacy'])
    assert.match(await refused(`${line} --key ${key}`), /missing token/)
  const token = await legacy()
  await Promise.all([start(token, 'ledger'), start(narrow, 'ledger', { secret })])
  await everywhere('both', async (client) => (await client.service(id)).counts.healthy === 2)
})

test('a lost token is replaced by another with the same key, and a team that lost its name gets it back', async () => {
  const [first, second] = [await payments(), await payments()]
  assert.equal(Team.ofToken(first).id, Team.ofToken(second).id)
  const registries = [cluster.nodes[0].url]
  await new DeveloperClient({ registries, token: second, signer: Team.ofToken(second).signer }).releaseHandle(
    'payments',
  )
  assert.match((await say('team list')).stderr, /payments does not hold its name/)
  assert.equal((await say('team create payments')).stdout, 'the team payments exists')
  await say('service info payments/checkout', first)
})

test('O10: a rotation without an overlap holds against a later plain one that did not know of it', async () => {
  const token = await payments()
  const options = { registries: [cluster.nodes[0].url], token, signer: Team.ofToken(token).signer }
  const { secret: leaked, service } = await new DeveloperClient(options).createService('vault')
  await new DeveloperClient(options).rotateService('vault', { overlapMs: 0 })
  // The other side of a partition still shows the service as it was.
  const behind = (url, init) =>
    init.method === 'GET' ? Response.json({ ...service, instances: [], instances_total: 0 }) : fetch(url, init)
  const { secret } = await new DeveloperClient({ ...options, fetch: behind }).rotateService('vault')
  await assert.rejects(start(token, 'vault', { secret: leaked }), { code: 'secret_revoked' })
  await Promise.all([start(token, 'vault', { secret }), start(token, 'vault')])
})

test('O10: a short overlap is not lengthened by a plain rotation that did not know of it', async () => {
  const token = await payments()
  const options = { registries: [cluster.nodes[0].url], token, signer: Team.ofToken(token).signer }
  const { service } = await new DeveloperClient(options).createService('safe')
  const endIn = (rotated) => rotated.service.keys.find((key) => key.public_key === service.keys[0].public_key).until
  const end = endIn(await new DeveloperClient(options).rotateService('safe', { overlapMs: 120_000 }))
  const behind = (url, init) =>
    init.method === 'GET' ? Response.json({ ...service, instances: [], instances_total: 0 }) : fetch(url, init)
  assert.equal(endIn(await new DeveloperClient({ ...options, fetch: behind }).rotateService('safe')), end)
})

test('a watcher is listed despite the revoked token of one team, and a team mutes a watcher that serves only it', async () => {
  const [revoked, live] = [await payments(), await support()]
  await say(`token revoke ${revoked}`)
  const { url, registry } = cluster.nodes[0]
  const watcher = await watch({
    ...{ registries: [url], name: 'south', key: join(cluster.folder, 'south.json'), onEvent: () => {} },
    ...{ token: revoked, teamTokens: [live], services: [{ name: 'notes', team: 'support', transport: 'stdio' }] },
  })
  running.push(watcher)
  await until(30_000, 'the watcher', async () => registry.catalog.watchers()[0]?.services === 1)
  assert.match(
    await refused('alerts mute south --for 1h', await payments()),
    /not one of the team.* or one that may register for that team/,
  )
  await say('alerts mute south --for 1h', live)
  await say('alerts unmute south', live)
  await watcher.stop()
})

test('Python starts an instance and rotates with the token of a team', { skip: withoutPython }, async () => {
  const token = await payments('--note script')
  const program = `
with instance("http://127.0.0.1:1", name="Reports") as heartbeats:
    heartbeats.wait_active(30)
    services = Services(os.environ["ROLLCALL_REGISTRY_URL"], token=os.environ["ROLLCALL_TOKEN"])
    services.rotate("reports")
    services.rotate("reports", overlap_seconds=0)
    shown = services.get("payments/reports")
    print(shown["counts"]["healthy"], len(shown["keys"]), len(shown["revoked_keys"]))
print(outcome(lambda: instance("http://127.0.0.1:1", name="reports", token=os.environ["ROLLCALL_TOKEN"][:-1])))
`
  const printed = await runPython(program, { ROLLCALL_REGISTRY_URL: cluster.nodes[0].url, ROLLCALL_TOKEN: token })
  assert.equal(printed, '1 2 1\nthe token of the team is incomplete or was changed; copy all of it\n')
  await start(token, 'reports')
  const { keys } = await new RollcallClient({ registries: [cluster.nodes[0].url], token }).service('payments/reports')
  assert.equal(keys.length, 2, 'both clients derive the same key')
})

test('the cluster key removes by name without a token, and says what the removal of a team ends', async () => {
  const token = await support()
  await start(token, 'single')
  await until(30_000, 'the search', async () => (await cluster.command('remove single')).code === 0)
  const { stdout, stderr } = await say('team remove support')
  assert.match(
    stderr,
    /^removing support ends 5 services \(drafts, notes, single, survey, tickets\) and 3 instances, and revokes \d+ tokens/,
  )
  assert.equal(stdout, 'removed the team support')
  await everywhere(
    'no service',
    async (client) => (await client.services({ developer: Team.ofToken(token).id })).total === 0,
  )
  await assert.rejects(start(token, 'tickets'), /was revoked/)
  assert.equal((await say('team list -q')).stdout, 'legacy\npayments')
  await cluster.team('support')
  await assert.rejects(start(token, 'tickets'), /was revoked/)
  const legacy = JSON.parse((await say('team list --json')).stdout).teams[0].developer_id
  assert.match((await say(`remove ${legacy}`)).stderr, /ends 1 service \(ledger\) and 2 instances/)
  assert.equal((await say('team remove legacy')).stdout, 'removed the team legacy', 'its tokens were left')
})

test('a watcher stays listed for its other team when the one that owned it is removed', async () => {
  const [first, second] = [await (await cluster.team('alpha'))(), await payments()]
  const { url, registry } = cluster.nodes[0]
  const services = ['alpha', 'payments'].map((team) => ({ name: `of-${team}`, team, transport: 'stdio' }))
  const key = join(cluster.folder, 'west.json')
  running.push(
    await watch({
      registries: [url],
      name: 'west',
      key,
      onEvent: () => {},
      token: first,
      teamTokens: [second],
      services,
    }),
  )
  const serves = (token, count) =>
    until(60_000, `west with ${count} services`, async () => {
      const west = registry.catalog.watchers().find(({ name }) => name === 'west')
      return west?.isPresent && west.services === count && west.entity.record.developerId === Team.ofToken(token).id
    })
  await serves(first, 2)
  assert.match(await refused('alerts mute west --for 1h', first), /not one of the team/)
  await say('team remove alpha')
  await serves(second, 1)
  assert.match((await say('audit log --service alpha/of-alpha', admin)).stdout, /removed the team alpha/)
})

test('a proof of the cluster key counts for the request that it signs, and for no other', async () => {
  const url = `${cluster.nodes[1].url}/v1/teams`
  const headers = {
    [OPERATOR_PROOF_HEADER]: signOperatorProof(await cluster.key(), { method: 'GET', url, body: '' }, Date.now()),
  }
  assert.equal((await fetch(url, { headers })).status, 200)
  for (const other of [`${url}?a`, url.replace('teams', 'audit/log')])
    assert.equal((await (await fetch(other, { headers })).json()).error, 'signature_invalid')
  const old = { [KEY_PROOF_HEADER]: signKeyProof(await cluster.key(), Date.now()) }
  assert.equal((await fetch(url, { headers: old })).status, 401)
})

test('the log says which node did not answer', async () => {
  await cluster.stop(cluster.nodes[2])
  const { code, stdout, stderr } = await cluster.command('audit log', { ROLLCALL_TOKEN: admin })
  assert.equal(code, 5)
  assert.match(stdout, /at b$/m)
  assert.match(stderr, /no answer from c;/)
  const partial = await cluster.command(`token revoke ${await payments()} --remove-instances`)
  assert.deepEqual([partial.code, /may have registered further instances/.test(partial.stderr)], [5, true])
})
