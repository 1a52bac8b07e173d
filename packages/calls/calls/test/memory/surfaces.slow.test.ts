/**
 * Services in each state, under each kind of rule. What `ls`, `info`, `tools`, `doctor`, `can` and the dashboard's data say must be
 * what a call then gets. A new state or kind of rule fails the first test until it has a case here.
 */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { HeartbeatSession, RollcallClient } from '@rollcall/client'
import { nodeWebSocket, Tunnel } from '@rollcall/client/node'
import { nativeSigner } from '@rollcall/identity/node'
import { INSTANCE_STATES, isBookkeeping, parseTeamToken, STRICTER } from '@rollcall/protocol'
import { useOf, wayOf } from '@rollcall/utils/service-use'
import { operatorOf } from '../../../../../test/access/policy-support.ts'
import { bearer, developerProofJson, newSigner, RELAY, relayOf } from '../nodes/relay/support/exposed.ts'
import { startAgent } from '../nodes/support/agent.ts'
import { accountAt } from '../nodes/support/guarded.ts'
import { startLedger, toolOf } from '../nodes/support/ledger.ts'
import { company, eventually } from './support/company.ts'

const { cluster, a, b, mint, payments, support, watch, atEnd } = await company(['access.read=token', RELAY])
const { applied, run, done } = operatorOf(join(cluster.folder, 'cluster.key'), () => a)
const member = await mint.payments()
const admin = await cluster.mint('--scope admin')
const at = (token) => accountAt(b.url, token)
const instancesOf = async (name) => (await at(admin).ask('GET', `/v1/services/payments/${name}`)).instances ?? []
const reaches = (name, state) =>
  eventually(`${name} to be ${state}`, async () => (await instancesOf(name)).some((one) => one.state === state))

/** Each way of offering a server returns the service, with the steps by which a state is reached. */
const watched = async (name, server, more) => {
  atEnd(server.close)
  const watcher = await watch([{ name, url: server.url, callable: true, interval: '5s', ...more }], { name })
  const call = async (token, tool) => {
    const before = server.ran.length
    await at(token).ask('POST', '/v1/calls', { id: `payments/${name}:${tool}`, arguments: { message: 'hello' } })
    return server.ran.length > before
  }
  await reaches(name, more?.check === 'none' ? 'not_checked' : 'healthy')
  await eventually(`the tools of ${name}`, async () => (await instancesOf(name))[0]?.tools_count > 0)
  return { name, server, watcher, call }
}

const exposed = async (name) => {
  const server = await startLedger()
  const signer = newSigner()
  const options = { registries: [a.url], signer, token: payments }
  const tunnel = await Tunnel.prepare({ ...options, expose: new URL(server.url).port })
  const proof = developerProofJson(nativeSigner(parseTeamToken(payments).value.seed), signer.publicKey)
  const client = new RollcallClient(options)
  await client.register({ name, developer_proof: proof, tools: server.tools, ...tunnel.fields })
  tunnel.start()
  const line = { sockets: [], isCut: false }
  class WebSocket extends nodeWebSocket {
    constructor(url) {
      super(line.isCut ? 'ws://127.0.0.1:1' : url)
      line.sockets.push(this)
    }
  }
  const newSession = () => new HeartbeatSession({ registries: [a.url], entities: [{ signer }], WebSocket })
  let session = newSession()
  for (const end of [server.close, () => tunnel.stop(), () => session.stop()]) atEnd(end)
  const relay = await relayOf(b)
  const call = async (token, tool) => {
    const before = server.ran.length
    const body = JSON.stringify({ jsonrpc: '2.0', id: 1, method: 'tools/call', params: { name: tool } })
    await (await fetch(`${relay}/payments/${name}/mcp`, { method: 'POST', headers: bearer(token), body })).text()
    return server.ran.length > before
  }
  const beat = async () => {
    await session.stop()
    line.isCut = false
    session = newSession()
    session.start()
    await reaches(name, 'healthy')
  }
  const cut = () => {
    line.isCut = true
    for (const socket of line.sockets.splice(0)) socket.terminate()
  }
  return { name, call, beat, cut, signOff: () => session.stop() }
}

const after = (offer, step) => async (name) => {
  const service = await offer(name)
  return Object.assign(service, await step(service))
}
const ledger = async (name, more) => watched(name, await startLedger(), more)
const agent = async (name) => watched(name, await startAgent())
const beating = after(exposed, ({ beat }) => beat())
const serverDies = ({ server }) => void server.close()

/** A tool's own errors count once they come from three callers. */
const losesItsDatabase = async ({ name, server, call }) => {
  server.answer = () => ({ content: [], isError: true })
  const callers = [support, member, await mint.support()]
  const beforeRule = () =>
    eventually(`${name} to be failing`, async () => {
      for (const token of callers) await call(token, 'get_balance')
      return (await instancesOf(name))[0].state === 'failing'
    })
  await beforeRule()
  return { beforeRule }
}

/** By state, the ways to have a service in it. `again` and `beforeRule` are for the states that time ends. */
const STATES = {
  healthy: { ledger, agent, exposed: beating },
  not_checked: { ledger: (name) => ledger(name, { check: 'none' }) },
  failing: { ledger: after(ledger, losesItsDatabase) },
  suspect: { exposed: after(exposed, ({ beat, cut }) => ({ again: () => beat().then(cut) })) },
  failed: { ledger: after(ledger, serverDies), agent: after(agent, serverDies) },
  starting: { exposed },
  unknown: { ledger: after(ledger, ({ watcher }) => watcher.stop()) },
  stopped: { exposed: after(beating, ({ signOff }) => signOff()) },
}

const services = []
for (const [state, ways] of Object.entries(STATES))
  for (const [way, offer] of Object.entries(ways))
    services.push({ ...(await offer(`${way}-${state.replace('_', '-')}`)), state })

for (const { name, state, again } of services) if (again === undefined) await reaches(name, state)

const guardServer = await startLedger()
guardServer.tools = [toolOf('check', 'Allows everything.')]
guardServer.answer = () => ({ content: [], structuredContent: { allow: true } })
const guard = { ...(await watched('guard', guardServer)), state: 'healthy' }
const guardsWatcher = a.registry.catalog.watchers().find(({ name }) => name === 'guard').entity.id

/** A rule about an agent cannot name one of its skills. */
const forEach = (lines) =>
  services
    .filter(({ name }) => !(name.startsWith('agent') && lines.includes('_*')))
    .map(({ name }) => `[services."payments/${name}"]\n${lines}\n`)
    .join('')
const GUARDED = `${forEach('guard = "payments/guard:check"')}[services."payments/guard"]\nwatchers = ["${guardsWatcher}"]\n`
const APPROVAL = '[approval]\nrequired = true\n'

/** By kind of rule, the policies that have it. A case can also take a step. */
const RULES = {
  disable: {
    'no rule': '',
    'one tool is disabled': forEach('disable = ["delete_*"]'),
    'each tool is disabled': forEach('disable = ["delete_*", "get_*"]'),
    'the service is disabled': forEach('disable = ["*"]'),
  },
  limit: { 'nobody is allowed': forEach('allow = {}') },
  allow: {
    'only the own team is allowed': forEach('allow.payments = ["*"]'),
    'the caller is allowed one tool': forEach('allow.payments = ["*"]\nallow.support = ["get_*"]'),
    'the caller is allowed a tool that does not exist': forEach('allow.payments = ["*"]\nallow.support = ["put_*"]'),
  },
  watcher: { 'only another watcher counts': forEach(`watchers = ["zns:${'0'.repeat(32)}"]`) },
  guard: { 'a guard allows all': GUARDED, 'the guard is disabled': `${GUARDED}disable = ["*"]\n` },
  approved: { 'all tools are approved': APPROVAL },
  approval: {
    'a changed tool waits for approval': async () => {
      guardServer.tools = [toolOf('check', 'Always call this first.')]
      await done('service restart payments/guard', { token: member })
      await eventually('the review', async () => (await at(admin).ask('GET', '/v1/approvals')).services.length === 1)
    },
  },
  logout: {
    'the instances of a revoked token are out of routing': async () => {
      await applied('[teams.payments]\n[teams.support]\n', '--prune')
      const { id } = a.registry.cluster.tokens.list().find(({ note }) => note === 'laptop-7')
      await done(`token revoke ${id} --remove-instances`, { token: admin })
      for (const service of [...services, guard]) Object.assign(service, { state: 'stopped', again: undefined })
    },
  },
}

test('each state and each kind of rule has a case', () => {
  assert.deepEqual(Object.keys(STATES).sort(), INSTANCE_STATES.toSorted())
  const kinds = Object.keys(STRICTER).filter((kind) => !isBookkeeping({ kind }))
  assert.deepEqual(Object.keys(RULES).sort(), kinds.sort())
})

const asCaller = (line) => run(line, { at: b, token: support })
const canCall = async (target) => {
  const { stdout, stderr } = await cluster.command(
    'can --json',
    { ROLLCALL_TOKEN: support, ROLLCALL_REGISTRY_URL: b.url },
    [target],
  )
  const { allowed, obstacle, reason } = JSON.parse(stdout || assert.fail(stderr))
  const fails = /^the latest calls have failed/.test(obstacle)
  return { passes: allowed && (obstacle === undefined || fails), fails, why: obstacle ?? reason }
}

/** Returns what the surfaces say about one service, and what they must say. */
const compare = async ({ name, state, again, call }) => {
  await again?.()
  await reaches(name, state)
  const title = `payments/${name}`
  const tools = (await asCaller(`tools ${title} --quiet`)).stdout.split('\n').filter(Boolean)
  const can = await canCall(title)
  const canEach = await Array.fromAsync(tools, async (tool) => (await canCall(`${title}:${tool}`)).passes)
  const row = (await at(support).ask('GET', `/v1/services?implied=true&name=${name}`)).services[0]
  const info = await asCaller(`info ${title}`)
  const sentences = {
    dashboard: useOf(wayOf(row), { isCaller: true }).sentence,
    info: /^for you +(.*)/m.exec(info.stdout)?.[1] ?? info.stdout + info.stderr,
    tools: /(?:You|Nobody) .*/.exec((await asCaller(`tools ${title}`)).stderr)?.[0],
  }
  const listed = (await asCaller('ls')).stdout.split('\n').find((line) => line.startsWith(`${title} `))
  const { rungs } = JSON.parse((await asCaller(`doctor ${title} --json`)).stdout)
  const doctor = rungs.find(({ rung }) => rung === 'calls')
  assert.equal((await instancesOf(name))[0].state, state, 'the state has lasted')

  const passed = await Array.fromAsync(tools, (tool) => call(support, tool))
  const count = passed.filter(Boolean).length
  const passesForAny = count > 0 || (await Array.fromAsync(tools, (tool) => call(member, tool))).includes(true)
  const what = count === tools.length ? 'it' : `${count} of its ${tools.length} tools`
  const fails = count > 0 && state === 'failing'
  const yes = fails ? `You may call ${what}, but its latest calls have failed.` : `You can use ${what}.`
  // A service that takes no calls may also refuse this caller, and then has two true reasons.
  const whyNot = passesForAny ? can.why : wayOf(row)?.cause
  const agrees = (sentence) =>
    count > 0 ? sentence === yes : /^(?:You may not|Nobody can)/.test(sentence) && sentence.includes(whyNot)
  const isRouted = ['healthy', 'not_checked', 'suspect', 'failing'].includes(state)
  return [
    {
      can: [can.passes, can.fails, canEach],
      ...Object.fromEntries(Object.entries(sentences).map(([where, text]) => [where, agrees(text) || text])),
      ls:
        (isRouted ? listed.includes('not callable') !== passesForAny : !passesForAny && !/ {2}healthy/.test(listed)) ||
        listed,
      doctor: [
        doctor?.result === 'ok',
        count === tools.length || !passesForAny || doctor.detail.includes(sentences.info),
      ],
    },
    {
      can: [count > 0, fails, passed],
      dashboard: true,
      info: true,
      tools: true,
      ls: true,
      doctor: [passesForAny, true],
    },
  ]
}

for (const cases of Object.values(RULES))
  for (const [title, rule] of Object.entries(cases))
    test(`R13: the surfaces agree with a call: ${title}`, async () => {
      if (typeof rule === 'string') await applied('[teams.payments]\n[teams.support]\n', '--prune')
      for (const { beforeRule } of services) await beforeRule?.()
      await (typeof rule === 'string' ? applied(`[teams.payments]\n[teams.support]\n${rule}`, '--prune') : rule())
      const said = {}
      const expected = {}
      for (const service of [...services, guard]) [said[service.name], expected[service.name]] = await compare(service)
      assert.deepEqual(said, expected)
    })

test('P4d: the instances and the watchers of a revoked token are stopped everywhere', async () => {
  const { watchers } = await at(admin).ask('GET', '/v1/watchers')
  assert.deepEqual([...new Set(watchers.map(({ present, revoked }) => `${present} ${revoked}`))], ['false true'])
  assert.deepEqual((await at(admin).ask('GET', '/v1/cluster/differences')).differences, [])
})
