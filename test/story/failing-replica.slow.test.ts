/** Step 20 of the story, on real processes. */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { renameSync, writeFileSync } from 'node:fs'
import { DatabaseSync } from 'node:sqlite'
import { test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { RollcallClient } from '@rollcall/client'
import { atBuiltDesk } from '../../packages/command/cli/test/command.ts'
import { startWebhook } from '../../packages/node/alerts/test/nodes/receivers.ts'
import { freePort } from '../e2e/support/free-port.ts'
import { Cluster, killWithThisProcess } from '../e2e/support/node-process.ts'
import { until } from '../e2e/support/wait.ts'
import { surfacesOf } from './surfaces.ts'

const SERVER = fileURLToPath(new URL('ledger-server.ts', import.meta.url))
const CAUSE = 'its tools answer every call with an error'
const SETTINGS = [
  'alerts.down_after_seconds=5',
  'alerts.up_after_seconds=1',
  'access.read=token',
  'access.open_networks=127.0.0.0/8',
  'limits.reads_per_address_per_minute=10000000',
]

const startReplica = async (t, name, file) => {
  using database = new DatabaseSync(file)
  database.exec('CREATE TABLE balance (cents); INSERT INTO balance VALUES (1200)')
  const stdio = ['ignore', 'pipe', 'inherit']
  const child = spawn(process.execPath, ['--conditions=@rollcall/source', SERVER, name, file], { stdio })
  killWithThisProcess(child)
  t.after(() => child.kill() && once(child, 'exit'))
  const url = String(await once(child.stdout, 'data')).trim()
  return { name, file, url, origin: new URL(url).origin }
}

test('20. a replica passes its check and fails every call: its callers move, every surface says why, one alert comes, and it gets them back', (t) =>
  atBuiltDesk(async (desk) => {
    const hook = await startWebhook()
    t.after(() => hook.stop())
    const receiver = { ROLLCALL_ALERTS_WEBHOOK_URL: `${hook.url}/hook`, ROLLCALL_ALERTS_WEBHOOK_SECRET: hook.secret }
    const cluster = await Cluster.start(0, SETTINGS, receiver)
    t.after(() => cluster.stop())
    const addresses = []
    for (const _ of [1, 2]) {
      const dns = `127.0.0.1:${await freePort()}`
      const node = await cluster.add({ settings: [`dns.listen=${dns}`] })
      await node.ready()
      addresses.push({ url: node.url, dns })
    }
    const [first, second] = addresses
    const operator = async (line) => {
      const variables = { ROLLCALL_REGISTRY_URL: first.url, ROLLCALL_MESH_CLUSTER_KEY_FILE: cluster.keyFile }
      const { code, stdout, stderr } = await desk.call(line.split(' '), variables)
      assert.equal(code, 0, stderr)
      return stdout.trim()
    }
    for (const team of ['payments', 'support']) await until(30_000, team, () => operator(`team create ${team}`))
    const token = await operator('team token payments -q')
    const nodes = addresses.map((address) => surfacesOf({ ...address, token }))
    const replicas = [
      await startReplica(t, 'east', desk.path('east.db')),
      await startReplica(t, 'west', desk.path('west.db')),
    ]
    const services = replicas.map(({ name, url }) => ({
      name: 'ledger',
      id: name,
      url,
      callable: true,
      interval: '1s',
    }))
    writeFileSync(desk.path('services.json'), JSON.stringify({ services }))
    desk.start(['run', '--file', desk.path('services.json'), '--key', desk.path('watcher.key')], {
      ROLLCALL_TOKEN: token,
      ROLLCALL_REGISTRY_URL: first.url,
    })
    const agree = async (state, count, routed) => {
      const expected = [state, count, routed.map(({ origin }) => origin).sort()]
      for (const node of nodes)
        await until(60_000, `ledger is ${state}`, async () => {
          const seen = await node.compare('ledger', (api) =>
            assert.deepEqual([api?.state, api?.count, api?.routes], expected),
          )
          assert.deepEqual(seen?.disagreements, [])
          return true
        })
    }
    await agree('healthy', '2 of 2', replicas)

    /** Returns the name of the replica that has answered, or undefined. */
    const call = (client) =>
      client.call('payments/ledger:get_balance').then(
        ({ text }) => /^1200 from (\w+)/.exec(text)?.[1],
        () => undefined,
      )
    const callers = { east: [], west: [] }
    while (callers.east.length < 3 && callers.west.length < 3) {
      const client = new RollcallClient({ registries: [second.url], token: await operator('team token support -q') })
      callers[(await until(30_000, 'a call', () => call(client))).value].push(client)
    }
    const [broken, working] = callers.east.length === 3 ? replicas : replicas.toReversed()
    const round = async () => {
      const answers = []
      for (const client of callers[broken.name]) answers.push(await call(client))
      return answers
    }

    renameSync(broken.file, `${broken.file}.gone`)
    const answers = []
    for (let rounds = 0; rounds < 8; rounds++) answers.push(...(await round()))
    assert.ok(answers.filter((one) => one === undefined).length <= 12, `${answers}`)
    assert.deepEqual(answers.slice(-3), [working.name, working.name, working.name])
    await agree('degraded', '1 of 2', [working])
    for (const node of nodes) {
      const info = await node.command('info', 'ledger')
      assert.match(info, new RegExp(`failing.*${CAUSE}`))
      await assert.rejects(node.command('doctor', 'ledger'))
      const [check] = (await node.ask('/v1/health/checks/ledger')).filter(({ Status }) => Status !== 'passing')
      assert.equal(check.Output, `failing: ${CAUSE}`)
    }
    const { instances } = await nodes[1].ask('/v1/services/ledger')
    const { entity_id: id } = instances.find(({ state }) => state === 'failing')
    assert.match(await nodes[1].command('history', id), /calls failed/)
    const texts = () => [...new Map(hook.seen.events.map(({ id, text }) => [id, text])).values()]
    await until(120_000, 'the alert', async () => texts().length >= 2)
    assert.deepEqual(texts().sort(), [
      `Service payments/ledger is degraded: 1 of 2 instances healthy; the last failure: ${CAUSE}`,
      `payments/ledger has an instance that is down: ${CAUSE} (${broken.name}, ${broken.url}); 1 of 2 healthy`,
    ])
    assert.equal(hook.seen.messages, 1)

    renameSync(`${broken.file}.gone`, broken.file)
    await until(180_000, 'the return of its callers', async () => {
      const now = await round()
      assert.ok(now.every(Boolean))
      return now.every((name) => name === broken.name)
    })
    await agree('healthy', '2 of 2', replicas)
    await until(60_000, 'the end of the alert', async () => texts().length === 4)
    for (const text of texts().slice(2)) assert.match(text, /is up again/)
  }))
