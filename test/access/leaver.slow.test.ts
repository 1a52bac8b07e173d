/** An admin without the cluster key revokes the token of somebody who leaves, and takes their instances out of routing. */
import assert from 'node:assert/strict'
import { Resolver } from 'node:dns/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { RollcallClient } from '@rollcall/client'
import { watcherProofJson } from '@rollcall/protocol'
import { company } from '../../packages/calls/calls/test/nodes/support/company.ts'
import { clusterTokenId as idOf } from '../../packages/command/cluster/src/tokens/cluster-tokens.ts'
import { SingleNodeAgent } from '../e2e/support/beating.ts'
import { freePort } from '../e2e/support/free-port.ts'
import { ZyndAgent } from '../e2e/support/zynd-agent.ts'
import { eventually, operatorOf } from './policy-support.ts'

const { cluster, a, mint, payments, server, watch, listed, atEnd } = await company([])
const { run, done } = operatorOf(join(cluster.folder, 'cluster.key'), () => a)
const asAdmin = { token: await cluster.mint('--scope admin --note on-call') }
const dns = `127.0.0.1:${await freePort()}`
let c = await cluster.start('c', [`dns.listen=${dns}`])
const resolver = new Resolver()
resolver.setServers([dns])

/** Names the surfaces of the third node that lead callers to a port. */
const surfacesWith = async (name, port) => {
  const paths = [
    '/v1/discovery/traefik',
    '/v1/discovery/prometheus',
    `/v1/health/service/${name}?passing`,
    `/v1/resolve/${name}`,
    `/v1/search?q=${name}`,
  ]
  const texts = await Promise.all(paths.map(async (path) => (await fetch(c.url + path)).text()))
  const records = await resolver.resolveSrv(`${name}.rollcall.internal`).catch(() => [])
  return [...texts, JSON.stringify(records)].flatMap((text, at) =>
    new RegExp(`:${port}\\b`).test(text) ? (paths[at] ?? 'dns') : [],
  )
}
const isRouted = (name, port) =>
  eventually(`routes to ${port}`, async () => (await surfacesWith(name, port)).length === 6)

test('P4d: the revocation of a leaver fails until their instances are out of routing, and a valid token brings them back', async () => {
  const [laptop, rack] = [await server(), await server()]
  const [port, otherPort] = [laptop, rack].map(({ url }) => new URL(url).port)
  const entry = { name: 'ledger' }
  const leaver = await mint.payments()
  let token = leaver
  await watch([{ ...entry, url: laptop.url }], { token: () => token })
  await isRouted('ledger', port)
  await watch([{ ...entry, url: rack.url }])
  await listed('ledger', 2)

  const refused = await run(`token revoke ${idOf(leaver)}`, asAdmin)
  assert.match(refused.stderr, /^rollcall: instances_left: revoked the token \w+, but .* can still get requests/)
  assert.equal(refused.code, 1)
  await done(`token revoke ${idOf(leaver)} --keep-instances`, asAdmin)
  await done(`token revoke ${idOf(leaver)}`, { ...asAdmin, typed: 'n' })
  await isRouted('ledger', port)
  const asMember = new RollcallClient({ registries: [a.url] }).unrouteInstances(idOf(leaver), payments)
  await assert.rejects(asMember, { code: 'forbidden' })
  const ofLive = new RollcallClient({ registries: [a.url] }).unrouteInstances(idOf(payments), asAdmin.token)
  await assert.rejects(ofLive, { code: 'not_found' })

  assert.match(await done(/Run `rollcall (.*?)`/.exec(refused.stderr)[1], asAdmin), /took 2 instances out of routing$/)
  await eventually('no route', async () => (await surfacesWith('ledger', port)).length === 0)
  await isRouted('ledger', otherPort)
  const unroutedByMs = Date.now()
  await done(`token revoke ${idOf(leaver)}`, asAdmin)
  assert.match(await done('audit log', asAdmin), /on-call .* took payments\/ledger .* out of routing/)
  await cluster.stop(c)
  c = await cluster.start('c', [`dns.listen=${dns}`])
  await isRouted('ledger', otherPort)
  assert.deepEqual(await surfacesWith('ledger', port), [])
  const { instances } = await (await fetch(`${c.url}/v1/services/payments/ledger`)).json()
  const { cause, since } = instances.find(({ state }) => state === 'stopped')
  assert.match(cause, /its token was revoked/)
  assert.ok(Date.parse(since) <= unroutedByMs, since)

  token = await mint.payments()
  await listed('ledger', 2)
})

test('P4d: outside a team an update needs no token, so only a new registration brings an instance back', async () => {
  const [leaver, agent] = [await cluster.mint('--scope register'), new ZyndAgent('payroll')]
  const client = new RollcallClient({ registries: [a.url], signer: agent.signer, token: leaver })
  await client.register({ name: 'payroll', entity_url: 'http://127.0.0.9' })
  const beating = new SingleNodeAgent(agent, a)
  atEnd(() => beating.stop())
  await listed('payroll')
  const own = await run(`token revoke ${leaver}`, { token: leaver })
  assert.match(own.stderr, /instances that it registered can still get requests. An admin can run/)
  await done(`token revoke ${idOf(leaver)}`, { ...asAdmin, typed: 'y' })
  const withoutToken = new RollcallClient({ registries: [a.url], signer: agent.signer })
  await withoutToken.update(agent.id, { watcher_proof: watcherProofJson(agent.signer, agent.signer.publicKey) })
  const { acks } = beating
  await eventually('further heartbeats', () => beating.acks > acks + 1)
  assert.equal(await agent.status(a.url), 'inactive')
  await withoutToken.deregister(agent.id)
  await new RollcallClient({ registries: [a.url], signer: agent.signer, token: asAdmin.token }).register({
    name: 'payroll',
    entity_url: 'http://127.0.0.9',
  })
  await listed('payroll')
})

test("the revocation of a node's own token fails while an instance that it registered gets requests", async () => {
  const data = join(cluster.folder, 'a')
  const file = `--data ${data} --file ${join(data, 'admin-tokens')}`
  const mintOwn = async () => JSON.parse(await done(`token mint ${file} --json`))
  const [used, unused, agent] = [await mintOwn(), await mintOwn(), new ZyndAgent('pager')]
  const client = new RollcallClient({ registries: [a.url], signer: agent.signer, token: used.token })
  await client.register({ name: 'pager', entity_url: 'http://127.0.0.9' })
  await done(`token revoke ${unused.id} ${file}`)
  const { code, stderr } = await run(`token revoke ${used.id} ${file}`)
  assert.match(stderr, /instances_left: revoked the token \w+, but .* can still get requests \(pager\)/)
  assert.equal(code, 1)
  assert.equal(await done(`token list ${file} -q`), '')
})

test('a disable fails for a service whose callers do not come through a node', async () => {
  await watch([{ name: 'direct', url: (await server()).url, callable: false }])
  await eventually('the service', async () => (await fetch(`${a.url}/v1/services/payments/direct`)).ok)
  const { code, stdout } = await run('service disable payments/direct', asAdmin)
  assert.match(stdout, /^nothing is disabled yet: callers reach payments\/direct at its own address/)
  assert.equal(code, 3)
})
