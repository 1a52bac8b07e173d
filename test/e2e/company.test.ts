/** Follows docs/guides/company.md on two nodes: each block of settings is added with a restart, and each block of commands runs. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { test } from 'node:test'
import type { Running } from '../../packages/cli/test/command.ts'
import { repoRoot } from '../../scripts/repo.ts'
import { COMPANY_PAGE, Machine } from './support/guide.ts'
import { NodeProcess } from './support/node-process.ts'
import { until } from './support/wait.ts'

const BLOCKS = [...readFileSync(join(repoRoot, COMPANY_PAGE), 'utf8').matchAll(/^```(sh|toml)\n(.*?)^```$/gms)]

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
  const isWhole = async () => (await machine.shell('rollcall status --json || true')).includes('"healthy":true')

  let instance: Running | undefined
  let printed = ''
  await until(30_000, 'a healthy cluster', isWhole)
  for (const [, kind, written = ''] of BLOCKS) {
    const block = written.replaceAll(/https:\/\/alerts\.example\.org|http:\/\/127\.0\.0\.1:5000/g, origin)
    if (kind === 'toml') {
      appendFileSync(config, block)
      for (const node of nodes) {
        await node.kill('SIGTERM')
        await (await node.start()).ready()
      }
      await until(30_000, 'a healthy cluster', isWhole)
    } else if (block.includes('rollcall run')) {
      instance = machine.startShell(block.replace('rollcall run', 'exec rollcall run'))
      await instance.printed(/^checkout is active/m)
    } else {
      printed += await machine.shell(`set -e\n${block}\necho "$ROLLCALL_TOKEN" > token`)
      machine.set('ROLLCALL_TOKEN', readFileSync(join(machine.folder, 'token'), 'utf8').trim())
    }
  }
  assert.match(
    printed,
    /payments\/checkout[\s\S]*register +payments[\s\S]*register +support[\s\S]*revoked [0-9a-f]{12}/,
  )

  const statusWith = async (file: string) => {
    const authorization = `Bearer ${readFileSync(join(machine.folder, file), 'utf8').trim()}`
    return (await fetch(`${second.url}/v1/services`, { headers: { authorization } })).status
  }
  await until(10_000, 'the revocation', async () => (await statusWith('traefik.token')) === 401)
  assert.deepEqual([await statusWith('token'), await statusWith('support.token')], [200, 403])
  await assert.rejects(
    machine.shell('rollcall service create other --key payments.json --token "$(cat support.token)"'),
    /registers only for the team/,
  )

  assert.doesNotMatch(await machine.shell('rollcall alerts list 2>&1'), /warning/)
  await machine.shell('rollcall handle release support --key support.json')
  assert.match(
    await machine.shell('rollcall alerts list 2>&1'),
    /support gets nothing for "support": no team has this handle/,
  )

  const isHealthy = async () =>
    (await machine.shell('rollcall service info checkout --json')).includes('"status":"healthy"')
  await until(30_000, 'a healthy instance', isHealthy)
  instance?.kill('SIGKILL')
  const told = () => received.filter((line) => line.includes('service.down')).map((line) => line.split(' ')[0])
  await until(120_000, 'the alerts', async () => told().length >= 2)
  assert.deepEqual(told().sort(), ['/payments', '/rollcall'])
})
