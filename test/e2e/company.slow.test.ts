/** Follows docs/company.md on two nodes, neither of which restarts. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { test } from 'node:test'
import { CompanyGuide } from './support/company-guide.ts'
import { Machine } from './support/guide.ts'
import { NodeProcess } from './support/node-process.ts'
import { until } from './support/wait.ts'

test('the guide leads from an open cluster to a private one with two teams and alerts', async (t) => {
  // Stands in for the receivers of alerts and for the server of the team.
  const received: string[] = []
  const server = createServer(async (request, response) => {
    received.push(`${request.url} ${await text(request)}`)
    response.end()
  }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  t.after(() => server.close().closeAllConnections())
  const origin = `http://127.0.0.1:${(server.address() as AddressInfo).port}`

  const machine = new Machine({})
  const nodes: NodeProcess[] = []
  t.after(async () => {
    for (const node of nodes) await node.kill()
    await machine.clear()
  })
  const config = join(machine.folder, 'node.toml')
  writeFileSync(config, '')
  const add = async (name: string, folder: string, environment = {}): Promise<NodeProcess> => {
    const place = { dataDir: join(machine.folder, folder), environment: { ROLLCALL_CONFIG: config, ...environment } }
    const node = new NodeProcess({ name, ...place, join: [], settings: ['alerts.down_after_seconds=3'] })
    nodes.push(node)
    await (await node.start()).ready()
    return node
  }
  const first = await add('node-a', 'data')
  machine.set('ROLLCALL_REGISTRY_URL', first.url)
  const invitation = await machine.shell(`rollcall cluster invite --data ./data --address ${first.mesh} -q`)
  const second = await add('node-b', 'other', { ROLLCALL_JOIN: invitation })
  const isWhole = async () =>
    (await machine.shell('ROLLCALL_TOKEN=$PAYMENTS rollcall status --json || true')).includes('"healthy":true')

  const configure = async (settings) => {
    appendFileSync(config, settings)
    await until(30_000, 'the receivers', async () => nodes.every(({ log }) => log.join().includes('settings reloaded')))
  }
  const guide = new CompanyGuide(machine, { origin, alerts: origin, configure })
  await until(30_000, 'a healthy cluster', isWhole)
  for (const step of ['1.', '2.', '3.']) await guide.follow(step)
  await guide.isListed()

  await guide.follow('5.')
  await assert.rejects(
    machine.shell('ROLLCALL_TOKEN=$PAYMENTS rollcall service allow payments/ledger support'),
    /admin/,
  )

  await guide.follow('Let programs read')
  for (const line of ['mute payments/billing --for 2h --reason "database upgrade"', 'unmute payments/billing'])
    await machine.shell(`ROLLCALL_TOKEN=$PAYMENTS rollcall alerts ${line}`)
  const statusWith = async (token) =>
    (await fetch(`${second.url}/v1/services`, { headers: { authorization: `Bearer ${token.trim()}` } })).status
  assert.equal(await statusWith(readFileSync(join(machine.folder, 'traefik.token'), 'utf8')), 200)
  assert.match(
    await guide.follow('Who changed what'),
    /Z {2}laptop-7 \(token \w{12}\) muted payments\/billing for 2 h: database upgrade, from 127\.0\.0\.1 at node-a$/m,
  )
  await guide.follow('A secret leaks')
  await guide.follow('A token is lost')
  assert.match(await machine.shell('ROLLCALL_TOKEN_FILE=tokens rollcall ls'), /support\/tickets/)
  await guide.isListed()

  const asPayments = (line) => machine.shell(`ROLLCALL_TOKEN=$PAYMENTS rollcall ${line} 2>&1 || true`)
  assert.match(await asPayments('service remove support/tickets'), /belongs to the team support, and this key or token/)
  assert.match(await asPayments(`run --name support/tickets --url ${origin}`), /team payments, and cannot register/)

  assert.match(await asPayments('audit log --service payments/biling'), /no changes under the name payments\/biling/)
  assert.match(await asPayments('info payments/billing'), /^team +payments$/m)

  guide.programs[0].kill('SIGKILL')
  const told = () => received.filter((line) => line.includes('service.degraded')).map((line) => line.split(' ')[0])
  await until(120_000, 'the alerts', async () => told().length >= 2)
  assert.deepEqual(told().sort(), ['/payments', '/rollcall'])

  assert.match(await guide.follow('A person leaves'), /it registered 2 instances:[\s\S]*removed 2 instances/)
  assert.equal((await guide.programs[1].ended).code, 4)
  await until(10_000, 'the revocation', async () => (await statusWith(await machine.shell('echo $PAYMENTS'))) === 401)
  assert.equal(guide.programs[2].hasEnded, false)

  machine.set('ROLLCALL_TOKEN', await machine.shell('echo $SUPPORT'))
  assert.doesNotMatch(await machine.shell('rollcall alerts list 2>&1'), /rollcall: warning/)
  await machine.shell('rollcall handle release support')
  assert.match(
    await machine.shell('rollcall alerts list 2>&1'),
    /support gets nothing for "support": no team has this name/,
  )
  const key = (await machine.shell('echo $SUPPORT')).split('.')[2].slice(0, 64)
  assert.equal((await machine.shell(`grep -rlF ${key} data other | wc -l`)).trim(), '0')
  for (const node of nodes) assert.ok(!node.log.join().includes(key))
})
