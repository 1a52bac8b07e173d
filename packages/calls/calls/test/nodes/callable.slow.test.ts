/** A service is shown as callable only while a call could pass. Every surface says the same, and one alert comes. */
import assert from 'node:assert/strict'
import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, describe, test } from 'node:test'
import { FAST_PROFILE, profileAssignments } from '@rollcall/node'
import { startWebhook } from '../../../../node/alerts/test/nodes/receivers.ts'
import { parseFileService } from '../../../watcher/src/sources/local-server.ts'
import { company, eventually } from './support/company.ts'
import { BY_HAND } from './support/servers.ts'

const hook = await startWebhook()
after(hook.stop)
const settings = [
  ...profileAssignments(FAST_PROFILE),
  ...['alerts.down_after_seconds=10', 'alerts.up_after_seconds=0'],
  ...[`alerts.webhook_url=${hook.url}/hook`, `alerts.webhook_secret=${hook.secret}`],
]
const { cluster, a, b, mint, support, listed, byHand, editor, watch } = await company(settings)
const model = await editor(support)
const command = (line) => cluster.command(line, { ROLLCALL_TOKEN: support })
const read = async (path) => (await fetch(b.url + path, { headers: { authorization: `Bearer ${support}` } })).json()
const ask = async (tool, input) => JSON.parse((await model.use(tool, input)).content[0].text)

/** What each surface answers to the question whether the tool `about` of a service is callable. */
const claims = async (name) => {
  const title = `payments/${name}`
  const { services } = await read('/v1/services?implied=true')
  const { tools } = await ask('find_tools', { service: title, limit: 50 })
  const { agents } = await ask('search_agents', { query: name, include_inactive: true })
  const { client } = await editor(support)
  const instructions = client.getInstructions()
  await client.close()
  return {
    list: services.find((one) => one.title === title)?.calls?.callable === true,
    ls: !new RegExp(`^${title} .*(?:not callable|down|stopped)`, 'm').test((await command('ls')).stdout),
    info: /^calls +callable/m.test((await command(`info ${title}`)).stdout),
    find_tools: tools.some(({ callable }) => callable),
    describe_tool: /"callable":true/.test((await model.use('describe_tool', { id: `${title}:about` })).content[0].text),
    get_agent: (await ask('get_agent', { id: title })).calls?.callable === true,
    search_agents: agents.find(({ service }) => service === title)?.calls?.callable === true,
    overview: title in ((await ask('find_tools', {})).callable ?? {}),
    instructions: instructions?.includes(`${title}:`) === true,
  }
}
const allSay = async (name, expected) => {
  let last = {}
  await eventually(`${name} to be callable: ${expected}`, async () => {
    last = await claims(name)
    return Object.values(last).every((claim) => claim === expected)
  }).catch(() => assert.fail(`expected ${expected} everywhere: ${JSON.stringify(last)}`))
}
const alertsOn = (...names) => hook.seen.events.filter(({ name }) => names.includes(name))
const alerted = async (type, ...names) => {
  await eventually(type, () => alertsOn(...names).some((event) => event.type === type))
  return alertsOn(...names)
}
const typesOf = (events) => events.map(({ type }) => type)
const adviceOn = async (name, expectedState = 'healthy') => {
  const { state, calls } = await read(`/v1/services/payments/${name}`)
  const doctor = await command(`doctor payments/${name} --json`)
  const { result, cause, remedy } = JSON.parse(doctor.stdout).rungs.find(({ rung }) => rung === 'calls') ?? {}
  assert.deepEqual([state, doctor.code, result, remedy], [expectedState, 1, 'fail', calls?.remedy])
  assert.ok(cause.includes(calls.cause))
  const { reason } = await ask('describe_tool', { id: `payments/${name}:about` }).catch(() => ({ reason: calls.cause }))
  assert.ok(reason.includes(calls.cause))
  return `${calls.reason}: ${calls.cause}. ${calls.remedy}`
}

test('R13: with the token of a watcher, all its services stop being callable, in one alert', async () => {
  const [server, token] = [await byHand(), await mint.payments()]
  const services = ['ledger', 'refunds'].map((name) => ({ name, url: server.url, callable: true }))
  const watcher = await watch(services, { token, name: 'laptop' })
  await Promise.all([listed('ledger'), listed('refunds')])
  assert.equal(await eventually('a call', async () => /^\d+$/.test(await model.text('ledger:about'))), true)
  assert.equal((await cluster.command(`token revoke --cluster ${token} --keep-instances`)).code, 0)
  await allSay('ledger', false)
  await allSay('refunds', false)
  assert.match(await adviceOn('ledger'), /^no_tunnel: .*revoked.*rollcall team token payments/)
  const events = await alerted('calls.down', 'ledger', 'refunds', 'laptop')
  assert.deepEqual(typesOf(events), ['calls.down'])
  assert.match(events[0].text, /payments\/ledger and 1 more service.*no tunnel/)
  const blocked = await read('/v1/services?implied=true&callable=false')
  assert.deepEqual([blocked.not_callable, ...blocked.services.map(({ name }) => name)], [2, 'ledger', 'refunds'])

  await watcher.stop()
  await watch(services, { name: 'laptop' })
  await allSay('ledger', true)
  assert.deepEqual(typesOf(await alerted('calls.up', 'ledger', 'refunds', 'laptop')), ['calls.down', 'calls.up'])
})

describe('services that fail beside each other', { concurrency: true }, () => {
  test('R13: a service is not callable after the token of its watcher has expired', async () => {
    const server = await byHand()
    await watch([{ name: 'brief', url: server.url, callable: true }], { token: await mint.payments('--expires 10s') })
    await listed('brief')
    await eventually('the end', async () => /not connected/.test(await model.text('brief:about')))
    await allSay('brief', false)
  })

  test('R13: a server that starts to refuse the login is not callable until it takes it again', async () => {
    const [server, other] = [await byHand(), await byHand()]
    const common = { url: server.url, callable: true, headers: { Authorization: 'Bearer old' }, interval: '1s' }
    const check = `tcp://127.0.0.1:${other.port}`
    await watch([
      { name: 'tickets', ...common },
      { name: 'checked', ...common, check },
    ])
    await Promise.all([listed('tickets'), listed('checked')])
    await eventually('a call', async () => /^\d+$/.test(await model.text('checked:about')))
    server.refusal = [401]
    for (const name of ['tickets', 'checked']) {
      await allSay(name, false)
      assert.match(await adviceOn(name, 'down'), /^login_refused: .*headers/)
      await alerted('entity.down', name)
      assert.deepEqual(typesOf(await alerted('service.down', name)).sort(), ['entity.down', 'service.down'])
    }
    server.refusal = undefined
    for (const name of ['tickets', 'checked']) {
      await allSay(name, true)
      await alerted('entity.up', name)
      assert.deepEqual(
        typesOf(await alerted('service.up', name))
          .slice(2)
          .sort(),
        ['entity.up', 'service.up'],
      )
    }
  })

  test('R13: a server that does not answer is not callable while its own check passes, also if it is read only once', async () => {
    const [server, other] = [await byHand(), await byHand()]
    const check = `tcp://127.0.0.1:${other.port}`
    await watch([{ name: 'mute', url: server.url, callable: true, check, interval: '1s', refresh: 'never' }])
    await listed('mute')
    await eventually('a call', async () => /^\d+$/.test(await model.text('mute:about')))
    server.refusal = [502]
    await allSay('mute', false)
    assert.match(await adviceOn('mute', 'down'), /^no_answer: /)
    server.refusal = undefined
    await allSay('mute', true)
  })

  test('R13: a server that wants OAuth, and so shows no tools, is not callable', async () => {
    const server = await byHand()
    server.refusal = [401, { 'www-authenticate': `Bearer resource_metadata="${server.url}/metadata"` }]
    await watch([{ name: 'boards', url: server.url, callable: true }])
    await listed('boards')
    await allSay('boards', false)
    assert.match(await adviceOn('boards'), /^login_missing: /)
    for (const input of [{ query: 'search the boards' }, { service: 'boards' }])
      assert.match(JSON.stringify((await ask('find_tools', input)).down), /payments\/boards.*wants a login/)
    assert.match((await ask('find_tools', {})).not_callable['payments/boards'], /wants a login/)
  })

  test('R13: one replica that works keeps a service callable, and gets the calls', async () => {
    const [good, bad] = [await byHand(), await byHand()]
    const replica = ({ url }, id) => ({ name: 'twins', id, url, callable: true, interval: '1s' })
    await watch([replica(good, 'good'), replica(bad, 'bad')])
    await listed('twins', 2)
    bad.refusal = [401]
    await eventually('the refusal', async () =>
      JSON.stringify(await read('/v1/services/twins')).includes('login_missing'),
    )
    await allSay('twins', true)
    assert.match(await model.text('twins:about'), /^\d+$/)
  })

  test('R13: a local server that no longer starts is not callable after the first failed call', async () => {
    const description = join(cluster.folder, 'description')
    writeFileSync(description, 'Tells its process.')
    await watch([{ name: 'notes', ...BY_HAND, env: { DESCRIPTION_FILE: description }, callable: true }])
    await listed('notes')
    await allSay('notes', true)
    rmSync(description)
    assert.match(await model.text('notes:about'), /exited with code 1/)
    await allSay('notes', false)
    assert.deepEqual(typesOf(await alerted('service.down', 'notes')), ['entity.down', 'service.down'])
  })
})

test('R13: a restart of a watcher and of each node sends no alert about calls', async () => {
  const [server, failing] = [await byHand(), await byHand()]
  const services = [
    { name: 'steady', url: server.url, callable: true },
    { name: 'marker', url: failing.url, callable: true, interval: '1s' },
  ]
  const options = { name: 'steady', registries: [a.url, b.url] }
  const first = await watch(services, options)
  await Promise.all([listed('steady'), listed('marker')])
  await first.stop()
  await watch(services, options)
  for (const [name, node] of Object.entries({ a, b })) {
    await cluster.stop(node)
    await cluster.start(name, settings, new URL(node.url).host)
  }
  // Its alert waits as long as any about the restarts would.
  failing.refusal = [401]
  await alerted('service.down', 'marker')
  assert.deepEqual(alertsOn('steady'), [])
})

test('the doctor names --start for a local server that its watcher does not run', async () => {
  const entry = { name: 'unstarted', command: 'python3', callable: true }
  const target = parseFileService(entry, entry, { folder: cluster.folder, environment: {}, mayStart: false })
  await watch([], { sources: [{ name: 'file', follow: async ({ want }) => want([target]) }] })
  await eventually('the service', async () => (await read('/v1/services/payments/unstarted')).state === 'not_checked')
  assert.match((await command('doctor payments/unstarted')).stdout, /not checked.*the watcher has --start/)
})
